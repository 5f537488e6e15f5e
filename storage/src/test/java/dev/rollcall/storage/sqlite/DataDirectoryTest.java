package dev.rollcall.storage.sqlite;

import static dev.rollcall.storage.sqlite.LogFixtures.entries;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataDirectoryTest {
    @TempDir
    Path parent;

    private String rejection(Path path) {
        String message = String.valueOf(assertThrows(DataDirectoryException.class, () -> DataDirectory.open(path))
                .getMessage());
        assertFalse(message.contains("\n"), message);
        return message;
    }

    @Test
    void createsPrivateDirectoryWithStableId() throws IOException {
        Path path = parent.resolve("a/b");
        UUID id;
        try (DataDirectory directory = DataDirectory.open(path)) {
            assertTrue(directory.fresh());
            assertEquals("state-1.db", directory.stateFileName());
            id = directory.directoryId();
            SqliteLog log = LogFixtures.open(directory, new MemberIdentity(1, 2));
            SqliteState state = SqliteState.open(directory, directory.stateFileName(), log::durableIndex);
            LogFixtures.Reports reports = new LogFixtures.Reports();
            log.start(reports);
            log.append(LogFixtures.write(1, 1, entries(1, 1, 1)));
            reports.awaitPersisted(1);
            assertEquals("rwx------", mode(path));
            int files = 0;
            try (var all = Files.newDirectoryStream(path)) {
                for (Path file : all) {
                    if (Files.isRegularFile(file)) {
                        files++;
                        assertEquals("rw-------", mode(file), file.toString());
                    }
                }
            }
            assertTrue(files >= 6, "LOCK, two databases with -wal and -shm, but saw " + files);
            log.close();
            state.close();
        }
        try (DataDirectory directory = DataDirectory.open(path)) {
            assertFalse(directory.fresh());
            assertEquals(id, directory.directoryId());
        }
    }

    @Test
    void setsAsideFilesOfMemberOnly() throws IOException {
        Path removed = parent.resolve("removed");
        Files.writeString(parent.resolve("services.json"), "{}");
        for (int i = 0; i < 2; i++) {
            UUID id;
            try (DataDirectory directory = DataDirectory.open(parent)) {
                id = directory.directoryId();
            }
            Files.writeString(parent.resolve("state-1.db"), "state " + i);
            DataDirectory.setAside(parent);
            assertFalse(DataDirectory.isUsed(parent));
            assertFalse(Files.exists(parent.resolve("state-1.db")));
            assertTrue(Files.exists(parent.resolve("services.json")));
            assertEquals("state " + i, Files.readString(removed.resolve("state-1.db")));
            try (DataDirectory old = DataDirectory.open(removed)) {
                assertEquals(id, old.directoryId());
            }
        }
    }

    /** As after a crash during the first call, which moves the log first. */
    @Test
    void completesInterruptedSetAside() throws IOException {
        DataDirectory.open(parent).close();
        DataDirectory.setAside(parent);
        Files.writeString(parent.resolve("state-7.db"), "rest");
        DataDirectory.setAside(parent);
        assertTrue(DataDirectory.isUsed(parent.resolve("removed")));
        assertEquals("rest", Files.readString(parent.resolve("removed/state-7.db")));
    }

    @Test
    void directoryIsFreshUntilIdentityIsSet() {
        DataDirectory.open(parent).close();
        try (DataDirectory again = DataDirectory.open(parent)) {
            assertTrue(again.fresh());
        }
    }

    @Test
    void secondOpenIsRejectedAndKeepsLock() throws Exception {
        try (DataDirectory held = DataDirectory.open(parent)) {
            assertTrue(rejection(held.path()).contains("in use"));
            assertTrue(rejection(held.path()).contains("in use"));
            Process other = ChildJvm.start(OpenDirectory.class, parent.toString());
            assertEquals(3, other.waitFor());
        }
        Process other = ChildJvm.start(OpenDirectory.class, parent.toString());
        assertEquals(0, other.waitFor());
    }

    /** Exits with 3 if the directory is in use. */
    static final class OpenDirectory {
        public static void main(String[] args) {
            try (DataDirectory directory = DataDirectory.open(Path.of(args[0]))) {
                System.out.println(directory.directoryId());
            } catch (DataDirectoryException e) {
                System.out.println(e.getMessage());
                System.exit(String.valueOf(e.getMessage()).contains("in use by another process") ? 3 : 4);
            }
        }
    }

    @Test
    void rejectsFileAsDirectory() throws IOException {
        Path file = Files.createFile(parent.resolve("file"));
        assertTrue(rejection(file).contains("is not a directory"));
    }

    @Test
    void rejectsNewerAndForeignFiles() throws Exception {
        DataDirectory.open(parent).close();
        Path log = parent.resolve("log.db");
        alter(log, "PRAGMA user_version=3");
        assertTrue(rejection(parent).contains("format 3"));
        alter(log, "PRAGMA user_version=2");
        DataDirectory.open(parent).close();
        alter(log, "PRAGMA application_id=1");
        assertTrue(rejection(parent).contains("not a rollcall file"));
    }

    @Test
    void upgradesLogOfFormat1() throws Exception {
        DataDirectory.open(parent).close();
        Path log = parent.resolve("log.db");
        alter(log, "DROP TABLE first_member");
        alter(log, "DROP TABLE retired");
        alter(log, "PRAGMA user_version=1");
        for (int start = 0; start < 2; start++) {
            try (DataDirectory directory = DataDirectory.open(parent);
                    SqliteLog opened = LogFixtures.open(directory, new MemberIdentity(1, 2))) {
                assertEquals(List.of(), opened.initialMembers());
                assertFalse(opened.isRemoved());
            }
        }
    }

    @Test
    void initialMembersAndIdentityAreDurable() {
        List<MemberRow> first = List.of(
                new MemberRow(-2, "", MemberRole.VOTER, List.of("http://a:2380", "http://b:2380"), List.of()),
                new MemberRow(2, "", MemberRole.VOTER, List.of("http://c:2380"), List.of()));
        UUID other = UUID.randomUUID();
        try (DataDirectory directory = DataDirectory.open(parent);
                SqliteLog log = SqliteLog.initialize(directory, new MemberIdentity(7, 2), first, Map.of(-2L, other))) {
            assertEquals(first, log.initialMembers());
        }
        try (DataDirectory directory = DataDirectory.open(parent);
                SqliteLog log = SqliteLog.open(directory)) {
            assertEquals(new MemberIdentity(7, 2), log.identity());
            assertEquals(first, log.initialMembers());
            assertEquals(Map.of(-2L, other), log.boundDirectories());
            assertThrows(
                    IllegalStateException.class,
                    () -> SqliteLog.initialize(directory, new MemberIdentity(8, 2), first, Map.of()));
        }
    }

    @Test
    void deletesOldNativeLibraries() throws IOException {
        Path leftOver = parent.resolve("native/old.so");
        Files.createDirectories(parent.resolve("native"));
        Files.createFile(leftOver);
        DataDirectory.open(parent).close();
        assertFalse(Files.exists(leftOver));
    }

    @Test
    void rejectsOldSqliteVersions() {
        SqliteLibrary.refuseOld("3.51.3");
        SqliteLibrary.refuseOld("4.0.0");
        assertThrows(DataDirectoryException.class, () -> SqliteLibrary.refuseOld("3.51.2"));
        assertThrows(DataDirectoryException.class, () -> SqliteLibrary.refuseOld("3.7.17"));
    }

    private static void alter(Path file, String sql) throws Exception {
        try (SqliteFile open = SqliteFile.openForMaintenance(file, LogFile.FORMAT)) {
            open.execute(sql);
            open.commit();
        }
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    @ParameterizedTest
    @CsvSource({"member/snap/db, etcd", "member/wal/0.wal, etcd", "snap/db, etcd", "raft/raft.db, Consul"})
    void refusesDirectoryOfAnotherStore(String file, String program) throws IOException {
        Path path = parent.resolve("other");
        Files.createDirectories(path.resolve(file).getParent());
        Files.createFile(path.resolve(file));
        String message = rejection(path);
        assertTrue(message.contains("the store of " + program), message);
        try (var files = Files.list(path)) {
            assertEquals(1, files.count());
        }
    }

    /** Stored form: a store may have been created in a directory of etcd. */
    @Test
    void opensStoreBesideThatOfEtcd() throws IOException {
        UUID id;
        try (DataDirectory directory = DataDirectory.open(parent)) {
            id = directory.directoryId();
        }
        Files.createDirectories(parent.resolve("member/wal"));
        try (DataDirectory directory = DataDirectory.open(parent)) {
            assertEquals(id, directory.directoryId());
        }
    }
}
