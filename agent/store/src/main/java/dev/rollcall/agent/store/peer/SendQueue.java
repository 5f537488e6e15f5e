package dev.rollcall.agent.store.peer;

import io.vertx.core.buffer.Buffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Frames queued for one socket. Urgent frames overtake others, even between the pieces of a large message, so that a
 * large append does not delay heartbeats. The size is limited: the queue refuses further frames and the sender decides
 * what to do.
 */
final class SendQueue {
    private final long maxBytes;
    private final Queue<Buffer> urgent = new ConcurrentLinkedQueue<>();
    private final Queue<List<Buffer>> bulk = new ConcurrentLinkedQueue<>();
    /** Remaining frames of the current message. Used only by the thread that calls {@link #poll}. */
    private Iterator<Buffer> rest = Collections.emptyIterator();

    private final AtomicLong bytes = new AtomicLong();

    SendQueue(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Adds all frames of one message, or none. Any thread.
     *
     * @param isUrgent whether the message may overtake others; ignored for a message of several frames
     * @return false if the queue is full. Urgent messages may exceed the limit by half, and an empty queue accepts any
     *     message.
     */
    boolean offer(List<Buffer> frames, boolean isUrgent) {
        long limit = isUrgent ? maxBytes + maxBytes / 2 : maxBytes;
        long length = frames.stream().mapToLong(Buffer::length).sum();
        long with = bytes.addAndGet(length);
        if (with > limit && with > length) {
            bytes.addAndGet(-length);
            return false;
        }
        if (isUrgent && frames.size() == 1) {
            urgent.add(frames.get(0));
        } else {
            bulk.add(frames);
        }
        return true;
    }

    /**
     * Removes frames up to about {@code batchBytes} and returns them as one buffer, null if the queue is empty. One
     * thread only.
     */
    @Nullable
    Buffer poll(int batchBytes) {
        Buffer batch = null;
        Buffer frame;
        while ((batch == null || batch.length() < batchBytes) && (frame = next()) != null) {
            bytes.addAndGet(-frame.length());
            batch = batch == null ? frame : batch.appendBuffer(frame);
        }
        return batch;
    }

    private @Nullable Buffer next() {
        Buffer frame = urgent.poll();
        if (frame != null) {
            return frame;
        }
        if (!rest.hasNext()) {
            List<Buffer> message = bulk.poll();
            rest = message == null ? Collections.emptyIterator() : message.iterator();
        }
        return rest.hasNext() ? rest.next() : null;
    }

    void clear() {
        Buffer frame;
        while ((frame = next()) != null) {
            bytes.addAndGet(-frame.length());
        }
    }
}
