package dev.rollcall.registry.resolver;

import dev.rollcall.client.balance.ServerHealth;
import dev.rollcall.client.balance.ServerSelection;
import io.netty.channel.ConnectTimeoutException;
import io.vertx.core.http.ConnectionPoolTooBusyException;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.http.StreamResetException;
import io.vertx.core.net.endpoint.InteractionMetrics;
import io.vertx.core.net.endpoint.LoadBalancer;
import io.vertx.core.net.endpoint.ServerEndpoint;
import io.vertx.core.net.endpoint.ServerSelector;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Load balancer for Vert.x that considers zones, weights and recent failures. Vert.x creates a selector for each list, and
 * reports to {@link ServerMetrics} what happens to each request.
 *
 * @param services returns the traffic of a service by its name
 */
record EndpointBalancer(RollcallOptions options, Function<String, ServiceTraffic> services, LongSupplier nanoClock)
        implements LoadBalancer {

    /** Begins the routing key of a retry, because Vert.x tells a load balancer nothing else about a request. */
    private static final String RETRY = "\0retry:";

    /** Returns the options for a further attempt, which avoids the servers that have just failed. */
    static RequestOptions forRetry(RequestOptions request) {
        String key = Objects.requireNonNullElse(request.getRoutingKey(), "");
        return key.startsWith(RETRY) ? request : new RequestOptions(request).setRoutingKey(RETRY + key);
    }

    @Override
    public InteractionMetrics<?> newMetrics() {
        return new ServerMetrics();
    }

    @Override
    public ServerSelector selector(List<? extends ServerEndpoint> servers) {
        if (servers.isEmpty()) {
            return () -> -1;
        }
        ServiceTraffic traffic = servers.get(0).unwrap() instanceof ServiceEndpoint first
                ? services.apply(first.service())
                : new ServiceTraffic(options.ejection());
        List<ServerSelection.Server> members = new ArrayList<>();
        for (ServerEndpoint server : servers) {
            if (server.unwrap() instanceof ServiceEndpoint endpoint) {
                ServerHealth health = traffic.health(endpoint);
                members.add(new ServerSelection.Server(endpoint.id(), endpoint.zone(), endpoint.weight(), health));
                ((ServerMetrics) server.metrics()).target = new Target(endpoint, traffic, health);
            } else {
                // A request to a host instead of a service.
                ServerHealth health = traffic.health.server(server.key());
                members.add(new ServerSelection.Server(server.key(), "", 1, health));
            }
        }
        int firstPick = ThreadLocalRandom.current().nextInt(1 << 20);
        ServerSelection selection = new ServerSelection(traffic.health, options.zone(), members, firstPick, nanoClock);
        return new ServerSelector() {
            @Override
            public int select() {
                return selection.next();
            }

            @Override
            public int select(String routingKey) {
                return routingKey.startsWith(RETRY)
                        ? selection.forRetry(routingKey.substring(RETRY.length()), server -> false)
                        : selection.forKey(routingKey);
            }
        };
    }

    private record Target(ServiceEndpoint endpoint, ServiceTraffic traffic, ServerHealth health) {}

    /** Receives the outcome of each request to one server. */
    private final class ServerMetrics implements InteractionMetrics<Attempt> {

        private volatile @Nullable Target target;

        @Override
        public Attempt initiateRequest() {
            Target server = target;
            return new Attempt(server == null ? 0 : server.health.generation());
        }

        @Override
        public void reportRequestBegin(Attempt attempt) {
            attempt.sent = true;
        }

        @Override
        public void reportFailure(Attempt attempt, Throwable failure) {
            Target server = target;
            if (server == null || attempt.completed) {
                return;
            }
            attempt.completed = true;
            if (attempt.sent) {
                server.traffic.interrupted.increment();
                if (!isCancelled(failure)) {
                    server.traffic.health.requestFailed(server.health, attempt.generation, nanoClock.getAsLong());
                }
            } else {
                server.traffic.unreachable.increment();
                // A full pool, or a connection that closes before the request is written, shows that the server is
                // reachable.
                if (failure instanceof ConnectTimeoutException || failure instanceof TimeoutException) {
                    server.traffic.health.connectTimedOut(server.health, attempt.generation, nanoClock.getAsLong());
                } else if (!(failure instanceof ConnectionPoolTooBusyException
                        || failure instanceof HttpClosedException
                        || failure instanceof StreamResetException)) {
                    server.traffic.health.connectFailed(server.health, attempt.generation, nanoClock.getAsLong());
                }
            }
            options.observer().failed(server.endpoint, attempt.sent, failure);
        }

        @Override
        public void reportResponseBegin(Attempt attempt) {
            Target server = target;
            if (server != null) {
                server.traffic.health.responseBegan(server.health, attempt.generation, nanoClock.getAsLong());
            }
        }

        @Override
        public void reportResponseEnd(Attempt attempt) {
            Target server = target;
            if (server == null || attempt.completed) {
                return;
            }
            attempt.completed = true;
            server.traffic.responded.increment();
            server.traffic.health.responded(server.health, attempt.generation, nanoClock.getAsLong());
            options.observer().responded(server.endpoint);
        }
    }

    /**
     * Whether the gateway cancelled the request, usually because its own client closed the connection. Resets of servers, and
     * those after timeouts, have other codes.
     */
    static boolean isCancelled(Throwable failure) {
        return failure instanceof StreamResetException reset && reset.getCode() == 0;
    }

    /** One request to one server. Accessed by one event loop at a time. */
    private static final class Attempt {

        private final int generation;
        private boolean sent;
        private boolean completed;

        Attempt(int generation) {
            this.generation = generation;
        }
    }
}
