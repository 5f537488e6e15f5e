package dev.rollcall.registry.check;

import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.port.HostLookup;
import io.vertx.core.Future;
import io.vertx.core.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.TimeoutException;

/**
 * Resolves the host names of check targets separately from connecting, because an unavailable name server is not a
 * failure of the service.
 */
record TargetResolver(EventLoopExecutor loop, HostLookup hosts) {
    private static final int MAX_ADDRESSES = 8;

    /**
     * Returns the addresses of a host. Fails with {@link LocalFailureException} if the lookup failed. Fails with {@link
     * UnknownHostException} if the name does not exist: then the check or the DNS records are wrong, and clients cannot
     * reach the service either.
     */
    Future<List<SocketAddress>> resolve(String host, int port, long timeoutMs) {
        SocketAddress loopback = SocketAddress.inetSocketAddress(port, "127.0.0.1");
        if (host.equals("0.0.0.0")) {
            return Future.succeededFuture(List.of(loopback));
        }
        // Many /etc/hosts files have only one of the two addresses of localhost (RFC 6761, 6.3).
        if (host.equals("::") || host.equalsIgnoreCase("localhost")) {
            return Future.succeededFuture(List.of(loopback, SocketAddress.inetSocketAddress(port, "::1")));
        }
        return StallAwareTimeout.of(loop, timeoutMs, hosts.resolveAll(host, port))
                .map(all -> all.subList(0, Math.min(all.size(), MAX_ADDRESSES)))
                .recover(failure -> Future.failedFuture(translated(host, timeoutMs, failure)));
    }

    private static Exception translated(String host, long timeoutMs, Throwable failure) {
        if (failure instanceof TimeoutException) {
            return new LocalFailureException(
                    "cannot resolve " + host + ": no response from the name server within " + timeoutMs + " ms");
        }
        if (failure instanceof UnknownHostException) {
            return new UnknownHostException("the host name " + host + " does not exist");
        }
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        String reason = String.valueOf(root.getMessage());
        String remedy = ProbeFailures.localError(reason);
        return new LocalFailureException("cannot resolve " + host + ": " + (remedy == null ? reason : remedy));
    }
}
