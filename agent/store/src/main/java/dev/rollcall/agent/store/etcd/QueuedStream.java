package dev.rollcall.agent.store.etcd;

import dev.rollcall.agent.store.etcd.serving.OpenStreams;
import dev.rollcall.agent.store.etcd.serving.ServedStream;
import dev.rollcall.agent.transport.call.Failures;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A stream that is opened later. Keeps the client's messages until then, in the memory budget of all streams. Confined to its event
 * loop.
 */
final class QueuedStream extends ServedStream {
    /** Memory of a message beside its bytes, from the object layout. */
    private static final int MESSAGE_BYTES = 24;

    private final OpenStreams openStreams;
    private final Queue<byte[]> messages = new ArrayDeque<>();
    private boolean halfClosed;
    private @Nullable StreamCall opened;

    /**
     * @param ready when to open the stream; a failure ends it
     * @param open opens the stream
     */
    QueuedStream(OpenStreams openStreams, StreamSink sink, Future<Void> ready, Supplier<StreamCall> open) {
        super(sink);
        this.openStreams = openStreams;
        ready.onComplete(now -> open(open), failure -> end(Failures.asEtcd(failure)));
    }

    private void open(Supplier<StreamCall> open) {
        if (ended()) {
            return;
        }
        StreamCall stream = open.get();
        opened = stream;
        while (!messages.isEmpty()) {
            stream.message(remove());
        }
        if (halfClosed) {
            stream.halfClose();
        }
    }

    private byte[] remove() {
        byte[] message = messages.remove();
        openStreams.release(MESSAGE_BYTES + message.length);
        return message;
    }

    @Override
    protected void receive(byte[] message) {
        if (opened != null) {
            opened.message(message);
        } else if (openStreams.reserve(MESSAGE_BYTES + message.length)) {
            messages.add(message);
        } else {
            end(EtcdError.TOO_MANY_REQUESTS.exception());
        }
    }

    @Override
    public void halfClose() {
        halfClosed = true;
        if (opened != null) {
            opened.halfClose();
        }
    }

    @Override
    protected void release() {
        while (!messages.isEmpty()) {
            remove();
        }
        if (opened != null) {
            opened.cancel();
        }
    }
}
