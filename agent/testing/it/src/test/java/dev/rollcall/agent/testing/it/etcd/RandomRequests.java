package dev.rollcall.agent.testing.it.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseLeasesRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import java.util.Random;

/** Generates random valid requests up to the default limits of a member. Not thread-safe. */
final class RandomRequests {
    /** A request and its method. */
    record Call(EtcdMethod method, MessageLite request) {}

    private static final int REQUEST_BYTES = 1_572_864;
    private static final int OPS = 128;
    private static final int KEYS = 2_000;
    private static final int LEASES = 100;
    private static final ByteString ALL = ByteString.copyFromUtf8("load/");
    private static final ByteString END = ByteString.copyFromUtf8("load0");

    private final Random random;
    private final byte[] bytes = new byte[REQUEST_BYTES];
    private volatile long revision = 1;

    RandomRequests(long seed) {
        random = new Random(seed);
        random.nextBytes(bytes);
    }

    /** Sets the current revision, from which requests choose theirs. */
    void at(long newest) {
        revision = newest;
    }

    Call next() {
        int dice = random.nextInt(100);
        if (dice < 30) {
            return new Call(EtcdMethod.PUT, put(key(), REQUEST_BYTES - 100).build());
        } else if (dice < 55) {
            return new Call(EtcdMethod.RANGE, range().build());
        } else if (dice < 75) {
            return new Call(EtcdMethod.TXN, txn());
        } else if (dice < 80) {
            return new Call(EtcdMethod.DELETE_RANGE, delete().build());
        } else if (dice < 88) {
            return new Call(EtcdMethod.WATCH, watch());
        } else if (dice < 90) {
            // Limits the disk usage.
            long at = Math.max(1, revision - size(1_000));
            return new Call(
                    EtcdMethod.COMPACT,
                    CompactionRequest.newBuilder().setRevision(at).build());
        }
        return rare();
    }

    private Call rare() {
        return switch (random.nextInt(5)) {
            case 0 ->
                new Call(
                        EtcdMethod.LEASE_GRANT,
                        LeaseGrantRequest.newBuilder()
                                .setID(1 + random.nextInt(LEASES))
                                .setTTL(2 + size(1_000))
                                .build());
            case 1 ->
                new Call(
                        EtcdMethod.LEASE_TIME_TO_LIVE,
                        LeaseTimeToLiveRequest.newBuilder()
                                .setID(1 + random.nextInt(LEASES))
                                .setKeys(true)
                                .build());
            case 2 -> new Call(EtcdMethod.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance());
            case 3 -> new Call(EtcdMethod.MEMBER_LIST, MemberListRequest.getDefaultInstance());
            default -> new Call(EtcdMethod.HASH_KV, HashKVRequest.getDefaultInstance());
        };
    }

    /** A random size with logarithmic distribution; frequently the maximum. */
    private int size(int max) {
        return random.nextInt(20) == 0 ? max : (int) Math.exp(random.nextDouble() * Math.log(max)) - 1;
    }

    private ByteString key() {
        return key(random.nextInt(KEYS));
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("load/%04d".formatted(number));
    }

    private PutRequest.Builder put(ByteString key, int maxBytes) {
        int length = size(maxBytes);
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFrom(bytes, random.nextInt(bytes.length - length + 1), length))
                .setPrevKv(random.nextInt(4) == 0);
    }

    private RangeRequest.Builder range() {
        RangeRequest.Builder range = RangeRequest.newBuilder()
                .setKey(random.nextBoolean() ? key() : ALL)
                .setLimit(random.nextBoolean() ? 0 : size(KEYS))
                .setSerializable(random.nextBoolean())
                .setKeysOnly(random.nextInt(4) == 0)
                .setSortOrderValue(random.nextInt(3))
                .setSortTargetValue(random.nextInt(5));
        return random.nextInt(3) == 0 ? range : range.setRangeEnd(END);
    }

    private DeleteRangeRequest.Builder delete() {
        ByteString from = key();
        return DeleteRangeRequest.newBuilder()
                .setKey(from)
                .setRangeEnd(from.concat(ByteString.copyFromUtf8("z")))
                .setPrevKv(random.nextBoolean());
    }

    private TxnRequest txn() {
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(ALL)
                        .setRangeEnd(END)
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.GREATER)
                        .setVersion(random.nextInt(2) - 1));
        int ops = 1 + size(OPS - 1);
        boolean reads = random.nextBoolean();
        for (int i = 0; i < ops; i++) {
            RequestOp.Builder op = RequestOp.newBuilder();
            // A transaction may write each key only once.
            txn.addSuccess(
                    reads || random.nextInt(10) == 0
                            ? op.setRequestRange(range())
                            : op.setRequestPut(put(key(i * KEYS / OPS), REQUEST_BYTES / ops - 100)));
        }
        return txn.addFailure(RequestOp.newBuilder().setRequestRange(range())).build();
    }

    private WatchRequest watch() {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ALL)
                        .setRangeEnd(END)
                        .setStartRevision(Math.max(1, revision - size(1_000)))
                        .setPrevKv(random.nextBoolean())
                        .setFragment(random.nextBoolean()))
                .build();
    }
}
