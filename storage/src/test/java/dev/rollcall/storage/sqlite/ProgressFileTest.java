package dev.rollcall.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.raft.core.TermRun;
import dev.rollcall.storage.sqlite.ProgressFile.Progress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProgressFileTest {
    /** Entries 1 to 3. The last has term 2, and the commit index is 1. */
    private static final RecoveredLog LOG = new RecoveredLog(
            new HardState(5, 7, 1),
            0,
            0,
            List.of(new TermRun(1, 1), new TermRun(3, 2)),
            List.of(entry(1, 1), entry(2, 1), entry(3, 2)));

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path path;

    @Test
    void restoresRecordAfterRestart() {
        Progress progress = new Progress(3, 2, 1_700_000_000_000L);
        try (DataDirectory directory = DataDirectory.open(path);
                ProgressFile file = ProgressFile.open(directory)) {
            assertEquals(Progress.NONE, file.previous());
            file.write(new Progress(1, 1, 1));
            file.write(progress);
        }
        assertEquals(progress, found());
    }

    @Test
    void ignoresDamagedRecord() throws Exception {
        try (DataDirectory directory = DataDirectory.open(path);
                ProgressFile file = ProgressFile.open(directory)) {
            file.write(new Progress(3, 2, 1_700_000_000_000L));
        }
        Path file = path.resolve(ProgressFile.NAME);
        byte[] bytes = Files.readAllBytes(file);
        bytes[7]++;
        Files.write(file, bytes);
        assertEquals(Progress.NONE, found());
        Files.write(file, new byte[5]);
        assertEquals(Progress.NONE, found());
    }

    @Test
    void raisesCommitIndexToAppliedEntry() {
        assertEquals(new HardState(5, 7, 3), new Progress(3, 2, 0).commit(LOG).hardState());
        assertEquals(new HardState(5, 7, 2), new Progress(2, 1, 0).commit(LOG).hardState());
    }

    @Test
    void keepsLogWithoutMatchingEntry() {
        assertSame(LOG, new Progress(3, 1, 0).commit(LOG));
        assertSame(LOG, new Progress(4, 2, 0).commit(LOG));
        assertSame(LOG, Progress.NONE.commit(LOG));
        assertSame(RecoveredLog.EMPTY, new Progress(1, 1, 0).commit(RecoveredLog.EMPTY));
    }

    private Progress found() {
        try (DataDirectory directory = DataDirectory.open(path);
                ProgressFile file = ProgressFile.open(directory)) {
            return file.previous();
        }
    }

    private static Entry entry(long index, long term) {
        return new Entry(index, term, EntryKind.NORMAL, new byte[0]);
    }
}
