package dev.rollcall.agent.storeclient;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.agents.KeepLeasesResponse;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.LeaseKeepAliveResponse;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A LeaseKeepAlive or KeepLeases stream that tolerates unresponsive endpoints. Renewals are idempotent, so one without a response within a
 * fifth of the TTL is also sent to a second endpoint, then to a third. The first response is used, and its endpoint keeps
 * the stream.
 *
 * <p>This keeps leases alive when a member hangs: detecting a hung member takes longer than the shortest TTL of 2 s.
 * Confined to the caller's event loop.
 */
final class HedgedKeepAlive implements StreamCall {
    /** Maximum number of pending renewals of a stream; members have the same limit. */
    static final int MAX_PENDING = 10_000;

    /**
     * Time to wait for a response, as a fraction of the TTL. Clients renew after a third of the TTL, which leaves time for
     * two more endpoints.
     */
    private static final long PARTS_OF_TTL = 5;

    /** Used until a response contains the TTL; suits the shortest TTL. */
    private static final long FIRST_HEDGE_MS = 400;

    private static final long LONGEST_HEDGE_MS = 2_000;

    /** Opens a stream to the first available endpoint of a round. */
    interface Opener {
        StreamCall open(EndpointSet.Round round, StreamSink sink);
    }

    private static final class Renewal {
        final long leaseId;
        final byte[] message;
        /** When the renewal was last sent to an endpoint. */
        long sentNanos = System.nanoTime();

        Renewal(long leaseId, byte[] message) {
            this.leaseId = leaseId;
            this.message = message;
        }
    }

    private final Vertx vertx;
    private final EtcdMethod method;
    private final EndpointSet endpoints;
    private final Opener opener;
    private final StreamSink sink;
    private final List<Lane> lanes = new ArrayList<>();
    private final Set<Renewal> pending = new LinkedHashSet<>();
    private final List<Runnable> writableHandlers = new ArrayList<>();
    private long shortestTtlMs;
    private boolean ttlKnown;
    private EndpointClient preferred;
    /** Lanes opened since the last response. Each endpoint is tried once; then the stream ends with its last lane. */
    private int lanesOpened;

    private @Nullable Long timer;
    private boolean halfClosed;
    private boolean closed;

    /**
     * Creates a stream.
     *
     * @param sink receives the responses
     * @param ttlSeconds the shortest of the leases that it will renew; 0 if that is unknown
     */
    HedgedKeepAlive(
            Vertx vertx, EtcdMethod method, EndpointSet endpoints, Opener opener, StreamSink sink, long ttlSeconds) {
        this.method = method;
        this.ttlKnown = ttlSeconds > 0;
        this.shortestTtlMs = ttlKnown ? TimeUnit.SECONDS.toMillis(ttlSeconds) : FIRST_HEDGE_MS * PARTS_OF_TTL;
        this.vertx = vertx;
        this.endpoints = endpoints;
        this.preferred = endpoints.current();
        this.opener = opener;
        this.sink = sink;
        addLane();
    }

    @Override
    public void message(byte[] message) {
        if (closed || halfClosed) {
            return;
        }
        if (pending.size() >= MAX_PENDING) {
            end(EtcdError.TOO_MANY_REQUESTS.exception());
            return;
        }
        followPreferred();
        Renewal renewal = new Renewal(leaseOf(message), message);
        pending.add(renewal);
        // Every lane gets every message, so that any of them can take over the stream.
        List.copyOf(lanes).forEach(lane -> lane.renew(renewal));
        awaitResponse();
    }

    @Override
    public void halfClose() {
        if (!closed && !halfClosed) {
            halfClosed = true;
            List.copyOf(lanes).forEach(lane -> lane.call.halfClose());
        }
    }

    @Override
    public void cancel() {
        closed = true;
        pending.clear();
        if (timer != null) {
            vertx.cancelTimer(timer);
        }
        List.copyOf(lanes).forEach(Lane::cancel);
    }

    /** Moves the stream to where the other calls have moved. Otherwise both connections would need probes. */
    private void followPreferred() {
        EndpointClient now = endpoints.current();
        if (now == preferred || !pending.isEmpty() || lanes.size() != 1) {
            return;
        }
        preferred = now;
        if (lanes.get(0).round.last() != now) {
            lanes.get(0).cancel();
            lanesOpened = 0;
            addLane();
        }
    }

