package dev.rollcall.registry.core.store;

import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import java.util.function.BiFunction;

/** Resolves host names. Futures complete on the caller's Vert.x context. */
@FunctionalInterface
public interface HostLookup {
    /**
     * Resolves a host. Fails with {@link java.net.UnknownHostException} if the name does not exist. If the lookup
     * itself fails, the root cause of the exception contains the reason.
     *
     * @param host host name or IP address
     */
    Future<SocketAddress> resolve(String host, int port);

    /** Returns all addresses of a host in the order of preference, at least one. Fails like {@link #resolve}. */
    default Future<List<SocketAddress>> resolveAll(String host, int port) {
        return resolve(host, port).map(List::of);
    }

    /** Returns a lookup whose {@link #resolveAll} is the given function. */
    static HostLookup ofAll(BiFunction<String, Integer, Future<List<SocketAddress>>> all) {
        return new HostLookup() {
            @Override
            public Future<SocketAddress> resolve(String host, int port) {
                return resolveAll(host, port).map(addresses -> addresses.get(0));
            }

            @Override
            public Future<List<SocketAddress>> resolveAll(String host, int port) {
                return all.apply(host, port);
            }
        };
    }
}
