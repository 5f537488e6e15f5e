package dev.rollcall.agent.transport.call;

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

    /** Sends a message from the client. */
    void message(byte[] message);

    /** Ends the request side. The client may still be waiting for responses. */
    void halfClose();

    /** Cancels the stream and releases its resources. The sink must not be used afterwards. */
    void cancel();
}
