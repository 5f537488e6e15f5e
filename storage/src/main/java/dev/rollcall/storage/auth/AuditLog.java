package dev.rollcall.storage.auth;

import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.row.AuthRow;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/** The records of who has changed users, roles, tokens, invitations, hosts, members and authorities. Thread-safe. */
public final class AuditLog {
    /** Limit of the records that are not routine. The oldest is dropped. */
    public static final int RECORDS_MAX = 10_000;

    /** Limit of the routine records, so that the holder of a reusable invitation cannot displace the others. */
    static final int ROUTINE_MAX = 2_000;

    /** Longer names are cut. */
    private static final int TEXT_MAX = 200;

    private final Deque<AuditRecord> changes = new ArrayDeque<>();
    private final Deque<AuditRecord> routine = new ArrayDeque<>();
    private long sequence;

    /** Appends a record with the next sequence number, and returns the rows to write and to delete. */
    public synchronized List<AuthRow> append(AuditRecord.Builder record) {
        AuditRecord numbered = record.setSequence(++sequence)
                .setUser(cut(record.getUser()))
                .setSubject(cut(record.getSubject()))
                .setDetail(cut(record.getDetail()))
                .build();
        Deque<AuditRecord> kept = numbered.getRoutine() ? routine : changes;
        kept.add(numbered);
        return kept.size() > (numbered.getRoutine() ? ROUTINE_MAX : RECORDS_MAX)
                ? List.of(AuthRows.of(numbered), AuthRows.deletion(AuthRows.of(kept.remove())))
                : List.of(AuthRows.of(numbered));
    }

    private static String cut(String text) {
        return text.codePointCount(0, text.length()) <= TEXT_MAX
                ? text
                : text.substring(0, text.offsetByCodePoints(0, TEXT_MAX)) + "..";
    }

    /** Returns all records, the newest first. */
    public synchronized List<AuditRecord> records() {
        return Stream.concat(changes.stream(), routine.stream())
                .sorted(Comparator.comparingLong(AuditRecord::getSequence).reversed())
                .toList();
    }

    synchronized void replace(List<AuditRecord> records) {
        changes.clear();
        routine.clear();
        sequence = 0;
        records.stream()
                .sorted(Comparator.comparingLong(AuditRecord::getSequence))
                .forEach(record -> {
                    (record.getRoutine() ? routine : changes).add(record);
                    sequence = record.getSequence();
                });
    }
}
