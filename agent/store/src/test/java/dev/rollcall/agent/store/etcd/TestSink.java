package dev.rollcall.agent.store.etcd;

import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.EtcdException;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The client side of a stream: stores received messages and simulates slow readers. */
public final class TestSink implements StreamSink {
    private final BlockingQueue<byte[]> messages = new LinkedBlockingQueue<>();

    /** Completes when the stream ends, with the error or null. */
    public final CompletableFuture<@Nullable EtcdException> ended = new CompletableFuture<>();

    /** Runs on the event loop before a message is stored. */
    public volatile Runnable onMessage = () -> {};

    private @Nullable Runnable onWritable;
    private boolean writable = true;

    /** Number of messages that the client reads before it stops. */
    private int readable = Integer.MAX_VALUE;

    @Override
    public void send(byte[] message) {
        if (ended.isDone()) {
            throw new IllegalStateException("sent after the end");
        }
        onMessage.run();
        messages.add(message);
        if (--readable <= 0) {
            writable = false;
        }
    }

    @Override
    public boolean writable() {
        return writable;
    }

    @Override
    public void onWritable(Runnable handler) {
        if (onWritable != null) {
            throw new IllegalStateException("second writable handler");
        }
        onWritable = handler;
    }

    @Override
    public void end(@Nullable EtcdException error) {
        if (!ended.complete(error)) {
            throw new IllegalStateException("ended twice");
        }
    }

    /** Lets the client read this many more messages. Call it on the event loop. */
    public void read(int count) {
        readable = count;
        writable = count > 0;
        Runnable handler = onWritable;
        if (writable && handler != null) {
            onWritable = null;
            handler.run();
        }
    }

    /** Waits for the end of the stream and returns the error. */
    public EtcdException error() {
        return Objects.requireNonNull(MemberBackendFixture.join(ended), "ended without an error");
    }

    public int received() {
        return messages.size();
    }

    public byte[] next() {
        try {
            byte[] message = messages.poll(10, TimeUnit.SECONDS);
            if (message == null) {
                throw new AssertionError("no message received; ended: " + ended);
            }
            return message;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
