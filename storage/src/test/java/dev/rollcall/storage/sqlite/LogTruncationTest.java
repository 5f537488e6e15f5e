package dev.rollcall.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.storage.row.StateMeta;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Truncates the beginning of the log in steps. */
class LogTruncationTest {
    @TempDir
    Path path;

    private DataDirectory directory;
    private SqliteLog log;
    private LogFixtures.Reports reports = new LogFixtures.Reports();
    private long seq;

    @BeforeEach
    void open() {
        directory = DataDirectory.open(path);
        log = LogFixtures.open(directory, new MemberIdentity(7, 1));
    }

    @AfterEach
    void close() {
        log.close();
        directory.close();
    }

    private void start() {
        reports = new LogFixtures.Reports();
        seq = 0;
        log.start(reports);
    }

    private void reopen() {
        close();
        open();
    }

    /** Appends each entry as a row of its own. */
    private void append(long first, long last, long term) {
        for (long index = first; index <= last; index++) {
            append(LogFixtures.entry(index, term), term);
        }
    }

    private void append(Entry entry, long term) {
        log.append(new LogWrite(++seq, new HardState(term, 1, entry.index() - 1), List.of(entry)));
        reports.awaitPersisted(seq);
    }

    private void awaitTruncated(long through) {
        while (reports.next(LogFixtures.Reports.Truncated.class).through() < through) {}
    }

    @Test
    void truncatesIdleLogToExactEntry() {
        start();
        append(1, 300, 1);
        append(301, 600, 2);
        log.truncate(450);
        awaitTruncated(450);
        assertEquals(450, log.base());
        reopen();
        RecoveredLog recovered = log.recover(new StateMeta(500, 2, 1, 0, 0));
        assertEquals(450, recovered.snapshotIndex());
        assertEquals(2, recovered.snapshotTerm());
        assertEquals(600, recovered.lastIndex());
        start();
        log.load(451, 452, 1 << 20);
        assertEquals(
                List.of(LogFixtures.entry(451, 2), LogFixtures.entry(452, 2)),
                reports.next(LogFixtures.Reports.Loaded.class).entries());
        log.load(450, 452, 1 << 20);
        assertEquals(List.of(), reports.next(LogFixtures.Reports.Loaded.class).entries());
        append(601, 602, 2);
        reopen();
        assertEquals(602, log.recover(LogFixtures.anyTerm(450)).lastIndex());
    }

    @Test
    void truncatesWholeLog() {
        start();
        append(1, 20, 4);
        log.truncate(20);
        awaitTruncated(20);
        reopen();
        RecoveredLog recovered = log.recover(LogFixtures.anyTerm(20));
        assertEquals(new RecoveredLog(new HardState(4, 1, 19), 20, 4, List.of(), List.of()), recovered);
        start();
        append(21, 21, 4);
        reopen();
        assertEquals(21, log.recover(LogFixtures.anyTerm(20)).lastIndex());
    }

    @Test
    void limitsRowsPerStep() throws Exception {
        start();
        append(1, 1_000, 1);
        log.truncate(900);
        awaitTruncated(LogPrefix.ROWS_MAX);
        long through = LogPrefix.ROWS_MAX;
        while (through < 900) {
            long next = reports.next(LogFixtures.Reports.Truncated.class).through();
            assertTrue(next - through <= LogPrefix.ROWS_MAX, () -> "a step to " + next);
            through = next;
        }
    }

    @Test
    void limitsBytesPerStep() {
        start();
        for (long index = 1; index <= 30; index++) {
            append(LogFixtures.large(index, 1, 200_000), 1);
        }
        log.truncate(30);
        long through = 0;
        while (through < 30) {
            long next = reports.next(LogFixtures.Reports.Truncated.class).through();
            assertTrue(next - through <= LogPrefix.BYTES_MAX / 200_000 + 1, () -> "a step to " + next);
            through = next;
        }
    }

    @Test
    void truncatesWithOtherWritesUnderLoad() throws Exception {
        start();
        append(1, 2_000, 1);
        log.truncate(1_900);
        append(2_001, 2_050, 1);
        assertEquals(1_900, log.base());
        reopen();
        assertEquals(2_050, log.recover(LogFixtures.anyTerm(2_000)).lastIndex());
        assertEquals(150, rows());
    }

    @Test
    @SuppressWarnings("try") // the checkpointer only has to be open
    void truncationWithoutEffectEndsTransaction() {
        try (Checkpointer checkpointer =
                Checkpointer.start(List.of(log.checkpoints()), cause -> reports.failed(cause))) {
            start();
            log.append(new LogWrite(++seq, new HardState(1, 1, 0), LogFixtures.entries(1, 5, 1)));
            for (long index = 6; index <= 40; index++) {
                append(LogFixtures.large(index, 1, 1 << 20), 1);
                // Inside the first row, which is deleted as a whole or not at all.
                log.truncate(3);
            }
            log.bind(2, new UUID(1, 2));
        }
        reopen();
        assertEquals(40, log.recover(LogFixtures.anyTerm(0)).lastIndex());
    }

    @Test
    void detectsGapBetweenStateAndLog() {
        start();
        append(1, 20, 1);
        log.truncate(10);
        awaitTruncated(10);
        reopen();
        DamagedFileException damaged =
                assertThrows(DamagedFileException.class, () -> log.recover(LogFixtures.anyTerm(9)));
        assertTrue(String.valueOf(damaged.getMessage()).contains("begins after entry 10"), damaged.getMessage());
    }

    @Test
    void detectsStateOfAnotherHistory() {
        start();
        append(1, 20, 3);
        log.truncate(10);
        awaitTruncated(10);
        reopen();
        assertThrows(DamagedFileException.class, () -> log.recover(new StateMeta(15, 2, 1, 0, 0)));
        assertThrows(DamagedFileException.class, () -> log.recover(new StateMeta(10, 2, 1, 0, 0)));
        assertEquals(20, log.recover(new StateMeta(15, 3, 1, 0, 0)).lastIndex());
    }

    @Test
    void limitsBytesOfTail() {
        List<Long> seen = new ArrayList<>();
        try (LogFile file = LogFile.open(path.resolveSibling("tail.db"), 16 << 20)) {
            for (long index = 1; index <= 30; index++) {
                file.write(
                        List.of(new LogWrite(index, null, null, List.of(LogFixtures.large(index, 1, 1 << 20)))),
                        snapshot -> fail("no snapshot"));
                file.commit();
                seen.add(file.tailStart());
            }
        }
        assertEquals(0, seen.get(12));
        assertTrue(seen.get(29) >= 30 - 18 && seen.get(29) <= 30 - 14, () -> "tail starts at " + seen.get(29));
    }

    private long rows() throws Exception {
        try (SqliteFile file = SqliteFile.openForMaintenance(path.resolve("log.db"), LogFile.FORMAT);
                ResultSet row = file.query("SELECT count(*) FROM log")) {
            row.next();
            return row.getLong(1);
        }
    }
}
