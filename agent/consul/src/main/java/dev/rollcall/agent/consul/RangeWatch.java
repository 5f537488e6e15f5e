package dev.rollcall.agent.consul;

import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.agent.client.EtcdSource;
import dev.rollcall.agent.client.KeyRange;
import dev.rollcall.net.store.EventLoop;
import dev.rollcall.net.store.KeyMirror;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Watches key ranges and ends the {@link Waiter}s that wait for a change. Only the revision of the last change matters, not
 * the events. Confined to one event loop.
 */
final class RangeWatch {
    private final List<KeyMirror<Event>> mirrors;
    private final long firstRevision;
    private final Set<Waiter> waiters = new HashSet<>();
    private long lastChange;
    private long uses;
    private boolean ended;

    /** @param index revision after which a change ends the wait */
    record Waiter(long index, Runnable changed) {}

    /** @param firstRevision revision from which on changes are reported */
    RangeWatch(EventLoop loop, EtcdClient client, List<KeyRange> ranges, long firstRevision) {
        this.firstRevision = firstRevision;
        this.mirrors = ranges.stream()
                .map(range ->
                        KeyMirror.ofChanges(loop, new EtcdSource(client, range), new Changes(), firstRevision - 1))
                .toList();
    }

    /** Whether the watch reports all changes after a revision. */
    boolean covers(long index) {
        return !ended && index + 1 >= firstRevision;
    }

    void add(Waiter waiter) {
        uses++;
        if (ended || lastChange > waiter.index()) {
            waiter.changed().run();
        } else {
            waiters.add(waiter);
        }
    }

    void remove(Waiter waiter) {
        waiters.remove(waiter);
    }

    boolean isIdle() {
        return waiters.isEmpty();
    }

    boolean isEnded() {
        return ended;
    }

    /** How many waiters the watch has had. */
    long uses() {
        return uses;
    }

    void open() {
        mirrors.forEach(KeyMirror::start);
    }

    /** Cancels the watch and ends all waits as if there had been a change. */
    void close() {
        if (ended) {
            return;
        }
        ended = true;
        mirrors.forEach(KeyMirror::close);
        List.copyOf(waiters).forEach(waiter -> waiter.changed().run());
    }

    /** Closes the watch if it may have missed a change. The queries then read the keys and get them, or the error. */
    private final class Changes implements KeyMirror.Listener<Event> {
        private boolean watched;

        @Override
        public void changed(long revision, List<Event> events) {
            if (events.isEmpty()) {
                return;
            }
            lastChange = Math.max(lastChange, revision);
            for (Waiter waiter : List.copyOf(waiters)) {
                if (lastChange > waiter.index()) {
                    waiter.changed().run();
                }
            }
        }

        @Override
        public void watching(boolean identified) {
            if (watched && !identified) {
                close();
            }
            watched = true;
        }

        @Override
        public void lost(String reason) {
            close();
        }

        @Override
        public void failed(Throwable cause) {
            if (cause instanceof EtcdException error
                    && error.code() != EtcdError.NO_LEADER.code()
                    && error.code() != EtcdError.TOO_MANY_REQUESTS.code()) {
                close();
            }
        }
    }
}
