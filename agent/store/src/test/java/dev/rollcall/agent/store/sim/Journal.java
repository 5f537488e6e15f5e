package dev.rollcall.agent.store.sim;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.rollcall.raft.sim.Timeline;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The history of a run for a reader, its hash, its counts, and the first violation. */
final class Journal {
    private record Line(long at, Object who, Supplier<String> text, boolean major) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%s  %-9s %s%n", time(at), who, text.get());
        }
    }

    final Map<Seen, Long> counts = new EnumMap<>(Seen.class);

    private final Timeline timeline;
    private final List<Line> lines = new ArrayList<>();
    private long hash;
    private @Nullable AssertionError violation;

    Journal(Timeline timeline) {
        this.timeline = timeline;
    }

    static String time(long micros) {
        return String.format(Locale.ROOT, "%.6f s", micros / 1e6);
    }

    static String text(@Nullable Message message) {
        return message == null
                ? "an error"
                : "{ "
                        + TextFormat.printer()
                                .emittingSingleLine(true)
                                .printToString(message)
                                .replaceAll("(cluster|member)_id: \\d+ ", "")
                        + "}";
    }

    void count(Seen what) {
        counts.merge(what, 1L, Long::sum);
    }

    void countIf(boolean condition, Seen what) {
        if (condition) {
            count(what);
        }
    }

    /** Notes a fault or a change of the cluster, which every excerpt shows. */
    void major(Object who, String text) {
        add(new Line(timeline.now(), who, () -> text, true), text.hashCode());
    }

    /** @param digest stands for the text in the hash, because most texts are never needed */
    void minor(Object who, long digest, Supplier<String> text) {
        add(new Line(timeline.now(), who, text, false), digest);
    }

    private void add(Line line, long digest) {
        if (violation == null) {
            hash = 31 * (31 * hash + line.at()) + digest;
            lines.add(line);
        }
    }

    void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw fail(otherwise.get(), null);
        }
    }

    /** Remembers the violation, because a member may catch what its caller throws. */
    AssertionError fail(String text, @Nullable Throwable cause) {
        if (violation == null) {
            violation = new AssertionError(text, cause);
        }
        return violation;
    }

    void throwViolation() {
        if (violation != null) {
            throw violation;
        }
    }

    long hash() {
        return hash;
    }

    /** Returns the major lines, and this many of the last ones. */
    String excerpt(int last) {
        return IntStream.range(0, lines.size())
                .filter(at -> at >= lines.size() - last || lines.get(at).major())
                .mapToObj(at -> lines.get(at).toString())
                .collect(Collectors.joining());
    }
}
