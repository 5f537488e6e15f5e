package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.discovery.access.TestGate;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.discovery.registration.ExternalRegistrar;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.server.ServerTransport;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.core.agents.ServerList;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.register.InstanceRequests;
import dev.rollcall.registry.core.register.LocalServicesOptions;
import dev.rollcall.registry.core.register.external.ExternalNodes;
import dev.rollcall.registry.core.register.external.ExternalServices;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.table.OnDemand;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Consul API of an agent on a real socket, with an in-memory store. */
final class ConsulFixture implements AutoCloseable {
    static final int MAX_WAITING = 3;

    final Vertx vertx = ServerTransport.vertx(new VertxOptions());
    final MemoryBackend backend = new MemoryBackend();
    final InMemoryKeyValue faulty = new InMemoryKeyValue(vertx);
    final Registry registry;
    final ConsulRoutes routes;
    final HttpServer server;
    final BlockingQueries blockingQueries;
    final Catalog catalog;
    private final KeyValue store;
    private final HttpClient client = vertx.createHttpClient(new PoolOptions().setHttp1MaxSize(1_000));

    record Response(int status, MultiMap headers, Buffer body) {
        JsonObject object() {
            return new JsonObject(body);
        }

        JsonArray array() {
            return new JsonArray(body);
        }

        long index() {
            return Long.parseLong(headers.get("X-Consul-Index"));
        }
    }

    ConsulFixture() {
        this(List.of());
    }

    ConsulFixture(List<ServiceDefinition> configured) {
        this(configured, false);
    }

    /** @param withFaults whether the store is {@link #faulty} instead of {@link #backend}, and the table keeps suspects */
    ConsulFixture(List<ServiceDefinition> configured, boolean withFaults) {
        this(configured, withFaults, false);
    }

    ConsulFixture(List<ServiceDefinition> configured, boolean withFaults, boolean usedOnly) {
        this(configured, withFaults, usedOnly, MAX_WAITING);
    }

    ConsulFixture(List<ServiceDefinition> configured, boolean withFaults, boolean usedOnly, int maxWaiting) {
        blockingQueries = new BlockingQueries(maxWaiting);
        store = withFaults ? faulty : new EtcdKeyValue(new EtcdClient(vertx, backend));
        registry = Registry.create(
                new VertxEventLoop(vertx),
                store,
                on -> new Probes(on, HostResolver.ofChecks(vertx, 8)::resolve),
                new AgentIdentity("n1", 7),
                withFaults ? Tables.of(Protection.ON, vertx, store) : Tables.unprotected(vertx, store),
                new LocalServicesOptions(configured, Duration.ofMillis(100), null, false));
        if (usedOnly) {
            registry.table().onDemand(new OnDemand(() -> true, true, Set.of(), null));
        }
        catalog = new Catalog(
                vertx,
                registry.table().all(),
                true,
                10_000,
                new VoterClient(vertx, () -> null, null, Catalog.MAX_QUERIES, () -> null));
        JsonArray members = new JsonArray()
                .add(new JsonObject()
                        .put("name", "m1")
                        .put("role", "voter")
                        .put("leader", true)
                        .put("term", 2)
                        .put("peerUrls", JsonArray.of("http://10.0.0.1:2380")));
        Supplier<Nodes.Host> self = () -> new Nodes.Host(
                "n1", "10.0.0.9", Nodes.Agent.ALIVE, registry.services().node().state(), 0);
        AgentInfo agent = new AgentInfo(
                "n1",
                "host-1",
                registry.table()::directory,
                () -> false,
                self,
                () -> Future.succeededFuture(members),
                List.of(new HostPort("127.0.0.1", 8600)),
                "consul");
        EventLoop loop = new VertxEventLoop(vertx);
        ExternalServices external = new ExternalServices(
                loop, store, registry.table().all(), registry.table().barrier());
        NodeList nodes = new NodeList(
                loop,
                store,
                new ServerList(agent.members(), loop::nanoTime),
                self,
                registry.table().status()::isOutdated,
                1 << 20);
        registry.services().node().onChange(nodes::selfChanged);
        server = vertx.createHttpServer();
        Router router = Router.router(vertx);
        Registrar registrar = new Registrar(
                new Registrar.Local(
                        registry.services().instances(),
                        registry.services().registrar(),
                        registry.services().checks(),
                        registry.services().modes(),
                        registry.services().node(),
                        registry.services().site()),
                registry.table(),
                registry.table().barrier(),
                new InstanceRequests(
                        loop,
                        store,
                        "n1",
                        registry.services().instances(),
                        registry.services().modes(),
                        registry.table().barrier()),
                new HeartbeatInstances(
                        loop,
                        store,
                        store,
                        registry.table().barrier(),
                        registry.table().review().prober()),
                "n1",
                "");
        routes = new ConsulRoutes(
                new ConsulRoutes.Views(
                        registry.table(),
                        registry.table().sites(),
                        registry.table().uses(),
                        registry.services().instances(),
                        registry.services().node()),
                registrar,
                new ExternalRegistrar(registrar, external, new ExternalNodes(loop, store, external), nodes),
                nodes,
                catalog,
                agent,
                blockingQueries,
                TestGate.of(vertx, backend));
        routes.mountLookup(router);
        routes.mountOn(router);
        Await.value(server.requestHandler(router).listen(0, "127.0.0.1"));
        registry.start();
        registry.services().setHostAddress("10.0.0.9", "");
        Await.value(registry.table().status().ready());
    }

