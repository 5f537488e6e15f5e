package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.row.KvRow;
import org.jspecify.annotations.Nullable;

/**
 * A view of one revision of one key in its page. Its value may be in the file only. The view keeps the whole page alive, so what
 * lasts holds a row id instead.
 */
record Revision(RevisionPage page, int slot) {
    static final int COLUMNS = 10;

    private static final int KEY_ID = 0;
    private static final int CREATE_REVISION = 1;
    private static final int VERSION = 2;
    private static final int LEASE = 3;
    private static final int VALUE_BYTES = 4;
    private static final int CHECKSUM = 5;
    private static final int PREVIOUS = 6;
    private static final int JUMP = 7;
    private static final int JUMP_LEVEL = 8;
    private static final int FORMER_LEASE = 9;

    /** Appends a row to an open page. {@link RevisionLog} explains the links to earlier rows. */
    static Revision append(
            RevisionPage page, KvRow row, int keyId, @Nullable Revision before, long jump, long jumpLevel) {
        int slot = page.size();
        page.columns.set(slot, KEY_ID, keyId);
        page.columns.set(slot, CREATE_REVISION, row.createRevision());
        page.columns.set(slot, VERSION, row.version());
        page.columns.set(slot, LEASE, row.lease());
        page.columns.set(slot, VALUE_BYTES, row.value().length);
        page.columns.set(slot, CHECKSUM, row.crc());
        page.columns.set(slot, PREVIOUS, before == null ? 0 : before.rowId());
        page.columns.set(slot, FORMER_LEASE, before == null || before.lease() == row.lease() ? 0 : before.lease());
        page.columns.set(slot, JUMP, jump);
        page.columns.set(slot, JUMP_LEVEL, jumpLevel);
        return page.append(row.rowId());
    }

    long rowId() {
        return page.rowId(slot);
    }

    long main() {
        return RevisionLog.revisionOf(rowId());
    }

    int keyId() {
        return (int) page.columns.get(slot, KEY_ID);
    }

    long createRevision() {
        return page.columns.get(slot, CREATE_REVISION);
    }

    long version() {
        return page.columns.get(slot, VERSION);
    }

    boolean tombstone() {
        return version() == 0;
    }

    long lease() {
        return page.columns.get(slot, LEASE);
    }

    /** See {@link RevisionEvents#formerLease}. */
    long formerLease() {
        return page.columns.get(slot, FORMER_LEASE);
    }

    /** Size of the value, wherever it is. */
    int valueBytes() {
        return (int) page.columns.get(slot, VALUE_BYTES);
    }

    /** As in the state file. */
    int checksum() {
        return (int) page.columns.get(slot, CHECKSUM);
    }

    long previous() {
        return page.columns.get(slot, PREVIOUS);
    }

    long jump() {
        return page.columns.get(slot, JUMP);
    }

    long jumpLevel() {
        return page.columns.get(slot, JUMP_LEVEL);
    }

    /** The next row of the key, or 0. Only the apply thread can rely on it. */
    long successor() {
        return page.successor(slot);
    }

    boolean superseded() {
        return successor() != 0;
    }

    ValueCache.@Nullable Entry cached() {
        return page.values.get(slot);
    }

    boolean replaceCached(ValueCache.@Nullable Entry expected, ValueCache.@Nullable Entry next) {
        return page.values.compareAndSet(slot, expected, next);
    }

    /** The row of the state file, with the checksum that it was written with. */
    KvRow row(byte[] key, byte[] value) {
        int sub = (int) (rowId() - RevisionLog.firstRow(main()));
        long crc = Integer.toUnsignedLong(checksum());
        return new KvRow(main(), sub, key, createRevision(), version(), lease(), tombstone(), value, crc);
    }
}
