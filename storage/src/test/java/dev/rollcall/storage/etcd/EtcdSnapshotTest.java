package dev.rollcall.storage.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.AlarmMember;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateLimits;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.sqlite.DataDirectory;
import dev.rollcall.storage.sqlite.MemberIdentity;
import dev.rollcall.storage.sqlite.SavedSnapshot;
import dev.rollcall.storage.sqlite.SqliteState;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Restores snapshots of etcd, and reads the result as a member does. */
class EtcdSnapshotTest {
    @TempDir
    Path temp;

    private int restores;

    static byte[] resource(String name) throws IOException {
        try (InputStream in = new GZIPInputStream(EtcdSnapshotTest.class.getResourceAsStream(name + ".db.gz"))) {
            return in.readAllBytes();
        }
    }

    private EtcdSnapshot read(byte[] content) throws IOException {
        return EtcdSnapshot.read(Files.write(temp.resolve("etcd.db"), content), true, ReadProgress.NONE);
    }

    private Path restore(byte[] content, long bump, ReadProgress progress) throws IOException {
        Path data = temp.resolve("member-" + ++restores);
        List<MemberRow> members = List.of(new MemberRow(1, "", MemberRole.VOTER, List.of("http://a:2380"), List.of()));
        SavedSnapshot.open(Files.write(temp.resolve("etcd.db"), content), true, progress)
                .restore(
                        data,
                        false,
                        found -> new SavedSnapshot.Restore(new MemberIdentity(7, 1), members, bump, List.of()));
        return data;
    }

    private void restored(byte[] content, long bump, Consumer<ReplicatedState> check) throws IOException {
        try (DataDirectory directory = DataDirectory.open(restore(content, bump, ReadProgress.NONE));
                SqliteState file = SqliteState.open(directory, directory.stateFileName(), () -> Long.MAX_VALUE)) {
            check.accept(ReplicatedState.recover(file.image(), file, new StateLimits(4 << 10, 64 << 20)));
        }
    }

    /** All events from a revision on, as {@code revision key=value}, with the length of a long value. */
    private static List<String> history(ReplicatedState state, long from) {
        return state.kv().feed().history(from, Long.MAX_VALUE, 1_000).stream()
                .flatMap(revision -> revision.events().stream())
                .map(event -> event.getKv().getModRevision() + " "
                        + event.getKv().getKey().toStringUtf8()
                        + (event.getType() == Event.EventType.DELETE
                                ? " deleted"
                                : "=" + text(event.getKv().getValue())))
                .toList();
    }

    private static String text(ByteString value) {
        return value.size() > 10 ? value.size() + " bytes" : value.toStringUtf8();
    }

    private static List<KeyValue> keys(ReplicatedState state) {
        ByteString all = ByteString.copyFrom(new byte[1]);
        return state.kv()
                .range(RangeRequest.newBuilder().setKey(all).setRangeEnd(all).build(), ResponseSizeCheck.UNBOUNDED)
                .body()
                .getKvsList();
    }

    private void assertRefused(String expected, byte[] content) {
        String message = ""
                + assertThrows(IOException.class, () -> restore(content, 0, ReadProgress.NONE))
                        .getMessage();
        assertTrue(message.startsWith(temp.resolve("etcd.db") + " ") && message.contains(expected), message);
        assertFalse(Files.exists(temp.resolve("member-" + restores)));
    }

    private void assertWarns(String expected, byte[] content) throws IOException {
        List<String> warnings = read(content).warnings();
        assertTrue(warnings.size() == 1 && warnings.get(0).contains(expected), warnings::toString);
    }

    /** The hashes are those of {@code etcdutl snapshot status}. */
    @ParameterizedTest
    @CsvSource({"3.4,128d0ea4", "3.5,b3e1050a", "3.6,5ff2a3a8", "3.7,25d59e89"})
    void restoresSnapshotOfEachVersion(String version, String hash) throws IOException {
        EtcdSnapshot snapshot = read(resource(version));
        assertEquals(List.of(version, hash), List.of(snapshot.version(), Long.toHexString(snapshot.contentHash())));
        assertEquals(List.of(), snapshot.warnings());
        restored(resource(version), 0, state -> {
            assertEquals(
                    List.of(9L, 3L), List.of(state.kv().revision(), state.kv().compactRevision()));
            assertEquals(
                    List.of(
                            "3 a=2",
                            "4 gone=1",
                            "5 gone deleted",
                            "6 b=1",
                            "7 t1=x",
                            "7 t2=y",
                            "8 large=10000 bytes",
                            "9 t1 deleted",
                            "9 t2 deleted"),
                    history(state, 3));
            KeyValue a = keys(state).get(0);
            assertEquals(List.of(2L, 2L), List.of(a.getCreateRevision(), a.getVersion()));
            long lease = keys(state).get(1).getLease();
            assertEquals(600, requireNonNull(state.leases().get(lease)).ttlSeconds());
            assertEquals(1, requireNonNull(state.leases().keys(lease)).size());
            AuthState auth = state.auth().state();
            assertTrue(auth.enabled() && auth.revision() > AuthState.EMPTY.revision());
            assertEquals(Set.of("app", "cert", "root"), auth.users().keySet());
            assertTrue(requireNonNull(auth.user("app"))
                    .getPassword()
                    .toStringUtf8()
                    .startsWith("$2a$04$"));
            assertTrue(requireNonNull(auth.user("cert")).getOptions().getNoPassword());
            assertEquals(List.of("app"), requireNonNull(auth.user("app")).getRolesList());
            assertEquals(
                    "b",
                    requireNonNull(auth.roles().get("app"))
                            .getKeyPermission(0)
                            .getRangeEnd()
                            .toStringUtf8());
        });
    }

