package dev.rollcall.agent.transport.call;

import dev.rollcall.storage.api.EtcdException;
import org.jspecify.annotations.Nullable;

/** The response side of a stream. Confined to the event loop that opened it. */
public interface StreamSink {
    /** Sends a message. The queue is unbounded: check {@link #writable} before sending large amounts. */
    void send(byte[] message);

    /** Whether the client keeps up with the responses; false applies back-pressure. A sink is always writable by default. */
    default boolean writable() {
        return true;
    }

    /** Calls the handler once, when the stream becomes writable again. */
    default void onWritable(Runnable handler) {
        handler.run();
    }

    /** Ends the stream, with an error unless null. Nothing can be sent afterwards. */
    void end(@Nullable EtcdException error);
}
