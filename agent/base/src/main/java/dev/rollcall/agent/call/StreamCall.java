package dev.rollcall.agent.call;

import io.vertx.core.buffer.Buffer;

/** The request side of a stream. Confined to the event loop that opened it. */
public interface StreamCall {
    /** A stream that has ended or never opened. */
    StreamCall CLOSED = new StreamCall() {
        @Override
        public void message(byte[] message) {}

        @Override
        public void halfClose() {}

        @Override
        public void cancel() {}
    };

    /** Sends a message from the client. An implementation must override this method, unless it overrides the deprecated one. */
    default void message(byte[] message) {
        message(Buffer.buffer(message));
    }

    /** @deprecated use {@link #message(byte[])} */
    @Deprecated(since = "0.2.0")
    default void message(Buffer message) {
        message(message.getBytes());
    }

    /** Ends the request side. The client may still be waiting for responses. */
    void halfClose();

    /** Cancels the stream and releases its resources. The sink must not be used afterwards. */
    void cancel();
}
