package dev.rollcall.agent.adapters.xds;

import static dev.rollcall.agent.adapters.xds.ResourceType.ASSIGNMENT;
import static dev.rollcall.agent.adapters.xds.ResourceType.CLUSTER;
import static dev.rollcall.agent.adapters.xds.ResourceType.LISTENER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import dev.rollcall.agent.adapters.xds.XdsProto.Any;
import dev.rollcall.agent.adapters.xds.XdsProto.Cluster;
import dev.rollcall.agent.adapters.xds.XdsProto.ClusterLoadAssignment;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryResponse;
import dev.rollcall.agent.adapters.xds.XdsProto.ErrorDetail;
import dev.rollcall.agent.adapters.xds.XdsProto.Listener;
import dev.rollcall.agent.adapters.xds.XdsProto.Node;
import dev.rollcall.agent.discovery.access.AccessPolicy;
import dev.rollcall.agent.discovery.access.AuthenticationState;
import dev.rollcall.agent.discovery.access.TestGate;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.http.request.VoterClient;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemoryLimiter;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.server.GrpcService;
import dev.rollcall.agent.transport.server.ReadinessGate;
import dev.rollcall.agent.transport.server.ServerCall;
import dev.rollcall.agent.transport.server.ServerTransport;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.OnDemand;
import dev.rollcall.registry.core.table.TableSubscription;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.GrpcStatus;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The protocol on a real socket. Responses keep their order, so the next one shows that no other was sent. */
class XdsStreamTest {
    private static final long HOUR_MS = 3_600_000;
    private static final XdsService.Limits PATIENT = new XdsService.Limits(64 << 20, HOUR_MS, HOUR_MS);

    private final Vertx vertx = ServerTransport.vertx(new VertxOptions());
    private final MemoryBackend backend = new MemoryBackend();
    private final KeyValue store = new EtcdKeyValue(new EtcdClient(vertx, backend));
    private final EndpointTable table = Tables.unprotected(vertx, store);
    private final GrpcClient grpc = new GrpcClient(1);
    private final ClientMemoryLimiter memory = new ClientMemoryLimiter(vertx, ClientMemoryLimiter.Limits.DEFAULT, 1);
    private final AuthenticationState authentication = new AuthenticationState(false);
    private AccessPolicy policy = AccessPolicy.DEFAULT;
    private StoreEndpoint endpoint = new StoreEndpoint("127.0.0.1", 1);

    @AfterEach
    void close() {
        grpc.close();
        Await.value(vertx.close());
    }

    private XdsService listen(XdsService.Limits limits) {
        XdsService xds = new XdsService(
                vertx,
                table,
                new Catalog(
                        vertx,
                        table.all(),
                        false,
                        10_000,
                        new VoterClient(vertx, () -> null, null, Catalog.MAX_QUERIES, () -> null)),
                TestGate.of(vertx, backend, policy, authentication),
                limits);
        ReadinessGate gate = new ReadinessGate();
        gate.open(new GrpcService(xds, 2 << 20, new GrpcStatus(GrpcStatus.RESOURCE_EXHAUSTED, "overloaded")));
        GrpcServer server = Await.value(GrpcServer.listen(
                vertx,
                new GrpcServer.Config(
                        List.of(SocketAddress.inetSocketAddress(0, "127.0.0.1")), 1, ConnectionLimits.DEFAULT, null),
                new ClientConnections(100, memory),
                gate,
                request -> request.response().end()));
        endpoint = new StoreEndpoint("127.0.0.1", server.addresses().get(0).port());
        return xds;
    }

    private XdsService start(XdsService.Limits limits) {
        table.start();
        Await.value(table.status().ready());
        return listen(limits);
    }

    private static ServiceInstance.Builder instance(String service, int port) {
        return ServiceInstance.builder(service, "i" + port, new AgentIdentity("a", 1))
                .address("127.0.0.1", port);
    }

    private void put(ServiceInstance.Builder builder) {
        ServiceInstance instance = builder.build();
        write(
                instance.service(),
                new KeyValue.Put(
                        InstanceRecord.instanceKey(instance.service(), instance.id()),
                        InstanceRecord.encode(instance).encode(),
                        0));
    }

    private void delete(String service, int port) {
        write(service, new KeyValue.Delete(InstanceRecord.instanceKey(service, "i" + port)));
    }

