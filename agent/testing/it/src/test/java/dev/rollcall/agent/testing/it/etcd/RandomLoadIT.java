package dev.rollcall.agent.testing.it.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.BackgroundClient;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends concurrent valid requests of random size up to every limit to a member with a small heap. The member must survive
 * and always serve another client. Runs for a minute; {@code -Dload.seconds} changes that.
 */
@LongTest
class RandomLoadIT {
    private static final int CLIENTS = 16;
    /** Number of responses after which a watch is cancelled. */
    private static final int RESPONSES = 20;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private final Vertx vertx = Vertx.vertx();
    private final Map<String, LongAdder> outcomes = new ConcurrentSkipListMap<>();
    private final AtomicLong running = new AtomicLong();
    private volatile boolean stopped;

    @Test
    void servesOtherClientUnderRandomLoad() throws Exception {
        long seed = TestBuild.SEED;
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.getLong("load.seconds", 60));
        try (AgentProcess agent =
                AgentProcess.singleVoter("n1", directory).withJvm("-Xmx256m", "-XX:+ExitOnOutOfMemoryError")) {
            agent.start();
            AgentMonitor vitals = new AgentMonitor(agent.clientPort());
            vitals.awaitReady();
            double leaders = vitals.metric("etcd_server_leader_changes_seen_total");
            // A refusal for lack of memory is safe: the client tries again, and has to succeed.
            try (BackgroundClient background = new BackgroundClient(agent.clientPort()).ignoring("too many requests")) {
                List<Client> clients = new ArrayList<>();
                for (int i = 0; i < CLIENTS; i++) {
                    clients.add(new Client(agent.clientPort(), new RandomRequests(seed + i), endNanos));
                }
                clients.forEach(Client::start);
                while (running.get() > 0) {
                    background.awaitRounds(1);
                    long revision = (long) vitals.metric("etcd_debugging_mvcc_current_revision");
                    clients.forEach(client -> client.calls.at(revision));
                }
                background.awaitRounds(10);
                background.assertNoErrors();
            } finally {
                stopped = true;
                System.out.println(outcomes);
            }
            assertTrue(agent.alive(), agent::log);
            assertEquals(leaders, vitals.metric("etcd_server_leader_changes_seen_total"));
        }
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    /** Sends one request after another. */
    private final class Client {
        private final RandomRequests calls;
        private final long endNanos;
        private final Context loop = vertx.getOrCreateContext();
        private final EndpointClient client;

        Client(int port, RandomRequests calls, long endNanos) {
            this.calls = calls;
            this.endNanos = endNanos;
            this.client = new EndpointClient(vertx, new StoreEndpoint("127.0.0.1", port), ClientOptions.DEFAULT);
        }

        void start() {
            running.incrementAndGet();
            loop.runOnContext(v -> next());
        }

        private void next() {
            if (stopped || System.nanoTime() - endNanos >= 0) {
                running.decrementAndGet();
                return;
            }
            RandomRequests.Call call = calls.next();
            byte[] request = call.request().toByteArray();
            if (call.method() == EtcdMethod.WATCH) {
                new ShortWatch(this).open(request);
            } else {
                client.unary(call.method(), request, CallContext.INTERNAL)
                        .onComplete(done -> completed(call.method(), done.cause()));
            }
        }

        private void completed(EtcdMethod method, @Nullable Throwable failure) {
            String outcome = failure == null
                    ? "ok"
                    : failure instanceof EtcdException error ? error.text() : String.valueOf(failure);
            outcomes.computeIfAbsent(method + " " + outcome.replaceAll("\\d{3,}", "N"), key -> new LongAdder())
                    .increment();
            loop.runOnContext(v -> next());
        }
    }

    /** A watch that is cancelled after some responses or a second. */
    private static final class ShortWatch implements StreamSink {
        private final Client client;
        private @Nullable StreamCall stream;
        private int responses;
        private boolean completed;

        ShortWatch(Client client) {
            this.client = client;
        }

        void open(byte[] request) {
            StreamCall opened = client.client.open(EtcdMethod.WATCH, CallContext.INTERNAL, this);
            stream = opened;
            opened.message(request);
            client.loop.owner().setTimer(1_000, id -> finish(null));
        }

        private void finish(@Nullable EtcdException error) {
            if (!completed) {
                completed = true;
                if (stream != null) {
                    stream.cancel();
                }
                client.completed(EtcdMethod.WATCH, error);
            }
        }

        @Override
        public void send(byte[] message) {
            if (++responses == RESPONSES) {
                finish(null);
            }
        }

        @Override
        public void end(@Nullable EtcdException error) {
            finish(error);
        }
    }
}
