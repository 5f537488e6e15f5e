package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.AuthorityIds;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.Vertx;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells {@code doctor} and the web page who can reach this agent, and which authorities it trusts.
 *
 * @param enrolled whether it runs with {@code --init} or has joined with an invitation
 * @param clientUrls its listeners for clients
 * @param openPeerUrls its listeners for members that other hosts can use without TLS
 * @param clients the certificates of its client port; null for none
 * @param members those with which it joins members; null for none
 * @param peers those of its peer port; null for none
 */
public record SecurityView(
        boolean enrolled,
        boolean insecure,
        List<HttpUrl> clientUrls,
        List<HttpUrl> openPeerUrls,
        @Nullable TlsCredentials clients,
        @Nullable TlsCredentials members,
        @Nullable TlsCredentials peers) {
    /** An agent on loopback without TLS. */
    public static final SecurityView LOCAL = new SecurityView(false, false, List.of(), List.of(), null, null, null);

    private static final long FOLLOW_MS = 2_000;

    /**
     * Returns the URLs at which any host has all rights while authentication is disabled.
     *
     * @param upstream the member that a client agent uses; null for none
     */
    List<String> open(boolean holdsStore, @Nullable String upstream) {
        boolean needsCertificate = clients != null
                && !clients.isOfCluster()
                && !clients.authorities(true).isEmpty();
        Stream<HttpUrl> own = Stream.concat(
                clientUrls.stream()
                        .filter(url -> !HostAddress.isLoopback(url.host()) && !(url.tls() && needsCertificate)),
                holdsStore ? openPeerUrls.stream() : Stream.empty());
        Stream<String> ofMember = Stream.ofNullable(upstream)
                .map(StoreEndpoint::parse)
                .filter(member -> !member.tls() && !HostAddress.isLoopback(member.host()))
                .map(member -> "http://" + member.authority());
        return Stream.concat(own.filter(url -> insecure).map(HttpUrl::toString), ofMember)
                .distinct()
                .toList();
    }

    AgentTrust trust() {
        List<X509Certificate> chain = members == null || members.isOfCluster() ? List.of() : members.clientChain();
        Instant end = chain.stream()
                .map(certificate -> certificate.getNotAfter().toInstant())
                .min(Instant::compareTo)
                .orElse(null);
        return new AgentTrust(
                enrolled,
                enrolled && insecure,
                hasOutsideKey(clients) || hasOutsideKey(peers),
                trusted(members, false),
                trusted(peers, false),
                trusted(clients, true),
                AuthorityIds.ofChain(chain),
                members != null && members.expiresSoon() ? end : null);
    }

    /** Passes the trust to a listener, and again at intervals if it comes from files, which can change. */
    public void follow(Vertx vertx, Consumer<AgentTrust> listener) {
        AgentTrust first = trust();
        listener.accept(first);
        if (first.outside() || (!enrolled && (clients != null || members != null || peers != null))) {
            vertx.setPeriodic(FOLLOW_MS, id -> listener.accept(trust()));
        }
    }

    private static boolean hasOutsideKey(@Nullable TlsCredentials port) {
        return port != null && !port.outsideKey().isEmpty();
    }

    private static List<String> trusted(@Nullable TlsCredentials credentials, boolean ofClients) {
        return credentials == null ? List.of() : AuthorityIds.ofTrusted(credentials.authorities(ofClients));
    }
}
