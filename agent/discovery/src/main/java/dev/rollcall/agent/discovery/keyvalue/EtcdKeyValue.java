package dev.rollcall.agent.discovery.keyvalue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.RangeBatches;
import dev.rollcall.agent.storeclient.RangeScan;
import dev.rollcall.agent.storeclient.WatchListener;
import dev.rollcall.agent.transport.agents.DigestLeaseRequest;
import dev.rollcall.agent.transport.agents.LeaseDigest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.RangeRequest;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/** Implements the registry's {@link KeyValue} port with an etcd client, of the local member or of an upstream. */
public final class EtcdKeyValue implements KeyValue {

    private final EtcdClient client;
    private final Supplier<Future<Long>> dataAgeMs;
    private final Pacing pacing;
    private final RangeBatches batches;

    /** Creates a store that does not know the age of its data, so that a stale {@link #scan} always fails. */
    public EtcdKeyValue(EtcdClient client) {
        this(client, () -> Future.failedFuture("the age of the data is unknown"), Pacing.NONE);
    }

    /**
     * Creates a store.
     *
     * @param dataAgeMs returns how long ago the serving member was last known to have all acknowledged writes; fails if that
     *     is unknown
     * @param pacing see {@link VoterQueue}
     */
    public EtcdKeyValue(EtcdClient client, Supplier<Future<Long>> dataAgeMs, Pacing pacing) {
        this.pacing = pacing;
        this.batches = new RangeBatches(client);
        this.client = client;
        this.dataAgeMs = dataAgeMs;
    }

    /** Gets the age first, because data read later cannot be older. */
    @Override
    public Future<Scan> scan(String prefix, boolean stale, Consumer<List<Pair>> pages) {
        Future<Long> age = stale ? dataAgeMs.get() : Future.succeededFuture(0L);
        return translated(age.compose(ageMs -> RangeScan.ofMirrors(client, batches)
                .all(withPrefix(prefix), stale, page -> pages.accept(KeyValueMessages.pairs(page)))
                .map(revision -> new Scan(revision, ageMs))));
    }

    /** A response that is too large counts as compacted, because only a new list gets past it. */
    @Override
    public Future<Sample> sample(Range range, long minModRevision) {
        RangeRequest request = KeyValueMessages.range(range).toBuilder()
                .setMinModRevision(minModRevision)
                .build();
        return translated(batches.read(request)
                .map(KeyValueMessages::sample)
                .recover(cause ->
                        Future.failedFuture(RangeScan.isTooLarge(cause) ? EtcdError.COMPACTED.exception() : cause)));
    }

    @Override
    public Future<Page> range(Range range) {
        return translated(
                new RangeScan(client, true).page(KeyValueMessages.range(range)).map(KeyValueMessages::page));
    }

    @Override
    public Future<TxnResult> txn(List<Compare> compares, List<Op> success, List<Op> failure) {
        return translated(
                client.txn(KeyValueMessages.txn(compares, success, failure)).map(KeyValueMessages::result));
    }

    @Override
    public Future<Grant> grant(long ttlSeconds) {
        return translated(client.grant(ttlSeconds).map(granted -> new Grant(granted.getID(), granted.getTTL())));
    }