    @Test
    void restoresDatabaseThatEtcdutlHasBumped() throws IOException {
        assertWarns("has no hash", resource("bumped"));
        restored(resource("bumped"), 0, state -> {
            assertEquals(
                    List.of(1_009L, 1_009L),
                    List.of(state.kv().revision(), state.kv().compactRevision()));
            assertTrue(state.compactionPending());
            state.compactStep(Integer.MAX_VALUE);
            assertEquals(3, keys(state).size());
            assertEquals(List.of("1009  deleted"), history(state, 1_009));
        });
    }

    @Test
    void bumpsRevision() throws IOException {
        restored(resource("3.5"), 100, state -> {
            assertEquals(
                    List.of(109L, 109L),
                    List.of(state.kv().revision(), state.kv().compactRevision()));
            assertEquals(3, keys(state).size());
        });
    }

    @Test
    void restoresEmptyStore() throws Exception {
        restored(new BoltWriter().snapshot(), 0, state -> {
            assertEquals(1, state.kv().revision());
            assertEquals(AuthState.EMPTY.revision(), state.auth().state().revision());
        });
    }

    @ParameterizedTest
    @CsvSource({"512,false", "4096,true", "16384,false", "65536,true"})
    void readsDeepTreesWithAnyPageSizeAndByteOrder(int pageBytes, boolean bigEndian) throws Exception {
        BoltWriter file = new BoltWriter(pageBytes, bigEndian ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN);
        List<String> expected = new ArrayList<>();
        for (int revision = 2; revision < 100; revision++) {
            int bytes = revision == 50 ? 3 << 20 : revision * 37;
            file.put(revision, 0, "k" + revision, "v".repeat(bytes), 0);
            expected.add(revision + " k" + revision + "=" + bytes + " bytes");
        }
        assertWarns("--max-request-bytes", file.snapshot());
        restored(file.snapshot(), 0, state -> assertEquals(expected, history(state, 1)));
    }

    /** Older versions of etcd delete a tombstone at the compact revision, where a watch can start. */
    @Test
    void compactRevisionNeedsNoEntry() throws Exception {
        BoltWriter file = new BoltWriter().put(2, 0, "a", "1", 0);
        file.set("meta", "scheduledCompactRev", BoltWriter.revision(9, 0));
        restored(file.snapshot(), 0, state -> {
            assertEquals(9, state.kv().revision());
            assertEquals(List.of("9  deleted"), history(state, 9));
        });
        restored(
                file.put(10, 0, "b", "2", 0).snapshot(),
                0,
                state -> assertEquals(List.of("9  deleted", "10 b=2"), history(state, 9)));
    }

    @Test
    void finishesScheduledCompaction() throws Exception {
        BoltWriter file = new BoltWriter()
                .delete(5, "half")
                .put(6, 0, "a", "1", 0)
                .put(7, 0, "a", "2", 0)
                .put(8, 0, "b", "3", 0);
        file.set("meta", "finishedCompactRev", BoltWriter.revision(2, 0));
        file.set("meta", "scheduledCompactRev", BoltWriter.revision(7, 0));
        restored(file.snapshot(), 0, state -> {
            assertThrows(EtcdException.class, () -> history(state, 6));
            state.compactStep(Integer.MAX_VALUE);
            assertEquals(2, state.seal().rows().deleted().length);
            assertEquals(List.of("7 a=2", "8 b=3"), history(state, 7));
        });
    }

    @Test
    void keyWhoseLeaseIsGoneStaysWithoutIt() throws Exception {
        BoltWriter file = new BoltWriter().lease(1, 60, 0).put(2, 0, "kept", "", 1);
        file.put(3, 0, "expired", "", 2).delete(4, "expired").put(5, 0, "orphan", "", 3);
        assertWarns("does not exist: 1, such as 'orphan'", file.snapshot());
        restored(file.snapshot(), 0, state -> {
            assertEquals(
                    List.of(1L, 0L),
                    keys(state).stream().map(KeyValue::getLease).toList());
            assertEquals(
                    2,
                    state.kv()
                            .feed()
                            .history(3, 3, 1)
                            .get(0)
                            .events()
                            .get(0)
                            .getKv()
                            .getLease());
        });
    }

