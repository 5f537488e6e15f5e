package dev.rollcall.storage.apply;

import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.List;

/**
 * Changes of one or more consecutive entries. Sealed by the apply thread and written by the state writer in one
 * transaction with {@code meta}. Immutable.
 *
 * @param firstIndex index of the first entry
 * @param meta position of the state after the last entry
 * @param rows new revisions, and rows deleted by compaction
 * @param leases new, changed and revoked leases
 * @param alarms raised and cleared alarms
 * @param members new and changed members; a removed member keeps a row
 * @param auth new, changed and deleted rows of the auth store
 */
public record StateBatch(
        long firstIndex,
        StateMeta meta,
        Changes<KvRow> rows,
        Changes<LeaseRow> leases,
        Alarms alarms,
        List<MemberRow> members,
        List<AuthRow> auth) {

    /**
     * Changes of one table.
     *
     * @param written new or changed rows
     * @param deleted ids of deleted rows
     */
    public record Changes<R>(List<R> written, long[] deleted) {
        /** Number of written and deleted rows. */
        public int size() {
            return written.size() + deleted.length;
        }
    }

    /** Changes of the alarms, which have no ids. */
    public record Alarms(List<AlarmRow> raised, List<AlarmRow> cleared) {}
}
