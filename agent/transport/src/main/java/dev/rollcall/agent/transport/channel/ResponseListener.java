package dev.rollcall.agent.transport.channel;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Headers;
import org.jspecify.annotations.Nullable;

/** Receives the response to a call, on the event loop of its connection. Must not block. */
public interface ResponseListener {
    /** Receives the response headers, and then the trailers. */
    default void onHeaders(Http2Headers headers) {}

    /** @param message its readable bytes are a response message; released after this method returns */
    void onMessage(ByteBuf message);

    /** @param error the server's error message, or why the connection failed; null if the call succeeded */
    void onClose(@Nullable String error);
}
