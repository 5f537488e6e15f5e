package dev.rollcall.agent.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.port.StateSnapshots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code BackupIT} tests backups of a real store. */
class BackupDirectoryTest {
    private static final Instant NOW = Instant.parse("2026-03-05T00:00:00Z");
    private static final String NEWEST = "rollcall-n1-ab-20260305T000000Z-r50.db";

    @Test
    void prunesOnlyItsOwnEarlierBackups(@TempDir Path directory) throws IOException {
        Set<String> kept = new TreeSet<>(List.of(
                NEWEST,
                "rollcall-n1-ab-20260304T000000Z-r50.db",
                "rollcall-n1-ab-20990101T000000Z-r1.db",
                "rollcall-n1-ab-20250101T000000Z-r51.db",
                "rollcall-n2-ab-20250101T000000Z-r1.db",
                "rollcall-n1-cd-20250101T000000Z-r1.db",
                "rollcall-n1-ab-ab-20250101T000000Z-r1.db",
                "rollcall-n1-ab-20250101T000000Z-r1.db.gz",
                "rollcall-n1-ab-20251301T000000Z-r1.db",
                "backup.db"));
        for (String name : kept) {
            Files.createFile(directory.resolve(name));
        }
        Files.createFile(directory.resolve("rollcall-n1-ab-20260303T000000Z-r9.db"));
        Files.createFile(directory.resolve("rollcall-n1-ab-20260302T000000Z-r8.db"));
        String link = "rollcall-n1-ab-20240101T000000Z-r1.db";
        Files.createSymbolicLink(directory.resolve(link), Path.of(NEWEST));
        kept.add(link);

        new BackupDirectory(directory, "n1", 0xab)
                .prune(new BackupDirectory.Backup(directory.resolve(NEWEST), NOW, 50), 2, Duration.ofHours(1));

        assertEquals(kept, Set.of(directory.toFile().list()));
    }

    @Test
    void seriesOfEarlyBackupsDisplacesOneScheduledBackup(@TempDir Path directory) throws IOException {
        BackupDirectory backups = new BackupDirectory(directory, "n1", 0xab);
        for (String time : List.of("010000", "020000", "030000", "030001", "030002", "030003", "031000")) {
            Path file = Files.createFile(directory.resolve("rollcall-n1-ab-20260304T" + time + "Z-r5.db"));
            backups.prune(new BackupDirectory.Backup(file, NOW, 5), 3, Duration.ofHours(1));
        }
        assertEquals(
                List.of("020000", "030000", "031000"),
                Stream.of(directory.toFile().list())
                        .map(name -> name.replaceAll(".*T|Z.*", ""))
                        .sorted()
                        .toList());
    }

    @Test
    void snapshotThatFailsVerificationLeavesNoFile(@TempDir Path parent) throws IOException {
        Path directory = parent.resolve("a/b");
        BackupDirectory backups = new BackupDirectory(directory, "../" + "n".repeat(250), 0xab);
        backups.prepare();
        String message = assertThrows(IOException.class, () -> backups.write(new Zeros(4_096), NOW, 1))
                .toString();
        assertTrue(message.contains("is not a snapshot"), message);
        message = assertThrows(IOException.class, () -> backups.write(new Zeros(1L << 60), NOW, 1))
                .toString();
        assertTrue(message.contains("MiB are needed"), message);
        assertEquals(List.of(), List.of(directory.toFile().list()));
        assertNull(backups.lastGood(NOW));
    }

    private record Zeros(long sizeBytes) implements StateSnapshots.Snapshot {
        @Override
        public byte[] read(long offset, int length) {
            return new byte[length];
        }

        @Override
        public void close() {}
    }
}
