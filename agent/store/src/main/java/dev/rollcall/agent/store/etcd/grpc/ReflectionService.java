package dev.rollcall.agent.store.etcd.grpc;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.agents.AgentsProto;
import dev.rollcall.agent.transport.server.CallListener;
import dev.rollcall.storage.api.AccessProto;
import dev.rollcall.storage.api.ElectionProto;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.ListServiceResponse;
import dev.rollcall.storage.api.LockProto;
import dev.rollcall.storage.api.ReflectionProto;
import dev.rollcall.storage.api.Rpc;
import dev.rollcall.storage.api.ServerReflectionRequest;
import dev.rollcall.storage.api.ServerReflectionResponse;
import dev.rollcall.storage.api.TrustProto;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** gRPC server reflection, by which tools such as grpcurl read the definitions of the services. */
record ReflectionService(MeteredCall call) implements CallListener {
    private static final String METHOD = "ServerReflectionInfo";
    private static final List<String> NAMES =
            List.of("grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection");

    /** Loaded with the first call, because most agents get none. */
    private static final class ProtoFiles {
        static final List<FileDescriptor> ROOTS = List.of(
                Rpc.getDescriptor(),
                LockProto.getDescriptor(),
                ElectionProto.getDescriptor(),
                AccessProto.getDescriptor(),
                TrustProto.getDescriptor(),
                AgentsProto.getDescriptor(),
                ReflectionProto.getDescriptor());
        /** By name, with all imports. */
        static final Map<String, FileDescriptor> BY_NAME = new TreeMap<>();

        static final Map<String, FileDescriptor> BY_SYMBOL = new TreeMap<>();

        static {
            ROOTS.stream().flatMap(ReflectionService::withImports).distinct().forEach(ProtoFiles::add);
        }

        private static void add(FileDescriptor file) {
            BY_NAME.put(file.getName(), file);
            addSymbols(file.getServices());
            file.getServices().forEach(service -> addSymbols(service.getMethods()));
            addSymbols(file.getMessageTypes());
            file.getMessageTypes().forEach(message -> {
                addSymbols(message.getNestedTypes());
                addSymbols(message.getEnumTypes());
            });
            addSymbols(file.getEnumTypes());
        }

        private static void addSymbols(Collection<? extends GenericDescriptor> symbols) {
            symbols.forEach(symbol -> BY_SYMBOL.put(symbol.getFullName(), symbol.getFile()));
        }
    }

    ReflectionService {
        call.call().markLongLived();
    }

    static void addTo(EtcdGrpcService services) {
        for (String name : NAMES) {
            services.add("bidi_stream", name, METHOD, (call, headers) -> new ReflectionService(call));
        }
    }

    @Override
    public void message(byte[] message) {
        call.received(message);
        try {
            call.send(respond(ServerReflectionRequest.parseFrom(message)).toByteArray());
        } catch (InvalidProtocolBufferException e) {
            call.call().close(new GrpcStatus(GrpcStatus.INTERNAL, "unreadable request: " + e.getMessage()));
        }
    }

    private static ServerReflectionResponse respond(ServerReflectionRequest request) {
        ServerReflectionResponse.Builder response = ServerReflectionResponse.newBuilder()
                .setValidHost(request.getHost())
                .setOriginalRequest(request);
        switch (request.getMessageRequestCase()) {
            case LIST_SERVICES -> addServices(response.getListServicesResponseBuilder());
            case FILE_BY_FILENAME -> addFile(response, ProtoFiles.BY_NAME.get(request.getFileByFilename()));
            case FILE_CONTAINING_SYMBOL ->
                addFile(response, ProtoFiles.BY_SYMBOL.get(request.getFileContainingSymbol()));
            case ALL_EXTENSION_NUMBERS_OF_TYPE ->
                response.getAllExtensionNumbersResponseBuilder()
                        .setBaseTypeName(request.getAllExtensionNumbersOfType());
            default -> addFile(response, null);
        }
        return response.build();
    }

    private static void addServices(ListServiceResponse.Builder list) {
        ProtoFiles.ROOTS.stream()
                .flatMap(file -> file.getServices().stream())
                .forEach(service -> list.addServiceBuilder().setName(service.getFullName()));
    }

    /** The file and its imports, so that the client need not ask again. */
    private static void addFile(ServerReflectionResponse.Builder to, @Nullable FileDescriptor file) {
        if (file == null) {
            to.getErrorResponseBuilder().setErrorCode(GrpcStatus.NOT_FOUND).setErrorMessage("not found");
        } else {
            withImports(file)
                    .distinct()
                    .map(each -> each.toProto().toByteString())
                    .forEach(to.getFileDescriptorResponseBuilder()::addFileDescriptorProto);
        }
    }

    private static Stream<FileDescriptor> withImports(FileDescriptor file) {
        return Stream.concat(Stream.of(file), file.getDependencies().stream().flatMap(ReflectionService::withImports));
    }

    @Override
    public void halfClosed() {
        call.call().close(GrpcStatus.OK);
    }

    @Override
    public void closed(GrpcStatus status) {
        call.closed(status);
    }
}
