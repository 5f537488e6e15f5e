package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.registry.platform.settings.HttpUrl;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Determines where the peer port listens: at {@code --listen-peer-urls}, else at the addresses of this host that the member's peer
 * URLs lead to. No other address is chosen, because it could face another network. Resolves names, so it blocks. One thread at a
 * time.
 */
final class PeerListenUrls {
    private final MemberAddress address;
    /** The last addresses of this host that each name resolved to. An outage of DNS must not close the port. */
    private final Map<String, List<String>> resolved = new HashMap<>();

    /**
     * The URLs to listen at.
     *
     * @param problem why other members cannot reach a peer URL, with the step to take; null if nothing is known against it
     * @param mayPass whether the problem can end by itself, as when Kubernetes publishes the name of a new pod
     */
    record Result(List<HttpUrl> urls, @Nullable String problem, boolean mayPass) {}

    PeerListenUrls(MemberAddress address) {
        this.address = address;
    }

    Result of(List<HttpUrl> peerUrls) {
        List<HttpUrl> given = address.config().urls().listenPeers();
        List<HttpUrl> urls = new ArrayList<>();
        String lasting = null;
        String passing = null;
        for (HttpUrl url : given.isEmpty() ? peerUrls : given) {
            String host = url.host();
            List<String> hosts = address.movedAddresses().listenHosts(host);
            if (given.isEmpty() && !address.isLocal(host) && !url.wildcard()) {
                String anywhere = "set --listen-peer-urls " + url.withHost("ADDRESS") + " with an address of this host";
                boolean isName = HostAddress.address(host) == null;
                hosts = isName ? ownAddressesOf(host) : HostAddress.canBind(host) ? hosts : List.of();
                if (hosts.isEmpty() && isName) {
                    passing = "the peer URL " + url + " does not resolve to an address of this host, and its port stays"
                            + " closed until it does; behind NAT, " + anywhere;
                } else if (hosts.isEmpty()) {
                    lasting =
                            "this host does not have the address of its peer URL " + url + "; behind NAT, " + anywhere;
                } else if (hosts.stream().allMatch(HostAddress::isLoopback) && hasMemberElsewhere()) {
                    lasting = "the peer URL " + url + " resolves to " + hosts.get(0) + " here, which other hosts cannot"
                            + " reach: correct /etc/hosts, or " + anywhere;
                }
            }
            hosts.stream().map(url::withHost).forEach(urls::add);
        }
        return new Result(urls.stream().distinct().toList(), lasting == null ? passing : lasting, lasting == null);
    }

    private List<String> ownAddressesOf(String name) {
        List<String> own = lookUp(name).stream()
                .filter(each -> HostAddress.isAssigned(each) && HostAddress.canBind(each))
                .toList();
        if (!own.isEmpty()) {
            resolved.put(name, own);
        }
        return resolved.getOrDefault(name, own);
    }

    private boolean hasMemberElsewhere() {
        return address.otherHosts().stream()
                .map(PeerListenUrls::lookUp)
                .anyMatch(all -> !all.isEmpty() && all.stream().noneMatch(HostAddress::isAssigned));
    }

    /** Returns no addresses for a name that cannot be resolved. */
    private static List<String> lookUp(String host) {
        try {
            return HostResolver.lookUp(host).stream()
                    .map(NetUtil::toAddressString)
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }
}
