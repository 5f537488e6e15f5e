package dev.rollcall.agent.store.etcd.watch;

import com.google.protobuf.CodedOutputStream;
import dev.rollcall.storage.api.WatchResponse;
import java.io.IOException;
import java.util.List;

/**
 * Splits a watcher's events into responses. A response contains complete revisions, as many as fit. A revision above
 * the limit is sent as one large response, or in fragments if the watcher allows them.
 */
final class WatchResponseSplitter {
    /** The events of one response. */
    record Page(List<WatchedEvent> events, boolean withPrevious, long lastRevision, boolean fragment) {
        /**
         * Encodes {@code head} with these events. Written by hand, so that each event is encoded only once for all
         * watchers.
         */
        byte[] encode(WatchResponse head) {
            int sizeBytes = head.getSerializedSize();
            for (WatchedEvent event : events) {
                sizeBytes += fieldBytes(event, withPrevious);
            }
            byte[] bytes = new byte[sizeBytes];
            CodedOutputStream out = CodedOutputStream.newInstance(bytes);
            try {
                head.writeTo(out);
                for (WatchedEvent event : events) {
                    out.writeBytes(WatchResponse.EVENTS_FIELD_NUMBER, event.bytes(withPrevious));
                }
                out.checkNoSpaceLeft();
            } catch (IOException e) {
                throw new IllegalStateException("encoded message does not have its computed size", e);
            }
            return bytes;
        }
    }

    private final List<WatchedEvent> events;
    private final boolean withPrevious;
    private final boolean fragment;
    private final int pageBytes;
    private final int fragmentBytes;
    private int at;
    private boolean withinRevision;

    /** End of the revision that {@link #at} is in. */
    private int revisionEnd;

    private boolean splitRevision;

    /**
     * @param pageBytes size limit of a response, unless a single revision is larger
     * @param fragmentBytes size above which a revision is split, if the watcher allows fragments
     */
    WatchResponseSplitter(List<WatchedEvent> events, Watcher watcher, int pageBytes, int fragmentBytes) {
        this.events = events;
        this.withPrevious = watcher.withPrevious;
        this.fragment = watcher.fragment;
        this.pageBytes = pageBytes;
        this.fragmentBytes = fragmentBytes;
    }

    /** Returns the number of events before the first revision whose events are too large together, without previous values. */
    static int countWithin(List<WatchedEvent> events, long maxBytes) {
        int first = 0;
        long sizeBytes = 0;
        for (int i = 0; i < events.size(); i++) {
            WatchedEvent event = events.get(i);
            if (event.revisionBytes() > maxBytes) {
                if (event.revision() != events.get(first).revision()) {
                    first = i;
                    sizeBytes = 0;
                }
                sizeBytes += fieldBytes(event, false);
                if (sizeBytes > maxBytes) {
                    return first;
                }
            }
        }
        return events.size();
    }

    boolean hasNext() {
        return at < events.size();
    }

    /** Whether the last page ended within a revision. */
    boolean withinRevision() {
        return withinRevision;
    }

    /** Revision of the next event. */
    long nextRevision() {
        return events.get(at).revision();
    }

    Page next() {
        int first = at;
        long sizeBytes = 0;
        long last = nextRevision();
        while (at < events.size()) {
            int end = endOfUnit();
            long unitBytes = bytesBetween(at, end);
            // The last fragment of a revision must not contain events of the next one.
            boolean completed = withinRevision && nextRevision() != last;
            int limitBytes = splitRevision ? fragmentBytes : pageBytes;
            if (at > first && (completed || sizeBytes + unitBytes > limitBytes)) {
                break;
            }
            last = nextRevision();
            at = end;
            sizeBytes += unitBytes;
        }
        withinRevision = at < events.size() && nextRevision() == last;
        return new Page(events.subList(first, at), withPrevious, last, withinRevision);
    }

    /** End of the next unit that must not be split: a revision, or one event if the revision is sent in fragments. */
    private int endOfUnit() {
        if (at == revisionEnd) {
            while (revisionEnd < events.size() && events.get(revisionEnd).revision() == nextRevision()) {
                revisionEnd++;
            }
            splitRevision = fragment && bytesBetween(at, revisionEnd) > fragmentBytes;
        }
        return splitRevision ? at + 1 : revisionEnd;
    }

    private long bytesBetween(int from, int to) {
        long sizeBytes = 0;
        for (int i = from; i < to; i++) {
            sizeBytes += fieldBytes(events.get(i), withPrevious);
        }
        return sizeBytes;
    }

    private static int fieldBytes(WatchedEvent event, boolean withPrevious) {
        int size = event.size(withPrevious);
        return CodedOutputStream.computeUInt32Size(WatchResponse.EVENTS_FIELD_NUMBER, size) + size;
    }
}
