package dev.rollcall.agent.storeclient;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.transport.agents.Whereabouts;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseRevokeResponse;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.api.WatchCreateRequest;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The typed form of etcd's calls on a {@link Backend}. Methods may be called from any thread. Futures complete on the caller's Vert.x context if there is
 * one; they fail with {@link dev.rollcall.storage.api.EtcdException}, which has the gRPC code and etcd's error text.
 */
public final class EtcdClient {
    private static final long RENEWAL_TIMEOUT_MS = 5_000;
    private static final int MAX_LIST_ATTEMPTS = 3;

    private final Context context;
    private final Backend backend;
    private final AgentCalls calls;
    private final SharedKeepAlive keepAlive;
    private SharedWatchStream watchStream;
    private volatile BiConsumer<List<String>, Boolean> onMissingAgents = (keys, missing) -> {};

    /**
     * All pairs with a prefix.
     *
     * @param revision revision of the store at which they were read
     */
    public record Listing(long revision, List<KeyValue> pairs) {}

    /** Creates a client of a backend, which {@link #close} leaves open. */
    public EtcdClient(Vertx vertx, Backend backend) {
        this(vertx, backend, RENEWAL_TIMEOUT_MS);
    }

    /** @param renewalTimeoutMs timeout of each lease renewal */
    EtcdClient(Vertx vertx, Backend backend, long renewalTimeoutMs) {
        this.context = vertx.getOrCreateContext();
        this.backend = backend;
        this.calls = new AgentCalls(backend);
        this.watchStream = new SharedWatchStream(calls, this::noticeReceived);
        this.keepAlive = new SharedKeepAlive(vertx, calls, renewalTimeoutMs, new Random());
    }

    /** Writes a key. */
    public Future<PutResponse> put(String key, String value) {
        return put(key, value, 0);
    }

    /**
     * Writes a key that is deleted with a lease.
     *
     * @param leaseId id of the lease; 0 for none
     */
    public Future<PutResponse> put(String key, String value, long leaseId) {
        PutRequest request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(leaseId)
                .build();
        return call(EtcdMethod.PUT, request, PutResponse.parser());
    }

    /** Reads a key; empty if it does not exist. */
    public Future<Optional<KeyValue>> get(String key) {
        var request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
        return call(EtcdMethod.RANGE, request.build(), RangeResponse.parser())
                .map(response -> response.getKvsList().stream().findFirst());
    }

    /** Reads all keys with a prefix, in pages at one revision. */
    public Future<Listing> list(String prefix) {
        return onLoop(() -> list(prefix, 1));
    }

    /** Starts again at a newer revision if that of the first page is compacted meanwhile. */
    private Future<Listing> list(String prefix, int attempt) {
        List<KeyValue> pairs = new ArrayList<>();
        return new RangeScan(this, false)
                .all(KeyRange.prefix(prefix), false, pairs::addAll)
                .map(revision -> new Listing(revision, List.copyOf(pairs)))
                .recover(cause -> attempt < MAX_LIST_ATTEMPTS && EtcdError.COMPACTED.matches(cause)
                        ? list(prefix, attempt + 1)
                        : Future.failedFuture(cause));
    }

    public Future<TxnResponse> txn(TxnRequest request) {
        return call(EtcdMethod.TXN, request, TxnResponse.parser());
    }

