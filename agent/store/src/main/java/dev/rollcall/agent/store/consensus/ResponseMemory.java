package dev.rollcall.agent.store.consensus;

import dev.rollcall.storage.apply.ResponseBudget;
import java.util.concurrent.atomic.AtomicLong;

/** Memory budget for responses that were built by the apply thread and are not sent yet. Any thread. */
public final class ResponseMemory implements ResponseBudget {
    private final long maxBytes;
    private final long largestBytes;
    private final AtomicLong taken = new AtomicLong();

    /**
     * @param maxBytes limit for all responses together
     * @param largestBytes limit for a single response while there is no other. It may exceed {@code maxBytes}, because
     *     the previous value of a key may be as large as a request.
     */
    public ResponseMemory(long maxBytes, long largestBytes) {
        this.maxBytes = maxBytes;
        this.largestBytes = Math.max(maxBytes, largestBytes);
    }

    @Override
    public boolean take(long bytes, long held) {
        long before = taken.getAndAdd(bytes);
        long limit = before == held ? largestBytes : maxBytes;
        if (before + bytes > limit) {
            taken.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    void giveBack(long bytes) {
        taken.addAndGet(-bytes);
    }

    public long takenBytes() {
        return taken.get();
    }
}
