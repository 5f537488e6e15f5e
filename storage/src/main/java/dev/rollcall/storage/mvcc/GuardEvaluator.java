package dev.rollcall.storage.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.Compare.CompareTarget;

/**
 * Evaluates the guards of a transaction. A guard over a range must hold for every key in it. A missing key has version,
 * revisions and lease 0, and no value, so a guard on its value never holds. Source: etcd v3.6,
 * {@code server/etcdserver/txn/txn.go}.
 */
final class GuardEvaluator {
    private GuardEvaluator() {}

    /** Whether the guard holds at this revision. A guard on a value may block on disk reads. */
    static boolean holds(KvContent store, Compare compare, long pinned) {
        boolean met = false;
        for (IndexedKey key : store.index.in(KeyInterval.of(compare.getKey(), compare.getRangeEnd()))) {
            Revision revision = store.log.liveBefore(key, RevisionLog.firstRow(pinned + 1));
            if (revision != null) {
                met = true;
                if (!satisfied(compare, order(store, compare, revision))) {
                    return false;
                }
            }
        }
        return met || (compare.getTarget() != CompareTarget.VALUE && satisfied(compare, order(compare, 0, 0, 0, 0)));
    }

    private static int order(KvContent store, Compare compare, Revision revision) {
        if (compare.getTarget() != CompareTarget.VALUE) {
            return order(compare, revision.version(), revision.createRevision(), revision.main(), revision.lease());
        }
        byte[] value = store.values.get(revision);
        // Null only if the pinned revision was compacted meanwhile; the caller detects that and retries.
        ByteString here = value == null ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(value);
        return ByteString.unsignedLexicographicalComparator().compare(here, compare.getValue());
    }

    private static int order(Compare compare, long version, long create, long mod, long lease) {
        return switch (compare.getTarget()) {
            case VERSION -> Long.compare(version, compare.getVersion());
            case CREATE -> Long.compare(create, compare.getCreateRevision());
            case MOD -> Long.compare(mod, compare.getModRevision());
            case LEASE -> Long.compare(lease, compare.getLease());
            default -> 0;
        };
    }

    private static boolean satisfied(Compare compare, int order) {
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            default -> true;
        };
    }
}
