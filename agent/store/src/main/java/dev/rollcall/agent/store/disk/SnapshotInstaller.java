package dev.rollcall.agent.store.disk;

import dev.rollcall.agent.store.apply.ApplyLoop;
import dev.rollcall.agent.store.consensus.Fatal;
import dev.rollcall.agent.store.membership.MemberFiles;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.sqlite.Checkpointer;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import dev.rollcall.storage.sqlite.SqliteState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the state file by the one of a received snapshot. Runs on the apply thread between two batches; slow steps
 * run before or after on other threads.
 */
public final class SnapshotInstaller implements ApplyLoop.StateFile {
    private static final Logger log = LoggerFactory.getLogger(SnapshotInstaller.class);

    private final MemberFiles files;
    private final SqliteSnapshots snapshots;
    private final SqliteState.Flushed flushed;
    private final Fatal fatal;
    private volatile @Nullable Checkpointer checkpointer;

    public SnapshotInstaller(MemberFiles files, SqliteSnapshots snapshots, SqliteState.Flushed flushed, Fatal fatal) {
        this.files = files;
        this.snapshots = snapshots;
        this.flushed = flushed;
        this.fatal = fatal;
    }

    /** Starts the state writer and the checkpoints of the state file and the log. */
    public void start() {
        begin(files.file());
        checkpointer = Checkpointer.start(files.log(), files.file(), cause -> fatal.stop("the checkpointer", cause));
    }

    private void begin(SqliteState file) {
        file.start(flushed, cause -> fatal.stop("the state writer", cause));
    }

    @Override
    public void submit(StateBatch batch) {
        files.file().submit(batch);
    }

    @Override
    public void install(SnapshotMeta snapshot) {
        SqliteSnapshots.Generation next = snapshots.takeVerified(snapshot);
        begin(next.file());
        files.state().adopt(next.state());
        SqliteState old = files.current().getAndSet(next.file());
        Checkpointer running = checkpointer;
        if (running != null) {
            running.replace(old, next.file());
        }
        // Close the old file last: a reader that finds it closed must find the new state.
        snapshots.deleteReplaced(old);
        log.info("snapshot installed: state replaced at entry {}, {} bytes", snapshot.index(), snapshot.sizeBytes());
    }

    public void stop() {
        Checkpointer running = checkpointer;
        if (running != null) {
            running.close();
        }
    }
}
