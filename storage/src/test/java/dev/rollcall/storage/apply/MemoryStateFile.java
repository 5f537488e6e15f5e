package dev.rollcall.storage.apply;

import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.ValueLoader;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A state file in memory that applies sealed batches. Any thread may read values. */
public final class MemoryStateFile implements ValueLoader {
    private final ConcurrentSkipListMap<Long, KvRow> rows = new ConcurrentSkipListMap<>();
    private final TreeMap<Long, LeaseRow> leases = new TreeMap<>();
    private final TreeMap<String, AlarmRow> alarms = new TreeMap<>();
    private final TreeMap<Long, MemberRow> members = new TreeMap<>();
    private final AtomicLong reads = new AtomicLong();
    private final TreeMap<String, AuthRow> auth = new TreeMap<>();
    private StateMeta meta = StateMeta.EMPTY;

    public void write(StateBatch batch) {
        if (batch.firstIndex() != meta.applied() + 1) {
            throw new IllegalStateException("batch from " + batch.firstIndex() + " after " + meta.applied());
        }
        for (KvRow row : batch.rows().written()) {
            if (rows.put(row.rowId(), row) != null) {
                throw new IllegalStateException("row " + row.rowId() + " is written twice");
            }
        }
        for (long row : batch.rows().deleted()) {
            rows.remove(row);
        }
        for (long lease : batch.leases().deleted()) {
            leases.remove(lease);
        }
        batch.leases().written().forEach(lease -> leases.put(lease.id(), lease));
        batch.alarms().cleared().forEach(alarm -> alarms.remove(alarm.toString()));
        batch.alarms().raised().forEach(alarm -> alarms.put(alarm.toString(), alarm));
        batch.members().forEach(member -> members.put(member.id(), member));
        for (AuthRow row : batch.auth()) {
            auth.remove(row.kind() + row.name());
            if (row.data() != null) {
                auth.put(row.kind() + row.name(), row);
            }
        }
        meta = batch.meta();
    }

    public MemoryStateFile copy() {
        MemoryStateFile copy = new MemoryStateFile();
        copy.rows.putAll(rows);
        copy.leases.putAll(leases);
        copy.alarms.putAll(alarms);
        copy.members.putAll(members);
        copy.auth.putAll(auth);
        copy.meta = meta;
        return copy;
    }

    public StateMeta meta() {
        return meta;
    }

    /** Ids of all rows. */
    public List<Long> rowIds() {
        return List.copyOf(rows.keySet());
    }

    /** Number of value reads. */
    public long reads() {
        return reads.get();
    }

    public StateImage image() {
        return new StateImage(
                meta,
                List.copyOf(leases.values()),
                List.copyOf(alarms.values()),
                List.copyOf(members.values()),
                List.copyOf(auth.values()),
                rows.values()::forEach);
    }

    @Override
    public byte @Nullable [] value(long rowId) {
        reads.incrementAndGet();
        KvRow row = rows.get(rowId);
        return row == null ? null : row.value();
    }
}
