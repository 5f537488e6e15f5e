package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.ResponseOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Read access to all keys and revisions. Any thread may call; no lock is taken.
 *
 * <p><b>Consistent reads without locks.</b> The apply thread appends revisions and then publishes the newest revision
 * number. A reader pins that number and ignores all later revisions. Compaction publishes the higher compact revision
 * before it drops anything. So a read is complete if the compact revision is still at or below the pinned revision when
 * it ends. Otherwise it fails if the client requested that revision, and is repeated at the newest one if not.
 *
 * <p><b>Replacement of the content.</b> The whole content is one reference, which a reader takes once. A reader
 * finishes on it even if a snapshot is installed meanwhile. It is repeated on the new content only if it needs a value
 * from the old state file after that was closed. Revisions mean the same in both, so either response is correct.
 */
public final class KvStore {
    private final RevisionFeed feed;
    private final OperationCounts operations = new OperationCounts();
    private final CompactionHashes compactions = new CompactionHashes();

    private volatile KvContent current;

    /**
     * @param cold loads values that are not in memory
     * @param valueCacheBytes limit for values in memory
     * @param ringBytes limit for events in the ring of {@link RevisionFeed}
     */
    public KvStore(ValueLoader cold, long valueCacheBytes, long ringBytes) {
        current = new KvContent(cold, valueCacheBytes);
        feed = new RevisionFeed(this, ringBytes);
    }

    /** Newest published revision; 1 in an empty store. */
    public long revision() {
        return current.revision();
    }

    /** Compact revision: reads below it are rejected. 0 if the store was never compacted. */
    public long compactRevision() {
        return current.compactRevision();
    }

    /** Revision up to which superseded revisions are deleted from memory. The next flush deletes them from the file. */
    public long compactFinished() {
        return current.compactFinished();
    }

    public OperationCounts operations() {
        return operations;
    }

    public RevisionFeed feed() {
        return feed;
    }

    /** Estimated heap use of keys and revisions, without values. Any thread. */
    public long indexBytes() {
        return current.indexBytes();
    }

    /** The space that chosen ranges take. */
    public RangeUsage usage() {
        return current.usage;
    }

    /** Number of keys that are not deleted. */
    public long liveKeys() {
        return current.liveKeys();
    }

    /** Heap use of cached values. */
    public long residentValueBytes() {
        return current.values.sizeBytes();
    }

    /**
     * Reads a range. Blocks on disk reads for values that are not in memory.
     *
     * @param sizeCheck receives the size of the response while it is built
     * @throws dev.rollcall.storage.api.EtcdException if the requested revision is compacted or in the future
     */
    public RangeResult range(RangeRequest request, ResponseSizeCheck sizeCheck) {
        operations.range();
        return requirePresent(read(request, content -> new RangeQuery(content, request, null, sizeCheck)));
    }

    /**
     * As {@link #range}, but returns null instead of blocking: if the response needs more than 1,000 keys, more than 1
     * MiB or a disk read, it must be built on a worker thread.
     */
    public @Nullable RangeResult rangeIfLight(RangeRequest request) {
        RangeResult light = read(request, content -> lightQuery(content, request));
        if (light != null) {
            operations.range();
        }
        return light;
    }

    /**
     * Reads the first keys of a range up to its limit, for a streamed response. There may be more keys, and the count
     * is undefined. May block on disk reads.
     */
    public RangeResult rangePage(RangeRequest request, ResponseSizeCheck sizeCheck) {
        return requirePresent(read(request, content -> new RangeQuery(content, request, null, sizeCheck).page()));
    }

    /** As {@link #rangePage}, but returns null instead of blocking; see {@link #rangeIfLight}. */
    public @Nullable RangeResult rangePageIfLight(RangeRequest request) {
        return read(request, content -> lightQuery(content, request).page());
    }

    private static RangeQuery lightQuery(KvContent content, RangeRequest request) {
        return new RangeQuery(content, request, new LightReadLimit(), ResponseSizeCheck.UNBOUNDED);
    }

    private @Nullable RangeResult read(RangeRequest request, Function<KvContent, RangeQuery> query) {
        return readPinned(request.getRevision(), (content, newest) -> {
            RangeResponse.Builder body = query.apply(content).build(newest);
            return body == null ? null : new RangeResult(newest, body);
        });
    }

