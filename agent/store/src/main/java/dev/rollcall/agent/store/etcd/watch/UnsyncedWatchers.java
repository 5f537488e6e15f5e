package dev.rollcall.agent.store.etcd.watch;

import dev.rollcall.agent.store.etcd.serving.ReadBudget;
import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.transport.call.Failures;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.mvcc.RevisionEvents;
import dev.rollcall.storage.mvcc.RevisionFeed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * The watchers of one event loop that have not received all published events, each with its own cursor.
 *
 * <p>Work is done in steps of a limited number of revisions, so that other tasks of the event loop run in between. A step
 * starts at the lowest cursor that is still in the ring of recent revisions, and delivers to all watchers whose cursor is
 * within the step. Watchers further back are served in the same way by a worker that reads the store. That worker reads
 * history in ascending order, and starts again at a lower revision only when no watcher is ahead of it. New watchers far in
 * the past therefore cannot delay those that have almost caught up. Only one read of history and one lookup of previous
 * values run at a time, which limits memory independently of the number of watchers. Watchers whose client does not read
 * are skipped until it does.
 *
 * <p>A {@link LargeRevision} is a step of its own, for a few watchers at a time. Workers find and encode their events.
 *
 * <p>A small event may have replaced a large value. A lookup of previous values therefore ends after the revision in which
 * it reaches {@link #PREVIOUS_BYTES}, and the next step continues after that revision. The values count as a large response
 * under construction. If the memory budget is used up, the lookup is retried after a short time. If a single revision
 * exceeds the limit of a response, its watchers are served one at a time, and those for which it is still too large are
 * cancelled.
 */
final class UnsyncedWatchers {
    /** Size at which a lookup of previous values ends, after the current revision. */
    static final long PREVIOUS_BYTES = 4 << 20;

    private static final long NONE = Long.MAX_VALUE;
    /** Delay before a lookup is retried that was refused for lack of memory. */
    private static final long RETRY_MS = 20;

    /** Most events of one revision that the event loop encodes for a watcher. */
    private static final int MAX_INLINE_EVENTS = 4_096;

    private final WatchHub hub;
    private final MemberRuntime runtime;
    private final Executor loop;
    private final KvStore store;
    private final ReadWorkers workers;
    private final int stepRevisions;
    private final WatcherIndex index = new WatcherIndex();
    private boolean scheduled;
    private boolean readingHistory;
    private boolean resolving;
    /** Running tasks for a large revision. The next read of history waits for them, which limits their memory. */
    private int largeTasks;
    /** Whether the last lookup was too large for all of its watchers together. */
    private boolean oneByOne;

    /** Next revision for the reader of history. */
    private long historyCursor;

    UnsyncedWatchers(
            WatchHub hub, MemberRuntime runtime, Executor loop, KvStore store, ReadWorkers workers, int stepRevisions) {
        this.hub = hub;
        this.runtime = runtime;
        this.loop = loop;
        this.store = store;
        this.workers = workers;
        this.stepRevisions = stepRevisions;
    }

    void add(Watcher watcher) {
        watcher.state = Watcher.State.UNSYNCED;
        index.add(watcher);
        schedule();
    }

    /** Number of unsynced watchers. Any thread. */
    int size() {
        return index.size();
    }

    void remove(Watcher watcher) {
        index.remove(watcher);
    }

    /** Schedules the next step. */
    void schedule() {
        if (!scheduled && !index.isEmpty()) {
            scheduled = true;
            loop.execute(() -> step());
        }
    }

    private void step() {
        scheduled = false;
        RevisionFeed feed = store.feed();
        long ringStart = feed.ringStart();
        long inRing = NONE;
        long below = NONE;
        long above = NONE;
        for (Watcher watcher : index.all()) {
            if (finishIfDone(watcher) || !canReceive(watcher)) {
                continue;
            }
            if (watcher.next >= ringStart) {
                inRing = Math.min(inRing, watcher.next);
            } else if (watcher.next >= historyCursor) {
                above = Math.min(above, watcher.next);
            } else {
                below = Math.min(below, watcher.next);
            }
        }
        if (!readingHistory && largeTasks == 0 && (above != NONE || below != NONE)) {
            readHistory(feed, above != NONE ? above : below);
        }
        if (inRing != NONE) {
            int count = (int) Math.min(stepRevisions, hub.nextRevision() - inRing);
            List<RevisionEvents> pulled = feed.pull(inRing, count);
            if (!pulled.isEmpty()) {
                deliver(feed, pulled, inRing, last(pulled));
            }
            // If the ring has dropped these revisions in the meantime, the next step reads them from history.
            schedule();
        }
    }

    /**
     * Cancels a watcher whose cursor is compacted, and hands a watcher that has caught up to the hub.
     *
     * @return true if the watcher needs no step now
     */
    private boolean finishIfDone(Watcher watcher) {
        if (watcher.state != Watcher.State.UNSYNCED) {
            return true;
        }
        long compacted = store.compactRevision();
        if (watcher.isBelow(compacted)) {
            watcher.stream.cancelCompacted(watcher, compacted);
            return true;
        }
        if (watcher.next >= hub.nextRevision()) {
            index.remove(watcher);
            hub.addSynced(watcher);
            return true;
        }
        return false;
    }

    private boolean canReceive(Watcher watcher) {
        if (!watcher.stream.writable()) {
            watcher.stream.awaitWritable();
            return false;
        }
        return !(resolving && watcher.withPrevious);
    }

    private void readHistory(RevisionFeed feed, long from) {
        readingHistory = true;
        long to = hub.nextRevision() - 1;
        Callable<List<RevisionEvents>> history = () -> feed.history(from, to, stepRevisions);
        runtime.workers().run(history).onComplete(read -> {
            readingHistory = false;
            if (read.succeeded()) {
                deliverHistory(feed, read.result(), from, to);
            } else {
                failed(read.cause(), from);
            }
            schedule();
        });
    }

    private void deliverHistory(RevisionFeed feed, List<RevisionEvents> read, long from, long to) {
        if (!read.isEmpty() && read.get(0).isLarge()) {
            RevisionEvents large = read.get(0);
            long revision = large.revision();
            historyCursor = revision + 1;
            List<Watcher> watchers = receivers(from, revision);
            onWorker(watchers, () -> LargeRevision.match(large, watchers), chosen -> {
                chosen.keySet().removeIf(watcher -> watcher.state != Watcher.State.UNSYNCED || !canReceive(watcher));
                dispatch(feed, chosen, revision);
            });
            return;
        }
        List<RevisionEvents> small =
                read.stream().takeWhile(one -> !one.isLarge()).toList();
        // An empty result is possible only at the very beginning, because revision 1 has no events.
        long through = small.isEmpty() ? to : last(small);
        historyCursor = through + 1;
        deliver(feed, small, from, through);
    }

    /** Runs a task for a large revision. Its watchers get no other events meanwhile, but may be closed. */
    private <T> void onWorker(List<Watcher> watchers, Callable<T> task, Consumer<T> then) {
        largeTasks++;
        watchers.forEach(watcher -> watcher.state = Watcher.State.RESOLVING);
        runtime.workers().run(task).onComplete(done -> {
            largeTasks--;
            watchers.stream()
                    .filter(watcher -> watcher.state == Watcher.State.RESOLVING)
                    .forEach(watcher -> watcher.state = Watcher.State.UNSYNCED);
            if (done.succeeded()) {
                then.accept(done.result());
            } else {
                watchers.forEach(watcher -> watcher.stream.end(Failures.asEtcd(done.cause())));
            }
            schedule();
        });
    }

    private List<Watcher> receivers(long from, long through) {
        return index.all().stream()
                .filter(watcher -> watcher.next >= from && watcher.next <= through)
                .filter(watcher -> watcher.state == Watcher.State.UNSYNCED && canReceive(watcher))
                .toList();
    }

    /**
     * Handles a failed read of history. If the revisions were compacted, the next step cancels the watchers; else their
     * streams end.
     */
    private void failed(Throwable cause, long from) {
        if (from < store.compactRevision()) {
            return;
        }
        EtcdException error = Failures.asEtcd(cause);
        for (Watcher watcher : index.all()) {
            if (watcher.state == Watcher.State.UNSYNCED && watcher.next == from) {
                watcher.stream.end(error);
            }
        }
    }

    /** Delivers these revisions to all watchers whose cursor is between {@code from} and {@code through}. */
    private void deliver(RevisionFeed feed, List<RevisionEvents> revisions, long from, long through) {
        Map<Watcher, List<WatchedEvent>> eventsByWatcher = new LinkedHashMap<>();
        receivers(from, through).forEach(watcher -> eventsByWatcher.put(watcher, new ArrayList<>()));
        for (WatchedEvent event : WatchedEvent.of(revisions)) {
            index.forEachOf(event, watcher -> {
                List<WatchedEvent> events = eventsByWatcher.get(watcher);
                if (events != null && watcher.matches(event)) {
                    events.add(event);
                }
            });
        }
        dispatch(feed, eventsByWatcher, through);
    }

    private void dispatch(RevisionFeed feed, Map<Watcher, List<WatchedEvent>> eventsByWatcher, long through) {
        Set<WatchedEvent> toResolve = new LinkedHashSet<>();
        Map<Watcher, List<WatchedEvent>> unresolvedWatchers = new LinkedHashMap<>();
        eventsByWatcher.forEach((watcher, events) -> {
            List<WatchedEvent> unresolvedEvents = unresolvedEvents(watcher, events);
            if (unresolvedEvents.isEmpty()) {
                send(watcher, events, through);
            } else if (!oneByOne || unresolvedWatchers.isEmpty()) {
                unresolvedWatchers.put(watcher, events);
                toResolve.addAll(unresolvedEvents);
            }
        });
        if (!unresolvedWatchers.isEmpty()) {
            resolve(feed, unresolvedWatchers, toResolve, through);
        }
    }

    private static List<WatchedEvent> unresolvedEvents(Watcher watcher, List<WatchedEvent> events) {
        return watcher.withPrevious
                ? events.stream().filter(WatchedEvent::needsPrevious).toList()
                : List.of();
    }

    private void send(Watcher watcher, List<WatchedEvent> events, long through) {
        // An earlier send may have ended the watcher's stream, or another delivery may have moved its cursor further.
        if (watcher.state != Watcher.State.UNSYNCED || watcher.next > through) {
            return;
        }
        if (events.size() > MAX_INLINE_EVENTS && events.get(0).revision() == through) {
            Consumer<List<byte[]>> send =
                    encoded -> watcher.next = watcher.stream.sendEncoded(watcher, events, encoded);
            onWorker(List.of(watcher), () -> watcher.stream.encode(watcher, events), send);
        } else {
            watcher.next = watcher.stream.send(watcher, events, through);
        }
    }

    private void resolve(
            RevisionFeed feed,
            Map<Watcher, List<WatchedEvent>> unresolvedWatchers,
            Set<WatchedEvent> events,
            long through) {
        resolving = true;
        unresolvedWatchers.keySet().forEach(watcher -> watcher.state = Watcher.State.RESOLVING);
        List<WatchedEvent> sorted = events.stream()
                .sorted(Comparator.comparingLong(WatchedEvent::revision))
                .toList();
        workers.run(growth -> resolve(feed, sorted, growth, through)).onComplete(done -> {
            unresolvedWatchers.keySet().removeIf(watcher -> watcher.state != Watcher.State.RESOLVING);
            unresolvedWatchers.keySet().forEach(watcher -> watcher.state = Watcher.State.UNSYNCED);
            if (done.succeeded()) {
                oneByOne = false;
                unresolvedWatchers.forEach(
                        (watcher, found) -> send(watcher, upTo(done.result(), found), done.result()));
                lookupDone();
            } else {
                lookupFailed(unresolvedWatchers.keySet(), Failures.asEtcd(done.cause()));
            }
        });
    }

    private void lookupFailed(Set<Watcher> unresolvedWatchers, EtcdException why) {
        if (EtcdError.TOO_MANY_REQUESTS.matches(why)) {
            runtime.setTimer(RETRY_MS, timer -> lookupDone());
            return;
        }
        boolean tooLarge = ReadBudget.isTooLarge(why);
        oneByOne = tooLarge && unresolvedWatchers.size() > 1;
        if (!tooLarge) {
            unresolvedWatchers.forEach(watcher -> watcher.stream.end(why));
        } else if (!oneByOne) {
            unresolvedWatchers.forEach(watcher -> watcher.stream.cancelTooLarge(watcher));
        }
        lookupDone();
    }

    private void lookupDone() {
        resolving = false;
        schedule();
    }

    /**
     * Looks up the previous values of these events.
     *
     * @return the last revision whose values are complete
     */
    private static long resolve(RevisionFeed feed, List<WatchedEvent> events, ResponseSizeCheck growth, long through) {
        long sizeBytes = 0;
        long completeThrough = events.get(0).revision() - 1;
        for (WatchedEvent event : events) {
            boolean newRevision = event.revision() > completeThrough + 1;
            completeThrough = event.revision() - 1;
            if (newRevision && sizeBytes >= PREVIOUS_BYTES) {
                return completeThrough;
            }
            sizeBytes += event.resolve(feed);
            try {
                growth.add(event.previousBytes());
            } catch (EtcdException e) {
                if (event.revision() > events.get(0).revision()) {
                    return completeThrough;
                }
                throw e;
            }
        }
        return through;
    }

    private static List<WatchedEvent> upTo(long revision, List<WatchedEvent> events) {
        return events.stream().filter(event -> event.revision() <= revision).toList();
    }

    private static long last(List<RevisionEvents> revisions) {
        return revisions.get(revisions.size() - 1).revision();
    }
}
