package dev.rollcall.agent.server.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.storage.apply.StateBatch;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.DataDirectoryException;
import dev.rollcall.storage.sqlite.RevisionBump;
import dev.rollcall.storage.sqlite.SqliteState;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code snapshot status} and {@code snapshot restore}. */
class SnapshotFilesTest {
    private static final String[] BUMP = {"--bump-revision", "1000", "--mark-compacted"};

    private static byte[] snapshot = {};
    private static byte[] raftLog = {};

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path temp;

    @BeforeAll
    static void save(@TempDir Path member) throws Exception {
        try (DataDirectory directory = DataDirectory.open(member)) {
            SqliteState.open(directory, directory.stateFileName(), () -> 0).close();
        }
        byte[] state = Files.readAllBytes(member.resolve("state-1.db"));
        snapshot = ByteBuffer.allocate(state.length + 32)
                .put(state)
                .put(MessageDigest.getInstance("SHA-256").digest(state))
                .array();
        raftLog = Files.readAllBytes(member.resolve("log.db"));
    }

    private static String run(int exitCode, List<String> words) throws IOException {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(output, true, StandardCharsets.UTF_8);
        assertEquals(exitCode, SnapshotFiles.run(words, stream, stream), () -> output.toString(StandardCharsets.UTF_8));
        return output.toString(StandardCharsets.UTF_8);
    }

