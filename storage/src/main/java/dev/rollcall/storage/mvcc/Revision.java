package dev.rollcall.storage.mvcc;

import dev.rollcall.storage.row.KvRow;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/**
 * One revision of one key in memory. Its value may be in the file only.
 *
 * <p>Created by the apply thread. Immutable except for the value, which {@link ValueCache} evicts and reloads, and
 * two flags for the cache.
 */
final class Revision {
    private static final VarHandle VALUE;
    private static final VarHandle STATE;
    private static final int REFERENCED = 1;
    private static final int SUPERSEDED = 2;
    private static final int FLAG_BITS = 2;

    static {
        try {
            VALUE = MethodHandles.lookup().findVarHandle(Revision.class, "value", byte[].class);
            STATE = MethodHandles.lookup().findVarHandle(Revision.class, "state", int.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private static final byte[] NO_VALUE = {};

    final KeyHistory owner;
    final long rowId;
    final long createRevision;
    final long version;
    final long lease;
    private volatile byte @Nullable [] value;

    /** The size of the value and two flags. Separate fields would make each revision 8 bytes larger. */
    private volatile int state;

    Revision(KeyHistory owner, long rowId, long createRevision, long version, long lease, byte[] value) {
        this.owner = owner;
        this.rowId = rowId;
        this.createRevision = createRevision;
        this.version = version;
        this.lease = lease;
        this.value = version == 0 ? NO_VALUE : value;
        this.state = value.length << FLAG_BITS;
    }

    /** A revision whose value stays in the file. */
    static Revision stored(KeyHistory owner, KvRow row) {
        Revision revision =
                new Revision(owner, row.rowId(), row.createRevision(), row.version(), row.lease(), row.value());
        if (!revision.tombstone()) {
            revision.evictValue();
        }
        return revision;
    }

    /** Size of the value, wherever it is. */
    int valueBytes() {
        return state >>> FLAG_BITS;
    }

    /** Whether the value was read since {@link ValueCache} last examined it. */
    boolean referenced() {
        return (state & REFERENCED) != 0;
    }

    void setReferenced(boolean referenced) {
        if (referenced != referenced()) {
            var unused = (int) STATE.getAndBitwiseXor(this, REFERENCED);
        }
    }

    /** Whether the key has a newer revision, so that compaction may delete this one. */
    boolean superseded() {
        return (state & SUPERSEDED) != 0;
    }

    void setSuperseded() {
        var unused = (int) STATE.getAndBitwiseOr(this, SUPERSEDED);
    }

    long main() {
        return rowId >>> KvRow.SUB_BITS;
    }

    boolean tombstone() {
        return version == 0;
    }

    /** The row for the state file. */
    KvRow row(byte[] rowValue) {
        int sub = (int) (rowId & ((1 << KvRow.SUB_BITS) - 1));
        return new KvRow(main(), sub, owner.key, createRevision, version, lease, tombstone(), rowValue);
    }

    byte @Nullable [] value() {
        return value;
    }

    /** Caches a loaded value. Returns false if another thread has already done so. */
    boolean cacheValue(byte[] loaded) {
        return VALUE.compareAndSet(this, null, loaded);
    }

    void evictValue() {
        value = null;
    }
}
