package dev.rollcall.agent.storeclient.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.rollcall.agent.storeclient.ClientWatchStream;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.storeclient.WatchListener;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.storage.api.DeleteRangeResponse;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.RangeRequest.SortTarget;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Access to the store in the name of a client, with at most one watch at a time. Confined to the event loop of the call. */
final class CallerStore {
    static final String NOT_LEADER = "election: not leader";
    private static final ByteString SEPARATOR = ByteString.copyFromUtf8("/");
    private static final long LEASE_SECONDS = 60;
    private static final long FIRST_BACKOFF_MS = 20;
    private static final long MAX_BACKOFF_MS = 2_000;

    private final Vertx vertx;
    private final Backend backend;
    private final CallContext context;
    private final Backoff backoff = new Backoff(FIRST_BACKOFF_MS, MAX_BACKOFF_MS, ThreadLocalRandom.current());
    private @Nullable ClientWatchStream watch;
    private long retryTimer = -1;

    CallerStore(Vertx vertx, Backend backend, CallContext context) {
        this.vertx = vertx;
        this.backend = backend;
        this.context = context;
    }

    /** The error for the client. etcd sends all errors of these services with the code UNKNOWN. */
    static EtcdException asUnknown(Throwable error) {
        return new EtcdException(GrpcStatus.UNKNOWN, String.valueOf(error.getMessage()));
    }

    /** Returns the lease of a request, or a new one if the request has none. The new one is not renewed. */
    Future<Long> lease(long requested) {
        if (requested != 0) {
            return Future.succeededFuture(requested);
        }
        LeaseGrantRequest grant =
                LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
        return call(EtcdMethod.LEASE_GRANT, grant, LeaseGrantResponse.parser()).map(LeaseGrantResponse::getID);
    }

    Future<RangeResponse> range(RangeRequest.Builder request) {
        return call(EtcdMethod.RANGE, request.build(), RangeResponse.parser());
    }

    Future<TxnResponse> txn(TxnRequest.Builder request) {
        return call(EtcdMethod.TXN, request.build(), TxnResponse.parser());
    }

    /** Deletes a key unless it was deleted, and maybe created again, in the meantime. */
    Future<TxnResponse> deleteIfCreatedAt(ByteString key, long revision) {
        return txn(TxnParts.when(TxnParts.createdAt(key, revision), TxnParts.delete(key)));
    }

    /** Changes the value of a candidate's key, unless the key was deleted in the meantime. */
    Future<TxnResponse> proclaim(ByteString key, long created, ByteString value, long lease) {
        return txn(TxnParts.when(TxnParts.createdAt(key, created), TxnParts.put(key, value, lease)))
                .compose(txn -> txn.getSucceeded() ? Future.succeededFuture(txn) : Future.failedFuture(NOT_LEADER));
    }

    Future<DeleteRangeResponse> delete(ByteString key) {
        return call(
                EtcdMethod.DELETE_RANGE, TxnParts.delete(key).getRequestDeleteRange(), DeleteRangeResponse.parser());
    }

    private <T extends MessageLite> Future<T> call(EtcdMethod method, MessageLite request, Parser<T> parser) {
        return backend.unary(method, request.toByteArray(), context).map(response -> Requests.parse(parser, response));
    }

    /**
     * Watches keys until {@link #endWatch}.
     *
     * @param events receives the events in order
     * @param interrupted called once if events may be missing: the caller has to read the keys again
     * @param failed called once if the watch is impossible
     */
    void watch(
            KeyRange keys,
            long fromRevision,
            Consumer<List<Event>> events,
            Runnable interrupted,
            Consumer<Throwable> failed) {
        endWatch();
        WatchListener listener = new WatchListener() {
            @Override
            public void events(long revision, List<Event> received) {
                backoff.reset();
                events.accept(received);
            }

            @Override
            public void compacted(long compactRevision) {
                interrupted.run();
            }

            @Override
            public void closed(Throwable cause) {
                retry(cause, interrupted, failed);
            }
        };
        watch = new ClientWatchStream(listener, fromRevision);
        // A watch at a partitioned member would never end.
        watch.begin(backend, keys, new CallContext(context.caller(), true, 0));
    }

    /**
     * Repeats a step after a backoff if it failed because no member could serve it, for example during an election.
     *
     * @param step step to repeat, unless {@link #endWatch} is called earlier
     * @param failed called if the failure is permanent
     */
    void retry(Throwable cause, Runnable step, Consumer<Throwable> failed) {
        if (cause instanceof EtcdException error && error.code() == GrpcStatus.UNAVAILABLE) {
            retryTimer = vertx.setTimer(backoff.nextDelayMs(), id -> step.run());
        } else {
            failed.accept(cause);
        }
    }

    void endWatch() {
        vertx.cancelTimer(retryTimer);
        ClientWatchStream open = watch;
        watch = null;
        if (open != null) {
            open.close();
        }
    }

    /** Prefix of the keys of a lock or election. */
    static ByteString prefix(ByteString name) {
        return name.concat(SEPARATOR);
    }

    /** Selects the key of a lock or election that was created first (ASCEND) or last (DESCEND). */
    static RangeRequest.Builder byCreation(ByteString name, SortOrder order) {
        RangeRequest.Builder keys = KeyRange.prefix(prefix(name)).request();
        return keys.setSortTarget(SortTarget.CREATE).setSortOrder(order).setLimit(1);
    }
}
