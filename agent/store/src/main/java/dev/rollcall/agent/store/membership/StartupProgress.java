package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.storage.apply.StateImage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Progress of a member's start: opening the files, joining the cluster, reading the state file, replaying the log or
 * installing a snapshot. Written by the thread that starts the member, read by any.
 */
public final class StartupProgress {
    /** Supplies the progress of the current step as one line of text, null if the step is done. */
    private volatile Supplier<@Nullable String> step = () -> "opening the data directory";

    /** Current step and its progress as text, null when the start is complete. */
    public @Nullable String text() {
        return step.get();
    }

    /** Marks the start as complete. From now on a backlog of entries is normal operation. */
    public void done() {
        step = () -> null;
    }

    /** This member is asking the cluster for its id. */
    void joining() {
        step = () -> "joining the cluster: waiting for a response from its members";
    }

    void opening() {
        step = () -> "checking the log";
    }

    /**
     * Wraps an image so that reading it reports progress. Rows are in the order of revisions, so the share is known
     * without counting them first.
     */
    StateImage reading(StateImage image) {
        AtomicLong rows = new AtomicLong();
        AtomicLong revision = new AtomicLong();
        long last = image.meta().revision();
        step = () -> "reading the state file: " + rows.get() + " rows, to revision " + progress(revision.get(), last);
        return image.observedBy(row -> {
            revision.lazySet(row.main());
            rows.lazySet(rows.get() + 1);
        });
    }

    /** The log is being replayed from the end of the state file. */
    public void replaying(MemberInfo info) {
        long from = info.appliedIndex();
        step = () -> {
            String arriving = info.arriving();
            if (arriving != null) {
                return arriving;
            }
            long committed = info.commitIndex();
            long applied = info.appliedIndex();
            return applied >= committed
                    ? null
                    : "replaying the log: entry " + progress(Math.max(0, applied - from), committed - from);
        };
    }

    private static String progress(long done, long total) {
        return done + " of " + total + ", " + (total == 0 ? 100 : done * 100 / total) + "%";
    }
}
