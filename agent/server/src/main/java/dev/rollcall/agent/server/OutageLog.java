package dev.rollcall.agent.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reduces outages to few log lines: one when an outage starts, one per minute for all ongoing outages, and one when an
 * outage ends.
 *
 * <p>Interruptions below two seconds, such as leader elections, are not reported. After an outage that was over for less
 * than ten minutes, the next one ends only after a minute without failures, so that a flapping connection is one outage. A
 * pure function of its inputs; not thread-safe.
 */
final class OutageLog {
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long REMINDER_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long STABLE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long MEMORY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /**
     * A log line.
     *
     * @param over whether it reports the end of an outage
     */
    record Line(boolean over, String text) {}

    private static final class Outage {
        private String reason = "";
        private boolean down;
        private boolean reported;
        /** Whether an earlier outage of the subject ended recently. */
        private boolean repeated;

        private int failures;
        private long sinceNanos;
        private long changedNanos;
    }

    private final Map<String, Outage> outages = new TreeMap<>();
    private long lastLineNanos;

    /**
     * Compares the unavailable subjects with those already reported.
     *
     * @param unavailable reasons by subject
     * @return the lines to log, in order
     */
    List<Line> update(long nowNanos, Map<String, String> unavailable) {
        unavailable.keySet().forEach(subject -> outages.computeIfAbsent(subject, added -> new Outage()));
        List<Line> lines = new ArrayList<>();
        outages.forEach((subject, outage) -> {
            observe(outage, unavailable.get(subject), nowNanos);
            report(subject, outage, nowNanos, lines);
        });
        outages.values()
                .removeIf(outage -> !outage.down && !outage.reported && nowNanos - outage.changedNanos >= MEMORY_NANOS);
        if (!lines.isEmpty()) {
            lastLineNanos = nowNanos;
        } else if (nowNanos - lastLineNanos >= REMINDER_NANOS) {
            remind(nowNanos, lines);
        }
        return lines;
    }

    private static void observe(Outage outage, @Nullable String reason, long nowNanos) {
        boolean down = reason != null;
        if (reason != null) {
            outage.reason = reason;
        }
        if (down == outage.down) {
            return;
        }
        outage.down = down;
        outage.changedNanos = nowNanos;
        if (down && !outage.reported) {
            outage.sinceNanos = nowNanos;
            outage.failures = 0;
        }
        outage.failures += down ? 1 : 0;
    }

    private static void report(String subject, Outage outage, long nowNanos, List<Line> lines) {
        long unchangedNanos = nowNanos - outage.changedNanos;
        if (outage.down && !outage.reported && unchangedNanos >= GRACE_NANOS) {
            outage.reported = true;
            lines.add(new Line(false, "outage started: " + subject + ": " + outage.reason));
        } else if (!outage.down && outage.reported && unchangedNanos >= (outage.repeated ? STABLE_NANOS : 0)) {
            outage.reported = false;
            outage.repeated = true;
            lines.add(new Line(true, "outage ended: " + subject + duration(outage, outage.changedNanos)));
        }
    }

    private void remind(long nowNanos, List<Line> lines) {
        List<String> ongoing = new ArrayList<>();
        outages.forEach((subject, outage) -> {
            if (outage.reported && outage.down) {
                ongoing.add(subject + duration(outage, nowNanos) + ": " + outage.reason);
            }
        });
        if (!ongoing.isEmpty()) {
            lastLineNanos = nowNanos;
            lines.add(new Line(false, "outage continues: " + String.join("; ", ongoing)));
        }
    }

    private static String duration(Outage outage, long untilNanos) {
        long seconds = TimeUnit.NANOSECONDS.toSeconds(untilNanos - outage.sinceNanos);
        String time = seconds < 60 ? seconds + " s" : seconds / 60 + " min " + seconds % 60 + " s";
        return outage.failures > 1 ? ", " + outage.failures + " times in " + time : ", for " + time;
    }
}
