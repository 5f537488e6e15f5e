package dev.rollcall.agent.transport.call;

import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.RelayHeaders;
import dev.rollcall.storage.api.UserNames;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Who makes a request. Beside {@link BasicCredentials}, this is the only class that reads credentials from requests. It decides whether the name in the
 * connection's certificate counts. The store verifies both.
 *
 * @param address where the request comes from, for logs
 * @param token null if the request has none
 * @param commonName common name of the client's certificate if it was verified and counts, otherwise null. In a cluster with an
 *     authority, it is the fingerprint of the client's key, or the user that this agent names
 * @param claim the user that another agent has named; null for none
 * @param local whether a program on this host has called etcd's API without a token, and not for another
 */
public record Caller(
        Kind kind,
        String address,
        @Nullable String token,
        @Nullable String commonName,
        @Nullable Claim claim,
        boolean local) {
    /** This process itself. */
    public static final Caller AGENT = new Caller(Kind.AGENT, "this agent", null, null);

    private static final AsciiString TOKEN = AsciiString.cached(CallContext.TOKEN_KEY);
    private static final AsciiString FORWARDED = AsciiString.cached(CallContext.FORWARDED_KEY);
    private static final AsciiString USER = AsciiString.cached(CallContext.USER_KEY);
    private static final AsciiString CONSUL_TOKEN = AsciiString.cached("x-consul-token");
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
     * What another agent says of its caller. Only a member can tell what that agent may claim, so no agent passes it on.
     *
     * @param agentKey fingerprint of that agent
     */
    public record Claim(String agentKey, String user) {}

    /** A caller that has connected itself. */
    public Caller(Kind kind, String address, @Nullable String token, @Nullable String commonName) {
        this(kind, address, token, commonName, null, false);
    }

    /** Returns this process as a user. */
    public static Caller agentAs(String user) {
        return new Caller(Kind.AGENT, AGENT.address, null, user);
    }

    /**
     * Returns the caller of a gRPC call. Source: etcd, {@code api/v3rpc/rpctypes/metadatafields.go}.
     *
     * @param commonName of the connection's verified certificate; null without one
     * @param local whether the connection comes from this host
     */
    public static Caller ofGrpc(Http2Headers headers, String address, @Nullable String commonName, boolean local) {
        CharSequence token = headers.get(TOKEN);
        String text = withoutScheme(token == null ? headers.get(HttpHeaders.AUTHORIZATION) : token);
        if (!headers.contains(FORWARDED)) {
            boolean direct = local && text == null && !RelayHeaders.isRelayed(headers::contains);
            return new Caller(Kind.CLIENT, address, text, commonName, null, direct);
        }
        CharSequence named = UserNames.isFingerprint(commonName) ? headers.get(USER) : null;
        if (named == null || commonName == null) {
            return new Caller(Kind.FORWARDED, address, text, null);
        }
        return commonName.contentEquals(named)
                ? new Caller(Kind.FORWARDED, address, text, commonName)
                : new Caller(Kind.FORWARDED, address, text, null, new Claim(commonName, named.toString()), false);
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
        String text = withoutScheme(token == null ? request.getHeader(HttpHeaders.AUTHORIZATION) : token);
        boolean direct = text == null
                && HostAddress.isLocal(request.connection())
                && !RelayHeaders.isRelayed(request.headers()::contains);
        return new Caller(Kind.CLIENT, String.valueOf(request.remoteAddress()), text, null, null, direct);
    }

    /** The order is that of Consul, which ignores other schemes. */
    private static @Nullable String consulToken(RequestHead request) {
        String token = request.param("token", "");
        token = token.isEmpty() ? request.header(CONSUL_TOKEN) : token;
        if (token != null && !token.isEmpty()) {
            return token;
        }
        String header = request.header(HttpHeaders.AUTHORIZATION);
        return header != null && header.startsWith(BEARER)
                ? header.substring(BEARER.length()).strip()
                : null;
    }

    /**
     * Returns the caller of a request to discovery or to Consul's keys, where a certificate counts.
     *
     * @param nameOf returns the user that the certificate of a session stands for; null for none
     */
    public static Caller ofDiscovery(RequestHead request, Function<SSLSession, @Nullable String> nameOf) {
        String token = consulToken(request);
        String header = token == null ? request.header(HttpHeaders.AUTHORIZATION) : null;
        if (header != null && !header.isEmpty()) {
            // etcd's form has no scheme. Other schemes belong to a proxy.
            boolean bearer = header.regionMatches(true, 0, BEARER, 0, BEARER.length());
            token = bearer ? header.substring(BEARER.length()).strip() : header.indexOf(' ') < 0 ? header : null;
        }
        SSLSession session = token == null ? request.session() : null;
        String name = session == null ? null : nameOf.apply(session);
        return new Caller(Kind.CLIENT, request.address(), token, name);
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
        return new Caller(kind, address, other, commonName, claim, local);
    }

    /** Returns this caller as a user that this agent vouches for. */
    public Caller as(String user) {
        return new Caller(kind, address, null, user);
    }

    /** Returns the address. The token must not appear in logs. */
    @Override
    public String toString() {
        return address;
    }
}
