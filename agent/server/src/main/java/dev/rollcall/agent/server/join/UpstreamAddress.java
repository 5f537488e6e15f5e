package dev.rollcall.agent.server.join;

import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.api.Member;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the address at which other hosts reach a client agent's host: the local address of its connection to the members.
 * Checks it every second, because DHCP, a VPN or a resumed laptop can change it. Confined to one event loop.
 *
 * <p>A loopback connection has no address that other hosts can use. Then the route to the hosts in the member list
 * determines the address.
 */
public final class UpstreamAddress {
    private static final Logger log = LoggerFactory.getLogger(UpstreamAddress.class);
    private static final long INTERVAL_MS = 1_000;
    /** Check interval while no address is known. */
    private static final long SEARCH_INTERVAL_MS = 50;

    private static final long MEMBER_LIST_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final Vertx vertx;
    private final Upstream upstream;
    private final MemberDiscovery discovery;
    private final Consumer<@Nullable String> listener;
    private @Nullable String lastAddress;
    private String lastSeenAs = "";
    private boolean hasMemberList;
    private boolean unreachable;
    private long memberListNanos;

    /**
     * Creates a monitor.
     *
     * @param discovery provides the member list
     * @param listener called when the address becomes known and whenever it or {@link MemberDiscovery#seenAs} changes; null when it
     *     is lost
     */
    public UpstreamAddress(
            Vertx vertx, Upstream upstream, MemberDiscovery discovery, Consumer<@Nullable String> listener) {
        this.vertx = vertx;
        this.upstream = upstream;
        this.discovery = discovery;
        this.listener = listener;
    }

    public void start() {
        vertx.runOnContext(v -> check());
    }

    private void check() {
        String local = upstream.localAddress();
        if (local != null && HostAddress.isLoopback(local)) {
            findRoute(local).onComplete(v -> scheduleCheck());
            return;
        }
        hasMemberList = false;
        if (local != null && HostAddress.isAssigned(local)) {
            report(local);
        } else if (local != null) {
            log.info("address {} is no longer assigned to this host, reconnecting to the members", local);
            upstream.disconnect();
            report(null);
        }
        scheduleCheck();
    }

    private void scheduleCheck() {
        vertx.setTimer(lastAddress == null ? SEARCH_INTERVAL_MS : INTERVAL_MS, id -> check());
    }

    private Future<Void> findRoute(String loopback) {
        if (hasMemberList && System.nanoTime() - memberListNanos < MEMBER_LIST_INTERVAL_NANOS) {
            return Future.succeededFuture();
        }
        return discovery
                .members()
                .map(UpstreamAddress::hosts)
                .compose(hosts -> vertx.executeBlocking(() -> addressFor(hosts, loopback)))
                .onSuccess(found -> {
                    hasMemberList = true;
                    memberListNanos = System.nanoTime();
                    found.ifPresent(this::report);
                })
                .mapEmpty();
    }

    /**
     * The local address on the route to the members, or a name that other hosts use for this one. Empty if all members are
     * on other hosts and no route leads there.
     */
    private Optional<String> addressFor(Set<String> hosts, String loopback) {
        if (hosts.isEmpty()) {
            return Optional.of(loopback);
        }
        Optional<String> route = hosts.stream()
                .map(HostAddress::localAddressFor)
                .flatMap(Optional::stream)
                .findFirst()
                .or(() -> hosts.stream().filter(HostAddress::resolvesToLoopback).findFirst());
        if (route.isEmpty() && !unreachable) {
            log.warn(
                    "cannot register services: no route from this host to the members at {}, so its address is"
                            + " unknown; set --service-address",
                    hosts);
        }
        unreachable = route.isEmpty();
        return route;
    }

    /** Non-loopback hosts in the member list. */
    private static Set<String> hosts(List<Member> members) {
        return members.stream()
                .flatMap(
                        member -> Stream.concat(member.getPeerURLsList().stream(), member.getClientURLsList().stream()))
                .flatMap(UpstreamAddress::host)
                .filter(host -> !HostAddress.isLoopback(host))
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private static Stream<String> host(String url) {
        try {
            return Stream.of(StoreEndpoint.parse(url).host());
        } catch (IllegalArgumentException notHostAndPort) {
            return Stream.empty();
        }
    }

    private void report(@Nullable String address) {
        if (!Objects.equals(address, lastAddress) || !discovery.seenAs().equals(lastSeenAs)) {
            lastAddress = address;
            lastSeenAs = discovery.seenAs();
            listener.accept(address);
        }
    }
}
