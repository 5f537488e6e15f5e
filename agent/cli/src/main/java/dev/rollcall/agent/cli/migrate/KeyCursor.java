package dev.rollcall.agent.cli.migrate;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.RangeScan;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.util.Collections;
import java.util.Iterator;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Reads the keys of a range at one revision, with one page in memory. */
final class KeyCursor {
    static final RangeRequest ALL = KeyRange.prefix(ByteString.EMPTY).request().build();

    private static final int PAGE_BYTES = 2 << 20;
    private static final int PAGE_KEYS_MAX = 10_000;
    /** A store counts the rest of the range for each page. So a long range is read in segments of this many pages. */
    private static final int SEGMENT_PAGES = 24;

    private static final int SEGMENT_KEYS_MAX = 50_000;

    private final EtcdStore store;
    private final RangeRequest.Builder request;
    private final ByteString end;
    private Iterator<KeyValue> page = Collections.emptyIterator();
    private boolean more = true;

    KeyCursor(EtcdStore store, RangeRequest range, long revision) {
        this.store = store;
        this.request = range.toBuilder().setRevision(revision).setLimit(4);
        this.end = range.getRangeEnd();
    }

    /** Returns null after the last key. */
    @Nullable
    KeyValue next() {
        while (!page.hasNext() && more) {
            long limit = request.getLimit();
            RangeRequest get = request.build();
            RangeResponse response = store.callUnless(
                    error -> limit > 1 && RangeScan.isTooLarge(error), EtcdMethod.RANGE, get, RangeResponse.parser());
            if (response == null) {
                request.setLimit(Math.max(1, limit / 8));
                continue;
            }
            int keys = response.getKvsCount();
            page = response.getKvsList().iterator();
            if (response.getMore() && keys > 0) {
                long fitting = (long) keys * PAGE_BYTES / response.getSerializedSize();
                request.setKey(KeyRange.after(response.getKvs(keys - 1).getKey()))
                        .setLimit(Math.max(1, Math.min(fitting, Math.min(PAGE_KEYS_MAX, keys * 4L))));
                if (!request.getKeysOnly() && response.getCount() > 2 * segmentKeys()) {
                    endSegment();
                }
            } else {
                more = !request.getRangeEnd().equals(end);
                request.setKey(request.getRangeEnd()).setRangeEnd(end);
            }
        }
        return page.hasNext() ? page.next() : null;
    }

    private long segmentKeys() {
        return Math.min(SEGMENT_PAGES * request.getLimit(), SEGMENT_KEYS_MAX);
    }

    /** Shortens the range of the request, unless the names of a segment are too large. */
    private void endSegment() {
        var names = request.clone().setKeysOnly(true).setLimit(segmentKeys());
        var segment = store.callUnless(RangeScan::isTooLarge, EtcdMethod.RANGE, names.build(), RangeResponse.parser());
        if (segment != null && segment.getMore() && segment.getKvsCount() > 0) {
            request.setRangeEnd(
                    KeyRange.after(segment.getKvs(segment.getKvsCount() - 1).getKey()));
        }
    }

    /** Passes each key of either cursor with its counterpart, which is null if the other lacks it. */
    static void join(KeyCursor first, KeyCursor second, BiConsumer<@Nullable KeyValue, @Nullable KeyValue> pairs) {
        var byBytes = ByteString.unsignedLexicographicalComparator();
        KeyValue a = first.next();
        KeyValue b = second.next();
        while (a != null || b != null) {
            int order = a == null ? 1 : b == null ? -1 : byBytes.compare(a.getKey(), b.getKey());
            pairs.accept(order <= 0 ? a : null, order >= 0 ? b : null);
            a = order <= 0 ? first.next() : a;
            b = order >= 0 ? second.next() : b;
        }
    }
}
