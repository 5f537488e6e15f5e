package dev.rollcall.storage.sqlite;

import java.util.concurrent.atomic.AtomicReference;

/**
 * Coordinates checkpoints of one file between its writer and the maintenance thread. The writer counts WAL frames. When
 * there are enough, the maintenance thread copies most of them on its own connection, and the writer then copies the
 * rest between two commits. Only then the next commit restarts the WAL at its beginning, which costs half as much as
 * letting the file grow.
 */
final class CheckpointCoordinator {
    private enum Owner {
        NONE,
        MAINTENANCE,
        WRITER
    }

    private final int dueFrames;
    private final AtomicReference<Owner> owner = new AtomicReference<>(Owner.NONE);
    private final Runnable wakeWriter;
    private volatile Runnable wakeMaintenance = () -> {};
    private long frames;

    /** @param wakeWriter makes the writer call {@link #isWriterTurn} soon, even if it is idle */
    CheckpointCoordinator(int dueFrames, Runnable wakeWriter) {
        this.dueFrames = dueFrames;
        this.wakeWriter = wakeWriter;
    }

    /** Sets the callback that wakes the maintenance thread when its turn begins. */
    void onDue(Runnable wake) {
        wakeMaintenance = wake;
        if (isMaintenanceTurn()) {
            wake.run();
        }
    }

    /** Counts the frames added by a commit. Writer thread. */
    void framesWritten(long added) {
        frames += added;
        if (frames >= dueFrames) {
            request();
        }
    }

    /** Requests a checkpoint regardless of the WAL's length. Any thread. */
    void request() {
        if (owner.compareAndSet(Owner.NONE, Owner.MAINTENANCE)) {
            wakeMaintenance.run();
        }
    }

    /** Tells the maintenance thread to close its connection to a replaced file. Any thread. */
    void fileReplaced() {
        wakeMaintenance.run();
    }

    boolean isMaintenanceTurn() {
        return owner.get() == Owner.MAINTENANCE;
    }

    /** Ends the turn of the maintenance thread and begins the writer's. */
    void handToWriter() {
        owner.set(Owner.WRITER);
        wakeWriter.run();
    }

    boolean isWriterTurn() {
        return owner.get() == Owner.WRITER;
    }

    /**
     * Postpones the checkpoint because the disk is full. It is due again after the usual number of frames. Writer
     * thread.
     */
    void postpone() {
        frames = 0;
        owner.set(Owner.NONE);
    }

    /** Ends the writer's turn with the result of its checkpoint. */
    void completed(SqliteFile.WalFrames result) {
        // Frames that an open read has kept from being copied count towards the next checkpoint.
        frames = result.left();
        owner.set(Owner.NONE);
    }
}
