package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that large responses and slow receivers need limited memory, and do not block other calls. */
class ReceiveMemoryTest {
    /** The limit is 1 MiB, for 3 of the values. 16 calls may wait or be slow. */
    private static final long HEAP_BYTES = 16L << 20;

    private static final int MAX_STOPPED = 16;
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final ByteString LARGE = ByteString.copyFrom(new byte[300_000]);

    private final ServerFixture server = new ServerFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private final Upstream upstream = new Upstream(
            server.vertx(),
            List.of(ServerFixture.endpoint(server.serve(backend))),
            ClientOptions.DEFAULT,
            new Random(1),
            HEAP_BYTES);

    @BeforeEach
    void putLargeValue() {
        server.closeLater(upstream::close);
        put(KEY);
    }

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void largeResponsesWaitForMemory() {
        assertEquals(0, refused(read(MAX_STOPPED)));
    }

    @Test
    void refusesResponsesIfTooManyAreWaiting() {
        int refused = refused(read(100));
        assertTrue(refused > 0 && refused <= 100 - MAX_STOPPED, refused + " refused");
        assertEquals(0, refused(read(MAX_STOPPED)), "all memory is available again");
    }

    @Test
    void listsLargeValuesInParts() {
        EtcdClient client = new EtcdClient(server.vertx(), upstream, 5_000);
        for (int i = 0; i < 7; i++) {
            put(ByteString.copyFromUtf8("large/" + i));
        }
        assertEquals(7, ServerFixture.await(client.list("large/")).pairs().size());
    }

    @Test
    void endsStreamsThatHaveBeenSlowForLongest() {
        Queue<Integer> ended = new ConcurrentLinkedQueue<>();
        for (int i = 0; i < MAX_STOPPED + 4; i++) {
            watch(new SlowSink(i, ended));
        }
        put(KEY);
        server.until("slow streams are ended", () -> ended.size() == 4);
        assertEquals(List.of(0, 1, 2, 3), List.copyOf(ended));
        assertEquals(0, refused(read(3)), "the others do not block the connection");
    }

    /** A receiver that is never ready for a message. */
    private record SlowSink(int id, Queue<Integer> ended) implements StreamSink {
        @Override
        public void send(byte[] message) {
            throw new AssertionError("not writable");
        }

        @Override
        public boolean writable() {
            return false;
        }

        @Override
        public void onWritable(Runnable handler) {}

        @Override
        public void end(@Nullable EtcdException error) {
            if (error != null && error.text().equals(EtcdError.TOO_MANY_REQUESTS.text())) {
                ended.add(id);
            }
        }
    }

    private void put(ByteString key) {
        byte[] request =
                PutRequest.newBuilder().setKey(key).setValue(LARGE).build().toByteArray();
        server.call(() -> upstream.unary(EtcdMethod.PUT, request, CallContext.INTERNAL));
    }

    /** Reads the value with many calls, whose responses are sent at the same time. */
    private List<Future<byte[]>> read(int calls) {
        byte[] request = RangeRequest.newBuilder().setKey(KEY).build().toByteArray();
        int before = backend.executions(EtcdMethod.RANGE);
        Promise<Void> gate = backend.hold(EtcdMethod.RANGE);
        List<Future<byte[]>> reads = IntStream.range(0, calls)
                .mapToObj(i -> server.on(() -> upstream.unary(EtcdMethod.RANGE, request, CallContext.INTERNAL)))
                .toList();
        server.until("all calls are executed", () -> backend.executions(EtcdMethod.RANGE) == before + calls);
        gate.complete();
        return reads;
    }

    private static int refused(List<Future<byte[]>> reads) {
        return reads.stream()
                .mapToInt(read -> ServerFixture.await(read.transform((response, cause) -> {
                    if (cause == null) {
                        assertTrue(response.length > LARGE.size());
                        return Future.succeededFuture(0);
                    }
                    return cause instanceof EtcdException error
                                    && error.text().equals(EtcdError.TOO_MANY_REQUESTS.text())
                            ? Future.succeededFuture(1)
                            : Future.failedFuture(cause);
                })))
                .sum();
    }

    private void watch(StreamSink sink) {
        int before = backend.executions(EtcdMethod.WATCH);
        server.run(() -> {
            StreamCall call = upstream.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink);
            call.message(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                    .build()
                    .toByteArray());
            return call;
        });
        server.until("the watch is open", () -> backend.executions(EtcdMethod.WATCH) == before + 1);
    }
}
