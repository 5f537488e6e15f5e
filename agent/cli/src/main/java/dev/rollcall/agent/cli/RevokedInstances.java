package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.api.UserNames;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * What has become of the instances of a revoked host. Its programs can have written any record of its services, so a record also
 * counts as its own if it has its address and names no other host.
 *
 * @param ended the number of its own
 * @param unclaimed the other instances of its services that name no enrolled host, as {@code SERVICE/ID}; they stay
 * @param external those that it has registered, which outlast any agent
 */
record RevokedInstances(int ended, List<String> unclaimed, List<String> external) {
    static final RevokedInstances NONE = new RevokedInstances(0, List.of(), List.of());
    private static final int NAMED_MAX = 10;

    /** @param cluster as it was before the revocation */
    static RevokedInstances end(BlockingEtcdClient calls, Enrollment host, DescribeResponse cluster) {
        Map<String, JsonObject> hosts = IdentityRows.hosts(cluster);
        JsonArray rights = Objects.requireNonNull(hosts.get(host.getName())).getJsonArray("rights");
        Map<KeyValue, ServiceInstance> own = new LinkedHashMap<>();
        List<String> unclaimed = new ArrayList<>();
        List<String> external = new ArrayList<>();
        calls.scan(InstanceRecord.INSTANCES, pair -> {
            ServiceInstance instance = InstanceRecord.decodeOrNull(
                    pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8());
            if (instance == null) {
                return;
            }
            boolean byUser = instance.details().users().registration().equals(UserNames.HOST + host.getName());
            if (instance.details().external()) {
                if (byUser) {
                    external.add(instance.service() + "/" + instance.id());
                }
                return;
            }
            boolean open = !hosts.containsKey(instance.agent().id()) && covers(rights, instance.service());
            if (byUser
                    || instance.agent().id().equals(host.getName())
                    || (open && instance.address().equals(host.getHolding().getAddress()))) {
                own.put(pair, instance);
            } else if (open) {
                unclaimed.add(instance.service() + "/" + instance.id());
            }
        });
        own.forEach((record, instance) -> remove(calls, record, instance));
        // Another lease can belong to a program elsewhere.
        own.entrySet().stream()
                .filter(each -> each.getValue().agent().id().equals(host.getName()))
                .map(each -> each.getKey().getLease())
                .filter(lease -> lease != 0)
                .distinct()
                .map(lease -> LeaseRevokeRequest.newBuilder().setID(lease).build())
                .forEach(request -> calls.callUnless(
                        EtcdError.LEASE_NOT_FOUND, EtcdMethod.LEASE_REVOKE, request, LeaseRevokeResponse.parser()));
        return new RevokedInstances(own.size(), unclaimed, external);
    }

    private static boolean covers(JsonArray rights, String service) {
        return rights.stream()
                .map(String::valueOf)
                .anyMatch(right -> right.endsWith("*")
                        ? service.startsWith(right.substring(0, right.length() - 1))
                        : service.equals(right));
    }

    /** Drains the instance first, so that no agent keeps it as a suspect. */
    private static void remove(BlockingEtcdClient calls, KeyValue record, ServiceInstance instance) {
        ByteString key = record.getKey();
        ByteString drained =
                ByteString.copyFromUtf8(new JsonObject(record.getValue().toStringUtf8())
                        .put("status", "draining")
                        .put("reason", "its host is revoked")
                        .encode());
        var drain = TxnParts.when(
                        TxnParts.modifiedAt(key, record.getModRevision()),
                        TxnParts.put(key, drained, record.getLease()))
                .addSuccess(TxnParts.delete(
                        ByteString.copyFromUtf8(InstanceRecord.endpointKey(instance.service(), instance.id()))));
        calls.call(EtcdMethod.TXN, drain.build(), TxnResponse.parser());
        calls.call(
                EtcdMethod.TXN,
                TxnParts.when(TxnParts.hasValue(key, drained), TxnParts.delete(key))
                        .build(),
                TxnResponse.parser());
    }

    /** Returns a line for each kind of instance that stays. */
    List<String> advice() {
        List<String> lines = new ArrayList<>();
        if (!external.isEmpty()) {
            lines.add("it has registered the external " + some(external)
                    + ": to remove one, run 'rollcall deregister SERVICE/ID'");
        }
        if (!unclaimed.isEmpty()) {
            lines.add("no enrolled host has registered " + some(unclaimed) + ": if this one has, run 'rollcall kv del "
                    + InstanceRecord.INSTANCES + "SERVICE/ID'");
        }
        return lines;
    }

    private static String some(List<String> names) {
        return names.stream().limit(NAMED_MAX).collect(Collectors.joining(", "))
                + (names.size() > NAMED_MAX ? " and " + (names.size() - NAMED_MAX) + " more" : "");
    }
}
