package dev.rollcall.agent.server;

import dev.rollcall.agent.adapters.http.operator.StatusProbe;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** Requests the status of members over persistent connections. */
public final class StatusProbes implements StatusProbe {
    /** Bounds the number of clients if the members' URLs keep changing. */
    static final int MAX_CLIENTS = 64;

    private static final long CLOSE_AFTER_MS = 30_000;

    private record Client(EndpointClient connection, Backend backend) {}

    private final Vertx vertx;
    private final ClientOptions options;
    private final UnaryOperator<Backend> asAgent;
    private final Map<StoreEndpoint, Client> clients = new ConcurrentHashMap<>();

    /** @param asAgent adds the credentials of this agent to a connection */
    public StatusProbes(Vertx vertx, ClientOptions options, UnaryOperator<Backend> asAgent) {
        this.vertx = vertx;
        this.options = options;
        this.asAgent = asAgent;
    }

    @Override
    public Future<byte[]> status(String clientUrl, long timeoutMs) {
        StoreEndpoint endpoint;
        try {
            endpoint = StoreEndpoint.parse(clientUrl);
        } catch (IllegalArgumentException e) {
            return Future.failedFuture(e);
        }
        if (clients.size() > MAX_CLIENTS) {
            List<EndpointClient> old =
                    clients.values().stream().map(Client::connection).toList();
            clients.clear();
            // By then their calls in flight have completed or timed out.
            vertx.setTimer(CLOSE_AFTER_MS, id -> old.forEach(EndpointClient::close));
        }
        return clients.computeIfAbsent(endpoint, this::connect)
                .backend()
                .unary(EtcdMethod.STATUS, new byte[0], CallContext.internal(false, timeoutMs));
    }

    private Client connect(StoreEndpoint endpoint) {
        EndpointClient connection = new EndpointClient(vertx, endpoint, options);
        return new Client(connection, asAgent.apply(connection));
    }
}
