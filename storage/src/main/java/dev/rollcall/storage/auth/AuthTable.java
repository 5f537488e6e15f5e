package dev.rollcall.storage.auth;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.row.AuthRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The replicated auth store. Any thread may read {@link #state}, whose checks all see the same revision; only the apply
 * thread writes.
 */
public final class AuthTable {
    private final AuditLog audit = new AuditLog();
    private volatile AuthState state = AuthState.EMPTY;
    private volatile AuthListener listener = AuthListener.NONE;

    /** Users, roles and settings after the last applied change. */
    public AuthState state() {
        return state;
    }

    public AuditLog audit() {
        return audit;
    }

    /** Sets the only listener. Before the member starts to apply entries. */
    public void listen(AuthListener events) {
        listener = events;
    }

    /** The listener, for events that change no state. */
    public AuthListener listener() {
        return listener;
    }

    /** Replaces the state. Apply thread. */
    public void set(AuthState next) {
        state = next;
        listener.changed();
    }

    /** Replaces the state with one that takes no right away, so that open streams need no check. Apply thread. */
    public void extend(AuthState next) {
        state = next;
    }

    /** Replaces the content with that of another table, which must not be used afterwards. Apply thread. */
    public void adopt(AuthTable next) {
        listener.replaced();
        audit.replace(next.audit.records());
        set(next.state);
    }

    /**
     * Restores the state from the rows of a state file.
     *
     * @throws IllegalArgumentException if a row cannot be decoded
     */
    public void restore(List<AuthRow> rows) {
        state = AuthState.EMPTY.with(rows);
        List<AuditRecord> records = new ArrayList<>();
        for (AuthRow row : rows) {
            try {
                if (row.kind() == AuthRow.Kind.AUDIT) {
                    records.add(AuditRecord.parseFrom(Objects.requireNonNull(row.data())));
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalArgumentException("audit record " + row.name() + " cannot be decoded", e);
            }
        }
        audit.replace(records);
    }
}
