package dev.rollcall.raft.driver;

import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.SnapshotMeta;

/**
 * Storage for snapshots that are sent or received, as used by the driver. Calls return immediately and are executed in
 * order on another thread. Completions are reported to the driver on the driver's thread. They control the pace of the
 * transfer, because the number of chunks in flight is limited.
 */
public interface SnapshotStore {
    /**
     * Creates a complete, durable snapshot of the current state, which must not change until {@link #release}. Then
     * calls {@code RaftDriver.snapshotPrepared(copy)}, or {@code snapshotUnavailable()} if that fails.
     */
    void prepare();

    /** Reads a chunk for a follower, then calls {@code RaftDriver.snapshotRead(to, copy, offset, bytes)}. */
    void read(long to, SnapshotMeta copy, long offset, int length);

    /** The snapshot is no longer needed and may be deleted. */
    void release(SnapshotMeta copy);

    /**
     * Returns how many bytes of this snapshot are durable from an earlier transfer, 0 if none. Must not access the
     * disk.
     */
    long received(SnapshotMeta snapshot);

    /**
     * Writes a chunk directly after the previous ones, then calls
     * {@code RaftDriver.snapshotWritten(snapshot, offset + bytes.length)}. The same chunk may be written again. The
     * first chunk of another snapshot replaces an incomplete one.
     */
    void write(SnapshotMeta snapshot, long offset, byte[] bytes);

    /**
     * Verifies all checksums of a completely written snapshot, makes it durable and ready to install, then calls
     * {@code RaftDriver.snapshotVerified(snapshot, good)}. The {@link LogWrite} that contains the snapshot installs it.
     */
    void verify(SnapshotMeta snapshot);

    /** The received snapshot will not be installed and may be deleted. */
    void discard(SnapshotMeta snapshot);
}
