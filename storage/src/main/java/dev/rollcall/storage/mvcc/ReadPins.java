package dev.rollcall.storage.mvcc;

import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The revisions of responses that are still being read. Compaction rejects new reads at once, but deletes nothing that
 * these need. Any thread.
 *
 * <p>A reader adds its pin and then checks the compact revision; {@link Compactor} publishes the compact revision and
 * then checks the pins. So at least one of them sees the other.
 */
final class ReadPins {
    private final ConcurrentSkipListMap<Long, Integer> readers = new ConcurrentSkipListMap<>();

    void add(long revision) {
        readers.merge(revision, 1, Integer::sum);
    }

    void remove(long revision) {
        readers.computeIfPresent(revision, (pinned, count) -> count == 1 ? null : count - 1);
    }

    /** Whether a sweep for this compact revision could delete what a reader needs. */
    boolean holdsBack(long compactRevision) {
        return readers.lowerKey(compactRevision) != null;
    }
}
