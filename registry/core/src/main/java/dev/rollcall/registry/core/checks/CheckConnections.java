package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.platform.loop.ConnectionRace;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Opens the connections of health checks. Each probe opens a new one, because a service that accepts no new connections
 * is not healthy.
 */
final class CheckConnections {
    private static final int MAX_ADDRESSES = 8;

    private final EventLoop loop;
    private final HostLookup hosts;
    private final Clients verifying;
    /**
     * Clients for checks that accept any certificate. Separate clients are necessary: Vert.x treats TLS options that
     * differ only in this setting as equal, and could reuse them for checks that verify.
     */
    private final Clients trustingAll;
    /** The client of {@link #connects}. */
    private final NetClient portProbes;

    /** One client for each protocol. */
    private record Clients(HttpClientAgent http2, NetClient tcp) {
        private static Clients create(Vertx vertx) {
            HttpClientOptions options = new HttpClientOptions()
                    .setProtocolVersion(HttpVersion.HTTP_2)
                    .setUseAlpn(true)
                    .setHttp2ClearTextUpgrade(false);
            return new Clients(vertx.createHttpClient(options), vertx.createNetClient());
        }

        private void close() {
            http2.close();
            tcp.close();
        }
    }

    CheckConnections(EventLoop loop, HostLookup hosts) {
        this.loop = loop;
        this.hosts = hosts;
        this.verifying = Clients.create(loop.vertx());
        this.trustingAll = Clients.create(loop.vertx());
        this.portProbes = abortsHandshakes(loop.vertx())
                ? loop.vertx()
                        .createNetClient(
                                new NetClientOptions().setTcpQuickAck(false).setSoLinger(0))
                : verifying.tcp();
    }

    /** Only the native transports of Linux can delay the ACK. Elsewhere, the reset would hit an accepted connection. */
    private static boolean abortsHandshakes(Vertx vertx) {
        return vertx.isNativeTransportEnabled() && "Linux".equals(System.getProperty("os.name"));
    }

    void close() {
        verifying.close();
        trustingAll.close();
        portProbes.close();
    }

    /**
     * Where a probe connects to.
     *
     * @param host name in the certificate
     * @param tls null for a connection without TLS
     */
    record Target(
            List<SocketAddress> addresses,
            String host,
            int port,
            @Nullable ClientSSLOptions tls) {}

    /**
     * Resolves the host of a check, see {@link #addressesOf}, and reads its TLS options. This is separate from
     * connecting, because an unavailable name server is not a failure of the service.
     *
     * @param tls null for a connection without TLS
     */
    Future<Target> resolve(String host, int port, @Nullable CheckTlsOptions tls, long timeoutMs) {
        return addressesOf(host, port, timeoutMs)
                .compose(addresses -> tls == null
                        ? Future.succeededFuture(new Target(addresses, host, port, null))
                        : tls.current().map(current -> new Target(addresses, tls.serverName(host), port, current)));
    }

    /**
     * Returns the addresses of a host. Fails with {@link LocalFailureException} if the lookup failed. Fails with {@link
     * UnknownHostException} if the name does not exist: then the check or the DNS records are wrong, and clients cannot
     * reach the service either.
     */
    private Future<List<SocketAddress>> addressesOf(String host, int port, long timeoutMs) {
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
                .recover(failure -> Future.failedFuture(lookupFailure(host, timeoutMs, failure)));
    }

    private static Exception lookupFailure(String host, long timeoutMs, Throwable failure) {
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

    /** Opens an HTTP/2 connection, and closes it after the exchange or the timeout. */
    <T> Future<T> http2(Target target, long timeoutMs, Function<HttpClientConnection, Future<T>> exchange) {
        ClientSSLOptions tls = target.tls();
        HttpConnectOptions options = new HttpConnectOptions()
                .setHost(target.host())
                .setPort(target.port())
                .setSsl(tls != null)
                .setConnectTimeout(connectTimeoutMs(timeoutMs));
        if (tls != null) {
            options.setSslOptions(tls.copy().setUseAlpn(true));
        }
        Function<SocketAddress, Future<HttpClientConnection>> connect =
                address -> clients(tls).http2().connect(new HttpConnectOptions(options).setServer(address));
        return use(target, connect, HttpClientConnection::close, timeoutMs, exchange);
    }

    /**
     * Succeeds if the port accepts connections, and completes the TLS handshake if the target has one.
     *
     * <p>Servers such as MySQL and OpenSSH lock out a host whose connections end without a login. So a probe without TLS works like
     * HAProxy's: the kernel delays the last ACK of the TCP handshake by 200 ms, and the close sends a reset in its place. The
     * server's process never sees the connection.
     */
    Future<?> connects(Target target, long timeoutMs) {
        NetClient client =
                target.tls() == null ? portProbes : clients(target.tls()).tcp();
        return tcp(client, target, timeoutMs, Future::succeededFuture);
    }

    /** Opens a TCP connection, and closes it after the exchange or the timeout. */
    <T> Future<T> tcp(Target target, long timeoutMs, Function<NetSocket, Future<T>> exchange) {
        return tcp(clients(target.tls()).tcp(), target, timeoutMs, exchange);
    }

    /** Like {@link #tcp}, for an exchange that may begin TLS and accept any certificate. */
    <T> Future<T> unverified(Target target, long timeoutMs, Function<NetSocket, Future<T>> exchange) {
        return tcp(trustingAll.tcp(), target, timeoutMs, exchange);
    }

    private <T> Future<T> tcp(
            NetClient client, Target target, long timeoutMs, Function<NetSocket, Future<T>> exchange) {
        ClientSSLOptions tls = target.tls();
        ConnectOptions options = new ConnectOptions()
                .setHost(target.host())
                .setPort(target.port())
                .setSsl(tls != null)
                .setTimeout(connectTimeoutMs(timeoutMs));
        if (tls != null) {
            options.setSslOptions(tls);
            // The JDK sends a host as the server name only if it has a dot.
            if (target.host().matches("[A-Za-z0-9-]+")) {
                options.setSniServerName(target.host());
            }
        }
        Function<SocketAddress, Future<NetSocket>> connect =
                address -> client.connect(new ConnectOptions(options).setRemoteAddress(address));
        return use(target, connect, NetSocket::close, timeoutMs, exchange);
    }

    /** Connects to the first address that responds, and closes the connection after the exchange or the timeout. */
    <C, T> Future<T> use(
            Target target,
            Function<SocketAddress, Future<C>> connect,
            Consumer<C> close,
            long timeoutMs,
            Function<C, Future<T>> exchange) {
        Promise<Void> finished = Promise.promise();
        var race = new ConnectionRace<>(
                loop, target.addresses(), connect, close, failure -> ProbeFailures.tlsReason(failure) != null);
        Future<T> result = race.run().compose(connection -> {
            // Set first, because a connection opened after the timeout is closed immediately.
            finished.future().onComplete(ignored -> close.accept(connection));
            return exchange.apply(connection);
        });
        return StallAwareTimeout.of(loop, timeoutMs, result).onComplete(ignored -> finished.tryComplete());
    }

    private Clients clients(@Nullable ClientSSLOptions tls) {
        return tls == null || !tls.isTrustAll() ? verifying : trustingAll;
    }

    /**
     * Returns a connect timeout longer than that of the check. {@link StallAwareTimeout} decides when the probe fails;
     * this one only closes the abandoned attempt.
     */
    private static int connectTimeoutMs(long timeoutMs) {
        return 2 * (int) timeoutMs;
    }
}
