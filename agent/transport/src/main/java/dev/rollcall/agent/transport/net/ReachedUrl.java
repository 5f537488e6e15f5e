package dev.rollcall.agent.transport.net;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.HostNames;
import io.vertx.core.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Derives the URL at which a client has reached this process. */
public final class ReachedUrl {
    private ReachedUrl() {}

    /** @param authority what the client has asked for, which its TLS verifies. Older clients of etcd send no address there */
    public static String of(boolean tls, SocketAddress local, @Nullable CharSequence authority) {
        String secure = tls ? "s" : "";
        if (local.isDomainSocket()) {
            return "unix" + secure + "://" + local.path();
        }
        Authority reached;
        try {
            reached = Authority.parse(String.valueOf(authority)).requirePort();
            HostNames.require("host", reached.host());
        } catch (IllegalArgumentException other) {
            reached = new Authority(local.hostAddress(), local.port());
        }
        return "http" + secure + "://" + reached;
    }
}
