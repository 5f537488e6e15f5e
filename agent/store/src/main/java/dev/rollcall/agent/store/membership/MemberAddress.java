package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Determines the URLs at which a member is reachable. What the flags leave open follows from the member's
 * peer URL in the member list, because other hosts already use that one. An address that this host has lost is replaced
 * in all URLs. Any thread.
 */
public record MemberAddress(MemberConfig config, MemberTable members, long self, ReplacedAddresses movedAddresses) {
    /** Checks the addresses of the host, and saves them. Blocks. */
    void refresh() {
        List<HttpUrl> used = new ArrayList<>(storedPeerUrls());
        used.addAll(config.urls().listenPeers());
        used.addAll(config.urls().advertiseClients());
        used.addAll(config.urls().listenClients());
        movedAddresses.refresh(used.stream().map(HttpUrl::host).toList());
        movedAddresses.save();
    }

    /** The hosts in the peer URLs of the other members, without loopback. */
    public List<String> otherHosts() {
        return members.rows().stream()
                .filter(row -> row.id() != self)
                .flatMap(row -> row.peerUrls().stream())
                .map(url -> HttpUrl.of(url).host())
                .filter(host -> !HostAddress.isLoopback(host))
                .toList();
    }

    List<HttpUrl> storedPeerUrls() {
        MemberRow row = members.get(self);
        return row == null
                ? config.bootstrap().initialAdvertisePeerUrls()
                : row.peerUrls().stream()
                        .map(HttpUrl::of)
                        .map(url -> config.urls().encryptsPeers() ? url.withTls() : url)
                        .toList();
    }

    /** The peer URLs from the member list, else {@code --initial-advertise-peer-urls}. */
    List<HttpUrl> peerUrls() {
        return movedAddresses.current(storedPeerUrls());
    }

    boolean isLocal(String host) {
        return HostAddress.isLoopback(host) || movedAddresses.isOwn(host);
    }

    /** {@code --advertise-client-urls}; by default the ports that listen at all addresses, at {@link #host}. */
    List<HttpUrl> clientUrls() {
        if (!config.urls().advertiseClients().isEmpty()) {
            return movedAddresses.current(config.urls().advertiseClients());
        }
        String host = peerHost().or(HostAddress::primary).orElse("localhost");
        List<HttpUrl> listening = config.urls().listenClients();
        boolean wildcard = listening.stream().anyMatch(HttpUrl::wildcard);
        return listening.stream()
                .filter(url -> url.wildcard() || !wildcard)
                .map(url -> url.withHost(host))
                .distinct()
                .toList();
    }

    /**
     * The name or address at which other hosts reach this one. A loopback address only if the whole cluster is on this
     * host.
     */
    public String host() {
        return peerHost()
                .or(() -> clientUrls().stream().map(HttpUrl::host).findFirst())
                .orElse("localhost");
    }

    private Optional<String> peerHost() {
        return peerUrls().stream()
                .map(HttpUrl::host)
                .filter(host -> !HostAddress.isLoopback(host))
                .findFirst();
    }
}
