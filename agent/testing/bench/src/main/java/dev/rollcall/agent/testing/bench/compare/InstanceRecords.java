package dev.rollcall.agent.testing.bench.compare;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.bench.load.Calls;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.TxnRequest;
import java.util.Map;
import java.util.function.IntFunction;

/** Puts of instance records, in the JSON that agents write for the instances that they register. */
final class InstanceRecords {
    /** Precedes the number of a {@link #change}, which ends with an x. */
    static final String CHANGE = "change-";

    private InstanceRecords() {}

    /** Starts a healthy instance, with a different address for each number. */
    static ServiceInstance.Builder instance(String service, String id, int number) {

        return ServiceInstance.builder(service, id, new AgentIdentity("bench", 1))
                .address(address(number), 8_080)
                .ttlSeconds(60);
    }

    static String address(int number) {
        return "10." + (number >> 16) + "." + (number >> 8 & 0xFF) + "." + (number & 0xFF);
    }

    /** Writes the record and the endpoint under a lease. */
    static TxnRequest txn(ServiceInstance instance, long lease) {
        ByteString key = ByteString.copyFromUtf8(InstanceRecord.endpointKey(instance.service(), instance.id()));
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder()
                .setRequestPut(put(instance.toBuilder()).toBuilder().setLease(lease));
        if (instance.isEndpoint()) {
            var value = ByteString.copyFromUtf8(
                    InstanceRecord.encodeEndpoint(instance).encode());
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(key)
                    .setValue(value)
                    .setLease(lease);
        } else {
            txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(key);
        }
        return txn.build();
    }

    static PutRequest put(ServiceInstance.Builder builder) {
        ServiceInstance instance = builder.build();
        ByteString key = ByteString.copyFromUtf8(InstanceRecord.instanceKey(instance.service(), instance.id()));
        var value = ByteString.copyFromUtf8(InstanceRecord.encode(instance).encode());
        return PutRequest.newBuilder().setKey(key).setValue(value).build();
    }

    static void putAll(GrpcChannel writer, int count, IntFunction<ServiceInstance.Builder> instances)
            throws InterruptedException {
        var unused = Calls.all(count, i -> Calls.put(writer, put(instances.apply(i))));
    }

    /** Writes a change to the only instance of a service, and waits for the response. */
    static void change(GrpcChannel writer, String service, int change) throws InterruptedException {
        // xDS has no metadata, and Consul's API no zone.
        String number = CHANGE + change + "x";
        PutRequest put = put(instance(service, service + "-1", 1).zone(number).meta(Map.of("change", number)));
        Calls.await(Calls.put(writer, put));
    }
}
