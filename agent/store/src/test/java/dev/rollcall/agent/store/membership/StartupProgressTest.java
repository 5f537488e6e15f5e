package dev.rollcall.agent.store.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.agent.store.IdleMemberInfo;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StartupProgressTest {
    private final StartupProgress recovery = new StartupProgress();
    private long applied = 7;
    private long committed = 7;
    private @Nullable String arriving;

    @Test
    void reportsFirstSteps() {
        assertEquals("opening the data directory", recovery.text());
        recovery.joining();
        assertEquals("joining the cluster: waiting for a response from its members", recovery.text());
        recovery.opening();
        assertEquals("checking the log", recovery.text());
        recovery.done();
        assertNull(recovery.text());
    }

    /** The image has two rows for each of the revisions 2, 4, 6, 8 and 10. */
    @Test
    void reportsRowsAndRevisionsRead() {
        List<String> seen = new ArrayList<>();
        recovery.reading(image(10)).forEachRow(row -> seen.add(recovery.text()));
        assertEquals(10, seen.size());
        assertEquals("reading the state file: 1 rows, to revision 2 of 10, 20%", seen.get(0));
        assertEquals("reading the state file: 5 rows, to revision 6 of 10, 60%", seen.get(4));
        assertEquals("reading the state file: 10 rows, to revision 10 of 10, 100%", seen.get(9));
    }

    @Test
    void reportsEmptyStateAsComplete() {
        recovery.reading(image(0)).forEachRow(row -> {});
        assertEquals("reading the state file: 0 rows, to revision 0 of 0, 100%", recovery.text());
    }

    @Test
    void reportsSnapshotInsteadOfReplay() {
        recovery.replaying(info());
        committed = 107;
        arriving = "receiving the snapshot at entry 90";
        assertEquals(arriving, recovery.text());
        arriving = null;
        assertEquals("replaying the log: entry 0 of 100, 0%", recovery.text());
    }

    @Test
    void reportsReplayUntilDone() {
        recovery.replaying(info());
        assertNull(recovery.text(), "no missing entries are known");
        committed = 107;
        assertEquals("replaying the log: entry 0 of 100, 0%", recovery.text());
        applied = 32;
        assertEquals("replaying the log: entry 25 of 100, 25%", recovery.text());
        applied = 107;
        assertNull(recovery.text());
        committed = 200;
        recovery.done();
        assertNull(recovery.text(), "a later backlog is not part of the start");
    }

    private static StateImage image(long revision) {
        StateMeta meta = new StateMeta(7, 1, revision, 0, 0);
        return new StateImage(meta, List.of(), List.of(), List.of(), List.of(), consumer -> {
            for (long main = 2; main <= revision; main += 2) {
                for (int sub = 0; sub < 2; sub++) {
                    consumer.accept(new KvRow(main, sub, new byte[] {1}, main, 1, 0, false, new byte[0]));
                }
            }
        });
    }

    private MemberInfo info() {
        return new IdleMemberInfo() {
            @Override
            public @Nullable String arriving() {
                return arriving;
            }

            @Override
            public long commitIndex() {
                return committed;
            }

            @Override
            public long appliedIndex() {
                return applied;
            }
        };
    }
}
