package dev.rollcall.storage.row;

/**
 * One revision of one key, as stored in the state file.
 *
 * @param main revision of the request that created it
 * @param sub position within that request, from 0, below 2^20
 * @param key the key
 * @param createRevision 0 for a tombstone
 * @param version 0 for a tombstone
 * @param lease attached lease, 0 for none
 * @param tombstone whether the revision deletes the key
 * @param value the value; empty for a tombstone
 * @param crc {@link Checksum} of all other columns; detects damage and is compared between members
 */
public record KvRow(
        long main,
        int sub,
        byte[] key,
        long createRevision,
        long version,
        long lease,
        boolean tombstone,
        byte[] value,
        long crc) {
    public static final int SUB_BITS = 20;

    private static final byte[] NO_VALUE = {};

    /** Creates a row and computes its checksum. */
    public KvRow(
            long main,
            int sub,
            byte[] key,
            long createRevision,
            long version,
            long lease,
            boolean tombstone,
            byte[] value) {
        this(
                main,
                sub,
                key,
                createRevision,
                version,
                lease,
                tombstone,
                value,
                new Checksum()
                        .add(rowId(main, sub))
                        .add(createRevision)
                        .add(version)
                        .add(lease)
                        .add(tombstone ? 1 : 0)
                        .add(key)
                        .add(value)
                        .value());
    }

    /** A row for a revision without changes, because every revision has an event. It deletes the empty key, which no range contains. */
    public static KvRow placeholder(long revision) {
        return new KvRow(revision, 0, NO_VALUE, 0, 0, 0, true, NO_VALUE);
    }

    /** Row id. Rows sorted by id are in revision order. */
    public static long rowId(long main, int sub) {
        return main << SUB_BITS | sub;
    }

    public long rowId() {
        return rowId(main, sub);
    }

    /** Whether the checksum matches the columns. */
    public boolean isIntact() {
        return crc == computedCrc();
    }

    /** The checksum of the columns as they are. */
    public long computedCrc() {
        return new KvRow(main, sub, key, createRevision, version, lease, tombstone, value).crc;
    }
}
