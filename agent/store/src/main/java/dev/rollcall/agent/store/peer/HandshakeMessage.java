package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.store.peer.message.StreamKind;
import dev.rollcall.raft.driver.DirectoryId;
import dev.rollcall.raft.driver.HandshakeIdentity;
import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The handshake message that both sides send first. The receiver refuses members of other clusters, members that
 * connect to a reused address by mistake, and members that have lost their data directory.
 *
 * @param sender sender, receiver and cluster
 * @param stream code of the stream's {@link StreamKind}
 * @param urls peer URLs of the sender, for a receiver that does not know them; may be empty
 * @param commands highest code of the commands that the sender can apply. Members of 0.5.0 wait for it before they propose the
 *     first user or token
 */
public record HandshakeMessage(HandshakeIdentity sender, int stream, List<HttpUrl> urls, int commands) {
    static final int FORMAT = 2;
    private static final int MAGIC = 0x52434C31; // "RCL1"
    private static final int FIXED_BYTES = 4 + 1 + 8 + 8 + 8 + 16 + 1;
    private static final int MAX_URLS = 16;

    long from() {
        return sender.member();
    }

    byte[] encode() {
        Buffer out = Buffer.buffer(FIXED_BYTES + 64)
                .appendInt(MAGIC)
                .appendByte((byte) sender.format())
                .appendLong(sender.cluster())
                .appendLong(sender.member())
                .appendLong(sender.to())
                .appendLong(sender.directory().high())
                .appendLong(sender.directory().low())
                .appendByte((byte) stream);
        List<HttpUrl> sent = urls.subList(0, Math.min(MAX_URLS, urls.size()));
        PayloadReader.appendStrings(out, sent.stream().map(HttpUrl::toString).toList());
        return out.appendInt(commands).getBytes();
    }

    /** @throws IllegalArgumentException if this is not a handshake message */
    static HandshakeMessage decode(Buffer in) {
        if (in.length() < FIXED_BYTES || in.getInt(0) != MAGIC) {
            throw new IllegalArgumentException("not a peer connection: invalid handshake");
        }
        DirectoryId directory = new DirectoryId(in.getLong(29), in.getLong(37));
        var sender = new HandshakeIdentity(in.getByte(4), in.getLong(5), in.getLong(13), in.getLong(21), directory);
        // Only this format has the URLs. The handshake refuses other formats later, with a reason.
        if (sender.format() != FORMAT) {
            return new HandshakeMessage(sender, in.getByte(45), List.of(), 0);
        }
        PayloadReader rest = new PayloadReader(in, FIXED_BYTES);
        List<HttpUrl> urls = urls(rest.readStrings());
        return new HandshakeMessage(sender, in.getByte(45), urls, rest.readInt());
    }

    private static List<HttpUrl> urls(List<String> texts) {
        if (texts.size() > MAX_URLS) {
            throw new IllegalArgumentException("handshake with " + texts.size() + " URLs, the limit is " + MAX_URLS);
        }
        List<HttpUrl> urls = new ArrayList<>();
        for (String text : texts) {
            HttpUrl url = HttpUrl.of(text);
            if (url.port() == 0) {
                throw new IllegalArgumentException("handshake with a URL without a port: " + text);
            }
            urls.add(url);
        }
        return urls;
    }
}
