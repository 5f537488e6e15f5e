package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.util.ArrayList;
import java.util.List;

/** Refuses the listeners that other hosts could use without TLS. Those for only DNS, or only health and metrics, need none. */
public final class OpenListeners {
    private OpenListeners() {}

    public static boolean isOpen(HttpUrl url) {
        return !url.tls() && !HostAddress.isLoopback(url.host());
    }

    public static String refusal(HttpUrl url) {
        return url + " would serve other hosts without TLS: found a secure cluster with --init, or add --insecure"
                + " (ROLLCALL_INSECURE=true) on a trusted network";
    }

    /** Checks an agent without {@code --insecure} and without an identity. */
    static void refuse(
            String name,
            ConfiguredRole role,
            AgentConfig.Listen listen,
            AgentConfig.Cluster cluster,
            AgentConfig.Tls tls)
            throws ConfigException {
        List<HttpUrl> urls = new ArrayList<>(listen.clientUrls());
        urls.addAll(listen.httpUrls());
        if (!cluster.listenPeerUrls().isEmpty()) {
            urls.addAll(cluster.listenPeerUrls());
        } else if (role != ConfiguredRole.CLIENT && tls.peers() == null) {
            // With certificates, the member list may have https although the flags of the first start have not.
            urls.addAll(cluster.bootstrap().initialAdvertisePeerUrls());
            urls.addAll(cluster.bootstrap().initialCluster().getOrDefault(name, List.of()));
        }
        for (HttpUrl url : urls) {
            if (isOpen(url)) {
                throw new ConfigException(refusal(url));
            }
        }
        boolean reachesOtherHosts = cluster.join().stream()
                .map(StoreEndpoint::parse)
                .anyMatch(each -> !HostAddress.isLoopback(each.host()));
        if (role == ConfiguredRole.AUTO
                && tls.peers() == null
                && cluster.listenPeerUrls().isEmpty()
                && reachesOtherHosts) {
            throw new ConfigException(
                    "the peer port of --role auto would serve other hosts without TLS: join a cluster that --init has"
                            + " founded with an invitation, or add --insecure (ROLLCALL_INSECURE=true) on a trusted network");
        }
    }
}
