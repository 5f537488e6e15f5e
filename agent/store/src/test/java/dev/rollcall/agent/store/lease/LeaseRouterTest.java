package dev.rollcall.agent.store.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.store.consensus.LinearizableReads;
import dev.rollcall.agent.store.consensus.ScriptedRaft;
import dev.rollcall.agent.store.peer.message.LeaseRenewalBatch;
import dev.rollcall.agent.store.peer.message.LeaseRenewalResult;
import dev.rollcall.agent.store.port.TestRuntime;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.lease.Lessor;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Lease requests on a follower: batching, retries and limits. */
class LeaseRouterTest {
    private final ScriptedRaft raft = new ScriptedRaft();
    private final List<LeaseRenewalBatch> sent = new ArrayList<>();
    private final LeaseRouter router = new LeaseRouter(
            TestRuntime.REAL,
            7_000,
            raft,
            (to, type, payload) -> sent.add(LeaseRenewalBatch.decode(Buffer.buffer(payload))),
            new LinearizableReads(TestRuntime.REAL, 7_000, raft, (index, actions) -> {}),
            new LeaderLeases(new Lessor(new LeaseTable(key -> false)), (body, term) -> {}));

    private void respond(LeaseRenewalBatch batch, boolean led) {
        router.resultReceived(new LeaseRenewalResult(
                batch.batchId(), led, new long[led ? batch.requests().size() : 0]));
    }

    private static EtcdException failure(Future<?> future) {
        return (EtcdException) future.cause();
    }

    @Test
    void limitsPendingRequestsAndBatchSize() {
        for (int i = 0; i < LeaseRouter.MAX_WAITING; i++) {
            assertFalse(router.renew(i).isComplete());
        }
        assertEquals(
                EtcdError.TOO_MANY_REQUESTS.text(), failure(router.renew(-1)).text());
        assertEquals(
                EtcdError.TOO_MANY_REQUESTS.text(),
                failure(router.remaining(-1)).text());
        assertEquals(LeaseRouter.MAX_WAITING, router.pending());

        router.beforeFlush();
        assertEquals(LeaseRenewalBatch.MAX, sent.get(0).requests().size());
        assertEquals(
                LeaseRouter.MAX_WAITING,
                sent.stream().mapToInt(batch -> batch.requests().size()).sum());
        respond(sent.get(0), true);
        assertEquals(LeaseRouter.MAX_WAITING - LeaseRenewalBatch.MAX, router.pending());
        assertFalse(router.renew(-1).isComplete());
    }

    @Test
    void onlyABatchOfPeriodicRenewalsMayWaitAtTheLeader() {
        assertFalse(router.renewPeriodic(5).isComplete());
        router.beforeFlush();
        assertFalse(router.renewPeriodic(5).isComplete());
        router.disconnected(6);
        router.beforeFlush();
        assertFalse(router.renew(5).isComplete());
        router.beforeFlush();
        assertEquals(
                List.of(true, false, false),
                sent.stream().map(LeaseRenewalBatch::periodic).toList());
    }

    @Test
    void learnsTheCommitIndexOfALeaderThatTellsIt() {
        for (long commit : List.of(70L, LeaseRenewalResult.UNKNOWN_COMMIT)) {
            Future<Long> renewed = router.renewPeriodic(5);
            router.beforeFlush();
            LeaseRenewalBatch batch = sent.get(sent.size() - 1);
            assertTrue(batch.wantsCommit());
            byte[] result = new LeaseRenewalResult(batch.batchId(), true, new long[] {10}, commit).encode();
            router.resultReceived(LeaseRenewalResult.decode(Buffer.buffer(result)));
            router.beforeFlush();
            assertEquals(10, renewed.result());
            assertEquals(commit, router.leaderCommit());
        }
    }

    @Test
    void retriesIfReceiverIsNotLeader() {
        Future<Long> renewed = router.renew(5);
        router.beforeFlush();
        respond(sent.get(0), false);
        assertEquals(1, router.pending());
        router.onTimer(System.nanoTime());
        router.beforeFlush();
        assertEquals(2, sent.size());
        respond(sent.get(1), true);
        router.beforeFlush();
        assertTrue(renewed.succeeded());
        assertEquals(0, router.pending());
    }

    @Test
    void ignoresTheResultForAnEarlierProcess() {
        LeaseRouterTest earlier = new LeaseRouterTest();
        var unused = earlier.router.renew(4);
        earlier.router.beforeFlush();
        Future<Long> renewed = router.renew(5);
        router.beforeFlush();

        respond(earlier.sent.get(0), true);
        router.beforeFlush();

        assertFalse(renewed.isComplete());
    }

    @Test
    void timesOutWithoutResponse() {
        Future<Long> remaining = router.remaining(5);
        router.beforeFlush();
        router.onTimer(System.nanoTime() + TimeUnit.SECONDS.toNanos(8));
        router.beforeFlush();
        assertEquals(EtcdError.TIMEOUT.text(), failure(remaining).text());
        assertEquals(0, router.pending());
    }

    @Test
    void frequentPeriodicRenewalsShareABatchAtTheTimer() {
        for (int timer = 0; timer < 3; timer++) {
            for (int lease = 1; lease <= 10; lease++) {
                assertFalse(router.renewPeriodic(lease).isComplete());
                router.beforeFlush();
            }
            router.onTimer(System.nanoTime() - TimeUnit.HOURS.toNanos(1));
            router.beforeFlush();
        }
        assertEquals(
                List.of(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 10, 10),
                sent.stream().map(batch -> batch.requests().size()).toList());

        Future<Long> held = router.renewPeriodic(1);
        assertFalse(router.renew(2).isComplete());
        router.beforeFlush();
        assertEquals(2, sent.get(12).requests().get(0).leaseId());
        router.stop();
        assertEquals(EtcdError.STOPPED.text(), failure(held).text());
    }
}