    /** Reads the remaining time of a lease, which is -1 for an unknown one, and optionally its keys. */
    public Future<LeaseTimeToLiveResponse> timeToLive(long leaseId, boolean withKeys) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(leaseId).setKeys(withKeys);
        return call(EtcdMethod.LEASE_TIME_TO_LIVE, request.build(), LeaseTimeToLiveResponse.parser());
    }

    /** Sends any unary request, for example a transaction. */
    public <T> Future<T> call(EtcdMethod method, Message request, Parser<T> parser) {
        return call(method, request, parser, CallContext.INTERNAL);
    }

    <T> Future<T> call(EtcdMethod method, Message request, Parser<T> parser, CallContext context) {
        return onLoop(() -> backend.unary(method, request.toByteArray(), context)
                .compose(response -> Requests.parseResponse(parser, response)));
    }

    /** Reads ranges at one revision, with the id of the store. */
    Future<List<RangePage>> read(List<RangeRequest> ranges, CallContext context) {
        return onLoop(() -> calls.read(ranges, context));
    }

    /** Grants a lease. */
    public Future<LeaseGrantResponse> grant(long ttlSeconds) {
        var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds);
        return call(EtcdMethod.LEASE_GRANT, request.build(), LeaseGrantResponse.parser());
    }

    /**
     * Renews a lease. All renewals of a client share one stream.
     *
     * @return its TTL in seconds; 0 if the lease is unknown or has expired
     */
    public Future<Long> renew(long leaseId) {
        return onLoop(() -> keepAlive.renew(leaseId));
    }

    /**
     * Sets the listener of the renewals which show that their member has a leader and has applied what it knows to be committed.
     * Those of etcd do not.
     *
     * @param listener receives the milliseconds since the request
     */
    public void onMemberCurrent(LongConsumer listener) {
        keepAlive.onCurrent(listener);
    }

    /** Revokes a lease and deletes its keys. */
    public Future<LeaseRevokeResponse> revoke(long leaseId) {
        var request = LeaseRevokeRequest.newBuilder().setID(leaseId);
        return call(EtcdMethod.LEASE_REVOKE, request.build(), LeaseRevokeResponse.parser());
    }

    /**
     * Watches a range. All watches of a client share one stream.
     *
     * @param fromRevision first revision; 0 for events from now on
     */
    public Watch watch(KeyRange range, long fromRevision, WatchListener listener) {
        return watch(ClientWatchStream.request(range), 0, fromRevision, listener);
    }

    /** Watches the keys that have a lease before or after their change. */
    public Watch watchLease(long leaseId, long fromRevision, WatchListener listener) {
        return watch(WatchCreateRequest.newBuilder(), leaseId, fromRevision, listener);
    }

    private Watch watch(WatchCreateRequest.Builder keys, long leaseId, long fromRevision, WatchListener listener) {
        ClientWatchStream watch = new ClientWatchStream(listener, fromRevision);
        context.runOnContext(v -> {
            if (watchStream.isEnded()) {
                watchStream = new SharedWatchStream(calls, this::noticeReceived);
            }
            watch.begin(() -> watchStream.add(watch, leaseId), keys);
        });
        return handleOf(watch);
    }

    /** Takes a place in the queue of the voter, and returns the action that gives it back. The sink gets the responses of Admit. */
    public Runnable askForAdmission(StreamSink sink) {
        Future<StreamCall> opened = onLoop(() -> {
            StreamCall call = backend.open(EtcdMethod.ADMIT, CallContext.internal(true, 0), sink);
            call.message(new byte[0]);
            return Future.succeededFuture(call);
        });
        return () -> opened.onSuccess(call -> context.runOnContext(v -> call.cancel()));
    }

    /** Sets the listener that gets the keys of watched instances, and whether their agent is missing or has returned. */
    public void onMissingAgents(BiConsumer<List<String>, Boolean> listener) {
        onMissingAgents = listener;
    }

    private void noticeReceived(Whereabouts agent) {
        onMissingAgents.accept(agent.getKeysList(), agent.getMissing());
    }

    private Watch handleOf(ClientWatchStream watch) {
        return new Watch() {
            @Override
            public Future<Void> opened() {
                return watch.created();
            }

            @Override
            public void close() {
                context.runOnContext(v -> watch.close());
            }

            @Override
            public void abort() {
                context.runOnContext(v -> watchStream.abort(watch));
            }
        };
    }

    /** Closes the shared streams. Leases expire after their TTL. */
    public Future<Void> close() {
        return onLoop(() -> {
            keepAlive.close();
            watchStream.close();
            return Future.succeededFuture();
        });
    }

    Vertx vertx() {
        return context.owner();
    }

    /** Runs a call on the client's event loop and completes its future on the caller's context. */
    @SuppressWarnings("ReferenceEquality")
    private <T> Future<T> onLoop(Supplier<Future<T>> call) {
        @Nullable Context caller = Vertx.currentContext();
        if (caller == context) {
            return call.get();
        }
        Promise<T> outcome = Promise.promise();
        context.runOnContext(v -> {
            Future<T> result;
            try {
                result = call.get();
            } catch (RuntimeException e) {
                result = Future.failedFuture(e);
            }
            result.onComplete(outcome::complete, outcome::fail);
        });
        return caller == null ? outcome.future() : VertxEventLoop.completeOn(caller, outcome.future());
    }
}
