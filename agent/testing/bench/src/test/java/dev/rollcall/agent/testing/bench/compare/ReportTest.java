package dev.rollcall.agent.testing.bench.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReportTest {
    static final Product ROLLCALL = new Product("Rollcall", List.of());
    static final Product ETCD = new Product("etcd", List.of());

    private static Figure figure(double rollcall, double etcd) {
        return new Figure(Metric.TIME_MS, rollcall, etcd);
    }

    @Test
    void medians() {
        assertEquals(2, Figure.median(List.of(9.0, 1.0, 2.0)));
        assertEquals(1.5, Figure.median(List.of(2.0, 1.0)));
        assertTrue(Double.isNaN(Figure.median(List.of())));
    }

    @Test
    void goalsAreRelativeOrAbsolute() {
        assertTrue(Goal.atLeast(Metric.THROUGHPUT, 1.3).isReached(figure(13, 10)));
        assertFalse(Goal.atLeast(Metric.THROUGHPUT, 1.3).isReached(figure(12.9, 10)));
        assertTrue(Goal.atMost(Metric.CPU, 0.6).isReached(figure(6, 10)));
        assertFalse(Goal.atMost(Metric.CPU, 0.6).isReached(figure(6.1, 10)));
        assertTrue(Goal.absolute(Metric.MEMORY, 110).isReached(figure(110, 25)));
        assertFalse(Goal.absolute(Metric.MEMORY, 110).isReached(figure(111, 500)));
        assertEquals("≥ 1.3×", Goal.atLeast(Metric.THROUGHPUT, 1.3).text());
        assertEquals("≤ 0.45×", Goal.atMost(Metric.CPU, 0.45).text());
        assertEquals("≤ 1×", Goal.atMost(Metric.CPU, 1).text());
        assertEquals("≤ 1,200 ms", Goal.absolute(Metric.TIME_MS, 1_200).text());
    }

    @Test
    void missingFiguresReachNoGoal() {
        Figure alone = new Figure(Metric.MEMORY, 92, Double.NaN);
        assertEquals("92 : - · -", alone.text());
        assertFalse(Goal.atMost(Metric.MEMORY, 1.2).isReached(alone));
    }

    @Test
    void tables() {
        Row load =
                new Row(3, "put", true, 3, List.of(Goal.atLeast(Metric.THROUGHPUT, 1.3), Goal.atMost(Metric.CPU, 0.6)));
        for (double each : new double[] {1_300, 900, 1_500}) {
            load.add(ROLLCALL, Metric.THROUGHPUT, each);
        }
        load.add(ETCD, Metric.THROUGHPUT, 1_000);
        load.add(ROLLCALL, Metric.CPU, 12.34);
        load.add(ETCD, Metric.CPU, 10);
        load.addError("etcd, round 2: 3 errors");
        Row start = new Row(1, "start", false, 1, List.of(Goal.absolute(Metric.TIME_MS, 1_200)));
        start.add(ROLLCALL, Metric.TIME_MS, 1_000);
        start.add(ETCD, Metric.TIME_MS, 500);
        List<Row> rows = List.of(load, start);
        assertEquals("""
            | Nodes | Load | per s | p50 ms | p99 ms | p99.9 ms | CPU us per op | MB | Goals |
            |---|---|---|---|---|---|---|---|---|
            | 3 | put | 1,300 : 1,000 · 1.30× | - | - | - | 12.3 : 10.0 · 1.23× | - | throughput ≥ 1.3× reached, CPU ≤ 0.6× short |
            """, Report.markdown(Report.loads(rows)));
        assertEquals("""
            | Nodes | What | Unit | Rollcall | etcd | Ratio | Goal |
            |---|---|---|---|---|---|---|
            | 1 | start | ms | 1,000 | 500.0 | 2.00× | ≤ 1,200 ms reached |
            """, Report.markdown(Report.others(rows)));
        assertEquals(List.of("put, 3 node(s): etcd, round 2: 3 errors"), Report.remarks(rows));
    }

    @Test
    void ratiosReferToTheLastColumn() {
        MedianTable table = new MedianTable(List.of("Native", "JVM", "etcd"));
        List.of(9_000, 1_000, 2_000).forEach(rate -> table.add("Native", "puts", 0, rate));
        table.add("etcd", "puts", 0, 800);
        assertEquals("""
                | What | Native | JVM | etcd | Ratio of Native | Ratio of JVM |
                |---|---|---|---|---|---|
                | puts | 2,000 | - | 800 | 2.50 | - |
                """, table.markdown());
    }

    @Test
    void failedLoadsShowTheReason() {
        Row row = new Row(1, "put", true, 5, List.of(Goal.absolute(Metric.THROUGHPUT, 5_000)));
        row.add(ROLLCALL, Metric.THROUGHPUT, 1_300);
        row.fail("etcd: a | b");
        assertEquals(
                """
                | 1 | put | 1,300 : - · - | - | - | - | - | - | failed: etcd: a \\| b |
                """,
                Report.markdown(Report.loads(List.of(row)))
                                .lines()
                                .skip(2)
                                .findFirst()
                                .orElseThrow() + "\n");
        assertFalse(row.isSound());
    }

    @Test
    void selectsRowsByNameOrPrefix() {
        CompareOptions options = new CompareOptions();
        assertTrue(options.isMeasured("anything", 1));
        options.only = List.of("put", "range-l");
        assertTrue(options.isMeasured("put-100", 1));
        assertTrue(options.isMeasured("range-l", 1));
        assertFalse(options.isMeasured("range-s", 1));
        assertFalse(options.isMeasured("putty", 1));
    }
}
