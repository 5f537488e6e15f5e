package dev.rollcall.agent.storeclient;

import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.Queue;
import java.util.Set;

/**
 * Limits the memory of responses that are being received, over all calls of a client. Large messages wait until there is memory for
 * them, in the order of their arrival. A call that waits, or whose receiver is slow, holds up to one window of HTTP/2, so their
 * number is limited too. Thread-safe.
 */
final class ReceiveMemory {
    /** Smaller messages are not counted. */
    private static final int SMALL_BYTES = 4 << 10;

    /** Live data of an idle agent. */
    private static final int LIVE_BYTES = 12 << 20;

    private static final int MIN_WINDOW_BYTES = 64 << 10;
    private static final int MAX_WINDOW_BYTES = 1 << 20;

    /** A call. Each method runs on another thread than that of the call. */
    interface Receiver {
        /** There is memory for the message now. */
        void granted();

        /** Ends the call, because too many others are waiting or slow. */
        void evict();
    }

    private record Request(Receiver receiver, int bytes) {}

    private final long maxBytes;
    private final int windowBytes;
    private final long maxStopped;
    private final Queue<Request> waiting = new ArrayDeque<>();
    private final Set<Receiver> slow = new LinkedHashSet<>();
    private long used;

    /** @param heapBytes memory of the process */
    ReceiveMemory(long heapBytes) {
        // An eighth of the memory that live data leaves. Calls that wait may use as much.
        this.maxBytes = Math.max(heapBytes - LIVE_BYTES, heapBytes / 2) / 8;
        this.windowBytes = (int) Math.max(MIN_WINDOW_BYTES, Math.min(heapBytes / 4096, MAX_WINDOW_BYTES));
        this.maxStopped = Math.max(1, maxBytes / windowBytes);
    }

    /** Whether a message is so small that it is not counted. */
    static boolean isSmall(int bytes) {
        return bytes <= SMALL_BYTES;
    }

    /** Flow-control window of each stream. */
    int windowBytes() {
        return windowBytes;
    }

    /** Maximum size of a message. It may exceed the limit of all messages if it is the only one. */
    long maxMessageBytes() {
        return maxBytes * 2;
    }

    /**
     * Reserves memory for a message.
     *
     * @return whether it is available now; if not, {@link Receiver#granted} or {@link Receiver#evict} follows
     */
    synchronized boolean reserve(Receiver receiver, int bytes) {
        if (isSmall(bytes)) {
            return true;
        }
        if (waiting.isEmpty() && fits(bytes)) {
            used += bytes;
            return true;
        }
        if (waiting.size() < maxStopped) {
            waiting.add(new Request(receiver, bytes));
        } else {
            receiver.evict();
        }
        return false;
    }

    private boolean fits(int bytes) {
        return used == 0 || used + bytes <= maxBytes;
    }

    /** Releases the memory of a message that was reserved. */
    synchronized void release(int bytes) {
        if (!isSmall(bytes)) {
            used -= bytes;
            grant();
        }
    }

    private void grant() {
        for (Request next = waiting.peek(); next != null && fits(next.bytes()); next = waiting.peek()) {
            waiting.remove();
            used += next.bytes();
            next.receiver().granted();
        }
    }

    /** The receiver of a stream is slow. If there are too many, the one that has been slow for longest is evicted. */
    synchronized void slow(Receiver receiver) {
        slow.add(receiver);
        if (slow.size() > maxStopped) {
            Receiver eldest = slow.iterator().next();
            slow.remove(eldest);
            eldest.evict();
        }
    }

    /** The call is no longer waiting or slow. */
    @SuppressWarnings("ReferenceEquality")
    synchronized void forget(Receiver receiver) {
        slow.remove(receiver);
        if (waiting.removeIf(request -> request.receiver() == receiver)) {
            grant();
        }
    }
}
