package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.row.AuthRow;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The replicated auth store. Any thread may read {@link #state}, whose checks all see the same revision; only the apply
 * thread writes.
 */
public final class AuthTable {
    private volatile AuthState state = AuthState.EMPTY;
    private volatile AuthListener listener = AuthListener.NONE;

    /** Users, roles and settings after the last applied change. */
    public AuthState state() {
        return state;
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

    /** Replaces the content with that of another table, which must not be used afterwards. Apply thread. */
    public void adopt(AuthTable next) {
        listener.replaced();
        set(next.state);
    }

    public static AuthRow settings(AuthState state) {
        ByteBuffer data = ByteBuffer.allocate(1 + Long.BYTES)
                .put((byte) (state.enabled() ? 1 : 0))
                .putLong(state.revision())
                .flip();
        return new AuthRow(AuthRow.Kind.SETTINGS, "", ByteString.copyFrom(data));
    }

    public static AuthRow row(User user) {
        return new AuthRow(AuthRow.Kind.USER, user.getName().toStringUtf8(), user.toByteString());
    }

    public static AuthRow row(Role role) {
        return new AuthRow(AuthRow.Kind.ROLE, role.getName().toStringUtf8(), role.toByteString());
    }

    /**
     * Restores the state from the rows of a state file.
     *
     * @throws IllegalArgumentException if a row cannot be decoded
     */
    public void restore(List<AuthRow> rows) {
        boolean enabled = false;
        long revision = AuthState.EMPTY.revision();
        SortedMap<String, User> users = new TreeMap<>();
        SortedMap<String, Role> roles = new TreeMap<>();
        for (AuthRow row : rows) {
            ByteString data = row.data();
            if (data == null) {
                throw new IllegalArgumentException("auth row " + row.name() + " has no data");
            }
            try {
                switch (row.kind()) {
                    case SETTINGS -> {
                        ByteBuffer settings = data.asReadOnlyByteBuffer();
                        enabled = settings.get() != 0;
                        revision = settings.getLong();
                    }
                    case USER -> users.put(row.name(), User.parseFrom(data));
                    case ROLE -> roles.put(row.name(), Role.parseFrom(data));
                }
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalArgumentException("auth row " + row.name() + " cannot be decoded", e);
            }
        }
        state = new AuthState(enabled, revision, users, roles);
    }
}
