package dev.rollcall.storage.mvcc;

import com.google.protobuf.MessageLite;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.row.KvRow;
import java.util.List;

/**
 * A response whose keys and values are still in the store. It holds no resources; {@link KvStore#open} reads it.
 *
 * @param revision for the header
 * @param outline the response to a range, put, delete or transaction, without header, keys and the counts of ranges
 * @param ranges the keys of its operations, in their order
 */
public record DeferredResponse(long revision, MessageLite outline, List<Range> ranges) {
    /**
     * The result of a range, or the previous values of a put or delete.
     *
     * @param operation index among the ranges, puts and deletes of the response, in the order of their execution
     * @param endRow the first row that the operation does not see
     */
    public record Range(int operation, RangeRequest request, long endRow) {
        /** The newest revision that the operation sees completely. */
        long pinned() {
            return (endRow >>> KvRow.SUB_BITS) - 1;
        }
    }
}
