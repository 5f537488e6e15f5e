package dev.rollcall.storage.sqlite;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Handles a full disk for the writer of a file: it rolls back, keeps the unacknowledged data and retries until there is
 * space. Any other error is propagated and ends the writer.
 *
 * @param closed whether the writer must end even if the disk is still full
 */
record DiskFullRetry(DiskSpace space, BooleanSupplier closed) {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * Runs a transaction, and repeats it while the disk is full.
     *
     * @param rollback reverts a failed attempt
     * @return false if the writer was closed while the disk was full
     */
    boolean retryWhileFull(Runnable transaction, Runnable rollback) {
        while (true) {
            try {
                transaction.run();
                return true;
            } catch (DiskException e) {
                if (!e.full()) {
                    throw e;
                }
                rollback.run();
                if (!space.onDiskFull(e)) {
                    if (closed.getAsBoolean()) {
                        return false;
                    }
                    LockSupport.parkNanos(this, RETRY_NANOS);
                }
            }
        }
    }

    /** Runs an optional action. If the disk is full it is postponed. */
    void runOrPostpone(Runnable action, Runnable postpone) {
        try {
            action.run();
        } catch (DiskException e) {
            if (!e.full()) {
                throw e;
            }
            space.onDiskFull(e);
            postpone.run();
        }
    }
}
