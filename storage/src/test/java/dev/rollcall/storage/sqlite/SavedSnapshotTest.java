package dev.rollcall.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.StateMeta;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Saved snapshots: content, detection of damage, and restore. */
class SavedSnapshotTest {
    private static final MemberIdentity OWNER = new MemberIdentity(99, 12);
    private static final List<MemberRow> MEMBERS = List.of(
            new MemberRow(12, "", MemberRole.VOTER, List.of("http://a:2380"), List.of()),
            new MemberRow(13, "", MemberRole.VOTER, List.of("http://b:2380"), List.of()));

    @TempDir
    Path temp;

    private Path file;

    @BeforeEach
    void save() throws Exception {
        file = temp.resolve("saved.db");
        try (DiskMember member = new DiskMember(temp.resolve("member"))) {
            for (int i = 0; i < 100; i++) {
                member.put("k" + i, "v" + i);
            }
            member.submit(
                    CommandKind.ALARM,
                    AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                            .setMemberID(1)
                            .setAlarm(AlarmType.NOSPACE)
                            .build());
            try (StateCopy copy = member.snapshots.save().get(30, TimeUnit.SECONDS)) {
                byte[] all = copy.read(0, (int) copy.sizeBytes());
                Files.write(file, all);
                Files.write(file, MessageDigest.getInstance("SHA-256").digest(all), StandardOpenOption.APPEND);
            }
        }
    }

    @Test
    void summarizesContent() throws IOException {
        SavedSnapshot.Summary summary = SavedSnapshot.open(file).summary();
        assertEquals(101, summary.state().revision());
        assertEquals(101, summary.state().applied());
        assertEquals(100, summary.keys());
        assertEquals(Files.size(file) - SavedSnapshot.HASH_BYTES, summary.sizeBytes());
    }

    @Test
    void detectsFlippedBit() throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(9_000);
            int was = open.read();
            open.seek(9_000);
            open.write(was ^ 4);
        }
        IOException damaged = assertThrows(IOException.class, () -> SavedSnapshot.open(file));
        assertTrue(String.valueOf(damaged.getMessage()).contains("is damaged"), damaged.getMessage());
    }

    @Test
    void bumpedRevisionIsCompactedAndKeepsAllKeys() throws IOException {
        Path target = temp.resolve("bumped");
        MemberIdentity owner = new MemberIdentity(DiskMember.CLUSTER, 1);
        SavedSnapshot.open(file)
                .restore(target, false, found -> new SavedSnapshot.Restore(owner, MEMBERS, 1_000, List.of()));
        RangeRequest.Builder all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[1]))
                .setRangeEnd(ByteString.copyFrom(new byte[1]));
        try (DiskMember member = new DiskMember(target)) {
            KvStore kv = member.state.kv();
            assertEquals(List.of(1_101L, 1_101L), List.of(kv.revision(), kv.compactRevision()));
            assertEquals(
                    100,
                    kv.range(all.build(), ResponseSizeCheck.UNBOUNDED).body().getCount());
            assertThrows(EtcdException.class, () -> kv.feed().history(102, 1_101, 10));
            // Clients resume their watches at the compact revision.
            assertEquals(1, kv.feed().history(1_101, 1_101, 10).size());
            member.put("next", "v");
        }
        try (DiskMember member = new DiskMember(target)) {
            assertEquals(1_102, member.state.kv().revision());
            assertEquals(
                    101,
                    member.state
                            .kv()
                            .range(all.build(), ResponseSizeCheck.UNBOUNDED)
                            .body()
                            .getCount());
        }
    }

    @Test
    void restoresMemberOfNewCluster() throws IOException {
        Path target = temp.resolve("made");
        StateMeta restored = SavedSnapshot.open(file)
                .restore(target, false, found -> new SavedSnapshot.Restore(OWNER, MEMBERS, 0, List.of()))
                .state();
        try (DataDirectory directory = DataDirectory.open(target)) {
            assertFalse(directory.fresh());
            SqliteLog log = LogFixtures.open(directory, OWNER);
            SqliteState state = SqliteState.open(directory, directory.stateFileName(), log::durableIndex);
            ReplicatedState recovered = ReplicatedState.recover(state.image(), state, DiskMember.LIMITS);
            assertEquals(MEMBERS, recovered.members().rows());
            assertEquals(MEMBERS, log.initialMembers());
            assertEquals(List.<AlarmRow>of(), recovered.alarms().rows());
            assertEquals(101, recovered.kv().revision());
            assertEquals(restored.applied(), log.recover(restored).snapshotIndex());
            state.close();
            log.close();
        }
    }
}
