package dev.rollcall.agent.transport.call;

import dev.rollcall.agent.transport.tls.CertificateNames;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Who makes a request. Beside {@link BasicCredentials}, this is the only class that reads credentials from requests. It decides whether the name in the
 * connection's certificate counts. The store verifies both.
 *
 * @param address where the request comes from, for logs
 * @param token null if the request has none
 * @param commonName common name of the client's certificate if it was verified and counts, otherwise null
 */
public record Caller(
        Kind kind,
        String address,
        @Nullable String token,
        @Nullable String commonName) {
    /** This process itself. */
    public static final Caller AGENT = new Caller(Kind.AGENT, "this agent", null, null);

    private static final AsciiString TOKEN = AsciiString.cached(CallContext.TOKEN_KEY);
    private static final AsciiString FORWARDED = AsciiString.cached(CallContext.FORWARDED_KEY);
    private static final String BEARER = "Bearer ";
    /** Browsers cannot set the Authorization header of a WebSocket, so they send the token as a second protocol. */
    private static final String BEARER_PROTOCOL = "Bearer,";

    /** Who has sent the request. */
    public enum Kind {
        /** This process. */
        AGENT,
        /** A client of this process. */
        CLIENT,
        /** Another agent, for its client. Its certificate does not count, as for etcd's gateway. */
        FORWARDED
    }

    /**
     * Returns the caller of a gRPC call. Source: etcd, {@code api/v3rpc/rpctypes/metadatafields.go}.
     *
     * @param commonName of the connection's verified certificate; null without one
     */
    public static Caller ofGrpc(Http2Headers headers, String address, @Nullable String commonName) {
        CharSequence token = headers.get(TOKEN);
        String text = withoutScheme(token == null ? headers.get(HttpHeaders.AUTHORIZATION) : token);
        return headers.contains(FORWARDED)
                ? new Caller(Kind.FORWARDED, address, text, null)
                : new Caller(Kind.CLIENT, address, text, commonName);
    }

    /**
     * Returns the caller of an HTTP request. A certificate does not count, as in etcd. Sources: grpc-gateway, {@code
     * runtime/context.go}, and grpc-websocket-proxy.
     */
    public static Caller ofHttp(HttpServerRequest request) {
        String protocols = request.getHeader("Sec-WebSocket-Protocol");
        if (protocols != null && protocols.startsWith(BEARER_PROTOCOL)) {
            return of(request, protocols.substring(BEARER_PROTOCOL.length()).trim());
        }
        String token = request.getHeader("Grpc-Metadata-" + CallContext.TOKEN_KEY);
        return of(request, withoutScheme(token == null ? request.getHeader(HttpHeaders.AUTHORIZATION) : token));
    }

    /** Returns the caller of a request to Consul's API. The order is that of Consul, which ignores other schemes. */
    public static Caller ofConsul(HttpServerRequest request) {
        String token = request.getParam("token", "");
        token = token.isEmpty() ? request.getHeader("X-Consul-Token") : token;
        if (token != null && !token.isEmpty()) {
            return of(request, token);
        }
        String header = request.getHeader(HttpHeaders.AUTHORIZATION);
        boolean bearer = header != null && header.startsWith(BEARER);
        return of(request, bearer ? header.substring(BEARER.length()).strip() : null);
    }

    /**
     * Returns the caller of a request to discovery or to Consul's keys, where a certificate counts.
     *
     * @param userNames whether the common name of a certificate is the name of a user
     */
    public static Caller ofDiscovery(HttpServerRequest request, boolean userNames) {
        String token = ofConsul(request).token();
        String header = request.getHeader(HttpHeaders.AUTHORIZATION);
        if (token == null && header != null && !header.isEmpty()) {
            // etcd's form has no scheme. Other schemes belong to a proxy.
            boolean bearer = header.regionMatches(true, 0, BEARER, 0, BEARER.length());
            token = bearer ? header.substring(BEARER.length()).strip() : header.indexOf(' ') < 0 ? header : null;
        }
        SSLSession session = userNames && token == null ? request.sslSession() : null;
        String name = session == null ? null : CertificateNames.ofPeer(session);
        return new Caller(Kind.CLIENT, String.valueOf(request.remoteAddress()), token, name);
    }

    /** Whether the caller has a token or a certificate that counts. */
    public boolean hasCredentials() {
        return token != null || commonName != null;
    }

    private static Caller of(HttpServerRequest request, @Nullable String token) {
        return new Caller(Kind.CLIENT, String.valueOf(request.remoteAddress()), token, null);
    }

    private static @Nullable String withoutScheme(@Nullable CharSequence token) {
        String text = token == null ? null : token.toString();
        return text != null && text.startsWith(BEARER) ? text.substring(BEARER.length()) : text;
    }

    /** Returns this caller with another token; null for none. */
    public Caller withToken(@Nullable String other) {
        return new Caller(kind, address, other, commonName);
    }

    /** Returns the address. The token must not appear in logs. */
    @Override
    public String toString() {
        return address;
    }
}
