package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.port.TestRuntime;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Rounds shared by waiting reads, and the limit of pending reads. */
class LinearizableReadsTest {
    private final ScriptedRaft raft = new ScriptedRaft();
    private final CompletionBatch responses = new CompletionBatch();
    private final LinearizableReads reads = new LinearizableReads(
            TestRuntime.REAL, 7_000, raft, (index, actions) -> actions.forEach(action -> action.accept(responses)));

    private void confirm(long round) {
        reads.ready(round, 9);
        responses.flush();
    }

    private static EtcdException failure(Future<?> future) {
        return (EtcdException) future.cause();
    }

    @Test
    void delaysReadsDuringRoundToNextRound() {
        Future<Void> first = reads.await(0);
        reads.beforeFlush();
        Future<Void> second = reads.await(0);
        reads.beforeFlush();
        assertEquals(List.of(1L), raft.rounds);
        confirm(1);
        assertTrue(first.succeeded());
        assertFalse(second.isComplete(), "the round began before this read");
        reads.beforeFlush();
        confirm(2);
        assertTrue(second.succeeded());
    }

    @Test
    void deferredConfirmationWaitsForAHeartbeatAnotherReadOrItsLimit() {
        List<String> confirmed = new ArrayList<>();
        long deadlineNanos = System.nanoTime() + TimeUnit.HOURS.toNanos(1);
        List<Runnable> ends = List.of(
                () -> raft.awaitsHeartbeat = false,
                () -> reads.confirm(deadlineNanos, out -> confirmed.add("other"), () -> {}),
                () -> reads.onTimer(System.nanoTime()));
        for (Runnable end : ends) {
            int rounds = raft.rounds.size();
            raft.awaitsHeartbeat = true;
            reads.confirmLater(deadlineNanos, out -> confirmed.add("deferred"), () -> {});
            reads.onTimer(System.nanoTime());
            reads.onTimer(System.nanoTime());
            reads.beforeFlush();
            assertEquals(rounds, raft.rounds.size());
            end.run();
            reads.beforeFlush();
            confirm(rounds + 1);
        }
        assertEquals(List.of("deferred", "deferred", "other", "deferred"), confirmed);
        assertEquals(0, reads.pending());
    }

    @Test
    void limitsPendingReads() {
        for (int i = 0; i < LinearizableReads.MAX_WAITING; i++) {
            assertFalse(reads.await(0).isComplete());
        }
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), failure(reads.await(0)).text());
        assertEquals(LinearizableReads.MAX_WAITING, reads.pending());
        reads.beforeFlush();
        confirm(1);
        assertEquals(0, reads.pending());
        assertFalse(reads.await(0).isComplete());
    }

    @Test
    void timedOutReadsAreNoLongerPending() {
        Future<Void> shortTimeout = reads.await(1_000);
        Future<Void> longTimeout = reads.await(0);
        reads.beforeFlush();
        reads.onTimer(System.nanoTime() + TimeUnit.SECONDS.toNanos(2));
        reads.beforeFlush();
        assertEquals(EtcdError.TIMEOUT.text(), failure(shortTimeout).text());
        assertFalse(longTimeout.isComplete());
        assertEquals(1, reads.pending());
    }

    @Test
    void aConfirmedReadTimesOutAndCountsUntilItsEntryIsApplied() {
        List<Consumer<CompletionBatch>> waiting = new ArrayList<>();
        LinearizableReads behind =
                new LinearizableReads(TestRuntime.REAL, 7_000, raft, (index, actions) -> waiting.addAll(actions));
        Future<Void> read = behind.await(0);
        behind.beforeFlush();
        behind.ready(1, 9);

        behind.onTimer(System.nanoTime() + TimeUnit.SECONDS.toNanos(8));
        behind.beforeFlush();

        assertTrue(read.failed());
        assertEquals(EtcdError.TIMEOUT.text(), failure(read).text());
        assertEquals(1, behind.pending());
        waiting.forEach(action -> action.accept(responses));
        assertEquals(0, behind.pending());
    }

    @Test
    void periodicReadsOfOneConnectionAreNeverHeld() {
        for (int round = 1; round <= 4 * PeriodicRequests.FREQUENT; round++) {
            Future<Void> read = reads.awaitPeriodic(0, "10.0.0.1:4711");
            reads.beforeFlush();
            confirm(round);
            assertTrue(read.succeeded());
            if (round % PeriodicRequests.FREQUENT == 0) {
                reads.onTimer(System.nanoTime());
            }
        }
    }

    @Test
    void frequentPeriodicReadsShareARoundAtTheTimer() {
        for (int round = 1; round <= PeriodicRequests.FREQUENT; round++) {
            Future<Void> rare = reads.awaitPeriodic(0, new Object());
            reads.beforeFlush();
            confirm(round);
            assertTrue(rare.succeeded());
        }
        reads.onTimer(System.nanoTime());
        raft.rounds.clear();
        Future<?> held = Future.all(reads.awaitPeriodic(0, new Object()), reads.awaitPeriodic(0, new Object()));
        reads.beforeFlush();
        assertEquals(List.of(), raft.rounds);
        assertEquals(2, reads.pending());

        Future<Void> other = reads.await(0);
        reads.beforeFlush();
        confirm(raft.rounds.get(0));
        assertTrue(other.succeeded());

        reads.onTimer(System.nanoTime());
        reads.beforeFlush();
        confirm(raft.rounds.get(1));
        assertTrue(held.succeeded());

        var unused = reads.awaitPeriodic(0, new Object());
        reads.beforeFlush();
        assertEquals(3, raft.rounds.size(), "two reads in an interval are not frequent");
    }
}
