package dev.rollcall.agent.testing.bench.compare;

import static dev.rollcall.agent.testing.bench.compare.ReportTest.ETCD;
import static dev.rollcall.agent.testing.bench.compare.ReportTest.ROLLCALL;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.cli.CommandException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ComparisonTest {
    private static final int ROUNDS = 3;

    private final StringWriter log = new StringWriter();

    private interface End {
        void run() throws InterruptedException;
    }

    /** A benchmark of one row with some rounds on both products, and what happens after them. */
    private record Rounds(String what, int rounds, End end) implements Benchmark {
        @Override
        public void run(BenchmarkContext context) throws InterruptedException {
            Row row = context.addRow(what, ROUNDS);
            for (int round = 0; round < rounds; round++) {
                row.add(ROLLCALL, Metric.TIME_MS, 10 + round);
                row.add(ETCD, Metric.TIME_MS, 20 + round);
            }
            end.run();
        }
    }

    private static Rounds complete(String what) {
        return new Rounds(what, ROUNDS, () -> {});
    }

    private static Rounds failing(String what, int rounds) {
        return new Rounds(what, rounds, () -> {
            throw new CommandException("etcd ended with exit code 137:\nits last | words");
        });
    }

    private Report run(Benchmark... benchmarks) {
        CompareOptions options = new CompareOptions();
        PrintWriter writer = new PrintWriter(log, true);
        return Comparison.run(
                Stream.of(benchmarks).map(each -> new Comparison.Run(each, 1)).toList(),
                options,
                List.of(),
                nodes -> new BenchmarkContext(
                        options, ROLLCALL, ETCD, Path.of(""), null, writer, nodes, new ArrayList<>()));
    }

    private static List<String> names(Report report) {
        return report.rows().stream().map(row -> row.what).toList();
    }

    private static List<String> unsound(Report report) {
        return report.rows().stream()
                .filter(row -> !row.isSound())
                .map(row -> row.what)
                .toList();
    }

    @Test
    void continuesAfterAFailure() {
        Report report = run(complete("first"), failing("second", 2), complete("third"));
        assertFalse(report.interrupted());
        assertEquals(List.of("first", "second", "third"), names(report));
        assertEquals(List.of("second"), unsound(report));
        assertTrue(log.toString().contains("its last | words"), log.toString());
        assertEquals("""
            | Nodes | What | Unit | Rollcall | etcd | Ratio | Goal |
            |---|---|---|---|---|---|---|
            | 1 | first | ms | 11.0 | 21.0 | 0.52× | - |
            | 1 | second | ms | 10.5 | 20.5 | 0.51× | failed after 2 of 3: etcd ended with exit code 137 |
            | 1 | third | ms | 11.0 | 21.0 | 0.52× | - |
            """, Report.markdown(Report.others(report.rows())));
    }

    @Test
    void listsRowsWithoutFigures() {
        Report report = run(complete("first"), failing("second", 0));
        assertEquals(
                List.of("1", "second", "-", "-", "-", "-", "failed: etcd ended with exit code 137"),
                Report.others(report.rows()).get(2));
    }

    @Test
    void ignoresAFailureAfterTheLastRound() {
        assertNull(run(failing("first", ROUNDS)).rows().get(0).failure());
    }

    @Test
    void stopsIfTheFirstBenchmarkHasNoFigures() {
        Report report = run(failing("first", 0), complete("second"));
        assertEquals(List.of("first"), names(report));
        assertEquals(List.of("first"), unsound(report));
    }

    @Test
    void reportsRowsMeasuredBeforeAnInterruption() {
        Report report = run(
                complete("first"),
                new Rounds("second", 1, () -> {
                    throw new InterruptedException();
                }),
                complete("third"));
        assertTrue(report.interrupted());
        assertEquals(List.of("first", "second"), names(report));
        assertEquals("failed after 1 of 3: interrupted", report.rows().get(1).failure());
    }

    @Test
    void attributesFailuresOfInterruptedServersToTheInterruption() {
        Report report = run(complete("first"), new Rounds("second", 1, () -> {
            Thread.currentThread().interrupt();
            throw new CommandException("connection lost");
        }));
        assertTrue(report.interrupted());
        assertEquals("failed after 1 of 3: interrupted", report.rows().get(1).failure());
        assertFalse(Thread.interrupted());
    }

    @Test
    void reportsErrorsOfRounds() {
        Report report = run(context -> context.addRow("first", ROUNDS).addError("etcd, round 1: 3 errors"));
        assertEquals(List.of("first"), unsound(report));
        assertEquals(List.of("first, 1 node(s): etcd, round 1: 3 errors"), Report.remarks(report.rows()));
    }
}
