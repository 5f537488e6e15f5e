package dev.rollcall.storage.apply;

import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.mvcc.RangeUsage.Size;
import dev.rollcall.storage.row.KvRow;
import java.util.function.Consumer;

/**
 * Stops a member whose index outgrows its heap, where it would otherwise collect garbage without end. Such an index comes
 * from a member with more memory. The real free memory decides, so an index above its quota still opens if it fits.
 */
final class IndexGuard {
    private static final long CHECK_INTERVAL_BYTES = 1 << 20;

    private final StateLimits limits;
    private long checkedBytes;
    private long loadedBytes;
    private long leasedKeys;
    private boolean full;

    IndexGuard(StateLimits limits) {
        this.limits = limits;
    }

    /** Loads the rows of a state file, with space for its leases. Rows that do not fit are only counted, for the error. */
    void load(StateImage image, Consumer<KvRow> index) {
        image.forEachRow(row -> {
            boolean firstOfKey =
                    row.version() == 1 || row.main() <= image.meta().compactFinished();
            loadedBytes += Size.ofRevision(row.key().length, 0, firstOfKey).indexBytes();
            if (row.tombstone()) {
                leasedKeys = Math.max(0, leasedKeys - 1);
            } else if (firstOfKey && row.lease() != 0) {
                leasedKeys++;
            }
            full = full || (isCheckDue(loadedBytes) && !limits.hasFreeHeap().test(0));
            if (!full) {
                index.accept(row);
            }
        });
        long leaseBytes = (long) image.leases().size() * LeaseTable.LEASE_BYTES + leasedKeys * LeaseTable.KEY_BYTES;
        boolean large = loadedBytes + leaseBytes > CHECK_INTERVAL_BYTES;
        // The estimates for leases are upper bounds, which must not refuse a store that fits.
        if (full || (large && !limits.hasFreeHeap().test(leaseBytes * 2 / 3))) {
            throw new IndexTooLargeException(loadedBytes + leaseBytes);
        }
    }

    /** Checks an index that grows by log entries. Deletions alone can take it to one and a half times its quota. */
    void check(long indexBytes) {
        if (indexBytes / 3 * 2 > limits.indexQuotaBytes()
                && isCheckDue(indexBytes)
                && !limits.hasFreeHeap().test(0)) {
            throw new IndexTooLargeException(indexBytes);
        }
    }

    private boolean isCheckDue(long indexBytes) {
        if (Math.abs(indexBytes - checkedBytes) < CHECK_INTERVAL_BYTES) {
            return false;
        }
        checkedBytes = indexBytes;
        return true;
    }
}
