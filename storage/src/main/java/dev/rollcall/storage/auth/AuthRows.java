package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.api.AuthorityRecord;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.Revocation;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.row.AuthRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Converts between the records of the auth store and their rows. */
public final class AuthRows {
    private AuthRows() {}

    public static AuthRow settings(boolean enabled, long revision) {
        ByteBuffer data = ByteBuffer.allocate(1 + Long.BYTES)
                .put((byte) (enabled ? 1 : 0))
                .putLong(revision)
                .flip();
        return new AuthRow(AuthRow.Kind.SETTINGS, "", ByteString.copyFrom(data));
    }

    public static AuthRow roster(long version) {
        ByteBuffer data = ByteBuffer.allocate(Long.BYTES).putLong(version).flip();
        return new AuthRow(AuthRow.Kind.ROSTER, "", ByteString.copyFrom(data));
    }

    public static AuthRow of(User user) {
        return new AuthRow(AuthRow.Kind.USER, user.getName().toStringUtf8(), user.toByteString());
    }

    public static AuthRow of(Role role) {
        return new AuthRow(AuthRow.Kind.ROLE, role.getName().toStringUtf8(), role.toByteString());
    }

    public static AuthRow of(AuthorityRecord authority) {
        return new AuthRow(AuthRow.Kind.AUTHORITY, Integer.toString(authority.getNumber()), authority.toByteString());
    }

    public static AuthRow of(Invitation invitation) {
        return new AuthRow(AuthRow.Kind.INVITATION, invitation.getId(), invitation.toByteString());
    }

    public static AuthRow of(Enrollment enrollment) {
        return new AuthRow(AuthRow.Kind.ENROLLMENT, enrollment.getFingerprint(), enrollment.toByteString());
    }

    public static AuthRow of(Revocation revocation) {
        return new AuthRow(AuthRow.Kind.REVOCATION, revocation.getFingerprint(), revocation.toByteString());
    }

    public static AuthRow of(AuditRecord record) {
        return new AuthRow(AuthRow.Kind.AUDIT, Long.toString(record.getSequence()), record.toByteString());
    }

    public static AuthRow deletion(AuthRow.Kind kind, String name) {
        return new AuthRow(kind, name, null);
    }

    public static AuthRow deletion(AuthRow row) {
        return deletion(row.kind(), row.name());
    }

    /** Returns the deletions of an enrollment, and of the users and roles that end with it. */
    public static List<AuthRow> deletions(Enrollment ended) {
        List<AuthRow> rows = new ArrayList<>(List.of(deletion(AuthRow.Kind.ENROLLMENT, ended.getFingerprint())));
        ended.getUsersList().forEach(user -> rows.add(deletion(AuthRow.Kind.USER, user)));
        ended.getRolesList().forEach(role -> rows.add(deletion(AuthRow.Kind.ROLE, role)));
        return rows;
    }

    /** Returns the records of one kind after these rows are written or deleted; the same map if none has that kind. */
    static <T> SortedMap<String, T> apply(
            SortedMap<String, T> records, List<AuthRow> rows, AuthRow.Kind kind, Parser<T> parser)
            throws InvalidProtocolBufferException {
        if (rows.stream().noneMatch(row -> row.kind() == kind)) {
            return records;
        }
        SortedMap<String, T> next = new TreeMap<>(records);
        for (AuthRow row : rows) {
            ByteString data = row.data();
            if (row.kind() == kind && data == null) {
                next.remove(row.name());
            } else if (row.kind() == kind) {
                next.put(row.name(), parser.parseFrom(data));
            }
        }
        return Collections.unmodifiableSortedMap(next);
    }
}
