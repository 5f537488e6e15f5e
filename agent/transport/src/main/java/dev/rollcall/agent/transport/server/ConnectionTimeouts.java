package dev.rollcall.agent.transport.server;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/*
 * HTTP/2: an inactive client is sent a PING, and the connection is closed if there is no response. HTTP/1.1 has no pings: a request has
 * to be complete in time, and the next one has to follow in time. The time of a response is not limited, because of event streams.
 */

/**
 * Closes a connection whose client is gone or does not complete a request, in any protocol. Also records how long the connection has
 * been idle. First in the channel's pipeline, behind TLS. Runs on the event loop of the connection.
 */
final class ConnectionTimeouts extends ChannelInboundHandlerAdapter {
    /** An HTTP/1.1 client may take so many times longer for a further request than for the first. */
    private static final int NEXT_REQUEST_FACTOR = 10;

    private static final long HAS_CALLS = Long.MAX_VALUE;

    /** The connection whose bytes this event loop is passing on. */
    private static final ThreadLocal<@Nullable ConnectionTimeouts> READING = new ThreadLocal<>();

    private final EventLoopLimiter.Account account;
    private final long requestNanos;
    private final long intervalNanos;
    private final long timeoutNanos;
    private final AtomicLong idleSinceNanos = new AtomicLong(System.nanoTime());
    private @Nullable ChannelHandlerContext context;
    private @Nullable Future<?> timer;
    private @Nullable HttpServerRequest request;
    private long readNanos;
    private long waitingSinceNanos = System.nanoTime();
    private int calls;
    private @Nullable Runnable ping;
    private boolean plainHttp2;
    private @Nullable ProbeConnection probes;
    private @Nullable Promise<Void> closed;

    /** @param limiter of the connection's event loop */
    ConnectionTimeouts(ConnectionLimits limits, EventLoopLimiter limiter) {
        this.account = limiter.new Account(this::closeNow);
        this.requestNanos = TimeUnit.MILLISECONDS.toNanos(limits.firstRequestMs());
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(limits.keepalive().intervalMs());
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(limits.keepalive().timeoutMs());
    }

    /** Those of the connection that is being read; Vert.x makes its HTTP connections while it reads the first request. */
    static @Nullable ConnectionTimeouts ofConnectionBeingRead() {
        return READING.get();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
        schedule(requestNanos, this::checkRequest);
    }

    @Override
    public void channelRead(ChannelHandlerContext from, Object message) {
        readNanos = System.nanoTime();
        READING.set(this);
        from.fireChannelRead(message);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext removed) {
        stop();
    }

    /** Memory held for this connection. */
    EventLoopLimiter.Account account() {
        return account;
    }

    void restrictTo(ProbeConnection onlyProbes) {
        probes = onlyProbes;
    }

    /** Whether the connection is beyond the limit, and serves only probes. */
    boolean isRestricted() {
        return probes != null;
    }

    /** Whether the connection serves requests for this path. */
    boolean admits(@Nullable CharSequence path) {
        return probes == null || probes.admits(path);
    }

    boolean hasCalls() {
        return calls > 0;
    }

    /** Whether the Vert.x server has begun an HTTP/1.1 request. */
    boolean hasHadRequest() {
        return request != null;
    }

    ChannelPipeline pipeline() {
        return context().pipeline();
    }

    void onClose(Runnable task) {
        context().channel().closeFuture().addListener(ended -> task.run());
    }

    io.vertx.core.Future<Void> closed() {
        if (closed == null) {
            closed = Promise.promise();
            onClose(closed::complete);
        }
        return closed.future();
    }

    private ChannelHandlerContext context() {
        return Objects.requireNonNull(context, "not in a pipeline yet");
    }

    private void schedule(long nanos, Runnable task) {
        timer = context().executor().schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    /** Stops the timer: the client waits for the server, and cannot be sent a PING yet. */
    void stop() {
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    /** Closes the connection without waiting for what is not sent yet. */
    private void closeNow() {
        var unused = context().close();
    }

    /**
     * The connection is HTTP/2, and both sides have sent their settings: from now on an inactive client is sent pings.
     *
     * @param sendPing sends a PING between two frames of the protocol's handler; replaces that of an earlier call
     */
    void startPings(Runnable sendPing) {
        boolean started = ping != null;
        ping = sendPing;
        if (!started) {
            stop();
            if (intervalNanos > 0) {
                schedule(intervalNanos, this::checkActivity);
            }
        }
    }

    /** Vert.x serves HTTP/2 requests of this connection. Further calls do nothing, and return false. */
    boolean startPlainHttp2(HttpConnection connection) {
        if (plainHttp2) {
            return false;
        }
        plainHttp2 = true;
        context().pipeline().addAfter(context().name(), null, new OutboundBuffer(account));
        startPings(() -> connection.ping(Buffer.buffer(new byte[Long.BYTES])));
        return true;
    }

    private void checkActivity() {
        long leftNanos = readNanos + intervalNanos - System.nanoTime();
        if (leftNanos > 0 || ping == null) {
            schedule(leftNanos, this::checkActivity);
            return;
        }
        long sentNanos = System.nanoTime();
        ping.run();
        schedule(timeoutNanos, () -> {
            if (readNanos - sentNanos < 0) {
                closeNow();
            } else {
                schedule(intervalNanos, this::checkActivity);
            }
        });
    }

    private void checkRequest() {
        long limitNanos = request != null && calls == 0 ? requestNanos * NEXT_REQUEST_FACTOR : requestNanos;
        boolean responding = request != null && calls > 0 && request.isEnded();
        long leftNanos = responding ? limitNanos : waitingSinceNanos + limitNanos - System.nanoTime();
        if (leftNanos > 0) {
            schedule(Math.min(leftNanos, requestNanos), this::checkRequest);
        } else {
            closeNow();
        }
    }

    /** An HTTP/1.1 request has begun; {@link #callEnds} follows its response. */
    void requestBegins(HttpServerRequest begun) {
        if (request == null) {
            context().pipeline().addAfter(context().name(), null, new UnreadBytes(account));
        }
        request = begun;
        waitingSinceNanos = System.nanoTime();
        callBegins();
    }

    /** A call or request has begun; {@link #callEnds} follows, unless the connection is closed before. */
    void callBegins() {
        if (calls++ == 0) {
            idleSinceNanos.lazySet(HAS_CALLS);
        }
    }

    void callEnds() {
        if (--calls == 0) {
            waitingSinceNanos = System.nanoTime();
            idleSinceNanos.lazySet(waitingSinceNanos);
        }
    }

    /** How long the client has had no call; negative if it has one. Any thread. */
    long idleNanos(long nowNanos) {
        long since = idleSinceNanos.get();
        return since == HAS_CALLS ? -1 : nowNanos - since;
    }

    /** Closes the connection unless the client has a call by now. Any thread. */
    void closeIfIdle() {
        context().executor().execute(() -> {
            if (calls == 0) {
                var unused = context().channel().close(); // as its protocol does it
            }
        });
    }
}