    /**
     * Runs a transaction that has only range operations. Guards and ranges read the same revision. Blocks on disk reads
     * for values that are not in memory.
     *
     * @param sizeCheck receives the size of the response while it is built
     * @throws dev.rollcall.storage.api.EtcdException if a requested revision is compacted or in the future
     */
    public ReadTxnResult readTxn(TxnRequest request, ResponseSizeCheck sizeCheck) {
        return countOperations(
                requirePresent(readPinned(0, (content, newest) -> readTxn(content, request, newest, null, sizeCheck))));
    }

    /**
     * As {@link #readTxn}, but returns null instead of blocking. The limits of {@link #rangeIfLight} apply to all
     * guards and ranges together.
     */
    public @Nullable ReadTxnResult readTxnIfLight(TxnRequest request) {
        ReadTxnResult response = readPinned(0, (content, newest) -> {
            LightReadLimit light = new LightReadLimit();
            return isLight(content, request.getCompareList(), light)
                    ? readTxn(content, request, newest, light, ResponseSizeCheck.UNBOUNDED)
                    : null;
        });
        return response == null ? null : countOperations(response);
    }

    /**
     * Describes the response to a range, without reading it.
     *
     * @throws dev.rollcall.storage.api.EtcdException if the requested revision is compacted or in the future
     */
    public DeferredResponse defer(RangeRequest request) {
        operations.range();
        return requirePresent(readPinned(
                request.getRevision(),
                (content, newest) -> new DeferredResponse(
                        newest, RangeResponse.getDefaultInstance(), List.of(deferAt(0, request, newest)))));
    }

    /** As above, for a transaction that has only range operations. Blocks on disk reads for its guards. */
    public DeferredResponse defer(TxnRequest request) {
        return requirePresent(readPinned(0, (content, newest) -> {
            boolean succeeded = holds(content, request.getCompareList(), newest);
            TxnResponse.Builder outline = TxnResponse.newBuilder().setSucceeded(succeeded);
            List<DeferredResponse.Range> ranges = new ArrayList<>();
            for (RequestOp op : succeeded ? request.getSuccessList() : request.getFailureList()) {
                content.checkReadableInTxn(op.getRequestRange().getRevision(), newest);
                ranges.add(deferAt(ranges.size(), op.getRequestRange(), newest));
                outline.addResponsesBuilder()
                        .getResponseRangeBuilder()
                        .getHeaderBuilder()
                        .setRevision(newest);
            }
            countOperations(new ReadTxnResult(newest, outline));
            return new DeferredResponse(newest, outline.build(), ranges);
        }));
    }

    private static DeferredResponse.Range deferAt(int operation, RangeRequest request, long newest) {
        long pinned = request.getRevision() > 0 ? request.getRevision() : newest;
        return new DeferredResponse.Range(operation, request, RevisionLog.firstRow(pinned + 1));
    }

    /**
     * Selects the keys of a response and computes its size. Blocks on disk reads only to sort by value. The caller must
     * close the result.
     *
     * @param sizeCheck receives the memory that sorting needs
     * @return null if a revision of the response is compacted
     */
    public @Nullable ResponseEncoder open(
            DeferredResponse response, ResponseHeader header, ResponseSizeCheck sizeCheck) {
        return withContent(content -> ResponseEncoder.open(content, response, header, sizeCheck));
    }

    private ReadTxnResult countOperations(ReadTxnResult response) {
        int ranges = response.body().getResponsesCount();
        for (int i = 0; i < ranges; i++) {
            operations.range();
        }
        operations.request(ranges);
        return response;
    }

    private static @Nullable ReadTxnResult readTxn(
            KvContent content,
            TxnRequest request,
            long newest,
            @Nullable LightReadLimit light,
            ResponseSizeCheck sizeCheck) {
        boolean succeeded = holds(content, request.getCompareList(), newest);
        List<RequestOp> ops = succeeded ? request.getSuccessList() : request.getFailureList();
        ops.forEach(op -> content.checkReadableInTxn(op.getRequestRange().getRevision(), newest));
        TxnResponse.Builder body = TxnResponse.newBuilder().setSucceeded(succeeded);
        for (RequestOp op : ops) {
            RangeResponse.Builder range = new RangeQuery(content, op.getRequestRange(), light, sizeCheck).build(newest);
            // The operation may name a revision below the pinned one, which a compaction has passed meanwhile.
            content.checkReadableInTxn(op.getRequestRange().getRevision(), newest);
            if (range == null) {
                return null;
            }
            range.setHeader(ResponseHeader.newBuilder().setRevision(newest));
            body.addResponses(ResponseOp.newBuilder().setResponseRange(range));
        }
        return new ReadTxnResult(newest, body);
    }

