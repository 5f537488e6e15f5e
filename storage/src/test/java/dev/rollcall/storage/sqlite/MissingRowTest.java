package dev.rollcall.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.row.KvRow;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A row that disappears at runtime, as if hidden by a damaged page, is reported and never served as an empty value. */
class MissingRowTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    @TempDir
    Path temp;

    private DiskMember member;
    private long before;
    private long newest;

    @BeforeEach
    void open() {
        member = new DiskMember(temp);
        member.put("k", "old");
        before = member.state.kv().revision();
        member.put("k", "new");
        newest = member.state.kv().revision();
        member.awaitFlushed();
        // More values than fit in the cache.
        for (int i = 0; i < 200; i++) {
            member.put("other" + i, "v".repeat(1_000));
        }
        member.awaitFlushed();
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void reportsMissingNewestRevision() throws Exception {
        deleteRow(newest);
        assertReportsDamage(assertThrows(DamagedFileException.class, () -> member.get("k")), newest);
    }

    /** A missing value would otherwise compare as an empty one. */
    @Test
    void reportsMissingValueInGuard() throws Exception {
        deleteRow(newest);
        TxnRequest guarded = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(KEY)
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setResult(Compare.CompareResult.EQUAL)
                        .setValue(ByteString.EMPTY))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(KEY)))
                .build();
        assertReportsDamage(
                assertThrows(
                        DamagedFileException.class,
                        () -> member.state.kv().readTxn(guarded, ResponseSizeCheck.UNBOUNDED)),
                newest);
        assertThrows(DamagedFileException.class, () -> member.submit(CommandKind.TXN, guarded));
    }

    @Test
    void reportsMissingOldRevision() throws Exception {
        deleteRow(before);
        RangeRequest old =
                RangeRequest.newBuilder().setKey(KEY).setRevision(before).build();
        assertThrows(DamagedFileException.class, () -> member.state.kv().range(old, ResponseSizeCheck.UNBOUNDED));
        assertThrows(DamagedFileException.class, () -> member.state.kv().feed().previous(KEY.toByteArray(), newest));
        assertThrows(DamagedFileException.class, () -> member.state.kv().feed().history(before, newest, 10));
        assertEquals("new", member.get("k"));
    }

    private void deleteRow(long revision) throws SQLException {
        try (SqliteFile other = SqliteFile.openForMaintenance(member.file.path(), StateFile.FORMAT)) {
            other.execute("DELETE FROM kv WHERE rev = " + KvRow.rowId(revision, 0));
            other.commit();
        }
    }

    private void assertReportsDamage(DamagedFileException damaged, long revision) {
        String message = String.valueOf(damaged.getMessage());
        String named = temp.resolve("state-1.db") + " is damaged: row " + KvRow.rowId(revision, 0) + " is missing";
        assertTrue(message.startsWith(named), message);
        assertInstanceOf(DamagedFileException.class, StateFixtures.poll(member.failures));
    }
}
