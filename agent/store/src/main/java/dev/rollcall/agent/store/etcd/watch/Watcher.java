package dev.rollcall.agent.store.etcd.watch;

import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.mvcc.KeyInterval;

/** One watcher: its key range and filters, and a cursor for the events it has received. Used on one event loop. */
final class Watcher {
    /** State of a watcher. */
    enum State {
        /** Has received all delivered revisions. Served by {@link WatchHub}. */
        SYNCED,
        /** Catching up. Served by {@link UnsyncedWatchers}. */
        UNSYNCED,
        /** Catching up while a worker finds its events, looks up its previous values, or encodes its responses. */
        RESOLVING,
        /** Cancelled, or its stream has ended. */
        CLOSED
    }

    /** Estimated memory of a watcher without its keys, from the layout of its objects in the stream and the index. */
    private static final int OWN_BYTES = 500;

    final WatchStream stream;
    final KeyInterval range;

    /** The lease whose keys it watches; 0 for a watcher of a range. */
    final long lease;

    /** Watch id, unique on its stream. */
    final long id;
    /** User that created the watcher. */
    final Principal user;
    /** Whether events include the previous value. */
    final boolean withPrevious;
    /** Whether the events of one revision may be split into several responses. */
    final boolean fragment;
    /** Whether the client requested periodic progress notifications. */
    final boolean notifyProgress;

    private final boolean puts;
    private final boolean deletes;

    /** The cursor: all earlier revisions were sent or do not match. */
    long next;

    /** Lowest revision that may be reported as progress. */
    long progressFloor;

    /** Whether no event was sent since the last progress notification. */
    boolean idle = true;

    State state = State.CLOSED;

    Watcher(WatchStream stream, long id, KeyInterval range, long lease, WatchCreateRequest request, Principal user) {
        this.stream = stream;
        this.id = id;
        this.range = range;
        this.lease = lease;
        this.user = user;
        this.puts = !request.getFiltersList().contains(WatchCreateRequest.FilterType.NOPUT);
        this.deletes = !request.getFiltersList().contains(WatchCreateRequest.FilterType.NODELETE);
        this.withPrevious = request.getPrevKv();
        this.fragment = request.getFragment();
        this.notifyProgress = request.getProgressNotify();
    }

    /** The watcher of a lease also needs the revision before its next one, which has the former leases of the keys. */
    boolean isBelow(long compactRevision) {
        return (lease == 0 ? next : next - 1) < compactRevision;
    }

    /** Approximate memory. The keys count twice, because the index has a copy. */
    long bytes() {
        byte[] to = range.to();
        return OWN_BYTES + 2L * (range.from().length + (to == null ? 0 : to.length));
    }

    /** Whether this event matches the start revision and the filters. The caller has checked the key. */
    boolean matches(WatchedEvent event) {
        return event.revision() >= next
                && (event.isDelete() ? deletes : puts)
                && (lease == 0 || stream.mayRead(user, event.keyBytes()));
    }
}
