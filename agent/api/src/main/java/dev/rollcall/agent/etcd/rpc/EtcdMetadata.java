package dev.rollcall.agent.etcd.rpc;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.Caller;
import dev.rollcall.agent.grpc.ServerCall;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;

/** Reads the metadata that etcd's clients send. Source: etcd, {@code api/v3rpc/rpctypes/metadatafields.go}. */
final class EtcdMetadata {
    private static final AsciiString HAS_LEADER = AsciiString.cached(CallContext.REQUIRE_LEADER_KEY);
    static final AsciiString CLIENT_API_VERSION = AsciiString.cached("client-api-version");

    private EtcdMetadata() {}

    /**
     * The context of a call.
     *
     * @throws EtcdException if the client's API version is not UTF-8
     */
    static CallContext context(ServerCall call, Http2Headers headers) {
        CharSequence version = headers.get(CLIENT_API_VERSION);
        if (version != null && !isUtf8(version.toString())) {
            throw EtcdError.INVALID_CLIENT_API_VERSION.exception();
        }
        CharSequence leader = headers.get(HAS_LEADER);
        return new CallContext(
                Caller.ofGrpc(headers, call.remoteAddress(), call.commonName()),
                leader != null && AsciiString.contentEquals(leader, "true"),
                call.timeoutMs(),
                call::onClosed);
    }

    /** A header arrives as its bytes, one to a char. */
    private static boolean isUtf8(String header) {
        return header.chars().allMatch(c -> c < 0x80)
                || ByteString.copyFrom(header, StandardCharsets.ISO_8859_1).isValidUtf8();
    }
}
