package dev.rollcall.agent.testing.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.TxnRequest;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LoadTest {
    private static final LoadOptions OPTIONS = new LoadOptions(1, 100, 8, 256, 1_000, 0, 7);

    @Test
    void putsHaveTheConfiguredSizes() throws InvalidProtocolBufferException {
        RequestGenerator puts = KeyedRequests.puts().requestsOf(OPTIONS, 0);
        Set<ByteString> keys = new HashSet<>();
        for (int i = 0; i < 500; i++) {
            PutRequest put = PutRequest.parseFrom(puts.next(i, 0));
            assertTrue(
                    put.getKey().toStringUtf8().matches("b0000\\d{3}"),
                    put.getKey().toStringUtf8());
            assertEquals(256, put.getValue().size());
            keys.add(put.getKey());
        }
        assertTrue(keys.size() > 300, keys.size() + " different keys");
    }

    @Test
    void keysDependOnSeedAndClient() {
        RequestGenerator one = KeyedRequests.ranges(true).requestsOf(OPTIONS, 3);
        RequestGenerator two = KeyedRequests.ranges(true).requestsOf(OPTIONS, 3);
        RequestGenerator otherClient = KeyedRequests.ranges(true).requestsOf(OPTIONS, 4);
        List<String> first = keys(one);
        assertEquals(first, keys(two));
        assertNotEquals(first, keys(otherClient));
        assertNotEquals(
                first, keys(KeyedRequests.ranges(true).requestsOf(new LoadOptions(1, 100, 8, 256, 1_000, 0, 8), 3)));
    }

    private static List<String> keys(RequestGenerator requests) {
        List<String> keys = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            try {
                RangeRequest range = RangeRequest.parseFrom(requests.next(i, 0));
                assertTrue(range.getSerializable());
                keys.add(range.getKey().toStringUtf8());
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException(e);
            }
        }
        return keys;
    }

    @Test
    void allKeysPutsEachKeyOnce() throws InvalidProtocolBufferException {
        RequestGenerator puts = KeyedRequests.allKeys().requestsOf(OPTIONS, 0);
        Set<ByteString> keys = new HashSet<>();
        for (int i = 0; i < OPTIONS.keySpace(); i++) {
            keys.add(PutRequest.parseFrom(puts.next(i, 0)).getKey());
        }
        assertEquals(OPTIONS.keySpace(), keys.size());
    }

    @Test
    void transactionsPutDifferentKeys() throws InvalidProtocolBufferException {
        LoadOptions tight = new LoadOptions(1, 1, 2, 0, 3, 0, 1);
        RequestGenerator txns = KeyedRequests.txns(3).requestsOf(tight, 0);
        for (int i = 0; i < 50; i++) {
            TxnRequest txn = TxnRequest.parseFrom(txns.next(i, 0));
            assertEquals(1, txn.getCompareCount());
            assertEquals(
                    3,
                    txn.getSuccessList().stream()
                            .map(op -> op.getRequestPut().getKey())
                            .distinct()
                            .count());
        }
    }

    @Test
    void rangesRequireAValue() {
        RequestGenerator ranges = KeyedRequests.ranges(false).requestsOf(OPTIONS, 0);
        assertEquals("the key does not exist", ranges.check(28));
        assertNull(ranges.check(300));
    }

    @Test
    void keysHaveLeadingZeros() {
        assertEquals(10, KeyedRequests.maxKeys(2));
        assertEquals(10_000_000, KeyedRequests.maxKeys(8));
        byte[] key = new byte[8];
        KeyedRequests.writeKey(42, key, 0, 8);
        assertEquals("b0000042", new String(key, StandardCharsets.US_ASCII));
    }

    @Test
    void rejectsInvalidOptions() {
        assertNull(OPTIONS.error(1, 1));
        assertEquals(
                "clients: 1 to 100000 expected, not 0", OPTIONS.withClients(0).error(1, 1));
        assertEquals("conns: 1 to 1 expected, not 2", OPTIONS.error(2, 1));
        assertEquals("key-space: 1 to 10 expected, not 11", new LoadOptions(1, 1, 2, 0, 11, 0, 1).error(1, 1));
        assertEquals(
                "rate: 0 to 10000000 expected, not -1.0", OPTIONS.withRate(-1).error(1, 1));
    }

    @Test
    void reportsMissingOperations() throws InterruptedException {
        EventLoop loop = new DefaultEventLoop();
        try {
            LoadRun run = new LoadRun(1, 3, 0, () -> 0);
            assertEquals(0, run.take());
            run.recorder(loop).record(0, 2_000_000, null);
            run.recorder(loop).record(0, 4_000_000, null);
            run.leave();
            run.await(ProgressListener.NONE);
            LoadResult result = run.result();
            assertEquals(2, result.operations());
            assertEquals(Map.of("not sent: connection lost", 1L), result.errors());
            assertEquals(1, result.failed());
            assertEquals(3, result.meanMs(), 0.01);
            assertEquals(4, result.percentileMs(99), 0.01);
        } finally {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    @Test
    void operationsAreDueAtAFixedRate() {
        LoadRun run = new LoadRun(1, 10, 100, () -> 0);
        long first = run.dueNanos(0);
        assertEquals(10_000_000, run.dueNanos(1) - first);
        assertEquals(90_000_000, run.dueNanos(9) - first);
        run.stop();
        assertEquals(LoadRun.NONE, run.take());
    }

    @Test
    void limitsTheNumberOfDifferentErrors() {
        LatencyRecorder recorder = new LatencyRecorder();
        for (int i = 0; i < 1_000; i++) {
            recorder.record(0, 0, "error " + i);
        }
        recorder.record(0, 0, "error 0");
        assertEquals(21, recorder.errors().size());
        assertEquals(2, recorder.errors().get("error 0"));
        assertEquals(980, recorder.errors().get("other errors"));
    }

    @Test
    void progressBarShowsTheCompletedPart() {
        assertEquals("[" + " ".repeat(40) + "] 0 of 80 x", ProgressBar.bar(0, 80, "x"));
        assertEquals("[" + "=".repeat(10) + " ".repeat(30) + "] 20 of 80 x", ProgressBar.bar(20, 80, "x"));
        assertEquals("[" + "=".repeat(40) + "] 90 of 80 x", ProgressBar.bar(90, 80, "x"));
    }
}
