package dev.rollcall.agent.server.backup;

import dev.rollcall.agent.store.Member;
import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.etcd.ReadProgress;
import dev.rollcall.storage.files.ProcessUser;
import dev.rollcall.storage.sqlite.SavedSnapshot;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves a backup of this member's store whenever the last good one is an interval old, or has other users, roles or tokens than
 * the store: a restore would undo a revocation, or turn authentication off. It reads the store in this process, so it
 * needs neither a user nor a certificate. It has a thread of its own, because a network file system can block for ever.
 */
public final class Backups {
    private static final Logger log = LoggerFactory.getLogger(Backups.class);
    private static final long POLL_MS = 500;
    private static final long STOP_MS = 1_000;
    private static final long FIRST_RETRY_MS = 60_000;
    private static final int MAX_RETRY_DOUBLINGS = 4;

    /** A member that is cut off or catching up must not report its outdated keys as a recent backup. */
    private static final long MAX_DATA_AGE_MS = 10_000;

    private final BackupConfig config;
    private final Member member;
    private final BackupDirectory directory;
    private final Thread thread = new Thread(this::run, "backup");
    private final AtomicInteger failures = new AtomicInteger();
    private volatile @Nullable Instant lastGood;
    /** Users, roles and tokens in the last good backup, or an earlier state; null if they are unknown. */
    private volatile @Nullable AuthState savedAuth;

    private volatile boolean stopped;

    /** @param name name of the member */
    public Backups(BackupConfig config, String name, Member member, Metrics metrics) {
        this.config = config;
        this.member = member;
        this.directory =
                new BackupDirectory(config.directory(), name, member.info().clusterId());
        thread.setDaemon(true);
        metrics.gauge("rollcall_backup_age_seconds", this::ageSeconds)
                .help("Age of the last good backup of this member; infinite if there is none.");
        double intervalSeconds = config.interval().toMillis() / 1e3;
        metrics.gauge("rollcall_backup_interval_seconds", () -> intervalSeconds)
                .help("Configured time between two backups.");
        metrics.gauge("rollcall_backup_outdated", () -> lastGood != null && hasAuthChanged() ? 1 : 0)
                .help("1 if users, roles or tokens have changed since the last good backup.");
        metrics.gauge("rollcall_backup_failures", failures::get)
                .help("Attempts that have failed since the last good backup.");
    }

    public void start() {
        thread.start();
    }

    /** Abandons a backup in progress. Blocks for a second at most. */
    public void stop() {
        stopped = true;
        thread.interrupt();
        try {
            thread.join(STOP_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private double ageSeconds() {
        Instant last = lastGood;
        return last == null
                ? Double.POSITIVE_INFINITY
                : Math.max(0, Duration.between(last, Instant.now()).toMillis() / 1e3);
    }

    private void run() {
        try {
            BackupDirectory.Backup found = directory.lastGood(Instant.now());
            if (found != null) {
                savedAuth = authOf(found);
                lastGood = found.time();
            }
        } catch (IOException e) {
            log.warn("backup: cannot list {}: {}", config.directory(), reason(e));
        }
        try {
            while (!stopped) {
                boolean current = member.dataAgeMs().orElse(Long.MAX_VALUE) <= MAX_DATA_AGE_MS;
                Thread.sleep(current && isDue() ? attempt() : POLL_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static @Nullable AuthState authOf(BackupDirectory.Backup backup) {
        try {
            return SavedSnapshot.open(backup.file(), false, ReadProgress.NONE).auth();
        } catch (IOException e) {
            log.warn("backup: {}", e.getMessage());
            return null;
        }
    }

    private boolean hasAuthChanged() {
        AuthState saved = savedAuth;
        return saved == null || !saved.hasContentOf(member.state().auth().state());
    }

    /** A backup is also due after the clock was set back by an interval. */
    private boolean isDue() {
        Instant last = lastGood;
        return last == null
                || hasAuthChanged()
                || Duration.between(last, Instant.now()).abs().compareTo(config.interval()) >= 0;
    }

    /** Returns the milliseconds to wait afterwards. */
    private long attempt() throws InterruptedException {
        AuthState auth = member.state().auth().state();
        BackupDirectory.Backup backup;
        try {
            backup = save();
        } catch (IOException | ExecutionException | RuntimeException e) {
            int doublings = Math.min(failures.getAndIncrement(), MAX_RETRY_DOUBLINGS);
            long retryMs =
                    Math.min(FIRST_RETRY_MS << doublings, config.interval().toMillis());
            if (!stopped) {
                log.warn(
                        "backup: cannot save to {}: {}; earlier backups stay, next attempt in {} s",
                        config.directory(),
                        reason(e),
                        retryMs / 1_000);
            }
            return retryMs;
        }
        savedAuth = auth;
        lastGood = backup.time();
        failures.set(0);
        log.info("backup: saved and verified {}", backup.file());
        try {
            directory.prune(backup, config.keep(), config.interval());
        } catch (IOException e) {
            log.warn("backup: cannot delete old backups in {}: {}", config.directory(), reason(e));
        }
        // A series of changes must leave the disk idle for half of the time.
        long tookMs = Duration.between(backup.time(), Instant.now()).toMillis();
        return Math.max(POLL_MS, Math.min(tookMs, config.interval().toMillis() - tookMs));
    }

    private BackupDirectory.Backup save() throws IOException, ExecutionException, InterruptedException {
        directory.prepare();
        Instant time = Instant.now();
        long revision = member.state().kv().revision();
        // If this wait is interrupted, the member deletes its copy at its next start.
        CompletableFuture<StateSnapshots.Snapshot> saved =
                member.copies().save().toCompletionStage().toCompletableFuture();
        try (StateSnapshots.Snapshot snapshot = saved.get()) {
            return directory.write(snapshot, time, revision);
        }
    }

    private static String reason(Exception failure) {
        Throwable cause =
                failure instanceof ExecutionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause instanceof AccessDeniedException
                ? "permission denied for the user " + ProcessUser.describe()
                : String.valueOf(cause.getMessage());
    }
}
