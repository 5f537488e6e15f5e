package dev.rollcall.raft.core;

import dev.rollcall.client.fixture.RetainedHeap;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares a member's budget for recent log entries with their heap. The module of Raft cannot depend on the fixture. */
class LogCacheHeapTest {
    private static final long LIMIT_BYTES = 1 << 20;

    @ParameterizedTest
    @ValueSource(ints = {40, 100, 1_000})
    void staysWithinItsLimitWhileAFollowerIsDown(int commandBytes) {
        RaftLog log = new RaftLog(0, 0, List.of(), List.of(), 0);
        RetainedHeap heap = new RetainedHeap(log);
        for (int index = 1; index <= 50_000; index++) {
            log.append(new Entry(index, 1, EntryKind.NORMAL, new byte[commandBytes]));
            log.commitTo(index);
            log.evict(index, index, 0, LIMIT_BYTES);
        }
        heap.assertWithin(LIMIT_BYTES);
    }
}