    private void write(String service, KeyValue.Op op) {
        long revision =
                Await.value(store.txn(List.of(), List.of(op), List.of())).revision();
        if (table.status().ready().succeeded()) {
            Await.value(table.barrier().awaitRevision(service, revision, 30_000));
        }
    }

    private final class Client implements ResponseListener {
        private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
        private final GrpcChannel channel;
        private final GrpcChannel.Stream stream;
        private String nonce = "";
        private List<Any> last = List.of();

        Client() {
            this(grpc.connect(endpoint).join());
        }

        Client(GrpcChannel channel) {
            this.channel = channel;
            this.stream = CompletableFuture.supplyAsync(() -> channel.open("/any/Stream", this), channel.eventLoop())
                    .join();
        }

        @Override
        public void onMessage(ByteBuf message) {
            received.add(ByteBufUtil.getBytes(message));
        }

        @Override
        public void onClose(@Nullable String error) {
            received.add("ended: " + error);
        }

        DiscoveryRequest.Builder request(ResourceType type, String... names) {
            return DiscoveryRequest.newBuilder()
                    .setTypeUrl(type.url())
                    .setResponseNonce(nonce)
                    .addAllResourceNames(List.of(names));
        }

        Client ask(ResourceType type, String... names) {
            return send(request(type, names).build().toByteArray());
        }

        Client send(byte[] message) {
            channel.eventLoop().execute(() -> stream.send(message));
            return this;
        }

        /** Returns the next response as text: assignments with their ports, clusters with a plus if they are not HTTP/1.1. */
        String next() throws Exception {
            Object next = Objects.requireNonNull(received.poll(60, TimeUnit.SECONDS), "no response");
            if (!(next instanceof byte[] bytes)) {
                return next.toString();
            }
            DiscoveryResponse response = DiscoveryResponse.parseFrom(bytes);
            nonce = response.getNonce();
            last = response.getResourcesList();
            ResourceType type = Objects.requireNonNull(ResourceType.of(response.getTypeUrl()));
            Set<String> resources = new TreeSet<>();
            for (Any any : response.getResourcesList()) {
                assertTrue(resources.add(describe(type, any.getValue())));
            }
            return type + " " + String.join(" ", resources);
        }

        Cluster nextCluster() throws Exception {
            assertTrue(next().startsWith("CLUSTER"));
            return Cluster.parseFrom(last.get(0).getValue());
        }

        private static String describe(ResourceType type, ByteString value) throws IOException {
            if (type == LISTENER) {
                return Listener.parseFrom(value).getName();
            }
            if (type == CLUSTER) {
                Cluster cluster = Cluster.parseFrom(value);
                return cluster.getName() + "+".repeat(cluster.getTypedExtensionProtocolOptionsCount());
            }
            ClusterLoadAssignment assignment = ClusterLoadAssignment.parseFrom(value);
            return assignment.getClusterName()
                    + assignment.getEndpointsList().stream()
                            .flatMap(group -> group.getLbEndpointsList().stream())
                            .map(one -> AssignmentsTest.socket(one).replace("127.0.0.1:", ""))
                            .toList();
        }
    }

    @Test
    void strangerGetsNothingOnceAuthenticationIsEnabled() throws Exception {
        policy = new AccessPolicy(AccessPolicy.Hosts.NONE, true, false, session -> null, null);
        authentication.set(false);
        put(instance("web", 1));
        start(PATIENT);
        Client open = new Client();
        assertEquals("ASSIGNMENT web[1]", open.ask(ASSIGNMENT, "web").next());

        backend.fail(EtcdMethod.IDENTIFY, EtcdError.USER_EMPTY.exception());
        authentication.set(true);
        put(instance("web", 2));
        for (String response :
                List.of(open.next(), new Client().ask(ASSIGNMENT, "web").next())) {
            assertTrue(response.startsWith("ended") && response.contains("authentication is enabled"), response);
        }
    }

