package dev.rollcall.agent.server;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.flags.Flag;
import dev.rollcall.agent.server.runtime.UnixSocket;
import dev.rollcall.agent.store.membership.ReplacedAddresses;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.net.ListenerSet;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.ReadinessGate;
import dev.rollcall.agent.transport.server.ServerTls;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.settings.HttpUrl;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The listeners of {@code --listen-client-urls} and similar flags, at the addresses that {@link ReplacedAddresses} gives. */
final class ClientPorts {
    private static final Logger log = LoggerFactory.getLogger(ClientPorts.class);

    private final Vertx vertx;
    private final AgentConfig config;
    private final int loops;
    private final ClientConnections connections;
    private final List<Listener> listeners = new ArrayList<>();
    private final ReplacedAddresses replaced;
    private final ListenerSet<Listener> ports = new ListenerSet<>(this::listen);
    /** Listeners at one address of an interface each, which the host may lose. */
    private final List<Listener> following = new ArrayList<>();

    /** What serves the plain HTTP of a port. */
    record Http(Handler<HttpServerRequest> handler, DirectRoute direct) {}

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
            Http http) {
        Listener at(List<SocketAddress> others) {
            return new Listener(flag, others, tls, gate, http);
        }
    }

    ClientPorts(Vertx vertx, AgentConfig config, ReplacedAddresses replaced, int loops, ClientConnections connections) {
        this.vertx = vertx;
        this.config = config;
        this.replaced = replaced;
        this.loops = loops;
        this.connections = connections;
    }

    /** Adds the ports of one flag, before {@link #open}. An address that is given as http and as https serves both. */
    void add(Flag flag, List<HttpUrl> urls, @Nullable ReadinessGate gate, Http http) {
        Map<SocketAddress, Set<Boolean>> encryption = new LinkedHashMap<>();
        for (HttpUrl url : urls) {
            SocketAddress address = SocketAddress.inetSocketAddress(url.port(), url.host());
            Set<Boolean> served = encryption.computeIfAbsent(address, at -> new HashSet<>());
            served.add(url.tls());
            // Enrolled agents reach a voter only with TLS.
            if (flag == Flag.LISTEN_CLIENT_URLS && config.tls().peers() != null && config.enrolled() != null) {
                served.add(true);
            }
        }
        for (Set<Boolean> served : List.of(Set.of(false), Set.of(true), Set.of(false, true))) {
            List<SocketAddress> addresses = encryption.entrySet().stream()
                    .filter(address -> address.getValue().equals(served))
                    .map(Map.Entry::getKey)
                    .toList();
            if (!addresses.isEmpty()) {
                ServerTls tls = served.contains(true) ? tls(served.contains(false)) : null;
                add(new Listener(flag, addresses, tls, gate, http));
            }
        }
    }

    private void add(Listener listener) {
        List<SocketAddress> fixed = new ArrayList<>();
        for (SocketAddress address : listener.addresses()) {
            if (replaced.isOwn(address.host())) {
                following.add(listener.at(List.of(address)));
            } else {
                fixed.add(address);
            }
        }
        if (!fixed.isEmpty()) {
            listeners.add(listener.at(fixed));
        }
    }

    /** Adds the unix sockets of {@code --listen-client-urls}, before {@link #open}. */
    void addSockets(ReadinessGate gate, Http http) {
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
                credentials.isOfCluster(),
                config.tls()::clientName,
                credentials::closeWhenRevoked,
                ServerTls.HANDSHAKE_TIMEOUT_MS);
    }

    /** Starts the listeners. Fails with a message for the operator if an address is in use. */
    Future<Void> open() {
        config.listen().clientSockets().forEach(socket -> UnixSocket.prepare(vertx, Path.of(socket.path())));
        return update();
    }

    /** Applies the changes of the host's addresses. Thread-safe. */
    Future<Void> update() {
        List<Listener> wanted = new ArrayList<>(listeners);
        for (Listener listener : following) {
            SocketAddress given = listener.addresses().get(0);
            for (String host : replaced.listenHosts(given.host())) {
                wanted.add(listener.at(List.of(SocketAddress.inetSocketAddress(given.port(), host))));
            }
        }
        return ports.update(wanted);
    }

    private Future<ListenerSet.Open> listen(Listener at) {
        var server = new GrpcServer.Config(
                at.addresses(),
                loops,
                config.limits().connection(),
                at.tls(),
                at.http().direct());
        String encryption = at.tls() == null ? "" : " with TLS";
        return GrpcServer.listen(
                        vertx, server, connections, at.gate(), at.http().handler())
                .onSuccess(v -> log.info("listening on {}{} ({})", at.addresses(), encryption, at.flag()))
                .<ListenerSet.Open>map(listening -> listening::close)
                .recover(e -> Future.failedFuture(new StartException(
                        "cannot listen on " + at.addresses() + ": " + e.getMessage() + "; choose another " + at.flag(),
                        e)));
    }

    /** Closes the listeners and all their connections. */
    Future<Void> close() {
        return ports.close();
    }
}
