package dev.rollcall.agent.adapters.consul.txn;

import com.google.protobuf.ByteString;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An operation of a transaction.
 *
 * @param verbName the verb as requested, which may be unknown
 * @param flags unsigned number that belongs to the client
 * @param index the expected ModifyIndex
 */
public record Operation(String verbName, ByteString key, ByteString value, long flags, long index, String session) {

    /** What an operation does. */
    enum Verb {
        SET(true),
        CAS(true),
        LOCK(true),
        UNLOCK(true),
        DELETE(true),
        DELETE_CAS(true),
        DELETE_TREE(true),
        GET(false),
        GET_OR_EMPTY(false),
        GET_TREE(false),
        CHECK_INDEX(false),
        CHECK_SESSION(false),
        CHECK_NOT_EXISTS(false);

        private final boolean writes;
        private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');

        Verb(boolean writes) {
            this.writes = writes;
        }
    }

    /** Returns null for an unknown verb. */
    @Nullable
    Verb verb() {
        for (Verb verb : Verb.values()) {
            if (verb.text.equals(verbName)) {
                return verb;
            }
        }
        return null;
    }

    public boolean isWrite() {
        Verb verb = verb();
        return verb != null && verb.writes;
    }
}