    private void addLane() {
        Lane lane = new Lane();
        lanes.forEach(other -> lane.round.avoid(other.round));
        lanes.add(lane);
        lanesOpened++;
        lane.call = opener.open(lane.round, lane);
        for (Renewal renewal : List.copyOf(pending)) {
            renewal.sentNanos = System.nanoTime();
            lane.renew(renewal);
        }
        if (halfClosed && !lane.ended) {
            lane.call.halfClose();
        }
    }

    private void awaitResponse() {
        boolean awaited = !closed && !pending.isEmpty();
        if (awaited && timer == null && lanesOpened < endpoints.size()) {
            timer = vertx.setTimer(Math.max(1, hedgeAfterMs() - oldestMs()), id -> {
                timer = null;
                if (!closed && !pending.isEmpty() && oldestMs() >= hedgeAfterMs()) {
                    addLane();
                }
                awaitResponse();
            });
        }
    }

    private long hedgeAfterMs() {
        long usualMs = Math.min(LONGEST_HEDGE_MS, shortestTtlMs / PARTS_OF_TTL);
        if (!ttlKnown) {

            return usualMs + endpoints.crowd().firstRenewalDelayMs();
        }
        return usualMs + Math.min(usualMs, preferred.roundTrip.patienceMs());
    }

    /** Time since the oldest pending renewal was last sent. */
    private long oldestMs() {
        return TimeUnit.NANOSECONDS.toMillis(
                System.nanoTime() - pending.iterator().next().sentNanos);
    }

    /** Handles the first response to a renewal: keeps its lane and cancels the others. */
    private void respond(Lane lane, Renewal renewal, long ttlSeconds, byte[] response) {
        if (!pending.remove(renewal)) {
            return;
        }
        lanesOpened = 1;
        if (ttlSeconds > 0) {
            long ttlMs = TimeUnit.SECONDS.toMillis(ttlSeconds);
            shortestTtlMs = ttlKnown ? Math.min(shortestTtlMs, ttlMs) : ttlMs;
            ttlKnown = true;
        }
        for (Lane other : List.copyOf(lanes)) {
            if (other != lane) {
                other.cancel();
            }
        }
        awaitResponse();
        sink.send(response);
    }

    private void end(@Nullable EtcdException error) {
        cancel();
        sink.end(error);
    }

    /** The lease ID in a request; 0 if the request is invalid, which the member will report. */
    private static long leaseOf(byte[] request) {
        try {
            return LeaseKeepAliveRequest.parseFrom(request).getID();
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }

    /** The stream to one endpoint. Responses for a lease arrive in the order of the requests. */
    private final class Lane implements StreamSink {
        private final EndpointSet.Round round = endpoints.new Round();
        private final Map<Long, Deque<Renewal>> sent = new HashMap<>();
        private StreamCall call = CLOSED;
        private boolean ended;

        private void cancel() {
            lanes.remove(this);
            ended = true;
            call.cancel();
        }

        private void renew(Renewal renewal) {
            if (!ended) {
                sent.computeIfAbsent(renewal.leaseId, id -> new ArrayDeque<>()).add(renewal);
                call.message(renewal.message);
            }
        }

        @Override
        public void send(byte[] response) {
            if (ended) {
                return;
            }
            LeaseKeepAliveResponse renewed;
            try {
                renewed = method == EtcdMethod.KEEP_LEASES
                        ? KeepLeasesResponse.parseFrom(response).getRenewal()
                        : LeaseKeepAliveResponse.parseFrom(response);
            } catch (InvalidProtocolBufferException e) {
                HedgedKeepAlive.this.end(
                        new EtcdException(GrpcStatus.INTERNAL, "invalid keep-alive response: " + e.getMessage()));
                return;
            }
            Deque<Renewal> renewals = sent.get(renewed.getID());
            if (renewals != null) {
                Renewal renewal = renewals.remove();
                if (renewals.isEmpty()) {
                    sent.remove(renewed.getID());
                }
                respond(this, renewal, renewed.getTTL(), response);
            }
        }

        @Override
        public boolean writable() {
            return sink.writable();
        }

        @Override
        public void onWritable(Runnable handler) {
            writableHandlers.add(handler);
            if (writableHandlers.size() == 1) {
                sink.onWritable(() -> {
                    List<Runnable> waiting = List.copyOf(writableHandlers);
                    writableHandlers.clear();
                    waiting.forEach(Runnable::run);
                });
            }
        }

        @Override
        public void end(@Nullable EtcdException error) {
            if (ended) {
                return;
            }
            ended = true;
            lanes.remove(this);
            if (lanes.isEmpty()) {
                HedgedKeepAlive.this.end(error);
            }
        }
    }
}
