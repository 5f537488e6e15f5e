package dev.rollcall.agent.testing.bench.load;

import dev.rollcall.agent.transport.call.EtcdMethod;
import org.jspecify.annotations.Nullable;

/** Generates the requests of one client. Used on one event loop; allocates nothing per request. */
interface RequestGenerator {
    /** Method of the last request. */
    EtcdMethod method();

    /**
     * Returns the next request, which is valid until the next call.
     *
     * @param number of the operation in the whole load, from 0
     * @param startNanos when its latency begins
     */
    byte[] next(long number, long startNanos);

    /** Returns what is wrong with a response of this length; null if nothing is. */
    default @Nullable String check(int length) {
        return null;
    }
}
