package dev.rollcall.agent.transport.server;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A connection beyond the limit of client connections, which serves only health probes and metrics. There are few of them, so
 * it is closed soon. First in the channel's pipeline, before TLS.
 */
final class ProbeConnection extends ChannelInboundHandlerAdapter {
    private static final Pattern PROBE =
            Pattern.compile("/(livez|readyz|health|metrics|grpc\\.health\\.v1\\.Health/Check)([/?].*)?");

    /** While others wait to be accepted: time until the first byte, and time without a request. */
    private static final long SILENT_MS = 50;

    private static final long CHECK_MS = SILENT_MS / 2;
    private static final long CROWDED_IDLE_MS = 250;
    private static final long IDLE_MS = 2_000;
    private static final long LIFETIME_MS = 10_000;

    private final ClientConnections connections;
    private final ConnectionTimeouts timeouts;
    private final long openedNanos = System.nanoTime();
    private @Nullable Future<?> timer;
    private boolean silent = true;
    private boolean probed;
    private boolean wasDue;

    ProbeConnection(ClientConnections connections, ConnectionTimeouts timeouts) {
        this.connections = connections;
        this.timeouts = timeouts;
    }

    /** Whether a request is a health probe or asks for the metrics. */
    static boolean isProbe(@Nullable CharSequence path) {
        return path != null && PROBE.matcher(path).matches();
    }

    /** Whether this connection serves a request. */
    boolean admits(@Nullable CharSequence path) {
        boolean probe = isProbe(path);
        probed |= probe;
        return probe;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        timer = context.executor()
                .scheduleWithFixedDelay(() -> closeIfDue(context), CHECK_MS, CHECK_MS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        silent = false;
        context.fireChannelRead(message);
    }

    private void closeIfDue(ChannelHandlerContext context) {
        long now = System.nanoTime();
        long crowdedMs = silent ? SILENT_MS : CROWDED_IDLE_MS;
        long idleMs = connections.isCrowded() ? crowdedMs : IDLE_MS;
        boolean due = timeouts.idleNanos(now) >= TimeUnit.MILLISECONDS.toNanos(idleMs)
                || now - openedNanos >= TimeUnit.MILLISECONDS.toNanos(LIFETIME_MS);
        // After a stall of the event loop, a request may be waiting. It is read before the next check.
        if (due && wasDue) {
            var unused = context.close();
        }
        wasDue = due;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (timer != null) {
            timer.cancel(false);
        }
        if (!probed) {
            connections.countRefusal();
        }
    }
}
