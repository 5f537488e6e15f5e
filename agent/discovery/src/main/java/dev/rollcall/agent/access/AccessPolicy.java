package dev.rollcall.agent.access;

import dev.rollcall.agent.net.HostAddress;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.util.List;

/**
 * What an agent asks of callers while authentication is enabled.
 *
 * @param anonymous where callers without credentials act as the user of the agent
 * @param readPermission whether lookups need read permission
 * @param userNames whether the common name of a client certificate is the name of a user
 */
public record AccessPolicy(Hosts anonymous, boolean readPermission, boolean userNames) {
    public static final AccessPolicy DEFAULT = new AccessPolicy(Hosts.LOCAL, false, false);

    /** Headers of proxies and of health checks, which connect from this host for another caller. */
    private static final List<String> RELAYED =
            List.of("Forwarded", "X-Forwarded-For", "X-Real-IP", "X-Rollcall-Check");

    /** A choice of hosts. */
    public enum Hosts {
        NONE,
        /** The loopback interface and unix sockets. */
        LOCAL,
        ALL
    }

    /** Whether a request without credentials acts as the user of the agent. */
    boolean trusts(HttpServerRequest request) {
        if (anonymous != Hosts.LOCAL) {
            return anonymous == Hosts.ALL;
        }
        SocketAddress remote = request.connection().remoteAddress();
        String host = remote == null ? null : remote.hostAddress();
        boolean local =
                host == null ? request.connection().localAddress().isDomainSocket() : HostAddress.isLoopback(host);
        return local && RELAYED.stream().noneMatch(request.headers()::contains);
    }
}
