package dev.rollcall.agent.storeclient;

import com.google.protobuf.ByteString;
import dev.rollcall.client.balance.Backoff;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Reads a key range in pages, all at the revision of the first one. The size of a page decides how many keys the next has. */
public final class RangePages {
    private static final int MAX_PAGE_KEYS = 1_000;

    /** For how long a page should keep the event loop busy, as far as it has more than {@link #FEW_KEYS}. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int FEW_KEYS = 200;

    /** For how long an outage may interrupt a list that is continued. */
    private static final long OUTAGE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final RangeScan scan;
    private final RangeRequest.Builder request;
    private final int maxKeys;
    private final Backoff retries = new Backoff(100, 3_000, new Random());
    private boolean done;
    /** See {@link RangePage#storeId}. */
    private long storeId;

    /**
     * Creates a reader for values of up to 512 KiB, which reads few at a time.
     *
     * @param stale whether the data of any member will do
     */
    public RangePages(EtcdClient client, KeyRange range, boolean keysOnly, boolean stale) {
        this(new RangeScan(client, false), range, stale, keysOnly ? MAX_PAGE_KEYS : 4, keysOnly ? MAX_PAGE_KEYS : 32);
        request.setKeysOnly(keysOnly);
    }

    RangePages(RangeScan scan, KeyRange range, boolean stale, int firstKeys, int maxKeys) {
        this.scan = scan;
        this.maxKeys = maxKeys;
        this.request = range.request().setLimit(firstKeys).setSerializable(stale);
    }

    /** Revision of the store that the pages show; 0 before the first one. */
    public long revision() {
        return request.getRevision();
    }

    /** Whether there is no further page. */
    public boolean isDone() {
        return done;
    }

    /** Continues with a later key than the next one. */
    public void skipTo(ByteString key) {
        request.setKey(key);
    }

    public Future<List<KeyValue>> next() {
        return (revision() == 0 ? scan.firstPage(request.build()) : laterPage(System.nanoTime()))
                .compose(this::ofSameStore)
                .map(page -> {
                    int keys = page.getKvsCount();
                    request.setRevision(revision() == 0 ? page.getHeader().getRevision() : revision());
                    done = !page.getMore() || keys == 0;
                    if (!done) {
                        long fitting = (long) keys * RangeScan.PAGE_BYTES / page.getSerializedSize();
                        request.setKey(KeyRange.after(page.getKvs(keys - 1).getKey()))
                                .setLimit(Math.max(1, Math.min(fitting, Math.min(maxKeys, keys * 4L))));
                    }
                    return page.getKvsList();
                });
    }

    private Future<RangePage> laterPage(long beganNanos) {
        return scan.read(request.build()).recover(cause -> {
            boolean outage = cause instanceof EtcdException error && error.code() == GrpcStatus.UNAVAILABLE;
            return outage && storeId != 0 && System.nanoTime() - beganNanos < OUTAGE_NANOS
                    ? scan.pause(retries.nextDelayMs()).compose(due -> laterPage(beganNanos))
                    : Future.failedFuture(cause);
        });
    }

    private Future<RangeResponse> ofSameStore(RangePage page) {
        long before = storeId;
        storeId = page.storeId();
        retries.reset();
        return before == 0 || before == storeId
                ? Future.succeededFuture(page.keys())
                : Future.failedFuture(EtcdError.COMPACTED.exception());
    }

    /** Reads all further pages, and returns their revision. An exception of the receiver ends the read. */
    public Future<Long> forEach(Consumer<List<KeyValue>> pages) {
        Promise<Long> all = Promise.promise();
        forEach(pages, all);
        return all.future();
    }

    private void forEach(Consumer<List<KeyValue>> pages, Promise<Long> all) {
        next().compose(page -> {
                    long startNanos = System.nanoTime();
                    pages.accept(page);
                    return done
                            ? Future.<Void>succeededFuture()
                            : scan.nextTurn().andThen(turn -> fitIntoTurn(page.size(), System.nanoTime() - startNanos));
                })
                .onComplete(
                        turn -> {
                            if (done) {
                                all.complete(revision());
                            } else {
                                forEach(pages, all);
                            }
                        },
                        all::fail);
    }

    private void fitIntoTurn(int keys, long tookNanos) {
        long fitting = Math.max(FEW_KEYS, keys * TURN_NANOS / Math.max(1, tookNanos));
        request.setLimit(Math.min(request.getLimit(), fitting));
    }
}
