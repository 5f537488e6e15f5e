package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.adapters.dns.JsonLookup;
import dev.rollcall.agent.adapters.dns.resolve.DnsBalance;
import dev.rollcall.agent.adapters.dns.resolve.DnsResolver;
import dev.rollcall.agent.adapters.dns.resolve.DnsZone;
import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes.Limits;
import dev.rollcall.agent.discovery.access.TestGate;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.server.ServerTransport;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.register.InstanceRequests;
import dev.rollcall.registry.core.register.LocalServicesOptions;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Discovery API of an agent on a real socket, with an in-memory store and one local service, payments-1. */
final class DiscoveryFixture implements AutoCloseable {
    static final int MAX_LISTS = 2;
    private static final int MAX_STREAMS = 3;
    private static final long HEARTBEAT_MS = 15_000;

    final Vertx vertx = ServerTransport.vertx(new VertxOptions());
    final Registry registry;
    final HttpServer server;
    final Catalog catalog;
    final DiscoveryRoutes routes;
    /** Vert.x closes a client without a reference at the next garbage collection. */
    final List<HttpClient> clients = new ArrayList<>();

    private final MemoryBackend backend = new MemoryBackend();
    private final EtcdKeyValue store = new EtcdKeyValue(new EtcdClient(vertx, backend));
    private final HttpClient client = vertx.createHttpClient();
    volatile @Nullable String upstream;
    private long lease;

    record Response(int status, MultiMap headers, Buffer body) {
        JsonObject json() {
            return new JsonObject(body);
        }
    }

    DiscoveryFixture() {
        this(true);
    }

    /** @param filters whether filtered queries are enabled */
    DiscoveryFixture(boolean filters) {
        this(filters, HEARTBEAT_MS);
    }

