package dev.rollcall.common.store;

import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a {@link KeyMirror} follows. Reads are linearizable. Results and events may arrive on any thread, but in
 * order. A read or a watch of a revision that is not available fails with {@link HistoryLostException}.
 *
 * @param <C> a change of a key; a listed key is the change that wrote it
 */
public interface KeySource<C> {
    /** What identifies a change, without its value. */
    record Version(String key, long createRevision, long modRevision, long lease, int valueHash, int valueBytes) {
        /** Whether the change deleted the key. */
        boolean isDeletion() {
            return createRevision == 0;
        }

        long bytes() {
            return (long) key.length() + valueBytes;
        }
    }

    /**
     * Asks for the recently changed keys.
     *
     * @param key the only key to read, empty for any one; null for all keys of the source
     * @param revision store revision to read at, 0 for the current one
     * @param minModRevision keys that were last changed before this revision are only counted
     * @param limit maximum number of keys to return
     */
    record Query(@Nullable String key, long revision, long minModRevision, int limit) {}

    /**
     * Response to a {@link Query}.
     *
     * @param storeId changes when the store is founded, restored or forced to continue; 0 if the store has none
     * @param revision current store revision
     * @param keys number of keys, including the older ones; {@link #UNKNOWN} if the store cannot execute such a query
     */
    record Sample(long storeId, long revision, long keys, List<Version> changed) {
        public static final long UNKNOWN = -1;
    }

    /** Receives the events of a watch. */
    interface Handler<C> {
        /** Receives all changes up to and including {@code revision}. */
        void changes(long revision, List<C> changes);

        void closed(Throwable cause);
    }

    /** A watch, which does not reconnect. */
    interface Watch {
        /** Completes when the store has accepted the watch. */
        Future<Void> opened();

        void close();

        /** Closes a watch that misses changes, and ends the others on the same stream. */
        void abort();
    }

    /** Reads all keys in pages, and returns the revision at which they were read. */
    Future<Long> list(Consumer<List<C>> pages);

    Future<Sample> sample(Query query);

    /** @param fromRevision first revision; 0 for changes from now on, which begin with an empty list of changes */
    Watch watch(long fromRevision, Handler<C> handler);

    Version version(C change);

    default Pacing pacing() {
        return Pacing.NONE;
    }
}
