package dev.rollcall.storage.sqlite;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Checkpoints the WALs of the log and the state file without delaying commits. When a WAL is long, this thread
 * checkpoints it twice on its own connection; the second pass copies what was written during the first. Then the file's
 * writer copies the small rest between two commits, and the next commit restarts the WAL. A WAL is never truncated
 * while in use, because growing it again makes every fsync slower.
 */
public final class Checkpointer implements AutoCloseable {
    private final List<Target> targets;
    private final Map<Target, SqliteFile> connections = new HashMap<>();
    private final Semaphore wakeUps = new Semaphore(0);
    private final Thread thread;
    private volatile boolean closing;

    /**
     * A file to be checkpointed.
     *
     * @param path current path, which changes when a state file is replaced
     */
    record Target(Supplier<Path> path, FileFormat format, CheckpointCoordinator turn) {}

    private Checkpointer(List<Target> targets, Consumer<Throwable> failed) {
        this.targets = new CopyOnWriteArrayList<>(targets);
        thread = Threads.daemon("rollcall-checkpoint", () -> run(failed));
    }

    /**
     * Starts the maintenance thread. Close it before the log and the state.
     *
     * @param failed called on a fatal error, as {@link SqliteLog.Completions#failed}
     */
    public static Checkpointer start(SqliteLog log, SqliteState state, Consumer<Throwable> failed) {
        return start(List.of(log.checkpoints(), state.checkpoints()), failed);
    }

    static Checkpointer start(List<Target> targets, Consumer<Throwable> failed) {
        Checkpointer checkpointer = new Checkpointer(targets, failed);
        checkpointer.thread.start();
        return checkpointer;
    }

    /** Replaces the state file to be checkpointed. Any thread. */
    public void replace(SqliteState old, SqliteState next) {
        targets.removeIf(target -> target.turn() == old.checkpoints().turn());
        Target added = next.checkpoints();
        targets.add(added);
        added.turn().onDue(wakeUps::release);
        wakeUps.release();
    }

    private void run(Consumer<Throwable> failed) {
        try {
            targets.forEach(target -> target.turn().onDue(wakeUps::release));
            while (!closing) {
                wakeUps.acquire();
                wakeUps.drainPermits();
                for (Target each : targets) {
                    if (each.turn().isMaintenanceTurn() && !closing) {
                        checkpointTwice(connection(each));
                        each.turn().handToWriter();
                    }
                }
                closeUnused();
            }
        } catch (Throwable e) {
            // A checkpoint includes an fsync. If that fails, the content of the disk is unknown.
            failed.accept(e);
        } finally {
            connections.values().forEach(SqliteFile::close);
        }
    }

    private SqliteFile connection(Target target) {
        Path path = target.path().get();
        SqliteFile open = connections.get(target);
        if (open == null || !open.path().equals(path)) {
            if (open != null) {
                open.close();
            }
            open = SqliteFile.openForMaintenance(path, target.format());
            connections.put(target, open);
        }
        return open;
    }

    private void closeUnused() {
        connections.entrySet().removeIf(connection -> {
            // A deleted file occupies disk space until its last connection is closed.
            Target target = connection.getKey();
            boolean unused = !targets.contains(target)
                    || !target.path().get().equals(connection.getValue().path());
            if (unused) {
                connection.getValue().close();
            }
            return unused;
        });
    }

    private static void checkpointTwice(SqliteFile file) {
        try {
            file.checkpoint();
            file.checkpoint();
        } catch (SQLException e) {
            RuntimeException failure = file.failed("checkpointing", e);
            // The WAL still has all frames. The writer will find the disk full as well and postpone the checkpoint.
            if (!(failure instanceof DiskException disk) || !disk.full()) {
                throw failure;
            }
        }
    }

    @Override
    public void close() {
        closing = true;
        wakeUps.release();
        Threads.join(thread);
    }
}
