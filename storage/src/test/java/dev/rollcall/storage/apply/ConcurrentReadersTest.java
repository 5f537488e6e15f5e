package dev.rollcall.storage.apply;

import static dev.rollcall.storage.apply.TestMember.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.RangeResult;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.mvcc.RevisionEvents;
import dev.rollcall.storage.mvcc.RevisionFeed;
import dev.rollcall.storage.row.KvRow;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * One writer with concurrent readers. Every transaction writes the same value to all keys, and some delete all keys. A
 * reader that sees two values or only some of the keys has seen an incomplete revision. The keys then get new names, so
 * that pages split and merge, and ids are used again.
 */
class ConcurrentReadersTest {
    private static final int KEYS = 300;
    private static final int ROUNDS = 400;
    private static final RangeRequest ALL =
            RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build();

    private final TestMember member = new TestMember(new StateLimits(2048, 256 << 10), 1 << KvRow.SUB_BITS);
    private final AtomicBoolean done = new AtomicBoolean();

    @Test
    void readersSeeOnlyCompleteRevisions() throws Exception {
        ExecutorService readers = Executors.newFixedThreadPool(4);
        try {
            List<Future<Long>> results = List.of(
                    readers.submit(reader(0)),
                    readers.submit(reader(5)),
                    readers.submit(this::watch),
                    readers.submit(reader(25)));
            write();
            done.set(true);
            for (Future<Long> result : results) {
                result.get();
            }
            assertEquals(member.state().kv().revision(), results.get(2).get());
        } finally {
            done.set(true);
            readers.shutdownNow();
        }
    }

    private void write() {
        for (int round = 0; round < ROUNDS; round++) {
            if (round % 5 == 4) {
                member.deleteRange("k", "l");
            } else {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int key = 0; key < KEYS; key++) {
                    txn.addSuccess(RequestOp.newBuilder()
                            .setRequestPut(PutRequest.newBuilder()
                                    .setKey(key(round, key))
                                    .setValue(bytes("round " + round))));
                }
                member.txn(txn);
            }
            if (round % 50 == 49) {
                member.compact(member.state().kv().revision() - 20);
            }
            member.state().compactStep(2_000);
            if (round % 3 == 0) {
                member.flush();
            }
        }
    }

    private static ByteString key(long round, int number) {
        return bytes("k" + (1_000 + number) + "/" + round / 5);
    }

    /** Reads {@code back} revisions before the newest. */
    private Callable<Long> reader(long back) {
        return () -> {
            KvStore kv = member.state().kv();
            long reads = 0;
            while (!done.get()) {
                long revision = back == 0 ? 0 : Math.max(1, kv.revision() - back);
                try {
                    RangeRequest.Builder range = ALL.toBuilder()
                            .setRevision(revision)
                            .setSortTarget(reads % 3 == 0 ? RangeRequest.SortTarget.MOD : RangeRequest.SortTarget.KEY);
                    check(
                            reads % 2 == 0 ? kv.range(range.build(), ResponseSizeCheck.UNBOUNDED) : inTxn(kv, range),
                            revision);
                } catch (EtcdException e) {
                    assertEquals(EtcdError.COMPACTED.text(), e.text());
                }
                reads++;
            }
            return reads;
        };
    }

    private static RangeResult inTxn(KvStore kv, RangeRequest.Builder range) {
        TxnRequest.Builder txn =
                TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(range));
        var result = kv.readTxn(txn.build(), ResponseSizeCheck.UNBOUNDED);
        return new RangeResult(
                result.revision(), result.body().getResponsesBuilder(0).getResponseRangeBuilder());
    }

    private static void check(RangeResult result, long revision) {
        List<KeyValue> kvs = result.body().getKvsList();
        if (!kvs.isEmpty()) {
            assertEquals(KEYS, kvs.size());
            KeyValue first = kvs.get(0);
            for (KeyValue kv : kvs) {
                assertEquals(first.getValue(), kv.getValue());
                assertEquals(first.getModRevision(), kv.getModRevision());
            }
            assertEquals(revision == 0 ? result.revision() : revision, first.getModRevision());
        }
    }

    /** Follows the feed to its end without missing a revision, except after a compaction. */
    private Long watch() {
        RevisionFeed feed = member.state().kv().feed();
        KvStore kv = member.state().kv();
        long next = 2;
        while (!done.get() || next <= feed.published()) {
            if (next > feed.published()) {
                Thread.onSpinWait();
                continue;
            }
            List<RevisionEvents> events;
            try {
                events = next < feed.ringStart() ? feed.history(next, feed.ringStart() - 1, 10) : feed.pull(next, 10);
            } catch (EtcdException e) {
                next = kv.compactRevision();
                continue;
            }
            for (RevisionEvents revision : events) {
                assertEquals(next, revision.revision());
                assertEquals(KEYS, revision.events().size());
                for (int i = 0; i < KEYS; i++) {
                    assertEquals(key(next - 2, i), revision.event(i).getKv().getKey());
                }
                next++;
            }
        }
        return next - 1;
    }
}
