package dev.rollcall.agent.adapters.consul.http.kv;

import dev.rollcall.agent.adapters.consul.NodeChecks;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.discovery.access.TestGate;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.MemberBackend;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ServerTransport;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.agents.ServerList;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.lease.Lessor;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Consul's key-value API on a real socket, by default with the real state machine of a member as its store. */
final class KvFixture implements AutoCloseable {
    static final String NODE = "n1";
    static final int MAX_BLOCKING_QUERIES = 3;
    static final int MAX_VALUE_MEMORY = 4 << 20;

    final Vertx vertx = ServerTransport.vertx(new VertxOptions());
    /** Not used by an API on another store. */
    final FakeMember member = new FakeMember(vertx);

    final EtcdClient store;
    final BlockingQueries blockingQueries = new BlockingQueries(MAX_BLOCKING_QUERIES);
    final EndpointTable table;
    final NodeChecks nodes;
    final KvRoutes routes;
    final HttpServer server;
    private final MemberBackend memberBackend =
            new MemberBackend(vertx, member.parts(), EtcdLimits.DEFAULT, MemberConfig.Auth.DEFAULT);
    private final HttpClient client = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(100));

    record Response(int status, MultiMap headers, Buffer body) {
        String text() {
            return body.toString();
        }

        /** The first element of a list. */
        JsonObject entry() {
            return list().getJsonObject(0);
        }

        JsonArray list() {
            return new JsonArray(body);
        }

        long index() {
            return Long.parseLong(headers.get("X-Consul-Index"));
        }
    }

    KvFixture() {
        this(null);
    }

    /** @param etcd endpoint of a real etcd; null for a member in this process */
    KvFixture(@Nullable String etcd) {
        Backend backend = etcd == null
                ? memberBackend
                : new Upstream(vertx, StoreEndpoint.parseList(etcd), ClientOptions.DEFAULT, new Random(1));
        store = new EtcdClient(vertx, backend);
        table = Tables.unprotected(vertx, new EtcdKeyValue(store));
        table.start();
        Await.value(table.status().ready());
        EventLoop loop = new VertxEventLoop(vertx);
        Supplier<Nodes.Host> self = () -> new Nodes.Host(NODE, "10.0.0.9", Nodes.Agent.ALIVE, NodeState.NONE, 0);
        NodeList list = new NodeList(
                loop,
                new EtcdKeyValue(store),
                new ServerList(() -> Future.succeededFuture(new JsonArray()), loop::nanoTime),
                self,
                table.status()::isOutdated,
                1 << 20);
        nodes = new NodeChecks(list, self, id -> Future.succeededFuture(List.of()));
        routes = new KvRoutes(
                vertx,
                TestGate.of(vertx, backend),
                new KvRoutes.Stores(backend, backend, false, List.of(backend)),
                table,
                catalog(),
                nodes,
                NODE,
                blockingQueries,
                MAX_VALUE_MEMORY);
        Router router = Router.router(vertx);
        routes.mountOn(router);
        server = vertx.createHttpServer().requestHandler(router);
        Await.value(server.listen(0, "127.0.0.1"));
    }

    Response get(String path) {
        return Await.value(send(HttpMethod.GET, path, Map.of(), Buffer.buffer()));
    }

    Future<Response> getLater(String path) {
        return send(HttpMethod.GET, path, Map.of(), Buffer.buffer());
    }

    Response put(String path, String body) {
        return Await.value(putLater(path, body));
    }

    Future<Response> putLater(String path, String body) {
        // As curl -d declares it.
        return send(
                HttpMethod.PUT, path, Map.of("Content-Type", "application/x-www-form-urlencoded"), Buffer.buffer(body));
    }

    Response delete(String path) {
        return Await.value(send(HttpMethod.DELETE, path, Map.of(), Buffer.buffer()));
    }

    Future<Response> send(HttpMethod method, String path, Map<String, String> headers, Buffer body) {
        RequestOptions options = new RequestOptions()
                .setMethod(method)
                .setHost("127.0.0.1")
                .setPort(server.actualPort())
                .setURI(path);
        headers.forEach(options::putHeader);
        // Runs on a Vert.x context, because otherwise the body could be discarded before it is requested.
        Promise<Response> result = Promise.promise();
        vertx.runOnContext(v -> client.request(options)
                .compose((HttpClientRequest request) -> request.send(body))
                .compose(response ->
                        response.body().map(all -> new Response(response.statusCode(), response.headers(), all)))
                .onComplete(result));
        return result.future();
    }

    /** Creates a session and returns its id. */
    String session(String definition) {
        return new JsonObject(put("/v1/session/create", definition).body()).getString("ID");
    }

    /** Advances the clock of the store. */
    void pass(int seconds) {
        member.ticks(seconds * Lessor.TICKS_PER_SECOND);
    }

    @Override
    public void close() {
        routes.close();
        table.close();
        memberBackend.close();
        member.close();
        Await.value(vertx.close());
    }

    Catalog catalog() {
        return new Catalog(
                vertx,
                table.all(),
                false,
                0,
                new VoterClient(vertx, () -> null, null, Catalog.MAX_QUERIES, () -> null));
    }
}
