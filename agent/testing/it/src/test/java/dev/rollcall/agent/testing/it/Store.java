package dev.rollcall.agent.testing.it;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.AlarmMember;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmResponse;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.DefragmentRequest;
import dev.rollcall.storage.api.DefragmentResponse;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.HashKVResponse;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A client for one member of a {@link LiveCluster}, with strings as keys and values. Errors are {@link EtcdException}s. */
public final class Store {
    private final LiveCluster cluster;
    private final Node at;

    public Store(LiveCluster cluster, Node at) {
        this.cluster = cluster;
        this.at = at;
    }

    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    /** Returns the revision of the write. */
    public long put(String key, String value) {
        return put(key, value, 0);
    }

    public long put(String key, String value, long lease) {
        PutRequest request = PutRequest.newBuilder()
                .setKey(bytes(key))
                .setValue(bytes(value))
                .setLease(lease)
                .build();
        return cluster.call(at, EtcdMethod.PUT, request, PutResponse.parser())
                .getHeader()
                .getRevision();
    }

    /** Puts this number of keys with values of this size. */
    public void putMany(String prefix, int count, int valueBytes) {
        for (int i = 0; i < count; i++) {
            put(prefix + i, "v".repeat(valueBytes));
        }
    }

    /** Puts until the logs of these members are truncated after this entry. */
    public void putUntilLogsAreTruncated(long index, List<Node> members) {
        for (Node member : members) {
            Await.until("the log of " + member + " is truncated after entry " + (index + 1), () -> {
                put("more", "1");
                return member.firstIndex() > index + 1;
            });
        }
    }

    /** Returns the number of deleted keys. */
    public long delete(String key) {
        DeleteRangeRequest request =
                DeleteRangeRequest.newBuilder().setKey(bytes(key)).build();
        return cluster.call(at, EtcdMethod.DELETE_RANGE, request, DeleteRangeResponse.parser())
                .getDeleted();
    }

    /** The value from a linearizable read; null if the key does not exist. */
    public @Nullable String get(String key) {
        return get(key, false);
    }

    public @Nullable String get(String key, boolean serializable) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(bytes(key))
                .setSerializable(serializable)
                .build();
        List<KeyValue> found = cluster.call(at, EtcdMethod.RANGE, request, RangeResponse.parser())
                .getKvsList();
        return found.isEmpty() ? null : found.get(0).getValue().toStringUtf8();
    }

    /** All keys and values, from one linearizable read. */
    public Map<String, String> all() {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(bytes("\0"))
                .setRangeEnd(bytes("\0"))
                .build();
        Map<String, String> found = new TreeMap<>();
        cluster.call(at, EtcdMethod.RANGE, request, RangeResponse.parser())
                .getKvsList()
                .forEach(kv ->
                        found.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8()));
        return found;
    }

    /** The raised alarms. */
    public List<AlarmMember> alarms() {
        AlarmRequest request = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.GET)
                .build();
        return cluster.call(at, EtcdMethod.ALARM, request, AlarmResponse.parser())
                .getAlarmsList();
    }

    public void compact(long revision) {
        CompactionRequest request =
                CompactionRequest.newBuilder().setRevision(revision).build();
        cluster.call(at, EtcdMethod.COMPACT, request, CompactionResponse.parser());
    }

    public void defragment() {
        cluster.call(at, EtcdMethod.DEFRAGMENT, DefragmentRequest.getDefaultInstance(), DefragmentResponse.parser());
    }

    /** Waits until these members have equal keys, revisions and leases. */
    public static void awaitEqualState(LiveCluster cluster, List<Node> members) {
        Await.until("all members have equal state", () -> {
            Set<List<Long>> seen = new HashSet<>();
            for (Node member : members) {
                HashKVResponse hash = cluster.call(
                        member, EtcdMethod.HASH_KV, HashKVRequest.getDefaultInstance(), HashKVResponse.parser());
                seen.add(List.of(hash.getHashRevision(), (long) hash.getHash()));
            }
            return seen.size() == 1;
        });
    }
}