    @Test
    void namesWhatIsNotRestored() throws Exception {
        byte[] checkpointed = new BoltWriter().lease(1, 60, 5).snapshot();
        assertWarns("whole TTL", checkpointed);
        restored(
                checkpointed,
                0,
                state -> assertEquals(60, requireNonNull(state.leases().get(1)).ttlSeconds()));
        AlarmMember alarm = AlarmMember.newBuilder()
                .setMemberID(0xab)
                .setAlarm(AlarmType.CORRUPT)
                .build();
        assertWarns(
                "CORRUPT of etcd's member ab",
                new BoltWriter().set("alarm", alarm.toByteArray(), new byte[0]).snapshot());
        assertWarns(
                "bucket 'vendor'",
                new BoltWriter().set("vendor", "a", new byte[1]).snapshot());
    }

    @Test
    void namesHeapForLargeIndex() throws Exception {
        BoltWriter file = new BoltWriter();
        for (int revision = 2; revision < 1_002; revision++) {
            file.put(revision, 0, "k".repeat(30_000) + revision, "", 0);
        }
        assertWarns("a heap of about 86 MiB", file.snapshot());
    }

    @Test
    void positionInRevisionMayExceedThatOfRow() throws Exception {
        byte[] file = new BoltWriter()
                .put(2, 1 << 21, "a", "1", 0)
                .put(3, 0, "b", "2", 0)
                .snapshot();
        restored(file, 0, state -> assertEquals(List.of("2 a=1", "3 b=2"), history(state, 1)));
    }

    @Test
    void missingRevisionIsDamageUnlessHashMatches() throws Exception {
        BoltWriter file = new BoltWriter().put(2, 0, "a", "1", 0).put(6, 0, "b", "2", 0);
        assertRefused("revision 5 is missing", file.database());
        assertWarns("revision 5 is missing", file.snapshot());
        restored(file.snapshot(), 0, state -> assertEquals(5, state.kv().compactRevision()));
    }

    @Test
    void refusesTruncatedAndChangedFiles() throws IOException {
        byte[] whole = resource("3.6");
        for (int size :
                List.of(20, 100, 4096, 4096 + 32, 8192, whole.length - 4096, whole.length - 33, whole.length - 1)) {
            assertRefused("is truncated", Arrays.copyOf(whole, size));
        }
        assertRefused("more than", Arrays.copyOf(whole, whole.length + 1));
        whole[whole.length / 2] ^= 1;
        assertRefused("does not match the hash", whole);
    }

    @Test
    void refusesNewerAndOtherFiles() throws Exception {
        assertRefused(
                "of etcd 3.8",
                new BoltWriter()
                        .set("meta", "storageVersion", "3.8.0".getBytes(UTF_8))
                        .snapshot());
        assertRefused(
                "of etcd 4.0",
                new BoltWriter()
                        .without("lease")
                        .set("cluster", "clusterVersion", "4.0.0".getBytes(UTF_8))
                        .snapshot());
        byte[] format = new BoltWriter().database();
        format[20] = 3;
        assertRefused("format 3 of bbolt", format);
        assertRefused(
                "of another program",
                new BoltWriter().without("key").without("meta").database());
        assertRefused(
                "no bucket 'authUsers'", new BoltWriter().without("authUsers").database());
        assertRefused(
                "above the limit", new BoltWriter().put(1L << 50, 0, "a", "", 0).snapshot());
    }

    @Test
    void refusesCycle() {
        BoltWriter writer = new BoltWriter();
        for (int revision = 2; revision < 10; revision++) {
            writer.put(revision, 0, "k", "v".repeat(200), 0);
        }
        ByteBuffer file = ByteBuffer.wrap(writer.database()).order(ByteOrder.LITTLE_ENDIAN);
        // Pages 2 and 3 are the leaves of page 4.
        assertRefused("page 4 is used twice", file.putLong(4 * 4096 + 24, 4).array());
    }

    @Test
    void abortedRestoreLeavesNoDirectory() {
        for (String last :
                List.of("checking the hash", "checking the keys", "writing the keys", "verifying the rows")) {
            IOException aborted = assertThrows(
                    IOException.class,
                    () -> restore(resource("3.7"), 0, (step, done, total) -> {
                        if (step.equals(last)) {
                            throw new IOException("aborted");
                        }
                    }));
            assertEquals("aborted", aborted.getMessage());
            assertFalse(Files.exists(temp.resolve("member-" + restores)), last);
        }
    }
}
