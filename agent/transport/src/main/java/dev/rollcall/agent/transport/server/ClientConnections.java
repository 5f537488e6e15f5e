package dev.rollcall.agent.transport.server;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections of all clients. Shortly below the limit, connections without a call are closed, so that silent clients do not
 * keep others out. Beyond it, a few are admitted as a {@link ProbeConnection}. Thread-safe.
 */
public final class ClientConnections {
    private static final Logger log = LoggerFactory.getLogger(ClientConnections.class);

    /** Part of the limit that is kept free as long as there are connections without a call. */
    private static final int FREE_DIVISOR = 64;
    /** Between two searches for such connections; younger ones are kept. */
    private static final long IDLE_MS = 1_000;

    private static final int MAX_PROBES = 32;
    /** A small limit is that of open files, which leaves few for probes as well. */
    private static final int CLIENTS_PER_PROBE = 4;

    private final long max;
    private final long maxProbes;
    private final AtomicInteger probes = new AtomicInteger();
    private final ClientMemoryLimiter memory;
    private final AtomicInteger open = new AtomicInteger();
    private final LongAdder refused = new LongAdder();
    private final Set<GrpcConnection> grpc = ConcurrentHashMap.newKeySet();
    private final Set<ConnectionTimeouts> all = ConcurrentHashMap.newKeySet();
    private final Map<HttpConnection, ConnectionTimeouts> http = new ConcurrentHashMap<>();
    private final AtomicBoolean closingIdle = new AtomicBoolean();
    private final Promise<Void> drained = Promise.promise();
    private volatile boolean draining;

    /**
     * @param max open connections
     * @param memory that they may hold
     */
    public ClientConnections(long max, ClientMemoryLimiter memory) {
        this.max = max;
        this.maxProbes = Math.min(MAX_PROBES, max / CLIENTS_PER_PROBE);
        this.memory = memory;
    }

    /** What a new connection may be used for. */
    enum Admission {
        CLIENT,
        PROBE,
        REFUSED
    }

    /** Unless the connection is refused, {@link #closed} follows when it is closed. */
    Admission admit() {
        if (!draining && take(open, max)) {
            return Admission.CLIENT;
        }
        // Each listener accepts another connection before it pauses.
        if (!draining && take(probes, maxProbes + maxProbes / 2)) {
            return Admission.PROBE;
        }
        countRefusal();
        return Admission.REFUSED;
    }

    private static boolean take(AtomicInteger count, long limit) {
        return count.getAndUpdate(before -> before < limit ? before + 1 : before) < limit;
    }

    void closed(Admission admission) {
        (admission == Admission.CLIENT ? open : probes).decrementAndGet();
    }

    void countRefusal() {
        refused.increment();
    }

    /** Whether listeners have to pause, so that a probe waits in the kernel's queue and is not refused. */
    boolean isCrowded() {
        return maxProbes > 0 && probes.get() >= maxProbes && open.get() >= max;
    }

    /** A connection was admitted; on its event loop. */
    void opened(Channel channel, ConnectionTimeouts timeouts) {
        all.add(timeouts);
        channel.closeFuture().addListener(closed -> all.remove(timeouts));
        closeIdleIfCrowded(channel.eventLoop());
    }

    /** Connections beyond those that leave the free part of the limit. */
    private long excess() {
        return open.get() - (max - max / FREE_DIVISOR);
    }

    private void closeIdleIfCrowded(EventLoop loop) {
        if (excess() > 0 && closingIdle.compareAndSet(false, true)) {
            var unused = loop.schedule(() -> closeIdle(loop), IDLE_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** Closes the excess connections, those that have had no call for longest. */
    private void closeIdle(EventLoop loop) {
        record Idle(ConnectionTimeouts connection, long nanos) {}
        long now = System.nanoTime();
        List<Idle> idle = all.stream()
                .map(connection -> new Idle(connection, connection.idleNanos(now)))
                .filter(one -> one.nanos() >= TimeUnit.MILLISECONDS.toNanos(IDLE_MS))
                .sorted(Comparator.comparingLong(Idle::nanos).reversed())
                .limit(Math.max(0, excess()))
                .toList();
        if (!idle.isEmpty()) {
            log.warn("{} client connections of at most {}: closing {} without a call", open(), max, idle.size());
            idle.forEach(one -> one.connection().closeIfIdle());
        }
        closingIdle.set(false);
        closeIdleIfCrowded(loop);
    }

    /** Vert.x has opened an HTTP connection on what is being read. */
    void openedHttp(HttpConnection connection) {
        ConnectionTimeouts timeouts = ConnectionTimeouts.ofConnectionBeingRead();
        if (timeouts != null) {
            http.put(connection, timeouts);
            timeouts.onClose(() -> http.remove(connection));
        }
    }

    /** Null if the connection is closed. */
    @Nullable
    ConnectionTimeouts timeouts(HttpConnection connection) {
        return http.get(connection);
    }

    /** Memory held for the client of a request; null if it is gone or not a client of a {@link GrpcServer}. On its event loop. */
    public static @Nullable ClientMemory memoryOf(HttpServerRequest request) {
        ConnectionTimeouts timeouts = timeoutsOf(request);
        return timeouts == null ? null : timeouts.account();
    }

    /** Completes when the connection of a request closes, and is the same object for all its requests. Null as for {@link #memoryOf}. */
    public static @Nullable Future<Void> closeOf(HttpServerRequest request) {
        ConnectionTimeouts timeouts = timeoutsOf(request);
        return timeouts == null ? null : timeouts.closed();
    }

    private static @Nullable ConnectionTimeouts timeoutsOf(HttpServerRequest request) {
        Context context = Vertx.currentContext();
        ClientConnections connections = context == null ? null : context.get(ClientConnections.class);
        return connections == null ? null : connections.timeouts(request.connection());
    }

    /** Memory held for the client of a plain HTTP connection; null if the connection is closed. */
    public @Nullable ClientMemory memory(HttpConnection connection) {
        ConnectionTimeouts timeouts = timeouts(connection);
        return timeouts == null ? null : timeouts.account();
    }

    /** A connection turned out to be gRPC; on its event loop. */
    void serves(Channel channel, GrpcConnection connection) {
        grpc.add(connection);
        channel.closeFuture().addListener(closed -> {
            grpc.remove(connection);
            completeIfDrained();
        });
        if (draining) {
            connection.drain();
        }
    }

    /**
     * Accepts no more connections and calls, and closes each gRPC connection once its calls have ended, long-lived ones excepted.
     *
     * @return completes when all are closed, which one client can hold up
     */
    public Future<Void> drain() {
        draining = true;
        grpc.forEach(GrpcConnection::drain);
        completeIfDrained();
        return drained.future();
    }

    private void completeIfDrained() {
        if (draining && grpc.isEmpty()) {
            drained.tryComplete();
        }
    }

    /** The memory limiter of the event loop that calls this. */
    EventLoopLimiter limiter() {
        return memory.ofThisEventLoop();
    }

    /** The limit. */
    public long max() {
        return max;
    }

    /** Open now. */
    public int open() {
        return open.get();
    }

    /** Closed because there were too many. */
    public long refused() {
        return refused.sum();
    }
}
