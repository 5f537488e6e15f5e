package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call on a stream of HTTP/2. vertx-grpc would assemble responses without a common limit, and read 16 more messages of a paused
 * stream; here a {@link ResponseReader} decides when the next message is read. Confined to the context that created the request.
 * Source: gRPC over HTTP/2.
 */
final class GrpcCall {
    /** RFC 9113, section 7. */
    static final long CANCEL = 8;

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

    final EndpointClient client;
    /** Maximum size of a response message. */
    final int maxBytes;
    /** The error if there is no memory for the response. */
    final EtcdError refusal;

    private final HttpClientRequest request;
    private @Nullable ResponseReader reader;
    private boolean sent;
    private boolean cancelled;

    /** Creates a call with its metadata, which is not sent yet. */
    GrpcCall(EndpointClient client, HttpClientRequest request, EtcdMethod method, CallContext context) {
        this.client = client;
        this.request = request;
        this.maxBytes = Math.min(client.options.maxMessageBytes(), context.maxResponseBytes());
        // A write has been applied when its response arrives, so it must not be reported as refused.
        this.refusal = method.kind() == EtcdMethod.Kind.WRITE ? EtcdError.TIMEOUT : EtcdError.TOO_MANY_REQUESTS;
        if (context.requireLeader()) {
            request.putHeader(CallContext.REQUIRE_LEADER_KEY, "true");
        }
        if (client.options.forwarding()) {
            request.putHeader(CallContext.FORWARDED_KEY, "*/*");
        } else {
            request.putHeader("user-agent", CallContext.USER_AGENT);
        }
        if (context.token() != null) {
            request.putHeader(CallContext.TOKEN_KEY, context.token());
        } else if (context.commonName() != null && client.options.namesUsers()) {
            request.putHeader(CallContext.USER_KEY, context.commonName());
        }
        long ms = context.timeoutMs();
        if (ms > 0) {
            request.putHeader("grpc-timeout", ms <= MAX_TIMEOUT ? ms + "m" : Math.min(ms / 1_000, MAX_TIMEOUT) + "S");
        }
    }

    /** Sets the listener; before the first message is sent. */
    void start(Listener listener) {
        request.response().onComplete(response -> {
            if (cancelled) {
                return;
            }
            if (response.succeeded()) {
                reader = new ResponseReader(this, response.result(), listener);
                reader.start();
            } else {
                listener.failed(response.cause());
            }
        });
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
        cancelled = true;
        if (reader != null) {
            reader.close();
        }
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
        return reader != null && reader.holdsMemory();
    }

    /** The listener no longer uses the last message. */
    void release() {
        if (reader != null) {
            reader.release();
        }
    }
}