    @Test
    void respondsToNewNamesAndChangesOnly() throws Exception {
        put(instance("web", 1));
        put(instance("db", 2));
        XdsService xds = start(PATIENT);
        Client client = new Client();
        assertEquals("ASSIGNMENT web[1]", client.ask(ASSIGNMENT, "web").next());
        client.ask(ASSIGNMENT, "web");
        put(instance("web", 1).meta(Map.of("of", "no interest")));
        assertEquals("ASSIGNMENT db[2]", client.ask(ASSIGNMENT, "web", "db").next());
        put(instance("web", 1).status(Status.DRAINING));
        assertEquals("ASSIGNMENT web[]", client.next());

        assertEquals("ASSIGNMENT unknown[]", client.ask(ASSIGNMENT, "unknown").next());
        put(instance("db", 3));
        assertEquals("ASSIGNMENT db[2, 3]", client.ask(ASSIGNMENT, "db").next());

        client.channel.close();
        Await.until("the stream has left nothing", () -> xds.streams() == 0 && xds.bytes() == 0);
    }

    @Test
    void grpcEjectsNothingWhileOneEndpointIsLeft() throws Exception {
        put(instance("web", 1));
        put(instance("web", 2));
        start(PATIENT);
        Client client = new Client().ask(CLUSTER, "web");
        assertTrue(client.nextCluster().hasOutlierDetection());
        delete("web", 2);
        assertFalse(client.nextCluster().hasOutlierDetection());
    }

    @Test
    void grpcJavaGetsNoOutlierDetection() throws Exception {
        put(instance("web", 1));
        put(instance("web", 2));
        start(PATIENT);
        Client client = new Client();
        DiscoveryRequest.Builder request = client.request(CLUSTER, "web");
        request.getNodeBuilder().setUserAgentName("gRPC Java");
        assertFalse(client.send(request.build().toByteArray()).nextCluster().hasOutlierDetection());
    }

    @Test
    void metadataOfTheNodeChoosesTheResilience() throws Exception {
        put(instance("web", 1));
        start(PATIENT);
        Cluster byDefault = new Client().ask(CLUSTER).nextCluster();
        assertTrue(byDefault.hasOutlierDetection());
        assertFalse(byDefault.hasConnectTimeout() || byDefault.hasUpstreamBindConfig());
        assertEquals(byDefault, withResilience("on").nextCluster());
        var timeout = withResilience("fast").nextCluster().getConnectTimeout();
        assertEquals(1_250, timeout.getSeconds() * 1_000 + timeout.getNanos() / 1_000_000);
        assertFalse(withResilience("off").nextCluster().hasOutlierDetection());
        assertTrue(withResilience("of").next().contains("on, off or fast"));
    }

    @Test
    void everyClusterAllowsMoreStreamsThanTheDefaultOfClients() throws Exception {
        put(instance("web", 1));
        start(PATIENT);
        Cluster named = new Client().ask(CLUSTER, "web").nextCluster();
        for (Cluster cluster : List.of(
                named,
                withResilience("off").nextCluster(),
                withResilience("fast").nextCluster())) {
            assertEquals(
                    1_000_000,
                    cluster.getCircuitBreakers()
                            .getThresholds(0)
                            .getMaxRequests()
                            .getValue());
        }
    }

    private Client withResilience(String level) {
        Struct metadata = Struct.newBuilder()
                .putFields("other", Value.newBuilder().setNumberValue(1).build())
                .putFields(
                        "rollcall.resilience",
                        Value.newBuilder().setStringValue(level).build())
                .build();
        Client client = new Client();
        DiscoveryRequest.Builder request = client.request(CLUSTER);
        request.getNodeBuilder().setMetadata(metadata.toByteString());
        return client.send(request.build().toByteArray());
    }

    @Test
    void listsOfListenersAndClustersAreComplete() throws Exception {
        put(instance("web", 1).address("localhost", 1).meta(Map.of("protocol", "grpc")));
        start(PATIENT);
        Client client = new Client();
        assertEquals("LISTENER Web:8080", client.ask(LISTENER, "Web:8080").next());
        assertEquals(
                "LISTENER Web:8080 other",
                client.ask(LISTENER, "Web:8080", "other").next());
        assertEquals("CLUSTER Web:8080+", client.ask(CLUSTER, "Web:8080").next());
        assertEquals(
                "ASSIGNMENT Web:8080[1]",
                client.ask(CLUSTER).ask(ASSIGNMENT, "Web:8080").next());
        assertEquals("LISTENER ", new Client().ask(LISTENER).next());
    }

