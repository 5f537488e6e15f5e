package dev.rollcall.registry.port;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;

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

    /** Returns a lookup that asks the JVM's resolver on a worker thread. */
    static HostLookup system(Vertx vertx) {
        return (host, port) -> vertx.executeBlocking(
                () -> SocketAddress.inetSocketAddress(new InetSocketAddress(InetAddress.getByName(host), port)), false);
    }
}
