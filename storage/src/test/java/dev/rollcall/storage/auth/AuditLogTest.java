package dev.rollcall.storage.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.row.AuthRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AuditLogTest {
    private final AuditLog log = new AuditLog();
    private final Map<String, AuthRow> stored = new HashMap<>();

    private void append(String subject, boolean routine) {
        for (AuthRow row :
                log.append(AuditRecord.newBuilder().setSubject(subject).setRoutine(routine))) {
            stored.compute(row.name(), (name, old) -> row.data() == null ? null : row);
        }
    }

    @Test
    void dropsTheOldestButNoChangeForRoutineRecords() {
        IntStream.rangeClosed(0, AuditLog.RECORDS_MAX).forEach(i -> append("change " + i, false));
        IntStream.range(0, 2 * AuditLog.RECORDS_MAX).forEach(i -> append("x".repeat(1_000), true));

        List<AuditRecord> kept = log.records();
        assertEquals(AuditLog.RECORDS_MAX + AuditLog.ROUTINE_MAX, kept.size());
        assertEquals("change 1", kept.get(kept.size() - 1).getSubject());
        assertEquals("x".repeat(200) + "..", kept.get(0).getSubject());
        AuthTable restarted = new AuthTable();
        restarted.restore(List.copyOf(stored.values()));
        assertEquals(kept, restarted.audit().records());
    }
}
