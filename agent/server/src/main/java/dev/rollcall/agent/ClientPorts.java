package dev.rollcall.agent;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.config.flags.Flag;
import dev.rollcall.agent.grpc.ClientConnections;
import dev.rollcall.agent.grpc.GrpcServer;
import dev.rollcall.agent.grpc.ReadinessGate;
import dev.rollcall.agent.grpc.ServerTls;
import dev.rollcall.agent.member.api.StartException;
import dev.rollcall.agent.net.HostAddress;
import dev.rollcall.agent.runtime.UnixSocket;
import dev.rollcall.agent.tls.CertificateNames;
import dev.rollcall.agent.tls.TlsCredentials;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listeners of {@code --listen-client-urls} and similar flags. Reopens them at a new address when the host loses the old
 * one.
 */
final class ClientPorts {
    private static final Logger log = LoggerFactory.getLogger(ClientPorts.class);

    private final Vertx vertx;
    private final AgentConfig config;
    private final int loops;
    private final ClientConnections connections;
    private final List<Listener> listeners = new ArrayList<>();
    private final Map<Listener, Future<GrpcServer>> ports = new LinkedHashMap<>();

    /** Addresses that could be bound without being assigned, such as a floating one. No other address may stand in for them. */
    private final Set<SocketAddress> foreign = ConcurrentHashMap.newKeySet();

    /**
     * The addresses of one flag that have the same encryption. The other components are those of {@link GrpcServer#listen}.
     *
     * @param flag the flag that set {@code addresses}
     * @param tls null for plain text
     */
    private record Listener(
            Flag flag,
            List<SocketAddress> addresses,
            @Nullable ServerTls tls,
            @Nullable ReadinessGate gate,
            Handler<HttpServerRequest> http) {}

    ClientPorts(Vertx vertx, AgentConfig config, int loops, ClientConnections connections) {
        this.vertx = vertx;
        this.config = config;
        this.loops = loops;
        this.connections = connections;
    }

    /** Adds the ports of one flag, before {@link #open}. An address that is given as http and as https serves both. */
    void add(Flag flag, List<HttpUrl> urls, @Nullable ReadinessGate gate, Handler<HttpServerRequest> http) {
        Map<SocketAddress, Set<Boolean>> encryption = new LinkedHashMap<>();
        for (HttpUrl url : urls) {
            SocketAddress address = SocketAddress.inetSocketAddress(url.port(), url.host());
            encryption.computeIfAbsent(address, at -> new HashSet<>()).add(url.tls());
        }
        for (Set<Boolean> served : List.of(Set.of(false), Set.of(true), Set.of(false, true))) {
            List<SocketAddress> addresses = encryption.entrySet().stream()
                    .filter(address -> address.getValue().equals(served))
                    .map(Map.Entry::getKey)
                    .toList();
            if (!addresses.isEmpty()) {
                ServerTls tls = served.contains(true) ? tls(served.contains(false)) : null;
                listeners.add(new Listener(flag, addresses, tls, gate, http));
            }
        }
    }

    /** Adds the unix sockets of {@code --listen-client-urls}, before {@link #open}. */
    void addSockets(ReadinessGate gate, Handler<HttpServerRequest> http) {
        for (boolean tls : List.of(false, true)) {
            List<SocketAddress> sockets = config.listen().clientSockets().stream()
                    .filter(socket -> socket.tls() == tls)
                    .map(socket -> SocketAddress.domainSocketAddress(socket.path()))
                    .toList();
            if (!sockets.isEmpty()) {
                listeners.add(new Listener(Flag.LISTEN_CLIENT_URLS, sockets, tls ? tls(false) : null, gate, http));
            }
        }
    }

    private ServerTls tls(boolean plainText) {
        TlsCredentials credentials = config.tls().clients();
        if (credentials == null) {
            throw new StartException("an https URL needs " + Flag.CERT_FILE);
        }
        return new ServerTls(
                credentials::serverContext,
                plainText,
                certificate -> config.tls().userNames() ? CertificateNames.commonName(certificate) : null,
                ServerTls.HANDSHAKE_TIMEOUT_MS);
    }

    /**
     * Starts the listeners in turn.
     *
     * @param await waits for one listener, which fails with a message for the operator if an address is in use
     */
    void open(Consumer<Future<GrpcServer>> await) {
        for (Listener listener : listeners) {
            for (SocketAddress address : listener.addresses()) {
                if (address.isDomainSocket()) {
                    UnixSocket.prepare(vertx, Path.of(address.path()));
                } else if (HostAddress.isUnassigned(address.host())) {
                    foreign.add(address);
                }
            }
            await.accept(listen(listener)
                    .recover(e -> Future.failedFuture(new StartException(
                            "cannot listen on " + listener.addresses() + ": " + e.getMessage() + "; choose another "
                                    + listener.flag(),
                            e))));
        }
    }

    /** Listens on the new address of this host instead of lost ones. Thread-safe. */
    void addressChanged(String address) {
        for (Listener old : listeners) {
            List<SocketAddress> replacements = old.addresses().stream()
                    .filter(at -> at.isInetSocket() && !foreign.contains(at) && HostAddress.isUnassigned(at.host()))
                    .map(at -> SocketAddress.inetSocketAddress(at.port(), address))
                    .toList();
            if (!replacements.isEmpty()) {
                Listener moved = new Listener(old.flag(), replacements, old.tls(), old.gate(), old.http());
                listen(moved).onFailure(e -> {
                    log.warn("cannot listen on {}: {}", replacements, e.getMessage());
                    remove(moved);
                });
            }
        }
    }

    private synchronized Future<GrpcServer> listen(Listener listener) {
        return ports.computeIfAbsent(listener, at -> {
            var server =
                    new GrpcServer.Config(at.addresses(), loops, config.limits().connection(), at.tls());
            String encryption = at.tls() == null ? "" : " with TLS";
            return GrpcServer.listen(vertx, server, connections, at.gate(), at.http())
                    .onSuccess(v -> log.info("listening on {}{} ({})", at.addresses(), encryption, at.flag()));
        });
    }

    private synchronized void remove(Listener listener) {
        ports.remove(listener);
    }

    /** Closes the listeners and all their connections. */
    synchronized Future<Void> close() {
        var open = ports.values().stream().filter(Future::succeeded).map(Future::result);
        return Future.join(open.map(GrpcServer::close).toList()).mapEmpty();
    }
}
