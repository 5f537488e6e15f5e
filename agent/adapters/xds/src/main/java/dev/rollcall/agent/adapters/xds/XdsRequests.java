package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.adapters.xds.XdsProto.MetadataEntry;
import dev.rollcall.agent.adapters.xds.XdsProto.Node;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Resilience;
import dev.rollcall.registry.model.Target;
import dev.rollcall.storage.api.GrpcStatus;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/** Reads the requests of xDS clients. */
final class XdsRequests {
    /** Maximum number of names of a stream. */
    static final int MAX_NAMES = 20_000;

    static final int MAX_NAME_LENGTH = 512;
    private static final Pattern PORT = Pattern.compile("(?<=.):\\d{1,5}$");

    /** Envoy's node has 60 KB of fields that are of no use here. */
    private static final Parser<DiscoveryRequest> PARSER = DiscardUnknownFieldsParser.wrap(DiscoveryRequest.parser());

    private static final Parser<MetadataEntry> ENTRY_PARSER = DiscardUnknownFieldsParser.wrap(MetadataEntry.parser());

    private XdsRequests() {}

    /** Ends a stream. */
    static final class RefusedException extends RuntimeException {
        private final int code;

        RefusedException(int code, String message) {
            super(message, null, false, false);
            this.code = code;
        }

        GrpcStatus status() {
            return new GrpcStatus(code, String.valueOf(getMessage()));
        }
    }

    /** @throws RefusedException if the request is invalid or beyond the limits */
    static DiscoveryRequest parse(byte[] message) {
        try {
            // Decoded, short names take twenty times the memory of their message.
            requireFewNames(countNames(message));
            DiscoveryRequest request = PARSER.parseFrom(message);
            for (String name : request.getResourceNamesList()) {
                if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
                    String rule = "a resource name must have 1 to " + MAX_NAME_LENGTH + " characters";
                    throw new RefusedException(GrpcStatus.INVALID_ARGUMENT, rule + ": use the name of a service");
                }
            }
            return request;
        } catch (IOException e) {
            throw new RefusedException(
                    GrpcStatus.INVALID_ARGUMENT, "the message is no DiscoveryRequest of xDS v3: " + e.getMessage());
        }
    }

    private static int countNames(byte[] message) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(message);
        int names = 0;
        for (int tag = in.readTag(); tag != 0 && in.skipField(tag); tag = in.readTag()) {
            names += WireFormat.getTagFieldNumber(tag) == DiscoveryRequest.RESOURCE_NAMES_FIELD_NUMBER ? 1 : 0;
        }
        return names;
    }

    /**
     * Returns the choice in the metadata of a node.
     *
     * @throws RefusedException if it is invalid
     */
    static Resilience resilience(Node node) {
        try {
            CodedInputStream in = node.getMetadata().newCodedInput();
            while (in.readTag() != 0) {
                MetadataEntry entry = ENTRY_PARSER.parseFrom(in.readBytes());
                if (entry.getKey().equals(Resilience.METADATA_KEY)) {
                    return resilience(entry.getValue());
                }
            }
            return Resilience.ON;
        } catch (IOException e) {
            throw new RefusedException(GrpcStatus.INVALID_ARGUMENT, "node.metadata is no Struct: " + e.getMessage());
        }
    }

    private static Resilience resilience(MetadataEntry.Value value) {
        // YAML reads on and off without quotes as booleans.
        return switch (value.hasBoolValue() ? String.valueOf(value.getBoolValue()) : value.getStringValue()) {
            case "off", "false" -> Resilience.OFF;
            case "on", "true" -> Resilience.ON;
            case "fast" -> Resilience.FAST;
            default ->
                throw new RefusedException(
                        GrpcStatus.INVALID_ARGUMENT,
                        Resilience.METADATA_KEY + " in node.metadata has to be on, off or fast");
        };
    }

    static void requireFewNames(int names) {
        if (names > MAX_NAMES) {
            String rule = "a stream can follow at most " + MAX_NAMES + " services";
            throw new RefusedException(GrpcStatus.RESOURCE_EXHAUSTED, rule + ": name those that the client needs");
        }
    }

    /**
     * Returns the {@link Target#candidates} of a resource. gRPC asks for its target, which may have the number of a port.
     *
     * @throws RefusedException if its parameters are invalid
     */
    static List<Target> candidates(String resource) {
        String name = Parts.targetOf(resource);
        try {
            return Target.candidates(
                    name.contains("=") ? name : PORT.matcher(name).replaceFirst(""));
        } catch (InvalidServiceException e) {
            throw new RefusedException(
                    GrpcStatus.INVALID_ARGUMENT, PlainText.escape("resource " + name + ": " + e.getMessage()));
        }
    }
}