    @Test
    void wildcardHasRegisteredNamesThatCanBeHosts() throws Exception {
        Set<String> clusters = new TreeSet<>(Set.of("Order.API", "order.api", "WEB"));
        int port = 0;
        for (String name : List.of("Order.API", "order.api", "WEB", "web:80", "*", "a b")) {
            put(instance(Labels.of(name), ++port)
                    .details(InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withNames(name, ""))));
            clusters.add(Labels.of(name));
        }
        start(PATIENT);
        Client client = new Client();
        assertEquals(
                "CLUSTER " + String.join(" ", clusters), client.ask(CLUSTER).next());
        assertEquals(
                "ASSIGNMENT order.api[1, 2]",
                client.ask(ASSIGNMENT, "order.api").next());
    }

    @Test
    void sendsNothingBeforeTheTableIsLoaded() throws Exception {
        put(instance("web", 1));
        XdsService xds = listen(PATIENT);
        Client named = new Client().ask(ASSIGNMENT, "web");
        Client all = new Client().ask(CLUSTER);
        Await.until("both have subscribed", () -> xds.streams() == 2 && xds.bytes() > 0);
        table.start();
        assertEquals("ASSIGNMENT web[1]", named.next());
        assertEquals("CLUSTER web", all.next());
    }

    @Test
    void changedClusterIsFollowedByItsAssignmentAndOutlastsItsInstances() throws Exception {
        put(instance("web", 1));
        start(PATIENT);
        Client client = new Client();
        assertEquals("CLUSTER web", client.ask(CLUSTER).next());
        assertEquals(
                "ASSIGNMENT web[1]", client.ask(CLUSTER).ask(ASSIGNMENT, "web").next());
        put(instance("web", 1).meta(Map.of("protocol", "http2")));
        String next = client.next();
        assertEquals("CLUSTER web+", next.startsWith("CLUSTER") ? next : client.next());
        do {
            next = client.next();
            delete("web", 1);
        } while (next.equals("ASSIGNMENT web[1]"));
        assertEquals("ASSIGNMENT web[]", next);
        put(instance("db", 2));
        assertEquals("CLUSTER db web+", client.next());
    }

    @Test
    void agentThatHoldsSingleServicesListsAllAndDropsEmptyOnes() throws Exception {
        put(instance("web", 1));
        table.onDemand(new OnDemand(() -> true, true, Set.of(), null));
        start(new XdsService.Limits(1 << 20, HOUR_MS, 1));
        Client client = new Client();
        assertEquals("CLUSTER web", client.ask(CLUSTER, "*").next());
        assertEquals("ASSIGNMENT web[1]", client.ask(ASSIGNMENT, "web").next());
        assertEquals("ASSIGNMENT none[]", client.ask(ASSIGNMENT, "none").next());
        delete("web", 1);
        assertEquals("CLUSTER ", client.next());
        assertFalse(table.status().holdsAll());
    }

    @Test
    void clientThatReconnectsKeepsItsListsForAWhile() throws Exception {
        put(instance("web", 1));
        start(PATIENT);
        Client client = new Client();
        client.send(client.request(CLUSTER).setVersionInfo("7").build().toByteArray());
        assertEquals("ASSIGNMENT web[1]", client.ask(ASSIGNMENT, "web", "own").next());
        put(instance("own", 2));
        assertEquals("ASSIGNMENT own[2]", client.next());
        delete("own", 2);
        assertEquals("ASSIGNMENT own[]", client.next());

        listen(new XdsService.Limits(1 << 20, 50, HOUR_MS));
        Client later = new Client();
        later.send(later.request(ASSIGNMENT, "own").setVersionInfo("7").build().toByteArray());
        assertEquals("ASSIGNMENT own[]", later.next());
    }

    @Test
    void rejectionIsCountedOnceAndNotAnswered() throws Exception {
        XdsService xds = start(PATIENT);
        Client client = new Client();
        client.send(client.request(ASSIGNMENT, "web")
                        .setNode(Node.newBuilder().setId("gw\n1"))
                        .build()
                        .toByteArray())
                .next();
        DiscoveryRequest.Builder nack = client.request(ASSIGNMENT, "web")
                .setErrorDetail(ErrorDetail.newBuilder().setMessage(ByteString.copyFromUtf8("wrong")));
        client.send(nack.build().toByteArray());
        assertEquals(
                "ASSIGNMENT db[]",
                client.send(nack.addResourceNames("db").build().toByteArray()).next());
        assertEquals(1, xds.rejections());
        String last = xds.describe(true).getJsonObject("lastRejection").toString();
        assertTrue(last.contains("wrong") && last.contains("ClusterLoadAssignment") && last.contains("gw\\\\n1"), last);
        assertFalse(xds.describe(false).containsKey("lastRejection"));
    }

    @Test
    void refusesWhatIsBeyondItsLimits() throws Exception {
        XdsService xds = start(new XdsService.Limits(100_000, HOUR_MS, HOUR_MS));
        String[] tooMany = Collections.nCopies(XdsRequests.MAX_NAMES + 1, "a").toArray(String[]::new);
        assertTrue(new Client().ask(ASSIGNMENT, tooMany).next().contains("at most 20000 services"));
        for (int count : new int[] {200, 1_000}) {
            String[] names = IntStream.range(0, count).mapToObj(i -> "s" + i).toArray(String[]::new);
            assertTrue(new Client().ask(ASSIGNMENT, names).next().contains("more memory"));
        }
        assertTrue(new Client().ask(ASSIGNMENT, "a".repeat(513)).next().contains("1 to 512 characters"));
        assertTrue(new Client().send(new byte[] {-1}).next().contains("no DiscoveryRequest"));
        Await.until("the streams have left nothing", () -> xds.streams() == 0 && xds.bytes() == 0);
    }

    @Test
    void clientThatDoesNotReadGetsNoQueue() throws Exception {
        String zone = "z".repeat(60);
        for (int port = 1; port <= 1_000; port++) {
            put(instance("web", port).zone(zone).weight(port));
        }
        XdsService xds = start(PATIENT);
        new Client(grpc.connectWithFixedWindow(endpoint, 1_000).join()).ask(ASSIGNMENT, "web");
        Await.until("the first response waits", () -> xds.responses() == 1);
        Client reader = new Client();
        reader.ask(ASSIGNMENT, "web").next();
        for (int port = 1; port <= 5; port++) {
            delete("web", port);
            assertTrue(reader.next().startsWith("ASSIGNMENT web["));
        }
        assertEquals(1 + 1 + 5, xds.responses());
    }

    private static ServiceInstance.Builder tagged(String service, int port, String... tags) {
        return instance(service, port).tags(List.of(tags));
    }

    private static InstanceDetails ports(Map<String, Integer> ports) {
        return InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withPorts(ports));
    }

    @Test
    void subsetGetsOnlyItsOwnChanges() throws Exception {
        put(tagged("db", 1, "primary"));
        put(instance("db", 2).zone("b").meta(Map.of("peer", "h:1")));
        table.onDemand(new OnDemand(() -> true, true, Set.of(), null));
        start(PATIENT);
        Client client = new Client();
        assertEquals(
                "ASSIGNMENT db?zone=b&meta=peer=h:1[2]",
                client.ask(ASSIGNMENT, "db?zone=b&meta=peer=h:1").next());
        assertEquals(
                "ASSIGNMENT primary.db:5432[1]",
                client.ask(ASSIGNMENT, "primary.db:5432").next());
        put(instance("db", 3));
        put(instance("db", 1));
        assertEquals("ASSIGNMENT primary.db:5432[]", client.next());
        put(tagged("db", 2, "primary"));
        assertEquals("ASSIGNMENT primary.db:5432[2]", client.next());
        put(instance(Labels.of("primary.db"), 4));
        assertEquals("ASSIGNMENT primary.db:5432[4]", client.next());
        String refusal = client.ask(ASSIGNMENT, "db?tga=primary").next();
        assertTrue(refusal.startsWith("ended") && refusal.contains("tga"), refusal);
    }

    @Test
    void namedPortHasItsOwnProtocol() throws Exception {
        put(instance("web", 1)
                .details(ports(Map.of("main", 1, "grpc-admin", 2, "api", 3, "grpc-web", 4, "metrics", 5)))
                .meta(Map.of("protocol", "grpc", "protocol-api", "http2", "protocol-grpc-web", "http")));
        put(instance("web", 6));
        put(instance("rpc", 7).details(ports(Map.of("h2c", 7))));
        start(PATIENT);
        assertEquals(
                "CLUSTER rpc+ rpc:h2c+ web+ web:api+ web:grpc-admin+ web:grpc-web web:main web:metrics",
                new Client().ask(CLUSTER).next());
        assertEquals(
                "CLUSTER web:metrics", new Client().ask(CLUSTER, "web:metrics").next());
        assertEquals(
                "CLUSTER web?port=api+",
                new Client().ask(CLUSTER, "web?port=api").next());
        assertEquals(
                "CLUSTER web?port=1+", new Client().ask(CLUSTER, "web?port=1").next());
        assertEquals(
                "CLUSTER web?port=4", new Client().ask(CLUSTER, "web?port=4").next());
        assertEquals(
                "ASSIGNMENT web:api[3]", new Client().ask(ASSIGNMENT, "web:api").next());
    }

    @Test
    void wildcardKeepsATagThroughAFailover() throws Exception {
        put(tagged("db", 1, "Primary", "no=host").details(ports(Map.of("sql", 1))));
        start(PATIENT);
        Client client = new Client();
        assertEquals(
                "CLUSTER db db:sql primary.db primary.db:sql",
                client.ask(CLUSTER).next());
        put(tagged("db", 1, "v1.2"));
        assertEquals("CLUSTER db db:sql primary.db primary.db:sql v1.2.db", client.next());
    }

    @Test
    void serviceWithTooManyTagsLosesOnlyItsOwnSubsets() throws Exception {
        put(tagged("db", 1, "primary"));
        put(tagged("web", 1, "canary"));
        put(tagged("many", 1, IntStream.range(0, 30).mapToObj(i -> "t" + i).toArray(String[]::new)));
        start(new XdsService.Limits(100_000, HOUR_MS, HOUR_MS));
        assertEquals(
                "CLUSTER canary.web db many primary.db web",
                new Client().ask(CLUSTER).next());
        assertEquals(
                "ASSIGNMENT t7.many[1]", new Client().ask(ASSIGNMENT, "t7.many").next());
    }

    @Test
    void limitOfTargetsSparesTheServicesOfTheWildcard() throws Exception {
        put(tagged("shop", 1, "canary"));
        XdsService xds = start(PATIENT);
        List<TableSubscription> others = new ArrayList<>();
        List<String> large = Collections.nCopies(8, "x".repeat(100_000));
        try {
            assertThrows(Targets.LimitException.class, () -> {
                while (true) {
                    Target target = new Target("s" + others.size(), large, List.of(), List.of(), "");
                    others.add(Targets.OF_PROCESS.subscribe(
                            List.of(target), (service, listener) -> () -> {}, (chosen, view, reset) -> {}));
                }
            });
            assertTrue(new Client().ask(ASSIGNMENT, "canary.shop").next().contains("too many distinct targets"));
            Await.until("the stream has left nothing", () -> xds.bytes() == 0);
            Client envoy = new Client();
            assertEquals("CLUSTER canary.shop shop", envoy.ask(CLUSTER).next());
            assertEquals(
                    "ASSIGNMENT canary.shop[]",
                    envoy.ask(ASSIGNMENT, "canary.shop").next());
            others.forEach(TableSubscription::close);
            assertEquals("ASSIGNMENT canary.shop[1]", envoy.next());
        } finally {
            others.forEach(TableSubscription::close);
        }
    }

    @Test
    void registeredNameReplacesASubsetOfTheWildcard() throws Exception {
        put(tagged("db", 1, "primary"));
        start(PATIENT);
        Client client = new Client();
        assertEquals("CLUSTER db primary.db", client.ask(CLUSTER).next());
        assertEquals(
                "ASSIGNMENT primary.db[1]", client.ask(ASSIGNMENT, "primary.db").next());
        put(instance(Labels.of("primary.db"), 2)
                .details(InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withNames("primary.db", ""))));
        assertEquals("CLUSTER db " + Labels.of("primary.db") + " primary.db", client.next());
        assertEquals("ASSIGNMENT primary.db[2]", client.next());
    }

    @Test
    void countsItsRealMemoryAfterChurn() throws Exception {
        XdsService xds = start(PATIENT);
        new Client().ask(ASSIGNMENT, "web").next();
        RetainedHeap heap = new RetainedHeap(
                List.of(xds, table), Vertx.class, Context.class, ServerCall.class, MemoryBackend.class);
        String[] names = IntStream.range(0, 1_000).mapToObj(i -> "s" + i).toArray(String[]::new);
        for (int i = 0; i < 10; i++) {
            Client client = new Client();
            client.ask(CLUSTER, names).next();
            heap.assertWithin(xds.bytes());
            assertEquals("CLUSTER web", client.ask(CLUSTER, "web").next());
        }
        // The table ends the subscriptions on its own loop.
        put(instance("other", 1));
        heap.assertWithin(xds.bytes());
    }
}
