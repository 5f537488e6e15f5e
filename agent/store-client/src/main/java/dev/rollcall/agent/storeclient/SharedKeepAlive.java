package dev.rollcall.agent.storeclient;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.agents.KeepLeasesResponse;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Renews all leases over one KeepLeases stream. Responses name their lease, and arrive in the order of the requests for
 * that lease. When the stream breaks, its pending renewals fail and the next renewal opens a new stream after a backoff.
 * Confined to one event loop.
 */
final class SharedKeepAlive {
    private static final CallContext REQUIRE_LEADER = CallContext.internal(true, 0);
    private static final int MAX_PENDING = 100_000;
    private static final long FIRST_BACKOFF_MS = 50;
    private static final long MAX_BACKOFF_MS = 2_000;

    /** A pending renewal. */
    private static final class Renewal {
        final long leaseId;
        final long askedNanos = System.nanoTime();
        final Promise<Long> outcome = Promise.promise();
        boolean sent;
        long timer;

        Renewal(long leaseId) {
            this.leaseId = leaseId;
        }
    }

    private final Vertx vertx;
    private final AgentCalls calls;
    private final long timeoutMs;
    private final Backoff backoff;
    private final Map<Long, Deque<Renewal>> pending = new HashMap<>();
    private final Set<Renewal> unsent = new LinkedHashSet<>();
    private @Nullable StreamCall stream;
    /** The sink of the stream that is open or being opened. */
    private @Nullable Responses responses;

    private int count;
    private boolean inBackoff;
    private boolean backoffDue;
    private boolean closed;
    private volatile LongConsumer onCurrent = ageMs -> {};

    /**
     * Creates a client without a stream.
     *
     * @param timeoutMs timeout of each renewal
     */
    SharedKeepAlive(Vertx vertx, AgentCalls calls, long timeoutMs, RandomGenerator random) {
        this.vertx = vertx;
        this.calls = calls;
        this.timeoutMs = timeoutMs;
        this.backoff = new Backoff(FIRST_BACKOFF_MS, MAX_BACKOFF_MS, random);
    }

    /** Renews a lease. Returns its TTL in seconds; 0 if the lease is unknown or has expired. */
    Future<Long> renew(long leaseId) {
        if (closed) {
            return Future.failedFuture(EtcdError.CANCELED.exception());
        }
        if (count >= MAX_PENDING) {
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        Renewal renewal = new Renewal(leaseId);
        count++;
        pending.computeIfAbsent(leaseId, id -> new ArrayDeque<>()).add(renewal);
        renewal.timer = vertx.setTimer(timeoutMs, id -> expire(renewal));
        unsent.add(renewal);
        flush();
        return renewal.outcome.future();
    }

    /** See {@link EtcdClient#onMemberCurrent}. */
    void onCurrent(LongConsumer listener) {
        onCurrent = listener;
    }

    /** Closes the stream and fails all pending renewals. */
    void close() {
        closed = true;
        drop(EtcdError.CANCELED.exception());
    }

    private void flush() {
        if (closed || unsent.isEmpty() || (stream == null && !open())) {
            return;
        }
        for (Renewal renewal : List.copyOf(unsent)) {
            if (stream == null) {
                return;
            }
            unsent.remove(renewal);
            renewal.sent = true;
            var request = LeaseKeepAliveRequest.newBuilder().setID(renewal.leaseId);
            stream.message(request.build().toByteArray());
        }
    }

    private boolean open() {
        if (inBackoff) {
            return false;
        }
        if (backoffDue) {
            inBackoff = true;
            vertx.setTimer(backoff.nextDelayMs(), id -> resume());
            return false;
        }
        backoffDue = true;
        Responses sink = new Responses();
        responses = sink;
        StreamCall opened = calls.keepLeases(REQUIRE_LEADER, sink);
        if (responses != sink) {
            // The stream ended while it was being opened.
            return false;
        }
        stream = opened;
        return true;
    }

    private void resume() {
        inBackoff = false;
        backoffDue = false;
        flush();
    }

    private void receive(byte[] message) {
        KeepLeasesResponse response;
        try {
            response = KeepLeasesResponse.parseFrom(message);
        } catch (InvalidProtocolBufferException e) {
            drop(new EtcdException(GrpcStatus.INTERNAL, "invalid keep-alive response: " + e.getMessage()));
            return;
        }
        backoffDue = false;
        backoff.reset();
        Deque<Renewal> renewals = pending.get(response.getRenewal().getID());
        Renewal renewal = renewals == null ? null : renewals.peek();
        if (renewal != null && renewal.sent) {
            remove(renewal);
            renewal.outcome.complete(response.getRenewal().getTTL());
            if (response.getCurrent()) {
                onCurrent.accept(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - renewal.askedNanos) + 1);
            }
        }
    }

    /**
     * Fails a renewal after its timeout. Also drops the stream, because a late response could be mistaken for that of the
     * next renewal.
     */
    private void expire(Renewal renewal) {
        remove(renewal);
        renewal.outcome.fail(EtcdError.TIMEOUT.exception());
        if (renewal.sent) {
            drop(EtcdError.TIMEOUT_CONNECTION_LOST.exception());
        }
    }

    /** Drops the stream, and fails the renewals that were sent on it. The others are sent on the next one. */
    private void drop(EtcdException cause) {
        StreamCall broken = stream;
        responses = null;
        stream = null;
        if (broken != null) {
            broken.cancel();
        }
        List<Renewal> lost = pending.values().stream()
                .flatMap(Deque::stream)
                .filter(renewal -> renewal.sent || closed)
                .toList();
        lost.forEach(this::remove);
        lost.forEach(renewal -> renewal.outcome.fail(cause));
        flush();
    }

    private void remove(Renewal renewal) {
        vertx.cancelTimer(renewal.timer);
        unsent.remove(renewal);
        Deque<Renewal> renewals = pending.get(renewal.leaseId);
        if (renewals != null && renewals.remove(renewal)) {
            count--;
            if (renewals.isEmpty()) {
                pending.remove(renewal.leaseId);
            }
        }
    }

    /** Receives the responses of one stream and ignores those of earlier streams. */
    private final class Responses implements StreamSink {
        @Override
        public void send(byte[] message) {
            if (responses == this) {
                receive(message);
            }
        }

        @Override
        public void end(@Nullable EtcdException error) {
            if (responses == this) {
                stream = null; // it needs no cancellation
                drop(error == null ? EtcdError.TIMEOUT_CONNECTION_LOST.exception() : error);
            }
        }
    }
}
