package dev.rollcall.storage.sqlite;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.StateHash;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** Replaces the state file by a compact copy while it is in use. */
class DefragmentTest {
    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

    @TempDir
    Path temp;

    private DiskMember member;

    @BeforeEach
    void open() {
        member = new DiskMember(temp.resolve("member"));
        for (int i = 0; i < 300; i++) {
            member.put("k" + i, "v".repeat(1_000) + i);
        }
        member.submit(
                CommandKind.DELETE_RANGE,
                DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k1"))
                        .setRangeEnd(ByteString.copyFromUtf8("k9"))
                        .build());
        member.submit(
                CommandKind.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(member.state.kv().revision())
                        .build());
        while (member.state.compactionPending()) {
            member.state.compactStep(10_000);
        }
        member.put("last", "one");
        member.awaitFlushed();
    }

    @AfterEach
    void close() {
        member.close();
        assertEquals(List.of(), List.copyOf(member.failures));
    }

    @Test
    void shrinksFileAndKeepsState() throws Exception {
        int hash = StateHash.of(member.state);
        long before = member.file.sizeBytes();
        member.snapshots.defragment().get(30, TimeUnit.SECONDS);
        assertTrue(member.file.sizeBytes() < before / 2, () -> before + " to " + member.file.sizeBytes());
        assertEquals(List.of("state-2.db"), SnapshotInstallTest.stateFiles(member.path));
        assertEquals(hash, StateHash.of(member.state));
        member.put("more", "after");
        member.awaitFlushed();
        hash = StateHash.of(member.state);
        member.snapshots.defragment().get(30, TimeUnit.SECONDS);
        assertEquals(hash, StateHash.of(member.state));
        Path crashed = temp.resolve("crashed");
        DiskMember.copy(member.path, crashed);
        try (DiskMember again = new DiskMember(crashed)) {
            assertEquals(hash, StateHash.of(again.state));
            assertEquals(List.of("state-3.db"), SnapshotInstallTest.stateFiles(again.path));
        }
    }

    /** An open deleted file occupies disk space. */
    @Test
    void closesOldFile() throws Exception {
        Assumptions.assumeTrue(Files.isDirectory(DESCRIPTORS), "there is no " + DESCRIPTORS + ": use Linux");
        CheckpointCoordinator turn = member.file.checkpoints().turn();
        turn.request();
        await().until(() -> openFiles().contains(member.file.path().toString())
                && !turn.isMaintenanceTurn()
                && !turn.isWriterTurn());
        String old = member.file.path().toString();
        member.snapshots.defragment().get(30, TimeUnit.SECONDS);
        await(old + " is closed").until(() -> openFiles().stream().noneMatch(name -> name.startsWith(old)));
    }

