package dev.rollcall.agent.store.peer;

import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.buffer.Buffer;
import java.util.List;

/**
 * Peer URLs of a member, forwarded to the other peers while the member list has older ones. Two members whose URLs have
 * both changed find each other through a third one.
 *
 * @param member id of the member
 * @param urls its peer URLs, from its handshake
 */
public record PeerLocation(long member, List<HttpUrl> urls) {
    byte[] encode() {
        Buffer out = Buffer.buffer().appendLong(member);
        PayloadReader.appendStrings(out, urls.stream().map(HttpUrl::toString).toList());
        return out.getBytes();
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @throws IllegalArgumentException if the data is invalid
     */
    static PeerLocation decode(Buffer bytes) {
        PayloadReader in = new PayloadReader(bytes, 0);
        return new PeerLocation(
                in.readLong(), in.readStrings().stream().map(HttpUrl::of).toList());
    }
}