    private static boolean isLight(KvContent content, List<Compare> compares, LightReadLimit light) {
        for (Compare compare : compares) {
            for (IndexedKey key : content.index.in(KeyInterval.of(compare.getKey(), compare.getRangeEnd()))) {
                Revision newest = content.log.find(key.newestRow());
                boolean inMemory = newest == null || content.values.getIfPresent(newest) != null;
                if (!light.tryAddKey() || !inMemory) {
                    return false;
                }
            }
        }
        return true;
    }

    /**
     * Hash of all keys up to a revision, 0 for the newest. Reads every value, so call it on a worker thread.
     *
     * <p>At the revision of one of the last compactions the hash is that from before the compaction, as in etcd.
     *
     * @throws dev.rollcall.storage.api.EtcdException if the revision is compacted or in the future
     */
    public HashResult hashKv(long requested) {
        while (true) {
            // Read the compact revision first. A later compaction is then either found by the lookup below, or has not
            // deleted anything.
            long compactRevision = compactRevision();
            CompactionHashes.Compaction compaction = compactions.get(requested);
            if (compaction != null && compaction.hash() != null) {
                return new HashResult(compaction.hash(), compaction.previous(), requested, revision());
            }
            long compacted = compaction == null ? compactRevision : compaction.previous();
            HashResult hash = withContent(content -> {
                long newest = content.revision();
                if (compaction == null) {
                    content.checkReadable(requested, newest);
                }
                long upTo = requested > 0 ? requested : newest;
                Integer sum = content.hash(compacted, upTo);
                boolean swept = content.sweepRevision() > compacted;
                return swept ? null : new HashResult(requirePresent(sum), compacted, upTo, newest);
            });
            if (hash != null) {
                return hash;
            }
        }
    }

    /** Moves the compact revision. Apply thread. */
    void compact(long revision) {
        compactions.add(revision, current.compactRevision());
        current.setCompactRevision(revision);
    }

    /** The compact revision of the next sweep. Apply thread. */
    long nextSweep() {
        return compactions.nextSweep(current);
    }

    /** Begins a sweep. Apply thread. */
    void beginSweep(long target) {
        compactions.beginSweep(current, target);
    }

    static boolean holds(KvContent content, List<Compare> compares, long pinned) {
        for (Compare compare : compares) {
            if (!GuardEvaluator.holds(content, compare, pinned)) {
                return false;
            }
        }
        return true;
    }

    /** The current content. Take it once for all reads of a response. */
    KvContent current() {
        return current;
    }

    /** Replaces the content for all reads that begin from now on. Apply thread. */
    void adopt(KvContent next) {
        feed.resetAbove(next.revision());
        compactions.dropPending();
        current = next;
    }

    private interface Read<T> {
        @Nullable
        T at(KvContent content, long newest);
    }

    private <T> @Nullable T readPinned(long requested, Read<T> read) {
        return withContent(content -> {
            while (true) {
                long newest = content.revision();
                content.checkReadable(requested, newest);
                long pinned = requested > 0 ? requested : newest;
                T response = read.at(content, newest);
                if (content.compactRevision() <= pinned) {
                    return response;
                }
            }
        });
    }

    /**
     * Runs a read on the current content, and repeats it on the new content if the first was replaced and closed
     * meanwhile.
     */
    <T> @Nullable T withContent(Function<KvContent, @Nullable T> read) {
        while (true) {
            KvContent content = current;
            try {
                return read.apply(content);
            } catch (StateReplacedException e) {
                if (content == current) {
                    throw e;
                }
            }
        }
    }

    <T> T requirePresent(@Nullable T response) {
        if (response == null) {
            throw current.values.missing("a row that was not compacted");
        }
        return response;
    }
}
