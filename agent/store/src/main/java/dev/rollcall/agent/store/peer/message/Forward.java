package dev.rollcall.agent.store.peer.message;

import dev.rollcall.storage.apply.Command;
import io.vertx.core.buffer.Buffer;

/**
 * A command forwarded to the leader.
 *
 * @param term term in which the receiver is expected to be leader; in any other term it refuses
 * @param command the command, with the request id for a refusal
 */
public record Forward(long term, Command command) {
    public byte[] encode() {
        byte[] bytes = command.encode();
        return Buffer.buffer(8 + bytes.length)
                .appendLong(term)
                .appendBytes(bytes)
                .getBytes();
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @throws IllegalArgumentException if the kind of command is unknown to this version
     */
    public static Forward decode(Buffer in) {
        return new Forward(in.getLong(0), Command.decode(in.getBytes(8, in.length())));
    }
}
