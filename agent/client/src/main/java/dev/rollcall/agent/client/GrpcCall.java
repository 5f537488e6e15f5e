package dev.rollcall.agent.client;

import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call on a stream of HTTP/2. vertx-grpc would assemble responses without a common limit, and read 16 more messages of a paused
 * stream; here a {@link ResponseReader} decides when the next message is read. Confined to the context that created the request.
 * Source: gRPC over HTTP/2.
 */
final class GrpcCall {
    /** RFC 9113, section 7. */
    private static final long CANCEL = 8;

    private static final long MAX_TIMEOUT = 99_999_999; // eight digits

    /** Receives the response. Nothing follows after {@link #ended} or {@link #failed}. */
    interface Listener {
        /** Whether to read the next message now. */
        default boolean isReady() {
            return true;
        }

        /** Whether a message of this size is still needed. If not, the call is cancelled. */
        default boolean wants(int bytes) {
            return true;
        }

        /** Runs a task when {@link #isReady}. */
        default void onReady(Runnable task) {
            task.run();
        }

        /** A message. Its memory counts as used until {@link GrpcCall#release}, or until the call ends. */
        void message(byte[] message);

        /** A large message of this size begins. Returns whether to pass it to {@link #part} as it arrives. */
        default boolean takesParts(int bytes) {
            return false;
        }

        /** The next bytes of such a message, when the listener {@link #isReady}. */
        default void part(byte[] bytes) {
            throw new IllegalStateException("this listener takes no parts");
        }

        /** The call ended, with an error unless null. */
        void ended(@Nullable EtcdException status);

        /** The stream or the connection broke. */
        void failed(Throwable cause);
    }

    private final HttpClientRequest request;
    private final ReceiveMemory memory;
    private final int maxBytes;
    private final EtcdError refusal;
    private @Nullable ResponseReader reader;
    private boolean sent;
    private boolean ended;

    /**
     * Creates a call that is not sent yet.
     *
     * @param maxBytes maximum size of a response message
     * @param refusal the error if there is no memory for the response
     */
    GrpcCall(HttpClientRequest request, ReceiveMemory memory, int maxBytes, EtcdError refusal) {
        this.request = request;
        this.memory = memory;
        this.maxBytes = maxBytes;
        this.refusal = refusal;
    }

    void putHeader(String name, String value) {
        request.putHeader(name, value);
    }

    /** Tells the server how long this client waits. */
    void putTimeout(long timeoutMs) {
        putHeader(
                "grpc-timeout",
                timeoutMs <= MAX_TIMEOUT ? timeoutMs + "m" : Math.min(timeoutMs / 1_000, MAX_TIMEOUT) + "S");
    }

    /** Sets the listener; before the first message is sent. */
    void start(Listener listener) {
        request.response().onComplete(response -> receive(response, listener), cause -> fail(listener, cause));
    }

    /** Sends a message. Completes when it is written to the socket. */
    Future<Void> write(byte[] bytes) {
        sent = true;
        return request.write(framed(bytes));
    }

    /** Sends the only message. */
    void end(byte[] bytes) {
        sent = true;
        request.end(framed(bytes));
    }

    /** Half-closes the stream. */
    void end() {
        sent = true;
        request.end();
    }

    private static Buffer framed(byte[] bytes) {
        return Buffer.buffer(ResponseReader.PREFIX_BYTES + bytes.length)
                .appendByte((byte) 0)
                .appendInt(bytes.length)
                .appendBytes(bytes);
    }

    /** Ends the call without telling the listener. */
    void cancel() {
        finish();
        if (sent) {
            request.reset(CANCEL);
        } else {
            discard(request);
        }
    }

    /** Releases the stream of a request that was not sent. Vert.x frees it only if the server has seen its headers. */
    static void discard(HttpClientRequest unsent) {
        unsent.writeHead();
        unsent.reset(CANCEL);
    }

    /** Whether a large response is being received, or waits for memory. */
    boolean holdsMemory() {
        ResponseReader from = reader;
        return from != null && from.holdsMemory();
    }

    /** The listener no longer uses the last message. */
    void release() {
        ResponseReader from = reader;
        if (from != null) {
            from.release();
        }
    }

    private void receive(HttpClientResponse response, Listener listener) {
        if (ended) {
            return;
        }
        response.exceptionHandler(cause -> fail(listener, cause));
        EtcdException invalid = TransportErrors.notGrpc(response);
        if (invalid != null) {
            abort(listener, invalid);
            return;
        }
        ResponseReader messages =
                new ResponseReader(response, memory, maxBytes, refusal, listener, status -> abort(listener, status));
        reader = messages;
        response.endHandler(v -> {
            EtcdException status = TransportErrors.status(response);
            boolean incomplete = status == null && messages.isIncomplete();
            end(listener, incomplete ? new EtcdException(GrpcStatus.INTERNAL, "grpc: incomplete message") : status);
        });
    }

    private void fail(Listener listener, Throwable cause) {
        if (finish()) {
            listener.failed(cause);
        }
    }

    private void end(Listener listener, @Nullable EtcdException status) {
        if (finish()) {
            listener.ended(status);
        }
    }

    private void abort(Listener listener, EtcdException status) {
        end(listener, status);
        request.reset(CANCEL);
    }

    private boolean finish() {
        if (ended) {
            return false;
        }
        ended = true;
        if (reader != null) {
            reader.close();
        }
        return true;
    }
}
