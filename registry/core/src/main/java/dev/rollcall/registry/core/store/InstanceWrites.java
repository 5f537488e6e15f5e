package dev.rollcall.registry.core.store;

import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Turns an instance into the writes of its two keys, for every owner: an agent, a heartbeat, an external service and an import. */
public final class InstanceWrites {
    private InstanceWrites() {}

    /** Returns the write of the record, and then that of the endpoint key. The lease is 0 for none. */
    public static List<Op> put(ServiceInstance instance, long lease) {
        return put(instance, InstanceRecord.encode(instance).encode(), lease);
    }

    /** Like {@link #put(ServiceInstance, long)}, for a record with further fields of its owner. */
    public static List<Op> put(ServiceInstance instance, String record, long lease) {
        String endpoint = InstanceRecord.endpointKey(instance.service(), instance.id());
        // gRPC clients would connect to port 0.
        boolean listed = instance.isEndpoint() && instance.port() != 0;
        return List.of(
                new Put(InstanceRecord.instanceKey(instance.service(), instance.id()), asStored(record), lease),
                listed
                        ? new Put(
                                endpoint,
                                asStored(InstanceRecord.encodeEndpoint(instance).encode()),
                                lease)
                        : new Delete(endpoint));
    }

    public static List<Op> delete(String service, String id) {
        return List.of(
                new Delete(InstanceRecord.instanceKey(service, id)),
                new Delete(InstanceRecord.endpointKey(service, id)));
    }

    /** Returns the text as the store returns it, without halves of surrogate pairs: any other would be written for ever. */
    public static String asStored(String json) {
        return new String(json.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }
}
