package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs several writers per agent, without retries. Each write has its own key, whose version is the number of times it was
 * applied: exactly once for an acknowledged write, never for a refused one, and at most once if the outcome is unknown.
 */
public final class SingleAttemptWriters implements AutoCloseable {
    private static final long READ_S = 30;
    private static final int PAGE = 5_000;
    private static final int PAUSE_MS = 10;

    private enum Outcome {
        ACKNOWLEDGED,
        REFUSED,
        UNKNOWN
    }

    private final Vertx vertx = Vertx.vertx();
    private final Map<String, Outcome> outcomes = new ConcurrentHashMap<>();
    private final Set<String> texts = new ConcurrentSkipListSet<>();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong done = new AtomicLong();
    private final AtomicLong unknown = new AtomicLong();
    private final CountDownLatch stop = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();
    private final String first;

    /**
     * Starts the writers.
     *
     * @param urls URLs of the agents
     * @param writersEach writers per agent
     */
    public SingleAttemptWriters(List<String> urls, int writersEach) {
        first = urls.get(0);
        for (String url : urls) {
            for (int i = 0; i < writersEach; i++) {
                Thread thread = new Thread(() -> write(url), "writer-" + threads.size());
                threads.add(thread);
                thread.start();
            }
        }
    }

    /** Waits for this number of additional acknowledged writes. */
    public void awaitAcknowledged(int more) {
        long goal = done.get() + more;
        Await.until(more + " more writes are acknowledged: " + texts, () -> done.get() >= goal);
    }

    /** Messages of all errors until now, with {@code n} for each number. */
    public Set<String> errors() {
        return Set.copyOf(texts);
    }

    /** Number of writes with an unknown outcome until now. */
    public long unknownOutcomes() {
        return unknown.get();
    }

    private void write(String url) {
        EndpointClient client = client(url);
        try {
            while (stop.getCount() > 0) {
                String key = "once/" + writes.incrementAndGet();
                PutRequest put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8("by " + url))
                        .build();
                Outcome outcome = outcome(client, put);
                outcomes.put(key, outcome);
                switch (outcome) {
                    case ACKNOWLEDGED -> done.incrementAndGet();
                    case UNKNOWN -> unknown.incrementAndGet();
                    case REFUSED -> {}
                }
                // Every write creates a key, and the members have small heaps.
                if (stop.await(PAUSE_MS, TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private EndpointClient client(String url) {
        return new EndpointClient(vertx, StoreEndpoint.parseList(url).get(0), ClientOptions.DEFAULT);
    }

    private Outcome outcome(EndpointClient client, PutRequest put) {
        try {
            client.unary(EtcdMethod.PUT, put.toByteArray(), CallContext.INTERNAL)
                    .await(READ_S, TimeUnit.SECONDS);
            return Outcome.ACKNOWLEDGED;
        } catch (EtcdException e) {
            texts.add(e.text().replaceAll("[0-9]+", "n"));
            return e.text().startsWith("etcdserver: request timed out") ? Outcome.UNKNOWN : Outcome.REFUSED;
        } catch (TimeoutException e) {
            return Outcome.UNKNOWN;
        }
    }

    /** Stops all writers and compares the outcomes with the stored keys. */
    public void verify() throws Exception {
        end();
        Map<String, Long> versions = versions();
        Map<Outcome, Integer> counts = new HashMap<>();
        outcomes.forEach((key, outcome) -> {
            counts.merge(outcome, 1, Integer::sum);
            long version = versions.getOrDefault(key, 0L);
            switch (outcome) {
                case ACKNOWLEDGED -> assertEquals(1, version, () -> key + " was acknowledged once");
                case REFUSED -> assertEquals(0, version, () -> key + " was refused: " + texts);
                case UNKNOWN -> assertTrue(version <= 1, () -> key + " was applied twice");
            }
        });
        System.out.println(counts + " " + texts);
    }

    private Map<String, Long> versions() throws Exception {
        Map<String, Long> versions = new HashMap<>();
        EndpointClient client = client(first);
        ByteString from = ByteString.copyFromUtf8("once/");
        boolean more = true;
        while (more) {
            RangeRequest page = RangeRequest.newBuilder()
                    .setKey(from)
                    .setRangeEnd(ByteString.copyFromUtf8("once0"))
                    .setLimit(PAGE)
                    .build();
            RangeResponse read =
                    RangeResponse.parseFrom(client.unary(EtcdMethod.RANGE, page.toByteArray(), CallContext.INTERNAL)
                            .await(READ_S, TimeUnit.SECONDS));
            for (KeyValue kv : read.getKvsList()) {
                versions.put(kv.getKey().toStringUtf8(), kv.getVersion());
                from = kv.getKey().concat(ByteString.copyFrom(new byte[1]));
            }
            more = read.getMore();
        }
        return versions;
    }

    private void end() {
        stop.countDown();
        try {
            for (Thread thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        end();
        Await.value(vertx.close());
    }
}
