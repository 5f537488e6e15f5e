package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a process runs behind a port of an unknown protocol, without sending a byte. It connects, listens for a moment, and
 * closes its side. A server then closes too, which the kernel of a frozen one does not.
 *
 * <p>Vert.x cannot close one side of a connection, so this polls a non-blocking channel.
 */
record HalfCloseProbe(EventLoop loop, CheckConnections connections, HostPort address, long connectMs) implements Probe {
    private static final long POLL_MS = 50;

    private static final CheckResult CLOSES = new CheckResult(Outcome.PASS, "closes its side too");

    private interface Attempt<T> {
        /** Returns null while there is no result. */
        @Nullable
        T run() throws IOException;
    }

    @Override
    public Future<CheckResult> run() {
        return connections
                .resolve(address.host(), address.port(), null, connectMs)
                .compose(target -> connections.use(
                        target,
                        this::connect,
                        HalfCloseProbe::close,
                        connectMs + ResponseProbe.RESPONSE_MS,
                        this::ask));
    }

    private Future<SocketChannel> connect(SocketAddress server) {
        SocketChannel channel;
        try {
            channel = SocketChannel.open();
        } catch (IOException e) {
            return Future.failedFuture(e);
        }
        Attempt<SocketChannel> connected = () -> {
            if (!channel.isConnectionPending()) {
                channel.configureBlocking(false);
                return channel.connect(new InetSocketAddress(server.hostAddress(), server.port())) ? channel : null;
            }
            return channel.finishConnect() ? channel : null;
        };
        return poll(connectMs, connected).onFailure(failure -> close(channel));
    }

    private Future<CheckResult> ask(SocketChannel channel) {
        long listensUntilMs = loop.monotonicMs() + ResponseProbe.LISTEN_MS;
        ByteBuffer first = ByteBuffer.allocate(ResponseProbe.START_BYTES);
        return poll(ResponseProbe.RESPONSE_MS, () -> {
            boolean asked = channel.socket().isOutputShutdown();
            int read;
            try {
                read = channel.read(first);
            } catch (IOException reset) {
                read = -1;
            }
            if (read > 0) {
                return ResponseProbe.resultOf(Arrays.copyOf(first.array(), read));
            }
            if (read < 0 && !asked) {
                // A proxy closes by itself if its process is gone.
                throw new ClosedChannelException();
            }
            if (!asked && loop.monotonicMs() >= listensUntilMs) {
                channel.shutdownOutput();
            }
            return read < 0 ? CLOSES : null;
        });
    }

    /** Counts attempts instead of time, so that a pause of this agent does not count against the server. */
    private <T> Future<T> poll(long limitMs, Attempt<T> attempt) {
        Promise<T> result = Promise.promise();
        poll(limitMs / POLL_MS, attempt, result);
        return result.future();
    }

    private <T> void poll(long left, Attempt<T> attempt, Promise<T> result) {
        try {
            T found = attempt.run();
            if (found != null) {
                result.complete(found);
            } else if (left == 0) {
                result.fail(new TimeoutException());
            } else {
                loop.after(POLL_MS, () -> poll(left - 1, attempt, result));
            }
        } catch (IOException | IllegalArgumentException e) {
            result.fail(e);
        }
    }

    private static void close(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException ignored) {
            // The descriptor is released anyway.
        }
    }
}
