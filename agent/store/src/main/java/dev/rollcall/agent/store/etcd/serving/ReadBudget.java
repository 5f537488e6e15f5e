package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import java.util.concurrent.atomic.AtomicLong;

/** Memory budget for all large responses while they are built. Any thread. */
public final class ReadBudget {
    /**
     * Step in which responses reserve memory. A response within the first step is never refused, because only few are
     * built at a time.
     */
    private static final long STEP_BYTES = 64 << 10;

    private final long maxBytes;
    private final AtomicLong taken = new AtomicLong();

    ReadBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Reserved bytes. */
    long takenBytes() {
        return taken.get();
    }

    /** The memory reserved for one response, until it has been passed to the caller. Not thread-safe. */
    final class Share implements ResponseSizeCheck, AutoCloseable {
        private long needed;
        private long held;

        /** {@inheritDoc} Counts double, because the response exists a second time when it is encoded. */
        @Override
        public void add(long bytes) {
            needed += ResponseSizeCheck.weight(bytes);
            if (needed > maxBytes) {
                throw EtcdException.exhausted("rollcall: the response is larger than " + maxBytes / 2
                        + " bytes: read it in parts with a limit, or start the member with a larger heap");
            }
            if (needed > held) {
                take(Math.min(STEP_BYTES, maxBytes) + needed - held);
            }
        }

        private void take(long bytes) {
            held += bytes;
            if (taken.addAndGet(bytes) > maxBytes + STEP_BYTES && needed > STEP_BYTES) {
                throw EtcdError.TOO_MANY_REQUESTS.exception();
            }
        }

        @Override
        public void close() {
            taken.addAndGet(-held);
            held = 0;
            needed = 0;
        }
    }

    /**
     * Whether a response failed because it exceeds the limit of a single response, and not because the budget is in
     * use.
     */
    public static boolean isTooLarge(EtcdException failure) {
        return failure.code() == GrpcStatus.RESOURCE_EXHAUSTED && !EtcdError.NO_SPACE.matches(failure);
    }
}
