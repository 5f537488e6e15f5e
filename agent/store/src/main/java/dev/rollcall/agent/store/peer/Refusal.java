package dev.rollcall.agent.store.peer;

import dev.rollcall.raft.driver.HandshakeResult;
import io.vertx.core.buffer.Buffer;

/**
 * Reason for which a peer refuses the handshake.
 *
 * @param kind whether the reason is permanent
 * @param why message for the operator
 */
public record Refusal(Kind kind, String why) {
    /** The codes are part of the wire format. */
    public enum Kind {
        /** A configuration error or a temporary condition: retry. */
        RETRYABLE(0),
        /** This member's id belongs to another data directory. Permanent. */
        OTHER_DIRECTORY(1),
        /** This member was removed from the cluster. Permanent. */
        REMOVED(2);

        private final int code;

        Kind(int code) {
            this.code = code;
        }

        private static Kind of(int code) {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            return RETRYABLE;
        }
    }

    static Refusal retryable(String why) {
        return new Refusal(Kind.RETRYABLE, why);
    }

    /** The refusal for a rejected handshake. */
    static Refusal of(HandshakeResult welcome) {
        Kind kind = switch (welcome.verdict()) {
            case OTHER_DIRECTORY -> Kind.OTHER_DIRECTORY;
            case REMOVED -> Kind.REMOVED;
            case REFUSED, WELCOME, BIND_FIRST -> Kind.RETRYABLE;
        };
        return new Refusal(kind, welcome.why());
    }

    byte[] encode() {
        return Buffer.buffer().appendByte((byte) kind.code).appendString(why).getBytes();
    }

    /** Reads what {@link #encode} wrote. */
    static Refusal decode(Buffer in) {
        return in.length() == 0
                ? retryable("no reason given")
                : new Refusal(Kind.of(in.getByte(0)), in.getString(1, in.length()));
    }
}
