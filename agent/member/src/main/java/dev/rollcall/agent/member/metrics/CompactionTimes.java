package dev.rollcall.agent.member.metrics;

import dev.rollcall.agent.metrics.Gauge;
import dev.rollcall.agent.metrics.Histogram;
import dev.rollcall.agent.metrics.Metrics;
import java.util.concurrent.TimeUnit;

/** Durations of compactions. Used by the apply thread. */
final class CompactionTimes {
    private final Histogram pauses;
    private final Histogram totals;
    private final Gauge last;

    CompactionTimes(Metrics metrics) {
        pauses = metrics.histogram(
                "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds",
                "Milliseconds that one step of a compaction blocked other changes.",
                1,
                13);
        totals = metrics.histogram(
                "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds",
                "Milliseconds until a compaction had deleted all superseded revisions.",
                100,
                14);
        last = metrics.gauge(
                "etcd_debugging_mvcc_db_compaction_last",
                "Time of the last completed compaction in seconds since 1970; 0 if there was none since the start.");
    }

    /** Records one step of a compaction. */
    void step(long nanos) {
        pauses.record((double) TimeUnit.NANOSECONDS.toMillis(nanos));
    }

    /** Records a completed compaction. */
    void finished(long nanos) {
        totals.record((double) TimeUnit.NANOSECONDS.toMillis(nanos));
        last.set((double) TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis()));
    }
}