    static ServiceInstance instance(
            String service, String id, Status status, List<String> tags, Map<String, String> meta) {
        return ServiceInstance.builder(service, id, new AgentIdentity("n2", 1))
                .address("10.0.0.7", 8080)
                .status(status)
                .tags(tags)
                .meta(meta)
                .weight(100)
                .ttlSeconds(10)
                .build();
    }

    void put(String service, String id, Status status, String... tags) {
        put(instance(service, id, status, List.of(tags), Map.of("version", "2")));
    }

    void put(ServiceInstance instance) {
        String key = InstanceRecord.instanceKey(instance.service(), instance.id());
        String value = InstanceRecord.encode(instance).encode();
        write(new Put(key, value, 0));
        Await.until(
                "the table contains the instance",
                () -> registry.table()
                        .all()
                        .snapshot()
                        .service(instance.service())
                        .instances()
                        .contains(InstanceRecord.decode(key, value)));
    }

    void delete(String service, String id) {
        write(new Delete(InstanceRecord.instanceKey(service, id)));
        Await.until(
                "the table no longer contains the instance",
                () -> registry.table().all().snapshot().service(service).instances().stream()
                        .noneMatch(instance -> instance.id().equals(id)));
    }

    void write(Op op) {
        Await.value(store.txn(List.of(), List.of(op), List.of()));
    }

    Response get(String path) {
        return Await.value(send(HttpMethod.GET, path, ""));
    }

    Response put(String path, String body) {
        return Await.value(send(HttpMethod.PUT, path, body));
    }

    /** Returns the ids of the services or checks in a JSON array, for a filter. */
    List<String> filtered(String path, String filter, String idField) {
        String encoded = URLEncoder.encode(filter, StandardCharsets.UTF_8);
        Response response = get(path + "?filter=" + encoded);
        if (response.status() != 200) {
            throw new AssertionError(response.status() + " " + response.body());
        }
        return response.array().stream()
                .map(element -> {
                    JsonObject object = (JsonObject) element;
                    return object.containsKey("Service")
                            ? object.getJsonObject("Service").getString("ID")
                            : object.getString(idField);
                })
                .toList();
    }

    Future<Response> send(HttpMethod method, String path, String body) {
        RequestOptions options = new RequestOptions()
                .setMethod(method)
                .setHost("127.0.0.1")
                .setPort(server.actualPort())
                .setURI(path);
        return send(options, Buffer.buffer(body));
    }

    Future<Response> send(RequestOptions options, Buffer body) {
        // Runs on a Vert.x context, because otherwise the body could be discarded before it is requested.
        Promise<Response> result = Promise.promise();
        vertx.runOnContext(v -> client.request(options)
                .compose(request -> request.send(body))
                .compose(response ->
                        response.body().map(all -> new Response(response.statusCode(), response.headers(), all)))
                .onComplete(result));
        return result.future();
    }

    @Override
    public void close() {
        catalog.close();
        Await.value(vertx.close());
    }
}
