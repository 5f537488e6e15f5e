package dev.rollcall.agent.adapters.consul.http.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.agent.adapters.consul.txn.Operation;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Parses the body of {@code PUT /v1/txn}. */
final class TxnBody {
    /** As in Consul. */
    static final int MAX_OPERATIONS = 128;

    private TxnBody() {}

    /** @throws RejectedException if the body is malformed, too long, or has operations on anything but keys */
    static List<Operation> parse(byte[] body) {
        try {
            JsonArray list = list(body);
            if (list.size() > MAX_OPERATIONS) {
                throw new RejectedException(
                        413, "Transaction contains too many operations (" + list.size() + " > " + MAX_OPERATIONS + ")");
            }
            List<Operation> operations = new ArrayList<>();
            for (Object element : list) {
                if (!(element instanceof JsonObject object)) {
                    throw malformed("each operation has to be an object");
                }
                operations.add(operation(new JsonBody(object)));
            }
            return operations;
        } catch (InvalidServiceException invalid) {
            throw malformed(String.valueOf(invalid.getMessage()).replace("Request decode failed: ", ""));
        }
    }

    private static JsonArray list(byte[] body) {
        Object json = JsonInput.ofRequest(body);
        // Consul's Go client sends a list without elements as null.
        if (json != null && !(json instanceof JsonArray)) {
            throw malformed("use a list of operations, such as [{\"KV\":{\"Verb\":\"get\",\"Key\":\"a\"}}]");
        }
        return json == null ? new JsonArray() : (JsonArray) json;
    }

    private static Operation operation(JsonBody element) {
        if (element.has("Node") || element.has("Service") || element.has("Check")) {
            String advice = "use /v1/catalog and /v1/health for nodes, services and checks";
            throw new RejectedException(400, "Transactions support only KV operations: " + advice);
        }
        if (!element.has("KV")) {
            throw malformed("each operation needs the field KV");
        }
        JsonBody fields = new JsonBody(element.object("KV"));
        element.refuseUnread();
        String key = fields.text("Key");
        String verb = fields.text("Verb");
        String session = fields.text("Session");
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(String.join(" ", key, verb, session))) {
            throw malformed("a string contains half of a surrogate pair, such as \\ud800");
        }
        ByteString value = value(fields.text("Value"));
        long flags = fields.unsigned("Flags");
        long index = fields.unsigned("Index");
        fields.refuseScopes();
        fields.refuseUnread();
        return new Operation(verb, ByteString.copyFromUtf8(key), value, flags, index, session);
    }

    /** The command base64 breaks its output into lines, which Consul accepts. */
    private static ByteString value(String base64) {
        String joined = base64.replace("\r", "").replace("\n", "");
        try {
            // Without this check, most plain words would pass for Base64.
            if (joined.length() % 4 == 0) {
                return UnsafeByteOperations.unsafeWrap(Base64.getDecoder().decode(joined));
            }
        } catch (IllegalArgumentException notBase64) {
            // Reported below.
        }
        throw malformed("illegal base64 data: encode each Value with Base64");
    }

    private static RejectedException malformed(String reason) {
        return new RejectedException(400, "Failed to parse body: " + reason);
    }
}