    private String restore(int exitCode, byte[] content, String directory, String... flags) throws IOException {
        Path file = Files.write(temp.resolve("backup.db"), content);
        List<String> words =
                new ArrayList<>(List.of("snapshot", "restore", "" + file, "--data-dir", "" + temp.resolve(directory)));
        words.addAll(List.of(flags));
        return run(exitCode, words);
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), () -> "expected '" + expected + "' in: " + text);
    }

    @Test
    void restoresMemberWithHttpsPeerUrls() throws IOException {
        restore(0, snapshot, "n1", "--name=n1", "--initial-cluster=n1=https://a:2380,n2=https://b:2380");
        restore(0, snapshot, "n2", "--initial-advertise-peer-urls=https://a:2380");
        assertTrue(DataDirectory.isUsed(temp.resolve("n1")));
    }

    /** Members with different revisions must not form one cluster. */
    @Test
    void bumpChangesRevisionAndCluster() throws IOException {
        String bumped = restore(0, snapshot, "a", BUMP);
        assertContains("at revision 1001", bumped);
        String cluster = "(?s).*new cluster (\\w+).*";
        assertNotEquals(restore(0, snapshot, "b").replaceAll(cluster, "$1"), bumped.replaceAll(cluster, "$1"));
    }

    @Test
    void bumpsUnlessToldNotTo() throws IOException {
        assertContains("at revision 1000000001", restore(0, snapshot, "a"));
        assertContains("at revision 6\n", restore(0, snapshot, "b", "--bump-revision=5"));
        assertContains("at revision 1\n", restore(0, snapshot, "c", "--bump-revision=0"));
    }

    @Test
    void secondRestorePassesTheRevisionsOfTheFirst() throws Exception {
        restore(0, snapshot, "a");
        assertContains("at revision 1000000001", restore(0, snapshot, "a", "--replace"));
        publishMembers(temp.resolve("a"), 1);
        assertContains("stays below revision", restore(1, snapshot, "a", "--replace", "--bump-revision=1000000000"));
        for (int repeated = 0; repeated < 2; repeated++) {
            assertContains("at revision 2000000001", restore(0, snapshot, "a", "--replace"));
        }
        assertEquals(RevisionBump.above(70, 1_000_000_069), RevisionBump.above(70, 1_000_900_000));
    }

    @Test
    void snapshotOfSeveralMembersNeedsTheirList() throws Exception {
        restore(0, snapshot, "source");
        publishMembers(temp.resolve("source"), 3);
        byte[] ofThree = Files.readAllBytes(temp.resolve("source/state-1.db"));
        assertContains("add the --initial-cluster", restore(1, ofThree, "a"));
        assertFalse(Files.exists(temp.resolve("a")));
        assertContains("add the --initial-cluster", restore(1, snapshot, "source", "--replace"));
        restore(0, ofThree, "a", "--initial-cluster=default=http://localhost:2380");
    }

    /** Gives a store members that have started. */
    private static void publishMembers(Path data, int count) {
        try (DataDirectory directory = DataDirectory.open(data);
                SqliteState file = SqliteState.open(directory, directory.stateFileName(), () -> 0)) {
            StateImage image = file.image();
            List<MemberRow> rows = new ArrayList<>();
            image.members().forEach(old -> rows.add(MemberRow.removed(old.id())));
            for (long id = 1; id <= count; id++) {
                rows.add(new MemberRow(id, "n" + id, MemberRole.VOTER, List.of("http://n:" + id), List.of()));
            }
            file.start(flushed -> {}, failure -> {});
            file.submit(new StateBatch(
                    1,
                    image.meta(),
                    new StateBatch.Changes<>(List.of(), new long[0]),
                    new StateBatch.Changes<>(List.of(), new long[0]),
                    new StateBatch.Alarms(List.of(), List.of()),
                    rows,
                    List.of()));
        }
    }

    @Test
    void refusesInvalidBump() throws IOException {
        assertContains("need each other", restore(2, snapshot, "a", "--bump-revision=0", "--mark-compacted"));
        assertContains("need each other", restore(2, snapshot, "a", "--bump-revision=5", "--mark-compacted=false"));
        assertContains("--bump-revision", restore(2, snapshot, "a", "--bump-revision=-1", "--mark-compacted"));
        assertContains("--bump-revision", restore(2, snapshot, "a", "--bump-revision=" + Long.MAX_VALUE));
        assertFalse(Files.exists(temp.resolve("a")));
    }

    @Test
    void namesUsedDirectory() throws IOException {
        restore(0, snapshot, "a");
        assertContains(temp.resolve("a") + " already contains a store", restore(1, snapshot, "a"));
        Files.createFile(Files.createDirectory(temp.resolve("b")).resolve("notes.txt"));
        assertContains(temp.resolve("b") + " is not empty: it contains notes.txt", restore(1, snapshot, "b"));
    }

    @Test
    void keepsSavedServicesAndReplacedStores() throws IOException {
        Path data = temp.resolve("a");
        Files.createDirectories(data.resolve("lost+found"));
        Files.writeString(data.resolve("services.json"), "mine");
        restore(0, snapshot, "a");
        assertContains(data.resolve("replaced-1") + "", restore(0, snapshot, "a", "--replace"));
        restore(0, snapshot, "a", "--replace");
        assertEquals("mine", Files.readString(data.resolve("services.json")));
        for (Path store : List.of(data, data.resolve("replaced-1"), data.resolve("replaced-2"))) {
            assertTrue(DataDirectory.isUsed(store) && Files.exists(store.resolve("state-1.db")), store::toString);
        }
    }

    @Test
    void replacesNothingIfMemberRunsOrSnapshotIsDamaged() throws IOException {
        restore(0, snapshot, "a");
        try (DataDirectory running = DataDirectory.open(temp.resolve("a"))) {
            assertContains(running.path() + " is in use", restore(1, snapshot, "a", "--replace"));
        }
        assertContains("is damaged", restore(1, damagedWithoutHash(), "a", "--replace"));
        assertFalse(Files.exists(temp.resolve("a/replaced-1")));
        DataDirectory.open(temp.resolve("a")).close();
    }

    /** Otherwise the member would create an empty cluster. */
    @Test
    void interruptedRestoreStopsTheStartUntilItIsRepeated() throws IOException {
        Path data = temp.resolve("a");
        Files.createDirectories(data.resolve("restoring"));
        Exception refused = assertThrows(DataDirectoryException.class, () -> DataDirectory.open(data));
        assertContains("snapshot restore", "" + refused.getMessage());
        restore(0, snapshot, "a");
        DataDirectory.open(data).close();
    }

    @Test
    void skipsHashOnRequest() throws IOException {
        byte[] otherHash = snapshot.clone();
        otherHash[otherHash.length - 1] ^= 1;
        assertContains("does not match the hash", restore(1, otherHash, "a"));
        restore(0, otherHash, "a", "--skip-hash-check");
    }

    @Test
    void saysWhatAnotherFileIs() throws Exception {
        byte[] tar = Arrays.copyOf("meta.json".getBytes(UTF_8), 1024);
        System.arraycopy("ustar".getBytes(UTF_8), 0, tar, 257, 5);
        try (var other = DriverManager.getConnection("jdbc:sqlite:" + temp.resolve("other.db"));
                var statement = other.createStatement()) {
            statement.execute("CREATE TABLE t(a)");
        }
        IdentityHashMap<byte[], String> files = new IdentityHashMap<>();
        files.put(
                ByteBuffer.allocate(4096).putInt(16, 0xEDDA0CED).array(), "the meta page at byte 0 has a bad checksum");
        files.put(gzip(tar), "is a snapshot of Consul");
        files.put(gzip(snapshot), "is compressed with gzip");
        files.put(tar, "is a tar archive");
        files.put(new byte[0], "is empty");
        files.put(new byte[4096], "begins with zeros");
        files.put("<html>Zugriff verweigert: geschützt\n".getBytes(UTF_8), "is a text file");
        files.put(new byte[] {1, 2, 3}, "begins with the bytes 01 02 03");
        files.put(raftLog, "is the Raft log");
        files.put(Files.readAllBytes(temp.resolve("other.db")), "SQLite database of another program");
        for (int size : List.of(20, 4096, 4096 + 32, 5000, snapshot.length - 1)) {
            files.put(Arrays.copyOf(snapshot, size), "is truncated");
        }
        files.put(Arrays.copyOf(snapshot, snapshot.length + 1), "more than");
        files.put(ByteBuffer.wrap(snapshot.clone()).putInt(60, 99).array(), "newer version");
        files.put(damagedWithoutHash(), "is damaged");
        String name = temp.resolve("backup.db").toString();
        for (Map.Entry<byte[], String> file : files.entrySet()) {
            String message = restore(1, file.getKey(), "a");
            assertContains(file.getValue(), message);
            assertTrue(message.startsWith("rollcall: " + name) && !message.contains("remove the member"), message);
            assertFalse(Files.exists(temp.resolve("a")), message);
            assertEquals(message, run(1, List.of("snapshot", "status", name)));
        }
        assertContains("is a directory", run(1, List.of("snapshot", "status", temp.toString())));
    }

    private static byte[] damagedWithoutHash() {
        byte[] state = Arrays.copyOf(snapshot, snapshot.length - 32);
        Arrays.fill(state, 4096, state.length, (byte) 7);
        return state;
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(content);
        }
        return bytes.toByteArray();
    }
}
