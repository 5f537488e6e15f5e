package dev.rollcall.agent.bench.compare;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.bench.load.Calls;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.channel.GrpcChannel;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/** Puts of instance records, in the JSON that agents write for the instances that they register. */
final class InstanceRecords {
    /** Precedes the number of a {@link #change}, which ends with an x. */
    static final String CHANGE = "change-";

    private InstanceRecords() {}

    static String key(String service, String id) {
        return "rollcall/instances/" + service + "/" + id;
    }

    /** A healthy instance. */
    static PutRequest.Builder put(
            String service, String id, String address, String zone, List<String> tags, JsonObject meta) {
        JsonObject record = new JsonObject()
                .put("service", service)
                .put("id", id)
                .put("address", address)
                .put("port", 8_080)
                .put("status", "passing")
                .put("zone", zone)
                .put("tags", new JsonArray(tags))
                .put("meta", meta)
                .put("weight", 100)
                .put("ttl", 60)
                .put("agent", new JsonObject().put("id", "bench").put("epoch", 1));
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key(service, id)))
                .setValue(ByteString.copyFromUtf8(record.encode()));
    }

    /** Writes a change to the only instance of a service, and waits for the response. */
    static void change(GrpcChannel writer, String service, int change) throws InterruptedException {
        // xDS has no metadata, and Consul's API no zone.
        String number = CHANGE + change + "x";
        PutRequest.Builder put =
                put(service, service + "-1", "10.0.0.1", number, List.of(), JsonObject.of("change", number));
        Calls.call(writer, EtcdMethod.PUT, put.build(), PutResponse.parser());
    }

    /** A different address for each number. */
    static String address(int number) {
        return "10." + (number >> 16) + "." + (number >> 8 & 0xFF) + "." + (number & 0xFF);
    }
}