    /** A member would choose an id that names it as the holder. */
    @Override
    public Future<Grant> grantForClient(long ttlSeconds) {
        long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
        var request = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds);
        return translated(client.call(EtcdMethod.LEASE_GRANT, request.build(), LeaseGrantResponse.parser())
                .map(granted -> new Grant(granted.getID(), granted.getTTL())));
    }

    @Override
    public Future<Long> renew(long leaseId) {
        return translated(client.renew(leaseId));
    }

    @Override
    public Pacing pacing() {
        return pacing;
    }

    @Override
    public void onConfirmed(LongConsumer listener) {
        client.onMemberCurrent(listener);
    }

    @Override
    public void onMissingAgents(BiConsumer<List<String>, Boolean> listener) {
        client.onMissingAgents(listener);
    }

    @Override
    public Future<Long> remainingSeconds(long leaseId) {
        return translated(client.timeToLive(leaseId, false).map(LeaseTimeToLiveResponse::getTTL));
    }

    @Override
    public Future<List<String>> leaseKeys(long leaseId) {
        return translated(client.timeToLive(leaseId, true)
                .map(lease -> lease.getKeysList().stream()
                        .map(ByteString::toStringUtf8)
                        .toList()));
    }

    @Override
    public Future<Void> revoke(long leaseId) {
        return translated(client.revoke(leaseId)
                .<Void>mapEmpty()
                .recover(cause ->
                        cause instanceof EtcdException error && error.code() == EtcdError.LEASE_NOT_FOUND.code()
                                ? Future.succeededFuture()
                                : Future.failedFuture(cause)));
    }

    @Override
    public Watch watch(String prefix, long fromRevision, WatchHandler handler) {
        return asWatch(client.watch(withPrefix(prefix), fromRevision, new Translator(handler)));
    }

    @Override
    public Watch watchKey(String key, long fromRevision, WatchHandler handler) {
        KeyRange single = KeyRange.key(KeyValueMessages.keyBytes(key));
        return asWatch(client.watch(single, fromRevision, new Translator(handler)));
    }

    @Override
    public Future<LeaseState> leaseState(long leaseId) {
        var request = DigestLeaseRequest.newBuilder().setLease(leaseId);
        return translated(client.call(EtcdMethod.DIGEST_LEASE, request.build(), LeaseDigest.parser())
                .map(lease -> new LeaseState(lease.getStoreId(), lease.getRevision(), lease.getDigest())));
    }

    @Override
    public Watch watchLease(long leaseId, long fromRevision, WatchHandler handler) {
        return asWatch(client.watchLease(leaseId, fromRevision, new Translator(handler)));
    }

    private static Watch asWatch(dev.rollcall.agent.storeclient.Watch watch) {
        return new Watch() {
            @Override
            public Future<Void> opened() {
                return watch.opened();
            }

            @Override
            public void close() {
                watch.close();
            }

            @Override
            public void abort() {
                watch.abort();
            }
        };
    }

    /** Returns the text that stands for a key in this store. Any bytes have one. */
    public static String keyText(ByteString key) {
        return KeyValueMessages.keyText(key);
    }

    private static KeyRange withPrefix(String prefix) {
        return KeyRange.prefix(KeyValueMessages.keyBytes(prefix));
    }

    private static <T> Future<T> translated(Future<T> result) {
        return result.recover(cause -> Future.failedFuture(translate(cause)));
    }

    static Throwable translate(Throwable cause) {
        if (cause instanceof EtcdException error) {
            // A store that is busy has the same code as one that is full.
            int code = EtcdError.TOO_MANY_REQUESTS.matches(error) ? GrpcStatus.UNAVAILABLE : error.code();
            boolean noUser = EtcdError.USER_EMPTY.matches(error) || EtcdError.AUTH_FAILED.matches(error);
            return new KeyValueException(noUser ? GrpcStatus.PERMISSION_DENIED : code, error.text(), error);
        }
        if (cause instanceof InvalidProtocolBufferException) {
            String text = "invalid response: " + cause.getMessage();
            return new KeyValueException(GrpcStatus.INTERNAL, text, new EtcdException(GrpcStatus.INTERNAL, text));
        }
        return cause;
    }

    private record Translator(WatchHandler handler) implements WatchListener {
        @Override
        public void events(long revision, List<Event> events) {
            handler.changes(
                    revision, events.stream().map(KeyValueMessages::change).toList());
        }

        @Override
        public void compacted(long compactRevision) {
            handler.compacted(compactRevision);
        }

        /** A response that is too large counts as compacted, as in {@link #sample}. */
        @Override
        public void closed(Throwable cause) {
            boolean unavailable = cause instanceof EtcdException error && error.code() == EtcdError.COMPACTED.code();
            if (unavailable || RangeScan.isTooLarge(cause)) {
                handler.compacted(0);
            } else {
                handler.closed(translate(cause));
            }
        }
    }
}
