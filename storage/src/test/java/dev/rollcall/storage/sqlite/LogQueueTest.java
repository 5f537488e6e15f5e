package dev.rollcall.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.LogWrite;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogQueueTest {
    private static final int WRITE_BYTES = 8 << 20;
    private static final int WRITES = (int) (LogQueue.BACKLOG_BYTES_MAX / WRITE_BYTES);

    /** Shared by all writes: the queue counts bytes and does not copy them. */
    private final byte[] data = new byte
            [WRITE_BYTES - LogQueue.WRITE_OVERHEAD_BYTES - new Entry(1, 1, EntryKind.NORMAL, new byte[0]).sizeBytes()];

    private final LogQueue queue = new LogQueue(LogQueue.IDLE_NANOS);

    private LogWrite write(int seq, byte[] bytes) {
        return new LogWrite(seq, null, List.of(new Entry(seq, 1, EntryKind.NORMAL, bytes)));
    }

    @Test
    void rejectsWritesAboveBacklogLimit() throws Exception {
        for (int seq = 1; seq <= WRITES; seq++) {
            queue.append(write(seq, data));
        }
        LogWrite small = write(WRITES + 1, new byte[0]);
        assertEquals(
                "too many unwritten bytes in the log queue: 268435456",
                assertThrows(IllegalStateException.class, () -> queue.append(small))
                        .getMessage());
        assertEquals(1, assertInstanceOf(LogQueue.Group.class, queue.take()).entries());
        queue.append(small);
    }

    @Test
    void releasesMemoryOnceAfterEachLoad() throws Exception {
        LogQueue idling = new LogQueue(1);
        for (int seq = 1; seq <= 2; seq++) {
            idling.append(write(seq, new byte[0]));
            assertInstanceOf(LogQueue.Group.class, idling.take());
            assertInstanceOf(LogQueue.ReleaseMemory.class, idling.take());
        }
        idling.close();
        assertNull(idling.take());
    }
}
