package dev.rollcall.agent.store.etcd.json;

import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Failures;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.server.ClientMemory;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a streaming call of the gateway to a stream of the backend. Each response is a line of JSON. Confined to the
 * event loop of its request.
 */
final class GatewayStream implements StreamSink {
    /** Messages of a text, and their bytes, that are passed on before other requests are served. */
    private static final int TURN_MESSAGES = 100;

    private static final int TURN_BYTES = 64 << 10;
    /** An event loop executes many tasks before it reads from other connections again, but each timer only once. */
    private static final long TURN_PAUSE_MS = 1;
    /** With more, the client is slow. The write queue of Vert.x is limited by the number of its messages, not by size. */
    private static final int MAX_UNSENT_BYTES = 64 << 10;

    private final Vertx vertx;
    private final Context context;
    private final ClientMemory memory;
    private final GatewayMethod method;
    private final Output output;
    private final long startedNanos = System.nanoTime();
    private StreamCall call = StreamCall.CLOSED;
    private long deadlineTimer = -1;
    private long unsentBytes;
    private @Nullable Runnable onWritable;
    private boolean memoryAwaited;
    private boolean halfClosed;
    private boolean ended;

    /** Sends responses to the client. */
    interface Output {
        /** Sends a response. Completes when the response has left this process. */
        Future<Void> send(Buffer line);

        /** Sends an error and ends the response. */
        default void fail(int code, Buffer line) {
            var unused = send(line);
            end();
        }

        /** Ends the response. */
        void end();
    }

    /** @param memory counts the unsent responses */
    GatewayStream(Vertx vertx, GatewayMethod method, ClientMemory memory, Output output) {
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.memory = memory;
        this.method = method;
        this.output = output;
    }

    /** Opens the stream, and ends it at the client's deadline. */
    void open(Backend backend, CallContext metadata) {
        method.meter().started(null);
        attempt(() -> {
            StreamCall opened = backend.open(method.method(), metadata, this);
            if (!ended) {
                call = opened;
            }
        });
        if (metadata.timeoutMs() > 0 && !ended) {
            deadlineTimer = vertx.setTimer(metadata.timeoutMs(), expired -> fail(GatewayErrors.deadlineExceeded()));
        }
    }

    private void attempt(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException e) {
            fail(Failures.asEtcd(e));
        }
    }

    /**
     * Passes on the messages in a text, which are JSON values. Other requests are served in between. Completes at the end
     * of the text or of the stream.
     */
    Future<Void> receive(byte[] text) {
        Promise<Void> received = Promise.promise();
        try {
            receive(new JsonDecoder(text), received);
        } catch (EtcdException notText) {
            fail(notText);
            received.complete();
        }
        return received.future();
    }

    private void receive(JsonDecoder values, Promise<Void> received) {
        if (receiveSome(values)) {
            vertx.setTimer(TURN_PAUSE_MS, next -> receive(values, received));
        } else {
            received.complete();
        }
    }

    /** Returns whether the text may have more messages for this stream. */
    private boolean receiveSome(JsonDecoder values) {
        try {
            int bytes = 0;
            for (int i = 0; i < TURN_MESSAGES && bytes < TURN_BYTES && isReceiving(); i++) {
                long before = values.position();
                byte[] message = values.next(method.rpc().getInputType());
                if (message == null) {
                    return false;
                }
                bytes += (int) (values.position() - before);
                message(message);
            }
        } catch (RuntimeException e) {
            fail(Failures.asEtcd(e));
        }
        return isReceiving();
    }

    private boolean isReceiving() {
        return !ended && !halfClosed;
    }

    /** Passes on a message. */
    void message(byte[] message) {
        if (isReceiving()) {
            method.meter().received(message.length);
            call.message(message);
            if (!method.rpc().isClientStreaming()) {
                halfClose();
            }
        }
    }

    /** The client sends no more messages, but still receives responses. */
    void halfClose() {
        if (isReceiving()) {
            halfClosed = true;
            attempt(call::halfClose);
        }
    }

    /** The client has disconnected. */
    void cancel() {
        if (!ended) {
            close(GrpcStatus.CANCELLED);
        }
    }

    /** Cancels the call and reports an error. */
    private void fail(EtcdException error) {
        if (!ended) {
            close(error.code());
            output.fail(error.code(), JsonEncoder.errorLine(error.code(), error.text()));
        }
    }

    private void close(int code) {
        StreamCall open = call;
        ended = true;
        call = StreamCall.CLOSED;
        vertx.cancelTimer(deadlineTimer);
        method.meter().handled(code, System.nanoTime() - startedNanos);
        open.cancel();
    }

    @Override
    public void send(byte[] message) {
        if (!ended) {
            method.meter().sent(message.length);
            Buffer line = JsonEncoder.line(method.rpc().getOutputType(), message);
            int bytes = line.length();
            unsentBytes += bytes;
            memory.hold(bytes); // over HTTP/1.1, what the socket has not accepted counts twice
            output.send(line).onComplete(sent -> {
                unsentBytes -= bytes;
                memory.release(bytes);
                resume();
            });
        }
    }

    private void resume() {
        Runnable handler = onWritable;
        if (handler == null || ended) {
            return;
        }
        if (writable()) {
            onWritable = null;
            handler.run();
        } else if (unsentBytes < MAX_UNSENT_BYTES && !memoryAwaited) {
            memoryAwaited = true;
            memory.whenAvailable(() -> context.runOnContext(available -> {
                memoryAwaited = false;
                resume();
            }));
        }
    }

    @Override
    public boolean writable() {
        return unsentBytes < MAX_UNSENT_BYTES && memory.isAvailable();
    }

    @Override
    public void onWritable(Runnable handler) {
        onWritable = handler;
        resume();
    }

    @Override
    public void end(@Nullable EtcdException error) {
        call = StreamCall.CLOSED; // the backend needs no cancellation
        if (error != null) {
            fail(error);
        } else if (!ended) {
            close(GrpcStatus.OK.code());
            output.end();
        }
    }
}
