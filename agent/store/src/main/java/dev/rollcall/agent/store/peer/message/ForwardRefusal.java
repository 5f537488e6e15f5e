package dev.rollcall.agent.store.peer.message;

import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.buffer.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * Refusal of a forwarded command, which was certainly not proposed.
 *
 * @param requestId id of the command
 * @param term term for which it was forwarded, to tell this attempt from later ones
 * @param code gRPC status code for the client; 0 if the command may be given to a leader again
 * @param text error message for the client
 */
public record ForwardRefusal(long requestId, long term, int code, String text) {
    /**
     * Creates a refusal.
     *
     * @param error error for the client; null if the command may be given to a leader again
     */
    public static ForwardRefusal of(long requestId, long term, @Nullable EtcdException error) {
        return error == null
                ? new ForwardRefusal(requestId, term, 0, "")
                : new ForwardRefusal(requestId, term, error.code(), error.text());
    }

    /** The error for the client; null if the command may be given to a leader again. */
    public @Nullable EtcdException error() {
        return code == 0 ? null : new EtcdException(code, text);
    }

    public byte[] encode() {
        return Buffer.buffer(20 + text.length())
                .appendLong(requestId)
                .appendLong(term)
                .appendInt(code)
                .appendString(text)
                .getBytes();
    }

    /** Reads what {@link #encode} wrote. */
    public static ForwardRefusal decode(Buffer in) {
        return new ForwardRefusal(in.getLong(0), in.getLong(8), in.getInt(16), in.getString(20, in.length()));
    }
}
