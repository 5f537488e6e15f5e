package dev.rollcall.agent.adapters.consul.http.kv;

import dev.rollcall.agent.adapters.consul.AgentSessions;
import dev.rollcall.agent.adapters.consul.KeyOperations;
import dev.rollcall.agent.adapters.consul.NodeChecks;
import dev.rollcall.agent.adapters.consul.RangeWatches;
import dev.rollcall.agent.adapters.consul.Sessions;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.adapters.consul.http.request.CommonParameters;
import dev.rollcall.agent.adapters.consul.http.request.ConsulErrors;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.adapters.consul.txn.Transactions;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.TokenBackend;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.CrossOriginFilter;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.records.Freshness;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Route;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.time.Duration;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes of Consul's key-value API, {@code /v1/kv} and {@code /v1/txn}, and session API, {@code /v1/session}. Keys and sessions are stored in
 * etcd keys, so that all agents and etcd clients see them. One object can serve the routers of several event loops; its
 * limits apply to all of them together.
 */
public final class KvRoutes {
    /** Consul's default limit of a value. */
    static final int MAX_VALUE_BYTES = 512 << 10;

    private static final String TXN = "/v1/txn";
    private static final CrossOriginFilter ORIGINS = new CrossOriginFilter(ConsulResponse::error);

    private final BodyMemory memory;
    /** Apart from {@link #memory}, because a transaction keeps its body while it waits for the memory of its results. */
    private final BodyMemory txnMemory;

    private final Vertx vertx;
    private final Gate gate;
    private final Stores stores;
    private final Lookup table;
    private final String node;
    private final AgentSessions agentSessions;
    private final RangeWatches watches;
    private final BlockingQueries blockingQueries;
    private final Handlers withoutToken;
    /** For callers that get no user. The store refuses them once authentication is enabled, also in a blocking query. */
    private final Handlers ofStrangers;

    /**
     * The store with the credentials of its users.
     *
     * @param clients for requests with credentials
     * @param anonymous for requests without
     * @param readsAreOpen whether {@code anonymous} is {@code --read-user}, which serves the reads of all hosts
     * @param renewers the users of this agent, to renew its sessions
     */
    public record Stores(Backend clients, Backend anonymous, boolean readsAreOpen, List<Backend> renewers) {}

    /** The handlers of requests with the same permissions. */
    private record Handlers(KeyHandlers keys, SessionHandlers sessions, TxnHandler transactions) {}

    /**
     * Creates the routes and begins to renew the sessions of this agent.
     *
     * @param stores the store for each kind of caller
     * @param table has the health checks of sessions
     * @param catalog finds the services of these checks
     * @param nodes has the checks of nodes
     * @param node name of this agent
     * @param valueBytes limit of the memory of values in all requests and responses together
     */
    public KvRoutes(
            Vertx vertx,
            Gate gate,
            Stores stores,
            Lookup table,
            Catalog catalog,
            NodeChecks nodes,
            String node,
            BlockingQueries blockingQueries,
            long valueBytes) {
        this.vertx = vertx;
        this.gate = gate;
        this.stores = stores;
        this.table = table;
        this.node = node;
        this.memory = new BodyMemory(valueBytes);
        this.txnMemory = new BodyMemory(valueBytes / 4);
        List<EtcdClient> renewers = stores.renewers().stream()
                .map(user -> new EtcdClient(vertx, user))
                .toList();
        this.agentSessions = new AgentSessions(vertx, renewers, table, catalog, nodes, node);
        this.blockingQueries = blockingQueries;
        this.watches = new RangeWatches(vertx);
        this.withoutToken = handlers(stores.anonymous(), null);
        this.ofStrangers = handlers(stores.clients(), null);
    }

    private Handlers handlers(Backend backend, Sessions.@Nullable Creator creator) {
        EtcdClient client = new EtcdClient(vertx, backend);
        Sessions sessions = new Sessions(client, node, agentSessions, creator);
        QueryRunner queries = new QueryRunner(
                blockingQueries,
                watches,
                backend,
                () -> table.freshness() != Freshness.CURRENT ? Math.max(1, table.ageMs()) : 0);
        KeyOperations keys = new KeyOperations(client, gate::isAuthenticationEnabled);
        BodyReader bodies = new BodyReader(memory, MAX_VALUE_BYTES);
        return new Handlers(
                new KeyHandlers(keys, sessions, queries, memory, bodies),
                new SessionHandlers(sessions, queries, memory, bodies),
                new TxnHandler(new Transactions(keys, sessions), gate, queries, txnMemory, memory));
    }

