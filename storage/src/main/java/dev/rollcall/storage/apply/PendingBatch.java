package dev.rollcall.storage.apply;

import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.RowChangeListener;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Collects changes for the state file since the last sealed batch. For a lease, alarm or member only the last change is
 * kept.
 */
final class PendingBatch implements RowChangeListener {
    private static final Comparator<AlarmRow> ALARM_ORDER =
            Comparator.comparingLong(AlarmRow::memberId).thenComparingInt(AlarmRow::type);

    private long firstIndex;
    private List<KvRow> rows = new ArrayList<>();
    private final TreeSet<Long> droppedRows = new TreeSet<>();
    private final TreeMap<Long, LeaseRow> leases = new TreeMap<>();
    private final TreeSet<Long> deletedLeases = new TreeSet<>();
    private final TreeSet<AlarmRow> alarms = new TreeSet<>(ALARM_ORDER);
    private final TreeSet<AlarmRow> deletedAlarms = new TreeSet<>(ALARM_ORDER);
    private final TreeMap<Long, MemberRow> members = new TreeMap<>();

    private final Map<String, AuthRow> auth = new TreeMap<>();

    PendingBatch(long firstIndex) {
        this.firstIndex = firstIndex;
    }

    @Override
    public void added(KvRow row) {
        rows.add(row);
    }

    @Override
    public void dropped(long rowId) {
        droppedRows.add(rowId);
    }

    void granted(LeaseRow lease) {
        leases.put(lease.id(), lease);
        deletedLeases.remove(lease.id());
    }

    void revoked(long leaseId) {
        leases.remove(leaseId);
        deletedLeases.add(leaseId);
    }

    void raised(AlarmRow alarm) {
        alarms.add(alarm);
        deletedAlarms.remove(alarm);
    }

    void cleared(AlarmRow alarm) {
        alarms.remove(alarm);
        deletedAlarms.add(alarm);
    }

    void member(MemberRow member) {
        members.put(member.id(), member);
    }

    void auth(AuthRow row) {
        auth.put(row.kind().code() + row.name(), row);
    }

    /** Returns all changes since the last call and starts a new batch. */
    StateBatch seal(StateMeta meta) {
        // Rows created and deleted within the batch are not written.
        if (!droppedRows.isEmpty()) {
            rows.removeIf(row -> droppedRows.contains(row.rowId()));
        }
        StateBatch batch = new StateBatch(
                firstIndex,
                meta,
                new StateBatch.Changes<>(List.copyOf(rows), longs(droppedRows)),
                new StateBatch.Changes<>(List.copyOf(leases.values()), longs(deletedLeases)),
                new StateBatch.Alarms(List.copyOf(alarms), List.copyOf(deletedAlarms)),
                List.copyOf(members.values()),
                List.copyOf(auth.values()));
        restart(meta.applied() + 1);
        return batch;
    }

    /** Drops all changes. The next batch begins at this entry. */
    void restart(long nextIndex) {
        firstIndex = nextIndex;
        rows = new ArrayList<>(); // a cleared list would keep the capacity of the largest batch
        droppedRows.clear();
        leases.clear();
        deletedLeases.clear();
        alarms.clear();
        deletedAlarms.clear();
        members.clear();
        auth.clear();
    }

    private static long[] longs(Set<Long> set) {
        return set.stream().mapToLong(Long::longValue).toArray();
    }
}
