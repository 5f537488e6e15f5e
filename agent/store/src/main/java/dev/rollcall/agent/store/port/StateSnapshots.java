package dev.rollcall.agent.store.port;

import io.vertx.core.Future;
import java.io.IOException;

/** Saves snapshots of a member's state and defragments its file. Any thread. */
public interface StateSnapshots {
    /** A consistent, durable snapshot in a file of its own. Not thread-safe. */
    interface Snapshot extends AutoCloseable {
        long sizeBytes();

        /** Reads exactly {@code length} bytes. Blocks on the disk. */
        byte[] read(long offset, int length) throws IOException;

        /** Deletes the file. */
        @Override
        void close() throws IOException;
    }

    /**
     * Saves a snapshot of everything applied so far. The caller closes it.
     *
     * @return completes on the caller's event loop; fails with {@code UNAVAILABLE} and the reason
     */
    Future<Snapshot> save();

    /**
     * Replaces the state file by a compact copy. Aborts if it would block writers.
     *
     * @return completes on the caller's event loop; fails with {@code UNAVAILABLE} and the reason
     */
    Future<Void> defragment();
}
