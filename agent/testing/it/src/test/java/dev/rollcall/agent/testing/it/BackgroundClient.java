package dev.rollcall.agent.testing.it;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A well-behaved client that runs in the background of a test. Alternates between a write and a read of the same key, and
 * records every error.
 */
public final class BackgroundClient implements AutoCloseable {
    private static final long CALL_S = 30;
    /** Long timeouts, because connecting can be slow on an overloaded machine. */
    private static final ClientOptions LONG_TIMEOUTS =
            new ClientOptions(20_000, 20_000, 32 << 20, 100, 20_000, 20_000, 20_000);

    private final Vertx vertx = Vertx.vertx();
    private final Upstream upstream;
    private final Thread thread = new Thread(this::run, "bystander");
    private final Queue<String> errors = new ConcurrentLinkedQueue<>();
    private volatile List<String> ignored = List.of();
    private final AtomicLong rounds = new AtomicLong();
    private volatile boolean stop;
    /** Confined to the client's thread. */
    private EtcdMethod currentMethod = EtcdMethod.PUT;

    public BackgroundClient(int port) {
        upstream = new Upstream(
                vertx, List.of(new StoreEndpoint("127.0.0.1", port)), LONG_TIMEOUTS, new Random(TestBuild.SEED));
        thread.start();
    }

    /** Ignores errors that contain one of these texts, and retries. */
    public BackgroundClient ignoring(String... texts) {
        ignored = List.of(texts);
        return this;
    }

    private void run() {
        for (int n = 0; !stop; n++) {
            try {
                ByteString key = ByteString.copyFromUtf8("bystander/" + n % 100);
                ByteString value = ByteString.copyFromUtf8("v" + n);
                call(
                        EtcdMethod.PUT,
                        PutRequest.newBuilder()
                                .setKey(key)
                                .setValue(value)
                                .build()
                                .toByteArray());
                RangeResponse read = RangeResponse.parseFrom(call(
                        EtcdMethod.RANGE,
                        RangeRequest.newBuilder().setKey(key).build().toByteArray()));
                if (read.getKvsCount() != 1 || !read.getKvs(0).getValue().equals(value)) {
                    errors.add("round " + n + " reads " + read);
                }
                rounds.incrementAndGet();
            } catch (Exception e) {
                if (ignored.stream()
                        .noneMatch(text -> String.valueOf(e.getMessage()).contains(text))) {
                    errors.add("round " + n + ", " + currentMethod + ": " + e.getMessage());
                }
            }
        }
    }

    private byte[] call(EtcdMethod method, byte[] request) throws TimeoutException {
        currentMethod = method;
        return upstream.unary(method, request, CallContext.INTERNAL).await(CALL_S, TimeUnit.SECONDS);
    }

    /** Waits for this number of rounds without errors. */
    public void awaitRounds(int more) {
        long goal = rounds.get() + more;
        Await.until("the background client makes progress; errors: " + errors, () -> {
            assertEquals(List.of(), List.copyOf(errors));
            return rounds.get() >= goal;
        });
    }

    public void assertNoErrors() {
        assertEquals(List.of(), List.copyOf(errors));
    }

    @Override
    public void close() {
        stop = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
        Await.value(vertx.close());
    }
}
