package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bidirectional stream to one endpoint. Forwards the caller's messages to the endpoint and the responses to the sink, and
 * ends when either side ends. It stops reading while the sink is not writable. Messages that the endpoint does not accept
 * are buffered up to a limit, beyond which the stream fails.
 */
final class ClientStream implements StreamCall {
    private static final int MAX_UNSENT = 65_536;
    private static final int MAX_UNSENT_BYTES = 16 * 1024 * 1024;

    private final StreamSink sink;
    private final Consumer<EndpointClient> unavailable;
    private final Deque<byte[]> queued = new ArrayDeque<>();
    private @Nullable GrpcCall call;
    private int unsent;
    private long unsentBytes;
    private boolean halfClosed;
    private volatile boolean ended;

    /**
     * Creates a stream that is not open yet.
     *
     * @param unavailable called if the stream ends because the endpoint or the connection is unavailable
     */
    ClientStream(StreamSink sink, Consumer<EndpointClient> unavailable) {
        this.sink = sink;
        this.unavailable = unavailable;
    }

    void begin(Future<GrpcCall> opening) {
        opening.onComplete(
                this::start,
                cause -> end(
                        cause instanceof EtcdException status
                                ? status
                                : new EtcdException(GrpcStatus.UNAVAILABLE, TransportErrors.reason(cause))));
    }

    private void start(GrpcCall stream) {
        if (ended) {
            stream.cancel();
            return;
        }
        call = stream;
        stream.client.addStreams(1);
        stream.start(new Responses(stream));
        while (!queued.isEmpty() && !ended) {
            write(stream, queued.remove());
        }
        if (halfClosed && !ended) {
            stream.end();
        }
    }

    @Override
    public void message(byte[] message) {
        if (ended || halfClosed) {
            return;
        }
        unsent++;
        unsentBytes += message.length;
        if (unsent > MAX_UNSENT || unsentBytes > MAX_UNSENT_BYTES) {
            cancel();
            sink.end(EtcdError.TOO_MANY_REQUESTS.exception());
        } else if (call == null) {
            queued.add(message);
        } else {
            write(call, message);
        }
    }

    private void write(GrpcCall stream, byte[] message) {
        stream.client.streamMessageSent();
        stream.write(message).onComplete(written -> {
            unsent--;
            unsentBytes -= message.length;
        });
    }

    @Override
    public void halfClose() {
        if (!ended && !halfClosed) {
            halfClosed = true;
            if (call != null) {
                call.end();
            }
        }
    }

    @Override
    public void cancel() {
        if (finish() && call != null) {
            call.cancel();
        }
    }

    private final class Responses implements GrpcCall.Listener {
        private final GrpcCall stream;

        Responses(GrpcCall stream) {
            this.stream = stream;
        }

        @Override
        public boolean isReady() {
            return sink.writable();
        }

        @Override
        public void onReady(Runnable task) {
            sink.onWritable(task);
        }

        @Override
        public void message(byte[] message) {
            sink.send(message);
            stream.release();
        }

        @Override
        public void ended(@Nullable EtcdException status) {
            end(status);
        }

        @Override
        public void failed(Throwable cause) {
            end(
                    TransportErrors.isBroken(cause)
                            ? stream.client.connectionLost()
                            : new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: " + TransportErrors.reason(cause)));
        }
    }

    /** Ends the stream as if the connection were lost, provided that it uses this endpoint. */
    void abandon(EndpointClient silent) {
        if (!ended && call != null && call.client == silent) {
            cancel();
            sink.end(silent.connectionLost());
        }
    }

    /** Can be called from any thread. */
    boolean isEnded() {
        return ended;
    }

    /** Handles the end of the stream by the endpoint or the connection. */
    private void end(@Nullable EtcdException status) {
        if (!finish()) {
            return;
        }
        if (call != null && status != null && status.code() == GrpcStatus.UNAVAILABLE) {
            unavailable.accept(call.client);
        } else if (call != null) {
            call.client.responseReceived();
        }
        sink.end(status);
    }

    /** Returns false if the stream has ended before. */
    private boolean finish() {
        if (ended) {
            return false;
        }
        ended = true;
        queued.clear();
        if (call != null) {
            call.client.addStreams(-1);
        }
        return true;
    }
}
