package dev.rollcall.agent.store.apply;

import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.RevisionNotifier;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.sqlite.ProgressFile;
import java.util.OptionalLong;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Persists the applied index and the time at which this member was last up to date. After a restart without a quorum,
 * the member can serve everything that it served before, and report its age.
 *
 * <p>A member is up to date while a leader is known and all known committed entries are applied.
 */
public final class AppliedProgress {
    /** Minimum interval between two writes of the file. */
    private static final long WRITE_INTERVAL_MS = 20;

    /** Interval at which the time is saved. After a restart the reported age may be too high by twice as much. */
    private static final long CHECK_INTERVAL_MS = 1_000;

    private record Applied(long index, long term) {}

    private final ScheduledExecutorService writer =
            new ScheduledThreadPoolExecutor(1, AppliedProgress::newThread, new ThreadPoolExecutor.DiscardPolicy());
    private final ProgressFile file;
    private final MemberInfo info;
    private final AtomicBoolean writing = new AtomicBoolean();
    private volatile Applied applied;
    private volatile long upToDateAtMs;
    private long committed;
    private long committedAtMs;

    public AppliedProgress(ProgressFile file, MemberInfo info) {
        this.file = file;
        this.info = info;
        this.applied = new Applied(file.previous().index(), file.previous().term());
        this.upToDateAtMs = file.previous().currentAtMs();
    }

    private static Thread newThread(Runnable task) {
        Thread thread = new Thread(task, "rollcall-progress");
        thread.setDaemon(true);
        return thread;
    }

    /** The recovered log, with the commit index raised to what an earlier process had applied. */
    public RecoveredLog committed(RecoveredLog recovered) {
        return file.previous().commit(recovered);
    }

    public void start(RevisionNotifier log, ReplicatedState state) {
        log.onPublished(() -> {
            // Data without an age is not served, and a new member can be killed before its first check.
            if (upToDateAtMs == 0 && isUpToDate()) {
                upToDateAtMs = System.currentTimeMillis();
            }
            applied = new Applied(state.applied(), state.appliedTerm());
            write();
        });
        var unused =
                writer.scheduleWithFixedDelay(this::check, CHECK_INTERVAL_MS, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /** Milliseconds since the member was last up to date, empty if it never was. Any thread. */
    public OptionalLong ageMs() {
        if (isUpToDate()) {
            return OptionalLong.of(0);
        }
        long atMs = upToDateAtMs;
        return atMs == 0 ? OptionalLong.empty() : OptionalLong.of(Math.max(0, System.currentTimeMillis() - atMs));
    }

    private boolean isUpToDate() {
        return info.soft().leader() != 0 && info.appliedIndex() > 0 && info.appliedIndex() >= info.commitIndex();
    }

    private void check() {
        long nowMs = System.currentTimeMillis();
        if (isUpToDate()) {
            upToDateAtMs = nowMs;
            write();
        } else if (committed > 0 && info.appliedIndex() >= committed) {
            // Under load some entries are always pending. The member has all that was committed at the last check.
            upToDateAtMs = committedAtMs;
            write();
        }
        committed = info.soft().leader() == 0 ? 0 : info.commitIndex();
        committedAtMs = nowMs;
    }

    /** Schedules a write. Any thread, does not block. */
    private void write() {
        if (writing.compareAndSet(false, true)) {
            writer.execute(this::writeNewest);
        }
    }

    private void writeNewest() {
        Applied newest = applied;
        file.write(new ProgressFile.Progress(newest.index(), newest.term(), upToDateAtMs));
        var unused = writer.schedule(() -> writeIfChanged(newest), WRITE_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    private void writeIfChanged(Applied written) {
        writing.set(false);
        if (!applied.equals(written)) {
            write();
        }
    }

    public void stop() {
        writer.shutdown();
        file.close();
    }
}
