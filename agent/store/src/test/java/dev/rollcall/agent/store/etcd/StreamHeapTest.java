package dev.rollcall.agent.store.etcd;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.MessageLite;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.WatchCancelRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the budget of watchers and lease renewals with their real memory, on streams that outlast a burst. */
class StreamHeapTest {
    private static final int STREAMS = 10;
    private static final int BURST = 2_000;

    private final MemberBackendFixture local = new MemberBackendFixture();
    private final List<StreamCall> streams = new ArrayList<>();

    @AfterEach
    void close() {
        local.close();
    }

    @ParameterizedTest
    @CsvSource({"'', true", "'', false", "z, true", "z, false"})
    void watchers(String rangeEnd, boolean sameKey) {
        for (int i = 0; i < STREAMS; i++) {
            streams.add(local.open(EtcdMethod.WATCH, CallContext.INTERNAL, new TestSink()));
        }
        RetainedHeap heap = measure();
        for (StreamCall stream : streams) {
            String key = "key/" + streams.indexOf(stream);
            send(
                    stream,
                    BURST,
                    id -> WatchRequest.newBuilder()
                            .setCreateRequest(WatchCreateRequest.newBuilder()
                                    .setKey(bytes(sameKey ? key : key + id))
                                    .setRangeEnd(bytes(rangeEnd))));
            heap.assertWithin(local.backend.openStreams().reservedBytes());
            send(
                    stream,
                    BURST - 1,
                    id -> WatchRequest.newBuilder()
                            .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id)));
        }
        assertEquals(STREAMS, local.backend.openStreams().watchers.sum());
        heap.assertWithin(local.backend.openStreams().reservedBytes());
    }

    @Test
    void renewals() {
        TestSink[] sinks = new TestSink[STREAMS];
        for (int i = 0; i < STREAMS; i++) {
            sinks[i] = new TestSink();
            sinks[i].read(0);
            streams.add(local.open(EtcdMethod.LEASE_KEEP_ALIVE, CallContext.INTERNAL, sinks[i]));
        }
        RetainedHeap heap = measure();
        streams.forEach(stream ->
                send(stream, BURST, id -> LeaseKeepAliveRequest.newBuilder().setID(id)));
        heap.assertWithin(local.backend.openStreams().reservedBytes());
        for (TestSink sink : sinks) {
            local.onLoop(() -> {
                sink.read(Integer.MAX_VALUE);
                return true;
            });
            Await.until("all renewals have a response", () -> sink.received() == BURST);
        }
        heap.assertWithin(0);
    }

    private RetainedHeap measure() {
        return new RetainedHeap(streams, Vertx.class, Context.class, TestSink.class, FakeMember.class);
    }

    private void send(StreamCall stream, int count, IntFunction<MessageLite.Builder> request) {
        local.onLoop(() -> {
            for (int i = 0; i < count; i++) {
                stream.message(request.apply(i).build().toByteArray());
            }
            return true;
        });
    }
}
