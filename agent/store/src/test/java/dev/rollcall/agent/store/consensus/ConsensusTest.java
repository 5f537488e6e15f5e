package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.port.NoMemberEvents;
import dev.rollcall.agent.store.port.TestRuntime;
import dev.rollcall.raft.core.Message;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class ConsensusTest {
    private static final MemberEvents NO_EVENTS = new NoMemberEvents();

    /** The raft thread is not started, so the queue is never drained. */
    @Test
    void dropsMessagesBeyondLimit() {
        Consensus consensus = new Consensus(
                TestRuntime.REAL,
                (where, cause) -> {
                    throw new AssertionError(where, cause);
                },
                NO_EVENTS);
        Message message = new Message.HeartbeatResponse(2, 1, 3, 0);
        for (int i = 0; i < Consensus.MAX_INBOX; i++) {
            assertTrue(consensus.receive(message));
        }
        assertFalse(consensus.receive(message));
    }

    /**
     * The log writer must be free for the next fsync. The task fails because there is no driver, which shows the thread
     * it runs on.
     */
    @Test
    void handlesDurableEntriesOnRaftThread() throws InterruptedException {
        BlockingQueue<String> failedOn = new LinkedBlockingQueue<>();
        Consensus consensus = new Consensus(
                TestRuntime.REAL,
                (where, cause) -> failedOn.add(Thread.currentThread().getName()),
                NO_EVENTS);
        consensus.start();
        consensus.persisted(1);
        consensus.committed(0, 1);
        assertEquals("raft", failedOn.take());
        consensus.stop();
    }
}
