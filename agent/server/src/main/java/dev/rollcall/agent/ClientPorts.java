package dev.rollcall.agent;

import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.config.flags.Flag;
import dev.rollcall.agent.grpc.ClientConnections;
import dev.rollcall.agent.grpc.ConnectionLimits;
import dev.rollcall.agent.grpc.GrpcServer;
import dev.rollcall.agent.grpc.KeepaliveTimes;
import dev.rollcall.agent.grpc.ReadinessGate;
import dev.rollcall.agent.grpc.ServerTls;
import dev.rollcall.agent.member.api.StartException;
import dev.rollcall.agent.net.HostAddress;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listeners of one flag such as {@code --listen-client-urls}. Reopens them at a new address when the host loses the old
 * one.
 */
final class ClientPorts {
    private static final Logger log = LoggerFactory.getLogger(ClientPorts.class);

    private final Vertx vertx;
    private final AgentConfig config;
    private final Flag flag;
    private final List<SocketAddress> addresses;
    private final @Nullable ServerTls tls;
    private final int loops;
    private final ClientConnections connections;
    private final @Nullable ReadinessGate gate;
    private final Handler<HttpServerRequest> http;
    private final Map<List<SocketAddress>, Future<GrpcServer>> ports = new LinkedHashMap<>();

    /**
     * The other parameters are those of {@link GrpcServer#listen}.
     *
     * @param flag the flag that set {@code addresses}, which are empty if it was not given
     * @param tls null for plain text
     */
    ClientPorts(
            Vertx vertx,
            AgentConfig config,
            Flag flag,
            List<SocketAddress> addresses,
            @Nullable ServerTls tls,
            int loops,
            ClientConnections connections,
            @Nullable ReadinessGate gate,
            Handler<HttpServerRequest> http) {
        this.vertx = vertx;
        this.config = config;
        this.flag = flag;
        this.addresses = List.copyOf(addresses);
        this.tls = tls;
        this.loops = loops;
        this.connections = connections;
        this.gate = gate;
        this.http = http;
    }

    /** Starts listening. Fails with a message for the operator if an address is in use. */
    Future<Void> open() {
        if (addresses.isEmpty()) {
            return Future.succeededFuture();
        }
        for (SocketAddress address : addresses) {
            if (address.isDomainSocket()) {
                UnixSocket.prepare(vertx, Path.of(address.path()));
            }
        }
        return open(addresses)
                .recover(e -> Future.failedFuture(new StartException(
                        "cannot listen on " + addresses + ": " + e.getMessage() + "; choose another --" + flag.flag(),
                        e)))
                .mapEmpty();
    }

    /** Listens on the new address of this host instead of lost ones. Thread-safe. */
    void addressChanged(String address) {
        List<SocketAddress> replacements = addresses.stream()
                .filter(at -> at.isInetSocket() && HostAddress.isUnassigned(at.host()))
                .map(at -> SocketAddress.inetSocketAddress(at.port(), address))
                .toList();
        if (!replacements.isEmpty()) {
            open(replacements).onFailure(e -> {
                log.warn("cannot listen on {}: {}", replacements, e.getMessage());
                remove(replacements);
            });
        }
    }

    private synchronized Future<GrpcServer> open(List<SocketAddress> at) {
        return ports.computeIfAbsent(
                at,
                bound -> GrpcServer.listen(
                                vertx, new GrpcServer.Config(bound, loops, limits(), tls), connections, gate, http)
                        .onSuccess(v -> log.info(
                                "listening on {}{} (--{})", bound, tls == null ? "" : " with TLS", flag.flag())));
    }

    private ConnectionLimits limits() {
        AgentConfig.Keepalive keepalive = config.limits().keepalive();
        return new ConnectionLimits(
                config.limits().maxConcurrentStreams(),
                ConnectionLimits.DEFAULT.maxControlFramesPerSecond(),
                ConnectionLimits.DEFAULT.firstRequestMs(),
                new KeepaliveTimes(
                        keepalive.minTime().toMillis(),
                        keepalive.interval().toMillis(),
                        keepalive.timeout().toMillis()));
    }

    private synchronized void remove(List<SocketAddress> at) {
        ports.remove(at);
    }

    /** Closes the listeners and all their connections. */
    synchronized Future<Void> close() {
        return Future.join(ports.values().stream()
                        .filter(Future::succeeded)
                        .map(port -> port.result().close())
                        .toList())
                .mapEmpty();
    }
}
