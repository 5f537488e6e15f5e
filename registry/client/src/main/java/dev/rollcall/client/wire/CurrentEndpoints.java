package dev.rollcall.client.wire;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The endpoint list that is in use, and its age.
 *
 * <p>Written by one thread, read by any.
 */
final class CurrentEndpoints<T> {

    /**
     * @param cached whether the list is from the file of an earlier process, because no agent has responded yet
     * @param live whether the list is kept up to date
     * @param asOfNanos if it is not, the time until which it was
     */
    private record State<T>(@Nullable Listing<T> listing, boolean cached, boolean live, long asOfNanos) {}

    private volatile State<T> state;

    CurrentEndpoints(long nowNanos) {
        state = new State<>(null, false, false, nowNanos);
    }

    /** Returns the list, which is the same object until its content changes; null if there is none. */
    @Nullable
    Listing<T> get() {
        return state.listing;
    }

    boolean isCached() {
        return state.cached;
    }

    /** Returns for how long the list may have been outdated; 0 while an agent keeps it up to date. */
    long ageMs(long nowNanos) {
        State<T> current = state;
        return current.live ? 0 : TimeUnit.NANOSECONDS.toMillis(nowNanos - current.asOfNanos);
    }

    /** Handles the end of the stream that updates the list. */
    void disconnected(long nowNanos) {
        if (state.live) {
            state = new State<>(state.listing, state.cached, false, nowNanos);
        }
    }

    /** Uses the list of an earlier process unless there are endpoints or a list that is up to date. */
    boolean useCached(EndpointList<T> cached, long ageMs, long nowNanos) {
        Listing<T> known = state.listing;
        if (state.live || (known != null && !known.items().isEmpty())) {
            return false;
        }
        state = new State<>(cached.listing(), true, false, nowNanos - MILLISECONDS.toNanos(ageMs));
        return true;
    }

    /** Uses a list of an agent. */
    void replace(EndpointList<T> received, long nowNanos) {
        Listing<T> next = received.listing();
        Listing<T> known = state.listing;
        // Keep the objects if the content is equal, so that load balancers keep their position and no callback runs.
        if (known != null && known.items().equals(next.items())) {
            next = known.equals(next)
                    ? known
                    : new Listing<>(known.items(), next.standby(), next.otherSites(), next.whyEmpty());
        }
        boolean live = !received.stale() && received.ageMs() == 0;
        state = new State<>(next, false, live, nowNanos - MILLISECONDS.toNanos(received.ageMs()));
    }
}
