package dev.rollcall.storage.sqlite;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Replaces the state file with a compact copy. */
final class Defragmentation {
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    private final SqliteLog log;
    private final long sinceNanos = System.nanoTime();
    private final CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
    private volatile boolean abortRequested;
    private volatile StateCopy.@Nullable CopyTask copyTask;

    Defragmentation(SqliteLog log) {
        this.log = log;
    }

    CompletableFuture<@Nullable Void> done() {
        return done;
    }

    /**
     * Whether the defragmentation has waited too long for an idle moment and must run now, even if it has to be
     * aborted.
     */
    boolean hasTimedOut() {
        return System.nanoTime() - sinceNanos >= WAIT_NANOS_MAX;
    }

    /** Aborts the copy, unless the switch has begun. Any thread. */
    void abort() {
        abortRequested = true;
        StateCopy.CopyTask task = copyTask;
        if (task != null) {
            task.abort();
        }
    }

    /**
     * Creates the copy and durably makes it the member's state file. Runs on the state writer's thread. Until it
     * returns, {@code old} remains the state file.
     *
     * @param onCongestion receives an action that aborts the copy, to be run when it is about to block writers
     * @throws IOException if the copy failed, or a snapshot has replaced {@code old}; nothing has changed
     * @throws DamagedFileException if {@code old} is damaged
     */
    StateFile copy(StateFile old, Consumer<Runnable> onCongestion) throws IOException {
        String name = log.nextStateFileName();
        Path path = old.path().resolveSibling(name);
        try (SqliteFile source = SqliteFile.openForMaintenance(old.path(), StateFile.FORMAT)) {
            StateCopy.CopyTask task = new StateCopy.CopyTask(source, log.space()::hasSpaceToReplace);
            copyTask = task;
            onCongestion.accept(task::abort);
            if (abortRequested) {
                task.abort();
            }
            task.copyTo(path);
        } catch (DamagedFileException e) {
            StateFileNames.delete(path);
            throw e;
        } catch (SQLException | IOException | RuntimeException e) {
            StateFileNames.delete(path);
            StateCopy.CopyTask task = copyTask;
            boolean aborted = task != null && task.aborted();
            throw new IOException(
                    aborted ? "aborted so that writes are not blocked" : String.valueOf(e.getMessage()), e);
        } finally {
            copyTask = null;
            onCongestion.accept(() -> {});
        }
        StateFile next = open(path);
        if (!log.switchState(String.valueOf(old.path().getFileName()), name)) {
            next.close();
            StateFileNames.delete(path);
            throw new IOException("a snapshot has replaced the state meanwhile");
        }
        return next;
    }

    private static StateFile open(Path path) throws IOException {
        try {
            return StateFile.open(path);
        } catch (RuntimeException e) {
            StateFileNames.delete(path);
            throw new IOException(String.valueOf(e.getMessage()), e);
        }
    }
}