    /** @param heartbeatMs heartbeat interval of event streams */
    DiscoveryFixture(boolean filters, long heartbeatMs) {
        server = vertx.createHttpServer();
        Router router = Router.router(vertx);
        ServiceDefinition payments = ServiceDefinition.named("payments")
                .id("payments-1")
                .port(9090)
                .check(CheckDefinition.tcp("127.0.0.1:1")
                        .interval(Duration.ofMillis(20))
                        .build())
                .build()
                .at("127.0.0.1");
        registry = Registry.create(
                new VertxEventLoop(vertx),
                store,
                on -> new Probes(on, HostResolver.ofChecks(vertx, 1)::resolve),
                new AgentIdentity("n1", 7),
                Tables.of(Protection.ON, vertx, store),
                new LocalServicesOptions(List.of(payments), Duration.ofMillis(100), null, false));
        catalog = new Catalog(
                vertx,
                registry.table().all(),
                filters,
                10_000,
                new VoterClient(vertx, () -> null, null, Catalog.MAX_QUERIES, () -> null));
        DnsResolver dns = new DnsResolver(
                new DnsZone(DnsZone.DEFAULT_DOMAIN, DnsBalance.ROUND_ROBIN),
                registry.table(),
                NameCatalog.of(registry.table().all()),
                0);
        routes = new DiscoveryRoutes(
                new DiscoveryRoutes.Views(
                        registry.table(),
                        registry.table().status(),
                        registry.table().suspects(),
                        registry.services().instances(),
                        registry.services().checks().problems(),
                        registry.services().site(),
                        registry.services().handover()),
                new Registrar(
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
                                new VertxEventLoop(vertx),
                                store,
                                "n1",
                                registry.services().instances(),
                                registry.services().modes(),
                                registry.table().barrier()),
                        new HeartbeatInstances(
                                new VertxEventLoop(vertx),
                                store,
                                store,
                                registry.table().barrier(),
                                registry.table().review().prober()),
                        "n1",
                        ""),
                catalog,
                new JsonLookup(registry.table(), dns)::resolve,
                new AgentView("n1", "client", () -> upstream, () -> false, detailed -> null),
                new Limits(MAX_STREAMS, MAX_LISTS, heartbeatMs),
                TestGate.of(vertx, backend));
        routes.mountOn(router);
        Await.value(server.requestHandler(router).listen(0, "127.0.0.1"));
    }

    /** Starts the registry and waits until the local service is registered. */
    DiscoveryFixture start() {
        registry.start();
        Await.value(registry.table().status().ready());
        // The first result of the check changes the record, and with it the indexes.
        Await.until(
                "payments-1 is checked",
                () -> registry.table().all().snapshot().service("payments").instances().stream()
                        .anyMatch(instance -> instance.details().reason().endsWith("connection refused")));
        return this;
    }

    void put(String service, String id, Status status) {
        put(service, id, status, Map.of());
    }

    void put(String service, String id, Status status, Map<String, String> meta) {
        put(instance(service, id, status, meta));
    }

    void put(ServiceInstance instance) {
        Put put = new Put(
                InstanceRecord.instanceKey(instance.service(), instance.id()),
                InstanceRecord.encode(instance).encode(),
                0);
        long revision =
                Await.value(store.txn(List.of(), List.of(put), List.of())).revision();
        Await.value(registry.table().barrier().awaitRevision(revision, 30_000));
    }

    /** Writes an instance with 40 KB of metadata, which the table may leave out. */
    void putLarge(String service, String id) {
        put(service, id, Status.PASSING, Map.of("text", "x".repeat(40_000)));
    }

    /** Registers healthy instances under one lease. */
    void registerWithLease(String service, String... ids) {
        lease = Await.value(store.grant(60)).leaseId();
        for (String id : ids) {
            int port = Await.value(vertx.createNetServer()
                            .connectHandler(socket -> socket.close())
                            .listen(0, "127.0.0.1"))
                    .actualPort();
            ServiceInstance instance = ServiceInstance.builder(service, id, new AgentIdentity("x", 1))
                    .address("127.0.0.1", port)
                    .build();
            write(new Put(
                    InstanceRecord.instanceKey(service, id),
                    InstanceRecord.encode(instance).encode(),
                    lease));
        }
        Await.until(
                "the table contains the instances",
                () -> registry.table()
                                .all()
                                .snapshot()
                                .service(service)
                                .instances()
                                .size()
                        == ids.length);
    }

    void revokeLease() {
        Await.value(store.revoke(lease));
    }

    void delete(String service, String id) {
        write(new Delete(InstanceRecord.instanceKey(service, id)));
        Await.until(
                "the table no longer contains the instance",
                () -> registry.table().all().snapshot().service(service).instances().stream()
                        .noneMatch(instance -> instance.id().equals(id)));
    }

    private void write(Op op) {
        Await.value(store.txn(List.of(), List.of(op), List.of()));
    }

    private static ServiceInstance instance(String service, String id, Status status, Map<String, String> meta) {
        return ServiceInstance.builder(service, id, new AgentIdentity("x", 1))
                .address("10.0.0.7", 8080)
                .status(status)
                .zone("a")
                .tags(List.of("v1"))
                .meta(meta)
                .weight(100)
                .ttlSeconds(10)
                .build();
    }

    /** Makes the store unavailable or available again. */
    void storeUnavailable(boolean down) {
        EtcdException unavailable = new EtcdException(14, "no leader");
        for (EtcdMethod method : EtcdMethod.values()) {
            if (down) {
                backend.fail(method, unavailable);
            } else {
                backend.restore(method);
            }
        }
        if (down) {
            backend.endStreams(unavailable);
        }
    }

    Response get(String path) {
        return send(HttpMethod.GET, path, Map.of(), Buffer.buffer());
    }

    Response post(String path, String body) {
        return send(HttpMethod.POST, path, Map.of(), Buffer.buffer(body));
    }

    Response send(HttpMethod method, String path, Map<String, String> headers, Buffer body) {
        RequestOptions options = new RequestOptions()
                .setMethod(method)
                .setHost("127.0.0.1")
                .setPort(server.actualPort())
                .setURI(path);
        headers.forEach(options::putHeader);
        // Runs on a Vert.x context, because otherwise the body could be discarded before it is requested.
        Promise<Response> result = Promise.promise();
        vertx.runOnContext(v -> client.request(options)
                .compose(request -> send(request, body))
                .compose(response ->
                        response.body().map(all -> new Response(response.statusCode(), response.headers(), all)))
                .onComplete(result));
        return Await.value(result.future());
    }

    /** A body of unknown length is written before the end of the request: the client would tell its length otherwise. */
    private static Future<HttpClientResponse> send(HttpClientRequest request, Buffer body) {
        if (!request.headers().contains("Transfer-Encoding")) {
            return request.send(body);
        }
        request.setChunked(true).write(body);
        request.end();
        return request.response();
    }

    @Override
    public void close() {
        catalog.close();
        Await.value(vertx.close());
    }
}
