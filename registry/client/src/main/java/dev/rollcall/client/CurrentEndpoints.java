package dev.rollcall.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint list that is in use, and the rules for replacing it. A list is never replaced by an older one of an agent
 * without a connection to the store, nor emptied because an agent has restarted.
 *
 * <p>Written by one thread, read by any.
 */
final class CurrentEndpoints {

    /** What happened to a received list. */
    enum Outcome {
        REPLACED,
        KEPT,
        /** The list is empty, which may be due to the restart of an agent: see {@link #replace}. */
        DOUBTFUL
    }

    /**
     * @param cached whether the list is from the file of an earlier process, because no agent has responded yet
     * @param live whether the list is kept up to date
     * @param asOfNanos if it is not, the time until which it was
     */
    private record State(
            @Nullable List<Endpoint> endpoints, long index, boolean cached, boolean live, long asOfNanos) {}

    private volatile State state;
    /** Whether the current stream has sent endpoints, so that an empty list from it is a change. */
    private boolean streamHadEndpoints;

    CurrentEndpoints(long nowNanos) {
        state = new State(null, 0, false, false, nowNanos);
    }

    /** Returns the list, which is the same object until its content changes; null if there is none. */
    @Nullable
    List<Endpoint> get() {
        return state.endpoints;
    }

    boolean isCached() {
        return state.cached;
    }

    /** Returns for how long the list may have been outdated; 0 while an agent keeps it up to date. */
    long ageMs(long nowNanos) {
        State current = state;
        return current.live ? 0 : TimeUnit.NANOSECONDS.toMillis(nowNanos - current.asOfNanos);
    }

    /** Handles the end of the stream that updates the list. */
    void disconnected(long nowNanos) {
        streamHadEndpoints = false;
        if (state.live) {
            state = new State(state.endpoints, state.index, state.cached, false, nowNanos);
        }
    }

    /** Handles a list of an agent. */
    Outcome offer(EndpointList received, long nowNanos) {
        List<Endpoint> known = state.endpoints;
        if (known != null && !known.isEmpty()) {
            if (received.stale() && (received.isEmpty() || received.index() < state.index)) {
                return Outcome.KEPT;
            }
            if (received.isEmpty() && !streamHadEndpoints) {
                return Outcome.DOUBTFUL;
            }
        }
        replace(received, nowNanos);
        return Outcome.REPLACED;
    }

    /** Uses the list of an earlier process unless there are endpoints or a list that is up to date. */
    boolean useCached(EndpointList cached, long ageMs, long nowNanos) {
        List<Endpoint> known = state.endpoints;
        if (state.live || (known != null && !known.isEmpty())) {
            return false;
        }
        state = new State(cached.endpoints(), cached.index(), true, false, nowNanos - MILLISECONDS.toNanos(ageMs));
        return true;
    }

    /** Accepts a list, also an empty one that was doubtful, and is still the last one of its stream after a while. */
    void replace(EndpointList received, long nowNanos) {
        streamHadEndpoints |= !received.isEmpty();
        List<Endpoint> known = state.endpoints;
        // Keep the object if the content is equal, so that load balancers keep their position.
        List<Endpoint> next = received.endpoints().equals(known) ? known : received.endpoints();
        boolean live = !received.stale() && received.ageMs() == 0;
        state = new State(next, received.index(), false, live, nowNanos - MILLISECONDS.toNanos(received.ageMs()));
    }
}
