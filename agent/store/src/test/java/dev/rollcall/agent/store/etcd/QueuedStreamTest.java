package dev.rollcall.agent.store.etcd;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.assertError;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.etcd.serving.OpenStreams;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueuedStreamTest {
    private final Promise<Void> ready = Promise.promise();
    private final TestSink sink = new TestSink();
    private final OpenStreams openStreams = new OpenStreams(1_000);
    private final List<String> events = new ArrayList<>();
    private final QueuedStream stream = new QueuedStream(openStreams, sink, ready.future(), this::open);

    private StreamCall open() {
        events.add("opened");
        return new StreamCall() {
            @Override
            public void message(byte[] message) {
                events.add("message " + message[0]);
            }

            @Override
            public void halfClose() {
                events.add("half-closed");
            }

            @Override
            public void cancel() {
                events.add("cancelled");
            }
        };
    }

    @Test
    void deliversMessagesInOrder() {
        stream.message(new byte[] {1});
        stream.message(new byte[] {2});
        stream.halfClose();
        ready.complete();
        stream.cancel();
        assertEquals(List.of("opened", "message 1", "message 2", "half-closed", "cancelled"), events);
    }

    @Test
    void isNotOpenedAfterItsEnd() {
        stream.cancel();
        ready.complete();
        assertEquals(List.of(), events);
    }

    @Test
    void endsIfItCannotBeOpened() {
        ready.fail(EtcdError.TIMEOUT.exception());
        assertError(EtcdError.TIMEOUT, sink.error());
    }

    @Test
    void limitsWaitingMessages() {
        stream.message(new byte[900]);
        assertTrue(openStreams.reservedBytes() > 900);
        stream.message(new byte[100]);
        assertError(EtcdError.TOO_MANY_REQUESTS, sink.error());
        assertEquals(0, openStreams.reservedBytes());
        ready.complete();
        assertEquals(List.of(), events);
    }
}
