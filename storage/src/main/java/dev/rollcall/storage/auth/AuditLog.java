package dev.rollcall.storage.auth;

import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.row.AuthRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The records of who has changed users, roles, tokens, invitations, hosts, members and authorities. The apply thread appends, and any thread reads. */
public final class AuditLog {
    /** Limit of the records that are not routine. The oldest is dropped. */
    public static final int RECORDS_MAX = 10_000;

    /** Limit of the routine records, so that the holder of a reusable invitation cannot displace the others. */
    static final int ROUTINE_MAX = 2_000;

    /** Longer names are cut. */
    private static final int TEXT_MAX = 200;

    private volatile List<AuditRecord> changes = List.of();
    private volatile List<AuditRecord> routine = List.of();
    private long sequence;

    /** Appends a record with the next sequence number, and returns the rows to write and to delete. */
    public List<AuthRow> append(AuditRecord.Builder record) {
        AuditRecord numbered = record.setSequence(++sequence)
                .setUser(cut(record.getUser()))
                .setSubject(cut(record.getSubject()))
                .setDetail(cut(record.getDetail()))
                .build();
        List<AuditRecord> kept = new ArrayList<>(numbered.getRoutine() ? routine : changes);
        kept.add(numbered);
        List<AuthRow> rows = kept.size() > (numbered.getRoutine() ? ROUTINE_MAX : RECORDS_MAX)
                ? List.of(AuthRows.of(numbered), AuthRows.deletion(AuthRows.of(kept.remove(0))))
                : List.of(AuthRows.of(numbered));
        if (numbered.getRoutine()) {
            routine = kept;
        } else {
            changes = kept;
        }
        return rows;
    }

    private static String cut(String text) {
        return text.codePointCount(0, text.length()) <= TEXT_MAX
                ? text
                : text.substring(0, text.offsetByCodePoints(0, TEXT_MAX)) + "..";
    }

    /** Returns all records, the newest first. */
    public List<AuditRecord> records() {
        return Stream.concat(changes.stream(), routine.stream())
                .sorted(Comparator.comparingLong(AuditRecord::getSequence).reversed())
                .toList();
    }

    void replace(List<AuditRecord> records) {
        List<AuditRecord> sorted = records.stream()
                .sorted(Comparator.comparingLong(AuditRecord::getSequence))
                .toList();
        changes = sorted.stream().filter(record -> !record.getRoutine()).toList();
        routine = sorted.stream().filter(AuditRecord::getRoutine).toList();
        sequence = sorted.isEmpty() ? 0 : sorted.get(sorted.size() - 1).getSequence();
    }
}
