package dev.rollcall.agent.transport.server;

import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;

/**
 * Limits the open calls of all clients, and the memory held by responses that they do not read and by requests that they do not
 * complete. Each event loop counts for itself, in an {@link EventLoopLimiter}. Thread-safe.
 */
public final class ClientMemoryLimiter {
    /**
     * The limits of all clients together.
     *
     * @param openCalls unary calls and streams; more are refused before they begin
     * @param heldBytes of unread responses, which may take three quarters of it, and of incomplete requests. Requests that are larger
     *     than the window of a stream have another quarter of it, and another half while they wait
     */
    public record Limits(long openCalls, long heldBytes) {
        /** More than a test needs. */
        public static final Limits DEFAULT = new Limits(100_000, 256L << 20);

        public Limits {
            if (openCalls < 1 || heldBytes < 1) {
                throw new IllegalArgumentException("limits of calls must be positive");
            }
        }
    }

    /** One frame. */
    private static final int MIN_STREAM_WINDOW_BYTES = 16 << 10;
    /** Large requests that can wait, each with one window; fewer if that is the smallest window. */
    private static final int WAITING_REQUESTS = 128;

    private final Limits limits;
    private final List<EventLoopLimiter> loops = new CopyOnWriteArrayList<>();
    private final ThreadLocal<EventLoopLimiter> own;
    final int streamWindowBytes;
    final LargeRequestQueue largeRequests;
    final LongAdder closedConnections = new LongAdder();
    final LongAdder refusedCalls = new LongAdder();
    final LongAdder directReplies = new LongAdder();

    /**
     * @param eventLoops that share the open calls, so that none has to ask the others for each call. Bytes are not shared out: one
     *     large message may take more than a share
     */
    public ClientMemoryLimiter(Vertx vertx, Limits limits, int eventLoops) {
        this.limits = limits;
        long waitingBytes = limits.heldBytes() / 2;
        streamWindowBytes = (int) Math.max(
                MIN_STREAM_WINDOW_BYTES,
                Math.min(waitingBytes / WAITING_REQUESTS, ConnectionLimits.STREAM_WINDOW_BYTES));
        largeRequests = new LargeRequestQueue(limits.heldBytes() / 4, waitingBytes);
        long callsEach = Math.max(1, limits.openCalls() / eventLoops);
        own = ThreadLocal.withInitial(() -> {
            EventLoopLimiter limiter = new EventLoopLimiter(vertx, this, callsEach);
            loops.add(limiter);
            return limiter;
        });
    }

    /** The limiter of the event loop that calls this. */
    EventLoopLimiter ofThisEventLoop() {
        return own.get();
    }

    /** Bytes that responses and incomplete requests may take. */
    long maxHeldBytes() {
        return limits.heldBytes();
    }

    /** Bytes up to which responses are accepted: the rest is left to requests, so that slow readers block no writer. */
    long maxResponseBytes() {
        return limits.heldBytes() - limits.heldBytes() / 4;
    }

    /** Calls and streams open now. */
    public long openCalls() {
        return loops.stream().mapToLong(EventLoopLimiter::openCalls).sum();
    }

    /** Memory held now by unread responses, incomplete requests and large requests. */
    public long heldBytes() {
        return connectionBytes() + largeRequests.heldBytes();
    }

    /** HTTP requests that were answered without the router. */
    public long directReplies() {
        return directReplies.sum();
    }

    /** Large requests that wait for memory. */
    public long waitingRequests() {
        return largeRequests.waitingRequests();
    }

    /** Memory that counts for {@link #maxHeldBytes}. */
    long connectionBytes() {
        long sum = 0;
        for (EventLoopLimiter loop : loops) {
            sum += loop.heldBytes();
        }
        return sum;
    }

    /** Connections closed because memory was short and they took nothing of what was held for them. */
    public long closedConnections() {
        return closedConnections.sum();
    }

    /** Calls refused because too many were open, or too much memory was held. */
    public long refusedCalls() {
        return refusedCalls.sum();
    }
}
