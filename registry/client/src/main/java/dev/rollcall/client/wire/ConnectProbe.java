package dev.rollcall.client.wire;

import dev.rollcall.client.balance.Retries;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells a vanished host from a slow endpoint, without a timeout for responses. A connect timeout cannot do that, because each
 * pooled connection to such a host still takes one request. So once an endpoint has left a request without a response for a
 * moment, the next one waits for a new TCP connection. Thread-safe.
 */
public final class ConnectProbe {
    /** How an attempt to connect has ended. */
    public enum Result {
        CONNECTED,
        FAILED,
        TIMED_OUT
    }

    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final int MAX_UNLISTED = 100;

    /** At most one thread for each silent endpoint. */
    private static final Executor THREADS = Daemons.workers("rollcall-probe");

    private final String host;
    private final int port;

    /** The start of the first request since the last response or connection; null if there was none. */
    private volatile @Nullable Long silentSinceNanos;

    /** Guarded by this. */
    private @Nullable CompletableFuture<Result> attempt;

    public ConnectProbe(String host, int port) {
        this.host = host;
        this.port = port;
    }

    /**
     * Removes the probes of endpoints that have left the list. Those that fell silent last stay, because such an endpoint can
     * return as a suspect while its pooled connections are still open.
     */
    public static void retain(Map<String, ConnectProbe> probes, Set<String> listed) {
        Map<String, Long> silent = new HashMap<>();
        probes.forEach((key, probe) -> {
            Long since = probe.silentSinceNanos;
            if (since != null && !listed.contains(key)) {
                silent.put(key, since);
            }
        });
        Set<String> kept = silent.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(MAX_UNLISTED)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
        probes.keySet().removeIf(key -> !listed.contains(key) && !kept.contains(key));
    }

    public void requestStarted() {
        if (silentSinceNanos == null) {
            silentSinceNanos = System.nanoTime();
        }
    }

    public void responded() {
        silentSinceNanos = null;
    }

    /** Whether the next request should wait for {@link #connects}. */
    public boolean isDue() {
        Long since = silentSinceNanos;
        return since != null && System.nanoTime() - since >= SILENCE_NANOS;
    }

    /** Returns whether the endpoint accepts a connection. Concurrent callers share one attempt. */
    public synchronized CompletableFuture<Result> connects() {
        if (attempt == null || attempt.isDone()) {
            attempt = CompletableFuture.supplyAsync(this::connect, THREADS);
        }
        return attempt.copy();
    }

    private Result connect() {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, port), Retries.CONNECT_TIMEOUT_MS);
            responded();
            return Result.CONNECTED;
        } catch (SocketTimeoutException silent) {
            return Result.TIMED_OUT;
        } catch (IOException unreachable) {
            return Result.FAILED;
        }
    }
}
