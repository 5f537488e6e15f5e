package dev.rollcall.agent.etcd.rpc;

import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.grpc.ServerCall;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Reads the metadata that etcd's clients send. Source: etcd, {@code api/v3rpc/rpctypes/metadatafields.go}. */
final class EtcdMetadata {
    private static final AsciiString HAS_LEADER = AsciiString.cached(CallContext.REQUIRE_LEADER_KEY);
    private static final AsciiString TOKEN = AsciiString.cached(CallContext.TOKEN_KEY);
    private static final AsciiString FORWARDED = AsciiString.cached(CallContext.FORWARDED_KEY);
    private static final AsciiString AUTHORIZATION = AsciiString.cached("authorization");
    static final AsciiString CLIENT_API_VERSION = AsciiString.cached("client-api-version");
    private static final String BEARER = "Bearer ";

    private EtcdMetadata() {}

    /**
     * The context of a call.
     *
     * @throws EtcdException if the client's API version is not UTF-8
     */
    static CallContext context(ServerCall call, Http2Headers headers) {
        CharSequence version = headers.get(CLIENT_API_VERSION);
        if (version != null) {
            checkApiVersion(version.toString());
        }
        CharSequence leader = headers.get(HAS_LEADER);
        boolean forwarded = headers.contains(FORWARDED);
        return new CallContext(
                leader != null && AsciiString.contentEquals(leader, "true"),
                token(headers),
                call.timeoutMs(),
                call.remoteAddress(),
                forwarded ? null : call.commonName(),
                forwarded,
                call::onClosed);
    }

    private static @Nullable String token(Http2Headers headers) {
        CharSequence token = headers.get(TOKEN);
        if (token == null) {
            token = headers.get(AUTHORIZATION);
        }
        if (token == null) {
            return null;
        }
        String text = token.toString();
        return text.startsWith(BEARER) ? text.substring(BEARER.length()) : text;
    }

    private static void checkApiVersion(String version) {
        if (version.chars().allMatch(c -> c < 0x80)) {
            return;
        }
        try {
            // A header arrives as its bytes, one to a char.
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(version.getBytes(StandardCharsets.ISO_8859_1)));
        } catch (CharacterCodingException e) {
            throw EtcdError.INVALID_CLIENT_API_VERSION.exception();
        }
    }
}
