package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads pages of a key range, with fewer keys if their values are too large. */
public final class RangeScan {
    private static final int FIRST_PAGE_KEYS = 256;
    private static final int MAX_PAGE_KEYS = 1_000;
    static final int PAGE_BYTES = 512 << 10;

    /** Many small values can be followed by large ones. Their page is in memory twice, as a message and parsed. */
    static final CallContext SEVERAL_KEYS = CallContext.INTERNAL.withMaxResponseBytes(
            (int) Math.max(2 * PAGE_BYTES, Math.min(HeapShares.ofThisProcess().listPageBytes(), 8 * PAGE_BYTES)));

    private final EtcdClient client;
    private final boolean omitsLargeValues;
    private final @Nullable RangeBatches batches;

    /** @param omitsLargeValues whether a value that is too large to receive is left empty, instead of failing the read */
    public RangeScan(EtcdClient client, boolean omitsLargeValues) {
        this(client, omitsLargeValues, null);
    }

    private RangeScan(EtcdClient client, boolean omitsLargeValues, @Nullable RangeBatches batches) {
        this.client = client;
        this.omitsLargeValues = omitsLargeValues;
        this.batches = batches;
    }

    /** Creates a reader for the mirrors of an agent. Lists that begin together share a request, and one that is cut off is continued. */
    public static RangeScan ofMirrors(EtcdClient client, RangeBatches batches) {
        return new RangeScan(client, true, batches);
    }

    /** Like {@link #page}, for the first one of a list. */
    Future<RangePage> firstPage(RangeRequest request) {
        return batches == null
                ? read(request)
                : batches.read(request, () -> read(request)).map(RangeScan::shortened);
    }

    /** Whether a response was refused because of its size, so that the same request would fail again. */
    public static boolean isTooLarge(Throwable cause) {
        return cause instanceof EtcdException error
                && error.code() == GrpcStatus.RESOURCE_EXHAUSTED
                && !EtcdError.TOO_MANY_REQUESTS.matches(error);
    }

    /**
     * Reads all keys of a range, and returns the revision at which they were read.
     *
     * @param serializable whether to read from one member without contacting the quorum
     */
    public Future<Long> all(KeyRange range, boolean serializable, Consumer<List<KeyValue>> pages) {
        return new RangePages(this, range, serializable, FIRST_PAGE_KEYS, MAX_PAGE_KEYS).forEach(pages);
    }

    /** Reads one page. It has fewer keys than the limit of the request if they are too large for the memory that is free. */
    public Future<RangeResponse> page(RangeRequest request) {
        return read(request).map(RangePage::keys);
    }

    /** Like {@link #page}. The pages of a mirror have the id of the store, unless they may be stale. */
    Future<RangePage> read(RangeRequest request) {
        CallContext context = request.getLimit() > 1 ? SEVERAL_KEYS : CallContext.INTERNAL;
        Future<RangePage> page = batches != null && !request.getSerializable()
                ? client.read(List.of(request), context).map(pages -> pages.get(0))
                : client.call(EtcdMethod.RANGE, request, RangeResponse.parser(), context)
                        .map(keys -> new RangePage(keys, 0));
        return page.map(RangeScan::shortened).recover(cause -> {
            if ((isTooLarge(cause) || EtcdError.TOO_MANY_REQUESTS.matches(cause)) && request.getLimit() > 1) {
                long fewer = Math.max(1, request.getLimit() / 4);
                return read(request.toBuilder().setLimit(fewer).build());
            }
            return omitsLargeValues && isTooLarge(cause) && !request.getKeysOnly()
                    ? read(request.toBuilder().setKeysOnly(true).build())
                    : Future.failedFuture(cause);
        });
    }

    /**
     * Completes when the event loop has served its sockets. Netty does not poll them while one task follows another, as the pages of
     * a store in this process do. A voter would not hear its peers until the end of a long list.
     */
    Future<Void> nextTurn() {
        return pause(1);
    }

    Future<Void> pause(long ms) {
        return client.vertx().timer(ms);
    }

    /** Drops the end of a page whose values were larger than expected, because its receiver makes further copies. */
    private static RangePage shortened(RangePage read) {
        RangeResponse page = read.keys();
        long bytes = 0;
        for (int keys = 0; keys < page.getKvsCount(); keys++) {
            bytes += page.getKvs(keys).getSerializedSize();
            if (keys > 0 && bytes > 2 * PAGE_BYTES) {
                return new RangePage(
                        page.toBuilder()
                                .clearKvs()
                                .addAllKvs(page.getKvsList().subList(0, keys))
                                .setMore(true)
                                .build(),
                        read.storeId());
            }
        }
        return read;
    }
}
