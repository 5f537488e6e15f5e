package dev.rollcall.storage.row;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A stored part of the auth store.
 *
 * @param kind what the row contains
 * @param name identifies the row within its kind; empty for the settings and the roster
 * @param data encoded content; null if the row is to be deleted
 */
public record AuthRow(Kind kind, String name, @Nullable ByteString data) {
    /** Content of a row. */
    public enum Kind {
        /** Whether authentication is enabled (1 byte) and the auth revision (8 bytes). */
        SETTINGS(0),
        /** A {@code User}. */
        USER(1),
        /** A {@code Role}. */
        ROLE(2),
        /** An {@code AuthorityRecord}, by its number. */
        AUTHORITY(3),
        /** An {@code Invitation}, by its id. */
        INVITATION(4),
        /** An {@code Enrollment}, by its fingerprint. */
        ENROLLMENT(5),
        /** A {@code Revocation}, by its fingerprint. */
        REVOCATION(6),
        /** The version of the authorities and the voters' keys (8 bytes). */
        ROSTER(7),
        /** An {@code AuditRecord}, by its sequence number. */
        AUDIT(8);

        private final int code;

        Kind(int code) {
            this.code = code;
        }

        /** Part of the file format. */
        public int code() {
            return code;
        }

        /**
         * The kind with this code.
         *
         * @throws IllegalArgumentException if there is none
         */
        public static Kind of(int code) {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new IllegalArgumentException("unknown kind " + code + " in the auth table");
        }
    }
}
