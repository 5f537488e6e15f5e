package dev.rollcall.agent.call;

import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.buffer.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * The response side of a stream. Confined to the event loop that opened it. An implementation must override one {@code send}
 * and one {@code end} method.
 */
public interface StreamSink {
    /** Sends a message. The queue is unbounded: check {@link #writable} before sending large amounts. */
    default void send(byte[] message) {
        send(Buffer.buffer(message));
    }

    /** @deprecated use {@link #send(byte[])} */
    @Deprecated(since = "0.2.0")
    default void send(Buffer message) {
        send(message.getBytes());
    }

    /** Whether the client keeps up with the responses; false applies back-pressure. A sink is always writable by default. */
    default boolean writable() {
        return true;
    }

    /** Calls the handler once, when the stream becomes writable again. */
    default void onWritable(Runnable handler) {
        handler.run();
    }

    /** Ends the stream, with an error unless null. Nothing can be sent afterwards. */
    @SuppressWarnings("deprecation")
    default void end(@Nullable EtcdException error) {
        end((dev.rollcall.storage.error.EtcdException) error);
    }

    /** @deprecated use {@link #end(EtcdException)} */
    @Deprecated(since = "0.2.0")
    default void end(dev.rollcall.storage.error.@Nullable EtcdException error) {
        end(error == null ? null : DeprecatedErrors.current(error));
    }
}
