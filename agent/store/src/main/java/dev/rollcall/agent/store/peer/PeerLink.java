package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.store.peer.message.StreamKind;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.platform.settings.HttpUrl;
import io.netty.channel.ConnectTimeoutException;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stream to one peer: connects, sends the handshake, sends frames, and reconnects until it is closed. Runs on its
 * event loop except {@link #send}. Any thread may read the counters.
 */
final class PeerLink {
    private static final Logger log = LoggerFactory.getLogger(PeerLink.class);
    private static final int BATCH_BYTES = 256 << 10;
    private static final long HANDSHAKE_TIMEOUT_MS = 3_000;
    private static final long FIRST_BACKOFF_MS = 100;
    private static final long MAX_BACKOFF_MS = 500;
    /** Pause between the response to a round-trip probe and the next probe. */
    private static final long PROBE_INTERVAL_MS = 5_000;

    private final Parts parts;
    private final long peer;
    private final StreamKind stream;
    private final List<HttpUrl> urls;
    private final SendQueue queue;
    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder sentFailures = new LongAdder();
    private final LongAdder disconnects = new LongAdder();
    private volatile List<HttpUrl> reportedUrls = List.of();
    private final AtomicBoolean drainPending = new AtomicBoolean();
    private volatile boolean up;
    private volatile long upSinceNanos;
    private @Nullable NetSocket socket;
    /** URL of the current connection. */
    private @Nullable HttpUrl connectedUrl;

    private boolean probing;
    private long probedNanos;
    private volatile boolean closed;
    private boolean connectionLost;
    private volatile String lastFailure = "";
    private final Backoff backoff = new Backoff(FIRST_BACKOFF_MS, MAX_BACKOFF_MS, new Random());
    private int attempt;

    /** What all links of a member share. */
    record Parts(
            Vertx vertx,
            Context context,
            NetClient client,
            PeerTls tls,
            HostResolver resolver,
            PeerHandshake handshake,
            PeerEvents events) {}

    PeerLink(Parts parts, long peer, StreamKind stream, List<HttpUrl> urls, long maxQueueBytes) {
        this.parts = parts;
        this.peer = peer;
        this.stream = stream;
        this.urls = List.copyOf(urls);
        this.queue = new SendQueue(maxQueueBytes);
    }

    void start() {
        parts.context.runOnContext(v -> dial());
    }

    void close() {
        closed = true; // at once: a connection that ends before the context runs the rest must not be replaced
        parts.context.runOnContext(v -> {
            up = false;
            if (socket != null) {
                socket.close();
            }
        });
    }

    /**
     * Sets the URLs from the peer's own handshake. They are tried in addition to those of the member list, which may be
     * out of date until this member has connected to the peer. A connection to any other URL is closed: the peer's host
     * has lost that address, and TCP does not report it. Any thread.
     */
    void setReportedUrls(List<HttpUrl> newUrls) {
        if (!newUrls.equals(reportedUrls)) {
            reportedUrls = List.copyOf(newUrls);
            parts.context.runOnContext(v -> {
                if (connectedUrl != null && !reportedUrls.contains(connectedUrl)) {
                    redial();
                }
            });
        }
    }

    /** Closes the connection and connects again at once. */
    void redial() {
        parts.context.runOnContext(v -> {
            if (socket != null) {
                socket.close();
            }
        });
    }

    boolean isUp() {
        return up;
    }

    /** Any thread. */
    long sentBytes() {
        return sentBytes.sum();
    }

    /** Number of messages refused by {@link #send}, and of lost connections. Any thread. */
    long sentFailures() {
        return sentFailures.sum();
    }

    /** Number of lost connections. Any thread. */
    long disconnects() {
        return disconnects.sum();
    }

    /** Whether the stream has been connected for this long without a break. Any thread. */
    boolean isUpFor(long nanos) {
        return up && System.nanoTime() - upSinceNanos >= nanos;
    }

    /** Reason why the stream is down, null while it is up. Any thread. */
    @Nullable
    String downReason() {
        if (up) {
            return null;
        }
        String last = lastFailure;
        return last.isEmpty() ? "no connection" : last;
    }

    /**
     * Sends a frame. Any thread.
     *
     * @return false if it was certainly not sent, because the stream is down or its queue is full
     */
    boolean send(FrameType type, byte[] payload, boolean urgent) {
        if (!up || !queue.offer(Frames.split(type, payload), urgent)) {
            sentFailures.increment();
            return false;
        }
        if (drainPending.compareAndSet(false, true)) {
            parts.context.runOnContext(v -> drain());
        }
        return true;
    }

    private void drain() {
        drainPending.set(false);
        NetSocket out = socket;
        if (out == null || !up) {
            queue.clear();
            return;
        }
        while (!out.writeQueueFull()) {
            Buffer batch = queue.poll(BATCH_BYTES);
            if (batch == null) {
                return;
            }
            sentBytes.add(batch.length());
            out.write(batch);
        }
        out.drainHandler(v -> drain());
    }

    private void dial() {
        if (closed) {
            return;
        }
        List<HttpUrl> reported = reportedUrls;
        int urlCount = urls.size() + reported.size();
        int round = attempt / urlCount;
        int next = attempt++ % urlCount;
        HttpUrl url = next < urls.size() ? urls.get(next) : reported.get(next - urls.size());
        parts.resolver
                .resolve(url.host(), url.port(), round)
                .compose(at -> parts.tls.connect(parts.client, at, url))
                .onComplete(connected -> sendHandshake(connected, url), cause -> connectFailed(url, cause));
    }

    private void connectFailed(HttpUrl url, Throwable cause) {
        boolean connectionRefused = cause instanceof ConnectException && !(cause instanceof ConnectTimeoutException);
        failed("cannot connect to " + url + ": " + reason(cause, connectionRefused));
        // A port that is being closed may also reset a connection or time out before it refuses the next one.
        if (connectionLost && connectionRefused && stream == StreamKind.CONSENSUS) {
            connectionLost = false;
            parts.events.gone(peer);
        }
        dialLater();
    }

    private static String reason(Throwable cause, boolean connectionRefused) {
        if (cause instanceof NoRouteToHostException) {
            return "no route to host"; // its message is null and the address
        }
        return connectionRefused ? "connection refused" : TlsCredentials.failureReason(cause);
    }

    private void dialLater() {
        if (!closed) {
            parts.vertx.setTimer(backoff.nextDelayMs(), id -> dial());
        }
    }

    private void sendHandshake(NetSocket newSocket, HttpUrl url) {
        if (closed) {
            newSocket.close();
            return;
        }
        socket = newSocket;
        connectedUrl = url;
        long timer = parts.vertx.setTimer(HANDSHAKE_TIMEOUT_MS, id -> {
            failed("no handshake response from " + url);
            newSocket.close();
        });
        newSocket.handler(new Frames((type, payload) -> frameReceived(newSocket, timer, type, payload), what -> {
            failed(what + " in the handshake response from " + url);
            newSocket.close();
        }));
        newSocket.exceptionHandler(e -> failed("connection to " + url + ": " + TlsCredentials.failureReason(e)));
        newSocket.closeHandler(v -> {
            parts.vertx.cancelTimer(timer);
            connectionClosed(newSocket);
        });
        HandshakeMessage handshake = parts.handshake.message(peer, stream.code());
        newSocket.write(Frames.of(FrameType.HANDSHAKE, handshake.encode()));
    }

    @SuppressWarnings("ReferenceEquality")
    private void frameReceived(NetSocket from, long timer, FrameType type, Buffer payload) {
        if (up && from == socket && type == FrameType.ACCEPTED) {
            probeResponse(from);
            return;
        }
        parts.vertx.cancelTimer(timer);
        if (type != FrameType.ACCEPTED) {
            Refusal refusal = type == FrameType.REFUSED
                    ? Refusal.decode(payload)
                    : Refusal.retryable("unexpected frame of type " + type);
            handshakeRefused("refused by the peer: " + refusal.why());
            from.close();
            parts.events.refused(peer, refusal);
            return;
        }
        HandshakeMessage message;
        try {
            message = HandshakeMessage.decode(payload);
        } catch (IllegalArgumentException e) {
            failed(String.valueOf(e.getMessage()));
            from.close();
            return;
        }
        parts.handshake.check(message).onSuccess(refusal -> {
            String why = refusal == null ? null : refusal.why();
            if (why == null && message.from() != peer) {
                why = "member " + Long.toHexString(message.from()) + " responded at its address";
            }
            if (why != null) {
                handshakeRefused("refused by this member: " + why);
                from.close();
            } else if (from == socket) {
                attempt = 0;
                backoff.reset();
                lastFailure = "";
                upSinceNanos = System.nanoTime();
                up = true;
                connectionLost = false;
                logState("connected");
                if (stream == StreamKind.CONSENSUS) {
                    probe(from);
                }
            }
        });
    }

    /** Sends a round-trip probe. Only one is in flight at a time. */
    @SuppressWarnings("ReferenceEquality")
    private void probe(NetSocket to) {
        if (up && to == socket) {
            probing = true;
            probedNanos = System.nanoTime();
            to.write(Frames.of(FrameType.HANDSHAKE, new byte[0]));
        }
    }

    private void probeResponse(NetSocket from) {
        if (probing) {
            probing = false;
            parts.events.roundTrip(peer, System.nanoTime() - probedNanos);
            parts.vertx.setTimer(PROBE_INTERVAL_MS, id -> probe(from));
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void connectionClosed(NetSocket which) {
        if (which != socket) {
            return;
        }
        socket = null;
        boolean wasUp = up;
        up = false;
        queue.clear();
        if (closed) {
            return;
        }
        if (wasUp) {
            disconnects.increment();
            sentFailures.increment();
            logState("connection lost");
            connectionLost = true;
            dial();
        } else {
            dialLater();
        }
    }

    /** Logs a change of state. All streams to a peer mostly change together, so only one of them logs. */
    private void logState(String what) {
        if (stream == StreamKind.CONSENSUS) {
            log.debug("peer {} at {}: {}", Long.toHexString(peer), urls, what);
        }
    }

    /** Records a failed attempt. Outages are logged elsewhere, from {@link #downReason}. */
    private void failed(String what) {
        lastFailure = what;
        log.debug("peer {} {}: {}", Long.toHexString(peer), stream, what);
    }

    /** Logs a refused handshake, which an operator has to correct. Logs each reason once. */
    private void handshakeRefused(String what) {
        if (!what.equals(lastFailure)) {
            lastFailure = what;
            if (stream == StreamKind.CONSENSUS) {
                log.warn("peer {}: {}", Long.toHexString(peer), what);
            }
        }
    }
}
