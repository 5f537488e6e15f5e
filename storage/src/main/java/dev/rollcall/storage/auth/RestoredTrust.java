package dev.rollcall.storage.auth;

import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.row.AuthRow;
import java.util.ArrayList;
import java.util.List;

/**
 * Adapts the auth store in the snapshot of a cluster with an authority to a restore. Invitations end, because their uses since the
 * snapshot are unknown. The restored cluster has one member, so the other voters have to join again.
 *
 * @param rows to write or delete, in this order
 * @param keepsNewer whether the revocations, authorities and audit records of a replaced store are among them
 */
public record RestoredTrust(List<AuthRow> rows, boolean keepsNewer) {
    /**
     * @param replaced the rows of the latest store in the data directory; empty if there is none
     * @param voter name of the member that is restored
     */
    public static RestoredTrust of(List<AuthRow> snapshot, List<AuthRow> replaced, String voter, long nowMs) {
        TrustState saved = AuthState.EMPTY.with(snapshot).trust();
        TrustState newer = AuthState.EMPTY.with(replaced).trust();
        if (!saved.hasAuthority()) {
            return new RestoredTrust(List.of(), false);
        }
        boolean keepsNewer = newer.hasAuthority()
                && newer.current().getCluster() == saved.current().getCluster();
        List<AuthRow> rows = new ArrayList<>(deletions(snapshot, AuthRow.Kind.INVITATION));
        List<AuthRow> audited = keepsNewer && lastRecord(replaced) > lastRecord(snapshot) ? replaced : snapshot;
        rows.addAll(deletions(snapshot, AuthRow.Kind.AUDIT));
        rows.addAll(only(audited, AuthRow.Kind.AUDIT));
        if (keepsNewer) {
            rows.addAll(only(replaced, AuthRow.Kind.REVOCATION));
            long last = lastRecord(snapshot);
            List<AuditRecord> later = log(replaced).records().stream()
                    .filter(record -> record.getSequence() > last)
                    .toList();
            rows.addAll(
                    new LaterRestrictions(AuthState.EMPTY.with(snapshot), AuthState.EMPTY.with(replaced)).rows(later));
        }
        if (keepsNewer && newer.version() > saved.version()) {
            rows.addAll(deletions(snapshot, AuthRow.Kind.AUTHORITY));
            rows.addAll(only(replaced, AuthRow.Kind.AUTHORITY));
        }
        for (Enrollment each : saved.enrollments().values()) {
            boolean otherVoter =
                    each.getKind() == HolderKind.VOTER && !each.getName().equals(voter);
            if (otherVoter || (keepsNewer && newer.revocations().containsKey(each.getFingerprint()))) {
                rows.addAll(AuthRows.deletions(each));
            } else {
                // Its agent may have restarted since the snapshot, and is no second process.
                rows.add(AuthRows.of(each.toBuilder()
                        .setHolding(each.getHolding().toBuilder().clearRun())
                        .build()));
            }
        }
        rows.add(AuthRows.roster(Math.max(saved.version(), keepsNewer ? newer.version() : 0) + 1));
        rows.addAll(log(audited)
                .append(AuditRecord.newBuilder()
                        .setTimeMs(nowMs)
                        .setAction("store.restore")
                        .setSubject(voter)));
        return new RestoredTrust(rows, keepsNewer);
    }

    private static AuditLog log(List<AuthRow> rows) {
        AuthTable table = new AuthTable();
        table.restore(rows);
        return table.audit();
    }

    private static long lastRecord(List<AuthRow> rows) {
        return log(rows).records().stream()
                .mapToLong(AuditRecord::getSequence)
                .max()
                .orElse(0);
    }

    private static List<AuthRow> only(List<AuthRow> rows, AuthRow.Kind kind) {
        return rows.stream().filter(row -> row.kind() == kind).toList();
    }

    private static List<AuthRow> deletions(List<AuthRow> rows, AuthRow.Kind kind) {
        return only(rows, kind).stream().map(AuthRows::deletion).toList();
    }
}
