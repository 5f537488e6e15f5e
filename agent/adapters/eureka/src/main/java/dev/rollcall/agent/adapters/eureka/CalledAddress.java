package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.netty.util.NetUtil;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the address of a registration. Eureka's clients call {@code hostName}, and {@code ipAddr} can be that of a loopback interface or
 * a bridge. So {@code ipAddr} counts only if the name leads to it, or leads nowhere. Thread-safe.
 */
final class CalledAddress {
    private static final long TIMEOUT_MS = 2_000;
    private static final int MAX_OVERDUE = 64;

    private final HostLookup hosts;

    /**
     * The lookups that have not ended, each with its time limit. A Eureka server repeats a slow batch. Its attempts share one limit, or an
     * early one could register an instance again that a later batch has cancelled.
     */
    private final Map<String, Future<List<SocketAddress>>> running = new HashMap<>();

    CalledAddress(HostLookup hosts) {
        this.hosts = hosts;
    }

    /** Throws {@link InvalidServiceException} if neither is an address. */
    Future<String> of(String hostName, String ipAddr) {
        String name = hostName.replaceFirst("^\\[(.*)]$", "$1");
        String ip = usable(ipAddr);
        if (ip == null) {
            return Future.succeededFuture(HostPort.requireHost("ipAddr is no address, and hostName", name));
        }
        String host = usable(name);
        if (host == null || NetUtil.createByteArrayFromIpAddressString(host) != null) {
            return Future.succeededFuture(host == null ? ip : host);
        }
        Future<List<SocketAddress>> shared = lookUp(host);
        Context caller = Vertx.currentContext();
        return (caller == null ? shared : VertxEventLoop.completeOn(caller, shared))
                .map(found -> leadsElsewhere(host, found, ip) ? host : ip)
                .otherwise(ip);
    }

    private synchronized Future<List<SocketAddress>> lookUp(String host) {
        Future<List<SocketAddress>> known = running.get(host);
        if (known != null) {
            return known;
        }
        if (running.values().stream().filter(Future::isComplete).count() >= MAX_OVERDUE) {
            return Future.failedFuture("the name server is silent");
        }
        Future<List<SocketAddress>> lookup = hosts.resolveAll(host, 1);
        Future<List<SocketAddress>> limited = lookup.timeout(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        running.put(host, limited);
        lookup.onComplete(ended -> forget(host));
        return limited;
    }

    private synchronized void forget(String host) {
        running.remove(host);
    }

    /** Debian gives a host's own name a loopback address, which tells nothing of what other hosts resolve. */
    private static boolean leadsElsewhere(String host, List<SocketAddress> found, String ip) {
        List<String> addresses = found.stream().map(SocketAddress::hostAddress).toList();
        boolean isOwnName = addresses.stream().allMatch(HostAddress::isLoopback)
                && !HostAddress.isLoopback(host)
                && HostAddress.isAssigned(ip)
                && !HostAddress.isLoopback(ip);
        return !addresses.contains(ip) && !isOwnName;
    }

    /** Returns null for a placeholder. */
    private static @Nullable String usable(String given) {
        try {
            String host = HostPort.requireHost("host", given);
            return HostPort.problemOf(host).isEmpty() ? host : null;
        } catch (InvalidServiceException placeholder) {
            return null;
        }
    }
}
