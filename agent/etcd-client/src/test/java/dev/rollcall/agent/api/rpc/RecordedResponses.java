package dev.rollcall.agent.api.rpc;

import dev.rollcall.agent.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Collects the responses of a stream. */
public final class RecordedResponses implements StreamSink {
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    /** The next message. */
    public byte[] message() {
        Object next = next();
        if (next instanceof byte[] message) {
            return message;
        }
        throw new AssertionError("expected a message, received " + next);
    }

    /** The end of the stream, after any number of messages: its error, or null. */
    public @Nullable EtcdException end() {
        Object next = next();
        while (next instanceof byte[]) {
            next = next();
        }
        return next instanceof EtcdException error ? error : null;
    }

    private Object next() {
        try {
            Object next = received.poll(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (next == null) {
                throw new AssertionError("no result within " + ServerFixture.TIMEOUT_SECONDS + " s");
            }
            return next;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    public int size() {
        return received.size();
    }

    @Override
    public void send(byte[] message) {
        received.add(message);
    }

    @Override
    public void end(@Nullable EtcdException error) {
        received.add(error == null ? "end without an error" : error);
    }
}
