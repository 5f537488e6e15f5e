package dev.rollcall.agent.transport.net;

import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.netty.util.NetUtil;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.dns.AddressResolverOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.Security;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Resolves host names of members and health checks with the operating system's resolver, using the current {@code
 * /etc/hosts}, name servers and search domains.
 *
 * <p>Vert.x's own DNS client reads the name servers and search domains only once per process. An agent has to survive
 * changes, such as a VPN, a laptop in another network or a container that joins a network, so it resolves names for each
 * connection. The system's resolver blocks; lookups run on separate threads, one per name at a time.
 */
public final class HostResolver {
    private static final int MEMBER_THREADS = 4;
    private static final int MAX_CHECK_THREADS = 16;
    private static final int SUSPECT_THREADS = 2;

    /**
     * Covers three unresponsive name servers and six search domains. Vert.x logs the stacks of threads that block for
     * longer.
     */
    private static final long MAX_LOOKUP_MINUTES = 10;

    private static final String POSITIVE_TTL_SECONDS = "5";
    /** The JVM drops the reason of cached failures. */
    private static final String NEGATIVE_TTL_SECONDS = "0";

    private final Vertx vertx;
    private final WorkerExecutor threads;
    private final Map<String, Future<List<InetAddress>>> lookups = new ConcurrentHashMap<>();

    private HostResolver(Vertx vertx, String threadsName, int threads) {
        this.vertx = vertx;
        this.threads = vertx.createSharedWorkerExecutor(threadsName, threads, MAX_LOOKUP_MINUTES, TimeUnit.MINUTES);
    }

    /** Creates a resolver for member names. All of them share their threads. */
    public static HostResolver ofMembers(Vertx vertx) {
        return new HostResolver(vertx, "rollcall-resolver", MEMBER_THREADS);
    }

    /**
     * Creates a resolver for the targets of health checks. It has its own threads, because an unresponsive name server
     * blocks them for many seconds.
     *
     * @param checks number of health checks, to run lookups in parallel
     */
    public static HostResolver ofChecks(Vertx vertx, int checks) {
        return new HostResolver(vertx, "rollcall-check-resolver", Math.max(1, Math.min(checks, MAX_CHECK_THREADS)));
    }

    /**
     * Creates a resolver for instances that have lost their registration. Many of them may be looked up while name servers
     * are unavailable, which must not delay health checks.
     */
    public static HostResolver ofSuspects(Vertx vertx) {
        return new HostResolver(vertx, "rollcall-suspect-resolver", SUSPECT_THREADS);
    }

    /** Creates a resolver for the addresses of instances, whose clients cannot resolve them. */
    public static HostResolver ofEndpoints(Vertx vertx) {
        return new HostResolver(vertx, "rollcall-endpoint-resolver", MEMBER_THREADS);
    }

    /**
     * Reduces the JVM's DNS cache time from 30 s to a few seconds. Must be called before the process resolves its first
     * name, because the JVM reads these settings once.
     */
    public static void shortenJvmCache() {
        Security.setProperty("networkaddress.cache.ttl", POSITIVE_TTL_SECONDS);
        Security.setProperty("networkaddress.cache.negative.ttl", NEGATIVE_TTL_SECONDS);
    }

    /** Options for names that Vert.x resolves itself: reloads {@code /etc/hosts} at most once a second. */
    public static AddressResolverOptions vertxOptions() {
        return new AddressResolverOptions().setHostsRefreshPeriod((int) TimeUnit.SECONDS.toNanos(1));
    }

    /**
     * Returns all addresses of a host, in the order of preference. They keep the host name, which HTTP clients send as the
     * authority. Fails with {@link UnknownHostException} if the name does not exist. The future completes on the caller's
     * context.
     *
     * @param host host name or IP address
     */
    public Future<List<SocketAddress>> resolveAll(String host, int port) {
        if (NetUtil.isValidIpV4Address(host) || (host.indexOf(':') >= 0 && host.indexOf('%') < 0)) {
            return Future.succeededFuture(List.of(SocketAddress.inetSocketAddress(port, host)));
        }
        return resolveName(host)
                .map(all -> all.stream()
                        .map(address -> SocketAddress.inetSocketAddress(new InetSocketAddress(address, port)))
                        .toList());
    }

    /** Returns the addresses of a host name, in a later task of the caller's context. */
    public Future<List<InetAddress>> resolveName(String host) {
        return VertxEventLoop.completeOn(vertx.getOrCreateContext(), addresses(host));
    }

    /**
     * Returns one address of a host, as {@link #resolveAll} does.
     *
     * @param attempt number of failed attempts since the last connection; selects among several addresses of the host
     */
    public Future<SocketAddress> resolve(String host, int port, int attempt) {
        return resolveAll(host, port).map(all -> all.get(Math.floorMod(attempt, all.size())));
    }

    /** Returns the first address of a host, as {@link #resolveAll} does. */
    public Future<SocketAddress> resolve(String host, int port) {
        return resolve(host, port, 0);
    }

    private Future<List<InetAddress>> addresses(String host) {
        Future<List<InetAddress>> running = lookups.get(host);
        if (running != null) {
            return running;
        }
        Future<List<InetAddress>> lookup = threads.executeBlocking(() -> lookUp(host), false);
        lookups.put(host, lookup);
        return lookup.onComplete(done -> lookups.remove(host, lookup));
    }

    /** Resolves a host name. Blocks. Fails with {@link UnknownHostException} if it does not exist. */
    public static List<InetAddress> lookUp(String host) throws IOException {
        try {
            return List.of(InetAddress.getAllByName(host));
        } catch (UnknownHostException e) {
            if (host.endsWith(".")) {
                // Name servers accept a trailing dot for absolute names, /etc/hosts does not.
                return lookUp(host.substring(0, host.length() - 1));
            }
            throw LookupErrors.translate(host, e);
        }
    }

    /** Releases the threads. */
    public void close() {
        threads.close();
    }
}