    private Handlers handlers(RoutingContext context) {
        Caller caller = TokenBackend.credentialsOf(gate.caller(ApiRequest.of(context)));
        if (!caller.hasCredentials()) {
            return stores.readsAreOpen() || gate.actsAsAgent(ApiRequest.of(context)) ? withoutToken : ofStrangers;
        }
        Backend backend = new TokenBackend(stores.clients(), caller);
        boolean durable = caller.token() == null || TokenFormats.idOf(caller.token()) != null;
        return handlers(backend, new Sessions.Creator(backend, durable));
    }

    /** Returns the memory of values in incomplete requests and unsent responses. */
    public long valueBytes() {
        return memory.heldBytes() + txnMemory.heldBytes();
    }

    /** Stops renewing the sessions of this agent. They end soon after, unless the agent starts again. */
    public void close() {
        agentSessions.close();
    }

    /** See {@link AgentSessions#warnOfRestart}. */
    public Future<List<String>> warnOfRestart() {
        return agentSessions.warnOfRestart();
    }

    /** See {@link AgentSessions#handOver}. */
    public Future<Void> handOver(Duration time) {
        return agentSessions.handOver(time);
    }

    /** Mounts all routes. */
    public void mountOn(Router router) {
        mount(router, "/v1/kv/*", HttpMethod.GET, (to, context) -> to.keys().get(context));
        mount(
                router,
                "/v1/kv/*",
                HttpMethod.PUT,
                (to, context) -> to.keys().put(context),
                "flags",
                "cas",
                "acquire",
                "release");
        mount(router, "/v1/kv/*", HttpMethod.DELETE, (to, context) -> to.keys().delete(context), "recurse", "cas");
        refuseOtherMethods(router, "/v1/kv/*", "GET,PUT,DELETE");
        mount(router, TXN, HttpMethod.PUT, (to, context) -> to.transactions().handle(context))
                .handler(TxnHandler::resume);
        refuseOtherMethods(router, TXN, "PUT");
        mountSession(router, "create", HttpMethod.PUT, SessionHandlers::create);
        mountSession(router, "renew/*", HttpMethod.PUT, SessionHandlers::renew);
        mountSession(router, "destroy/*", HttpMethod.PUT, SessionHandlers::destroy);
        mountSession(router, "info/*", HttpMethod.GET, SessionHandlers::info);
        mountSession(router, "node/*", HttpMethod.GET, SessionHandlers::ofNode);
        mountSession(router, "list", HttpMethod.GET, (sessions, context) -> sessions.list(context, null));
    }

    private void mountSession(
            Router router, String name, HttpMethod method, BiConsumer<SessionHandlers, RoutingContext> handler) {
        String path = "/v1/session/" + name;
        mount(router, path, method, (to, context) -> handler.accept(to.sessions(), context));
        refuseOtherMethods(router, path, method.name());
    }

    /** @param parameters those that only this change takes */
    private Route mount(
            Router router,
            String path,
            HttpMethod method,
            BiConsumer<Handlers, RoutingContext> handler,
            String... parameters) {
        Route route = router.route(method, path).failureHandler(context -> {
            gate.storeRefusals().noteFailure(ApiRequest.of(context), context.failure());
            ConsulErrors.send(context, MAX_VALUE_BYTES);
        });
        boolean read = method.equals(HttpMethod.GET);
        if (!read) {
            route.handler(ORIGINS);
        }
        // Only its body shows whether a transaction writes.
        if (!(read || path.equals(TXN)) || !stores.readsAreOpen()) {
            // The store checks credentials itself.
            route.handler(context -> {
                if (gate.caller(ApiRequest.of(context)).hasCredentials() || gate.actsAsAgent(ApiRequest.of(context))) {
                    context.next();
                } else if (read) {
                    gate.identifyReader(ApiRequest.of(context));
                } else {
                    gate.identifyWriter(ApiRequest.of(context));
                }
            });
        }
        return route.handler(context -> {
            if (read) {
                CommonParameters.checkRead(context);
            } else {
                CommonParameters.checkChange(context, parameters);
            }
            CommonParameters.requireDatacenter(context, table.directory());
            handler.accept(handlers(context), context);
        });
    }

    private static void refuseOtherMethods(Router router, String path, String allowed) {
        router.route(path).handler(AllowedMethods.refuse("OPTIONS," + allowed, ConsulResponse::error));
    }
}
