package dev.rollcall.agent.store.etcd.watch;

import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.RevisionEvents;
import dev.rollcall.storage.mvcc.RevisionFeed;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The watchers of one event loop.
 *
 * <p>Events are not queued for each watcher. The hub has one cursor, {@link #nextRevision}: all earlier revisions were
 * delivered to all synced watchers. When the store publishes new revisions, the hub reads them from the ring of recent
 * revisions, finds the watchers of each key, and sends the events. A watcher moves to {@link UnsyncedWatchers}, with its own
 * cursor, if its client does not read, if it starts in the past, or if a previous value must be read from disk. It returns
 * when its cursor has reached the hub's. The invariant: a watcher has received exactly the events that match it before its
 * cursor, in order. The cursor of a synced watcher is the hub's, or its own start revision if that is higher.
 *
 * <p>Used on the event loop only, except {@link #wake}.
 */
public final class WatchHub {
    /*
     * A delivery costs a frame for each watcher and a system call for each connection, whatever the number of its events. After one to many
     * watchers, the hub pauses: the event loop serves other clients, and the events of that time share the next delivery.
     */
    private static final int WATCHERS_PER_PAUSE_MS = 128;
    private static final int MAX_PAUSE_MS = 4;

    private final MemberRuntime runtime;
    private final Executor loop;
    private final KvStore store;
    private final int stepRevisions;
    private final WatcherIndex synced = new WatcherIndex();
    private final UnsyncedWatchers unsynced;
    private final Set<WatchStream> streams = new LinkedHashSet<>();
    private final AtomicBoolean woken = new AtomicBoolean();
    private volatile boolean active;
    /** Remaining size of previous values that may be looked up during the current delivery. */
    private long previousBytesLeft;

    private long nextRevision;
    private boolean paused;

    public WatchHub(MemberRuntime runtime, Executor loop, KvStore store, ReadWorkers workers, int stepRevisions) {
        this.runtime = runtime;
        this.loop = loop;
        this.store = store;
        this.stepRevisions = stepRevisions;
        this.unsynced = new UnsyncedWatchers(this, runtime, loop, store, workers, stepRevisions);
    }

    /** Schedules the delivery of new revisions. Any thread. At most one task is queued on the event loop. */
    public void wake() {
        if (active && woken.compareAndSet(false, true)) {
            loop.execute(() -> {
                if (!paused) {
                    drain();
                }
            });
        }
    }

    /** Checks the access of all watchers again, because users or permissions have changed. Any thread. */
    public void authChanged() {
        loop.execute(() -> List.copyOf(streams).forEach(WatchStream::checkAccess));
    }

    /** Sends each agent the keys of a notice that it watches. Any thread. */
    public void send(AgentNotice notice) {
        try {
            loop.execute(() -> {
                Map<FollowStream, Set<String>> byStream = new LinkedHashMap<>();
                for (byte[] key : notice.keys()) {
                    String text = new String(key, StandardCharsets.UTF_8);
                    synced.forEachRangeWith(key, watcher -> {
                        if (watcher.stream instanceof FollowStream agent) {
                            byStream.computeIfAbsent(agent, first -> new LinkedHashSet<>())
                                    .add(text);
                        }
                    });
                }
                byStream.forEach((stream, keys) -> stream.sendNotice(notice.missing(), keys));
            });
        } catch (RejectedExecutionException terminated) {
            // The streams have ended with their event loop.
        }
    }

    void opened(WatchStream stream) {
        streams.add(stream);
    }

    void closed(WatchStream stream) {
        streams.remove(stream);
    }

    /** Number of unsynced watchers. Any thread. */
    public int unsyncedCount() {
        return unsynced.size();
    }

    long published() {
        return store.revision();
    }

    /** First revision that was not delivered to synced watchers. */
    long nextRevision() {
        return nextRevision;
    }

    /** Last revision that was delivered to synced watchers. */
    long syncedRevision() {
        return nextRevision - 1;
    }

    /**
     * Prepares for a new watcher: from now on new revisions wake this hub.
     *
     * @return the published revision
     */
    long activate() {
        active = true;
        long published = published();
        if (synced.isEmpty()) {
            nextRevision = Math.max(nextRevision, published + 1);
        }
        return published;
    }

    /** Adds a watcher and serves it from its cursor on. Sends no events before this call returns. */
    void add(Watcher watcher) {
        long compacted = store.compactRevision();
        if (watcher.isBelow(compacted)) {
            watcher.stream.cancelCompacted(watcher, compacted);
        } else if (watcher.next >= nextRevision) {
            addSynced(watcher);
        } else {
            unsynced.add(watcher);
        }
    }

    /** Adds a watcher whose cursor has reached {@link #nextRevision}. */
    void addSynced(Watcher watcher) {
        watcher.state = Watcher.State.SYNCED;
        synced.add(watcher);
        active = true;
        wake();
    }

    void remove(Watcher watcher) {
        if (watcher.state == Watcher.State.SYNCED) {
            synced.remove(watcher);
        } else {
            unsynced.remove(watcher);
        }
        watcher.state = Watcher.State.CLOSED;
    }

    /** Called when a client that had stopped reading reads again. */
    void clientWritable() {
        unsynced.schedule();
    }

    /** Delivers new revisions to the synced watchers, up to the limit of a step. */
    void drain() {
        woken.set(false);
        if (synced.isEmpty()) {
            active = false;
            return;
        }
        RevisionFeed feed = store.feed();
        long published = feed.published();
        if (nextRevision > published) {
            return;
        }
        int count = (int) Math.min(stepRevisions, published - nextRevision + 1);
        List<RevisionEvents> pulled = nextRevision < feed.ringStart() ? List.of() : feed.pull(nextRevision, count);
        if (pulled.isEmpty() || pulled.get(0).revision() != nextRevision) {
            // The ring no longer has all revisions, because one was large or this event loop was blocked. All
            // watchers catch up from their cursor.
            long cursor = nextRevision;
            nextRevision = published + 1;
            synced.all().forEach(watcher -> moveToUnsynced(watcher, cursor));
            return;
        }
        int pauseMs = Math.min(deliverAll(feed, pulled) / WATCHERS_PER_PAUSE_MS, MAX_PAUSE_MS);
        if (nextRevision <= published) {
            wake();
        } else if (pauseMs > 0 && !paused) {
            paused = true;
            runtime.setTimer(pauseMs, id -> {
                paused = false;
                drain();
            });
        }
    }

    /** Returns the number of watchers with events. */
    private int deliverAll(RevisionFeed feed, List<RevisionEvents> revisions) {
        Map<Watcher, List<WatchedEvent>> matched = new LinkedHashMap<>();
        for (WatchedEvent event : WatchedEvent.of(revisions)) {
            synced.forEachOf(event, watcher -> {
                if (watcher.matches(event)) {
                    matched.computeIfAbsent(watcher, w -> new ArrayList<>()).add(event);
                }
            });
        }
        long through = revisions.get(revisions.size() - 1).revision();
        nextRevision = through + 1;
        previousBytesLeft = UnsyncedWatchers.PREVIOUS_BYTES;
        matched.forEach((watcher, events) -> deliver(feed, watcher, events, through));
        return matched.size();
    }

    private void deliver(RevisionFeed feed, Watcher watcher, List<WatchedEvent> events, long through) {
        if (watcher.state != Watcher.State.SYNCED) {
            return;
        }
        if (watcher.withPrevious) {
            long left = WatchedEvent.resolveInMemory(feed, events, previousBytesLeft);
            if (left < 0) {
                moveToUnsynced(watcher, events.get(0).revision());
                return;
            }
            previousBytesLeft = left;
        }
        long newCursor = watcher.stream.send(watcher, events, through);
        // Sending may have failed and closed the watchers.
        if (newCursor <= through && watcher.state == Watcher.State.SYNCED) {
            moveToUnsynced(watcher, newCursor);
        }
    }

    private void moveToUnsynced(Watcher watcher, long cursor) {
        synced.remove(watcher);
        watcher.next = Math.max(watcher.next, cursor);
        unsynced.add(watcher);
    }
}
