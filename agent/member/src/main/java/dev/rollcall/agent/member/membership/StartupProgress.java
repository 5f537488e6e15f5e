package dev.rollcall.agent.member.membership;

import dev.rollcall.agent.member.api.MemberInfo;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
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

    /** Wraps an image so that reading it reports progress. */
    StateImage reading(StateImage image) {
        Reading reading = new Reading(image);
        step = reading::text;
        return reading;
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

    /**
     * Reports progress while the state file is read. Rows are in the order of revisions, so the share is known without
     * counting them first.
     */
    private static final class Reading implements StateImage {
        private final StateImage image;
        private final AtomicLong rows = new AtomicLong();
        private volatile long revision;

        private Reading(StateImage image) {
            this.image = image;
        }

        String text() {
            return "reading the state file: " + rows.get() + " rows, to revision "
                    + progress(revision, image.meta().revision());
        }

        @Override
        public void forEachRow(Consumer<KvRow> consumer) {
            image.forEachRow(row -> {
                revision = row.main();
                rows.lazySet(rows.get() + 1);
                consumer.accept(row);
            });
        }

        @Override
        public StateMeta meta() {
            return image.meta();
        }

        @Override
        public List<LeaseRow> leases() {
            return image.leases();
        }

        @Override
        public List<AlarmRow> alarms() {
            return image.alarms();
        }

        @Override
        public List<MemberRow> members() {
            return image.members();
        }

        @Override
        public List<AuthRow> auth() {
            return image.auth();
        }
    }
}
