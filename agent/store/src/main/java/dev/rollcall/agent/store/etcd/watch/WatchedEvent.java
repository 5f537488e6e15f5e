package dev.rollcall.agent.store.etcd.watch;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.mvcc.RevisionEvents;
import dev.rollcall.storage.mvcc.RevisionFeed;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One event, shared by all watchers that receive it. Used on one event loop. A worker may call {@link #resolve} while
 * the event loop does not use the event.
 */
final class WatchedEvent {
    private final RevisionEvents revisionEvents;
    private final int index;
    private @Nullable ByteString withPrevious;

    private WatchedEvent(RevisionEvents revisionEvents, int index) {
        this.revisionEvents = revisionEvents;
        this.index = index;
    }

    /** The events of these revisions in order. */
    static List<WatchedEvent> of(List<RevisionEvents> revisions) {
        List<WatchedEvent> all = new ArrayList<>();
        for (RevisionEvents one : revisions) {
            for (int i = 0; i < one.size(); i++) {
                all.add(new WatchedEvent(one, i));
            }
        }
        return all;
    }

    long revision() {
        return revisionEvents.revision();
    }

    /** Size of the whole revision, including the keys that a watcher does not watch. */
    long revisionBytes() {
        return revisionEvents.sizeBytes();
    }

    /** The key as an array, which must not be changed. */
    byte[] keyBytes() {
        return revisionEvents.key(index);
    }

    long lease() {
        return revisionEvents.lease(index);
    }

    long formerLease() {
        return revisionEvents.formerLease(index);
    }

    boolean isDelete() {
        return revisionEvents.version(index) == 0;
    }

    /** Whether the previous value is still to be looked up. A put that creates its key has none. */
    boolean needsPrevious() {
        return withPrevious == null && revisionEvents.version(index) != 1;
    }

    /**
     * Looks up the previous values of these events, as long as they are in memory and within {@code maxBytes}.
     *
     * @return the remaining bytes; negative if a lookup is missing
     */
    static long resolveInMemory(RevisionFeed feed, List<WatchedEvent> events, long maxBytes) {
        long left = maxBytes;
        for (WatchedEvent event : events) {
            if (event.needsPrevious()) {
                if (left <= 0 || !feed.isPreviousInMemory(event.keyBytes(), event.revision())) {
                    return -1;
                }
                left -= event.resolve(feed);
            }
        }
        return Math.max(left, 0);
    }

    /**
     * Looks up the previous value. May block on the disk.
     *
     * @return size of the event with its previous value
     */
    int resolve(RevisionFeed feed) {
        if (needsPrevious()) {
            KeyValue previous = feed.previous(keyBytes(), revision());
            // The previous value is compacted. The API allows the event without it.
            withPrevious = previous == null
                    ? revisionEvents.encoded(index)
                    : revisionEvents.event(index).toBuilder()
                            .setPrevKv(previous)
                            .build()
                            .toByteString();
        }
        return size(true);
    }

    /** Size of the previous value, after the lookup. */
    int previousBytes() {
        return size(true) - size(false);
    }

    /** Size of {@link #bytes}. */
    int size(boolean previous) {
        return previous && withPrevious != null ? withPrevious.size() : revisionEvents.encodedBytes(index);
    }

    /** The encoded event, with or without the previous value. */
    ByteString bytes(boolean previous) {
        return previous && withPrevious != null ? withPrevious : revisionEvents.encoded(index);
    }
}
