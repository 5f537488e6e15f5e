package dev.rollcall.examples.demo;

import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Sends requests to one gateway at a constant rate over persistent connections, whether or not they succeed. Two thirds
 * go to orders, and one in twenty takes 2 s.
 */
final class LoadGenerator {

    private static final long TICK_MS = 5;
    private static final int MAX_CATCH_UP = 200;
    private static final int MAX_CONNECTIONS = 2_000;
    private static final int CONNECT_TIMEOUT_MS = 5_000;

    final int port;

    /** The flag of the gateway: {@code on} or {@code off}. */
    final String retries;

    private final HttpClient client;
    private final Map<String, LongAdder> responsesFrom = new ConcurrentSkipListMap<>();
    private volatile double perMs;
    private volatile Phase phase = new Phase();

    // Confined to the timer's event loop.
    private long lastTickNanos = System.nanoTime();
    private double due;
    private long sent;

    /** Outcomes of the requests sent between two steps of the demo. */
    static final class Phase {

        private final LongAdder sent = new LongAdder();
        private final LongAdder succeeded = new LongAdder();
        private final LongAdder failed = new LongAdder();
        private volatile String lastFailure = "";

        long sent() {
            return sent.sum();
        }

        long succeeded() {
            return succeeded.sum();
        }

        long failed() {
            return failed.sum();
        }

        /** Returns the reason of the last failure. */
        String lastFailure() {
            return lastFailure;
        }

        /** Whether no request is in flight; final once the next phase has started. */
        boolean isSettled() {
            return succeeded.sum() + failed.sum() == sent.sum();
        }
    }

    LoadGenerator(Vertx vertx, int port, String retries) {
        this.port = port;
        this.retries = retries;
        this.client = vertx.createHttpClient(
                new HttpClientOptions().setConnectTimeout(CONNECT_TIMEOUT_MS),
                new PoolOptions().setHttp1MaxSize(MAX_CONNECTIONS));
        vertx.setPeriodic(TICK_MS, timer -> tick());
    }

    /** Sets the rate in requests per second. */
    void rate(int perSecond) {
        perMs = perSecond / 1_000.0;
    }

    /** Starts a new phase, which counts the requests sent from now on. */
    void newPhase() {
        phase = new Phase();
    }

    Phase phase() {
        return phase;
    }

    /** Returns the number of successful responses from an instance. */
    long responsesFrom(String instance) {
        LongAdder count = responsesFrom.get(instance);
        return count == null ? 0 : count.sum();
    }

    /** Returns a summary of the current phase. */
    @Override
    public String toString() {
        Phase now = phase;
        return now.sent + " sent, " + now.succeeded + " succeeded (from " + responsesFrom.keySet() + "), " + now.failed
                + " failed" + (now.failed.sum() == 0 ? "" : ", last error: " + now.lastFailure);
    }

    private void tick() {
        long now = System.nanoTime();
        due = Math.min(MAX_CATCH_UP, due + perMs * (now - lastTickNanos) / 1_000_000.0);
        lastTickNanos = now;
        for (; due >= 1; due--) {
            send();
        }
    }

    private void send() {
        Phase counted = phase;
        counted.sent.increment();
        sent++;
        String path = sent % 3 == 0 ? "/payments" : "/orders";
        client.request(HttpMethod.GET, port, "127.0.0.1", path + (sent % 20 == 0 ? "/slow?ms=2000" : "/"))
                .compose(request -> request.send()
                        .compose(response -> response.body().map(body -> {
                            count(response.statusCode(), body);
                            return body;
                        })))
                .onComplete(body -> counted.succeeded.increment(), failure -> {
                    counted.lastFailure = String.valueOf(failure.getMessage());
                    counted.failed.increment();
                });
    }

    private void count(int status, Buffer body) {
        if (status != 200) {
            throw new IllegalStateException("status " + status + ": " + body);
        }
        String instance = new JsonObject(body).getString("instance");
        responsesFrom.computeIfAbsent(instance, i -> new LongAdder()).increment();
    }
}