    private static List<String> openFiles() throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> all = Files.list(DESCRIPTORS)) {
            for (Path each : all.toList()) {
                try {
                    names.add(Files.readSymbolicLink(each).toString());
                } catch (NoSuchFileException e) {
                    // The descriptor of this directory listing.
                }
            }
        }
        return names;
    }

    /** On a full disk a flush waits for the space that a compact copy frees. */
    @Test
    void runsWhileFlushWaitsForDiskSpace() throws Exception {
        SqliteFile full = (SqliteFile) valueOf(StateFile.class, valueOf(SqliteState.class, member.file));
        Future<?> filled = member.afterNextFlush(() -> {
            full.number("PRAGMA max_page_count=" + full.number("PRAGMA page_count"));
            full.commit();
            return null;
        });
        member.put("small", "one");
        filled.get(30, TimeUnit.SECONDS);
        member.put("large", "v".repeat(1_000_000));
        await().until(() -> member.directory.space().isShort());
        int hash = StateHash.of(member.state);
        member.snapshots.defragment().get(30, TimeUnit.SECONDS);
        member.awaitFlushed();
        assertEquals(hash, StateHash.of(member.state));
    }

    /** Operators compact and defragment in immediate succession on a full disk. */
    @Test
    void waitsForCompactionOnFullDisk() throws Exception {
        for (int i = 0; i < 300; i++) {
            member.put("k", "w".repeat(1_000) + i);
        }
        member.submit(
                CommandKind.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(member.state.kv().revision())
                        .build());
        member.awaitFlushed();
        long before = member.file.sizeInUseBytes();
        member.directory.space().onDiskFull((DiskException)
                DiskException.of(member.path, "writing", new SQLiteException("full", SQLiteErrorCode.SQLITE_FULL)));
        Future<?> done = member.snapshots.defragment();
        while (member.state.compactionPending()) {
            member.state.compactStep(50);
            member.put("step", "one");
        }
        done.get(30, TimeUnit.SECONDS);
        assertTrue(member.file.sizeBytes() < before / 2, () -> before + " to " + member.file.sizeBytes());
    }

    private static Object valueOf(Class<?> type, Object of) throws ReflectiveOperationException {
        Field file = type.getDeclaredField("file");
        file.setAccessible(true);
        return file.get(of);
    }

    @Test
    void abortsWhenQueueIsCongested() throws Exception {
        int hash = StateHash.of(member.state);
        SqliteState file = member.file;
        StateQueue congested = new StateQueue(() -> Long.MAX_VALUE, StateQueue.BYTES_MAX, LogQueue.IDLE_NANOS);
        congested.close();
        Defragmentation wanted = new Defragmentation(member.log);
        StateFile old = StateFile.open(file.path());
        IOException aborted = assertThrows(IOException.class, () -> wanted.copy(old, congested::onCongestion));
        old.close();
        assertTrue(String.valueOf(aborted.getMessage()).contains("aborted"), aborted.getMessage());
        assertEquals(List.of("state-1.db"), SnapshotInstallTest.stateFiles(member.path));
        assertEquals("state-1.db", member.directory.stateFileName());
        assertEquals(hash, StateHash.of(member.state));
    }

    @Test
    void runsConsecutiveRequests() throws Exception {
        // Requested at the moment when the previous one completes.
        var chained = member.snapshots.defragment().thenCompose(done -> member.snapshots.defragment());
        var second = member.snapshots.defragment();
        var third = member.snapshots.defragment();
        for (Future<?> each : List.of(chained, second, third)) {
            each.get(30, TimeUnit.SECONDS);
        }
        assertEquals(1, SnapshotInstallTest.stateFiles(member.path).size());
    }

    @Test
    void reportsMissingStateFile() throws IOException {
        Path copy = temp.resolve("missing");
        DiskMember.copy(member.path, copy);
        Files.delete(copy.resolve("state-1.db"));
        DamagedFileException damaged = assertThrows(DamagedFileException.class, () -> new DiskMember(copy));
        assertTrue(String.valueOf(damaged.getMessage()).contains("state-1.db is damaged: it is missing"));
    }

    @Test
    void reportsOldStateFile() throws Exception {
        Path early = temp.resolve("early");
        DiskMember.copy(member.path, early);
        for (int i = 0; i < 50; i++) {
            member.put("k" + i, "w");
        }
        member.awaitFlushed();
        member.snapshots.defragment().get(30, TimeUnit.SECONDS);
        member.log.truncate(member.last() - 10);
        while (member.log.base() < member.last() - 10) {
            member.logReports.next(LogFixtures.Reports.Truncated.class);
        }
        Path mixed = temp.resolve("mixed");
        DiskMember.copy(member.path, mixed);
        for (String suffix : List.of("", "-wal")) {
            Files.deleteIfExists(mixed.resolve("state-2.db" + suffix));
            Files.copy(early.resolve("state-1.db" + suffix), mixed.resolve("state-2.db" + suffix));
        }
        DamagedFileException damaged = assertThrows(DamagedFileException.class, () -> new DiskMember(mixed));
        assertTrue(String.valueOf(damaged.getMessage()).contains(", but state-2.db ends at"), damaged.getMessage());
    }
}
