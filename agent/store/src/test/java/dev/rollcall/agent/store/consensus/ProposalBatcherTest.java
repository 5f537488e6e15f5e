package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** When the waiting proposals of a leader start. */
class ProposalBatcherTest {
    private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(ProposalBatcher.DELAY_MAX_MS);

    private int timers;
    private int added;
    private int started;
    private int committed;
    private long nowNanos;
    private final ProposalBatcher batcher = new ProposalBatcher(() -> timers++);

    private void propose(int count, int sizeBytes) {
        for (int i = 0; i < count; i++) {
            int position = added++;
            batcher.add(() -> assertEquals(position, started++), sizeBytes);
        }
        pass(0);
    }

    private void commit() {
        committed = started;
        pass(0);
    }

    private void pass(long nanos) {
        nowNanos += nanos;
        batcher.runIfDue(started - committed, nowNanos);
    }

    @Test
    void fewClientsNeverWait() {
        for (int round = 0; round < 3; round++) {
            for (int client = 0; client < ProposalBatcher.FEW_PROPOSALS; client++) {
                propose(1, 10);
                assertEquals(added, started);
            }
            commit();
        }
        assertEquals(0, timers);
    }

    @Test
    void waitsForMostActiveClients() {
        propose(16, 10);
        commit();
        propose(11, 10);
        assertEquals(16, started);
        propose(1, 10);
        assertEquals(28, started);
    }

    @Test
    void waitsForCommitOfPreviousBatch() {
        propose(1, 10);
        propose(15, 10);
        assertEquals(1, started);
        commit();
        assertEquals(16, started);
    }

    @Test
    void laterProposalsDoNotExtendDelay() {
        propose(16, 10);
        propose(1, 10);
        pass(DELAY_NANOS - 1);
        propose(1, 10);
        assertEquals(16, started);
        pass(1);
        assertEquals(18, started);
        assertEquals(1, timers);
    }

    @Test
    void fullBatchStartsAtOnce() {
        propose(16, 10);
        propose(ProposalBatcher.PROPOSALS_MAX, 10);
        assertEquals(added, started);
        propose(1, ProposalBatcher.BYTES_MAX);
        assertEquals(added, started);
        propose(1, 10);
        assertEquals(added - 1, started);
    }

    @Test
    void lastClientOfLoadWaitsOnlyOnce() {
        propose(16, 10);
        commit();
        propose(1, 10);
        pass(DELAY_NANOS);
        commit();
        propose(1, 10);
        assertEquals(18, started);
    }

    @Test
    void forgetsClientsAfterPause() {
        propose(16, 10);
        commit();
        pass(TimeUnit.SECONDS.toNanos(1));
        propose(1, 10);
        assertEquals(17, started);
    }
}
