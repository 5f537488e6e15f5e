package dev.rollcall.registry.resolver;

import static dev.rollcall.registry.resolver.FakeAgent.endpoint;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import dev.rollcall.registry.balance.EjectionPolicy;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.endpoint.LoadBalancer;
import java.lang.ref.Reference;
import java.net.ConnectException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RollcallResolverTest {

    private final Vertx vertx = Vertx.vertx();
    private final List<RollcallResolver> resolvers = new ArrayList<>();
    private final FakeAgent agent = FakeAgent.start(vertx);
    private final FakeAgent second = FakeAgent.start(vertx);
    private int a;
    private int b;

    @BeforeEach
    void startBackends() throws Exception {
        a = backend("a");
        b = backend("b");
    }

    @AfterEach
    void close() throws Exception {
        for (RollcallResolver resolver : resolvers) {
            resolver.close().await(10, TimeUnit.SECONDS);
        }
        vertx.close().await(10, TimeUnit.SECONDS);
    }

    @Test
    void usesEveryUpdatedList() throws Exception {
        agent.publish("orders", endpoint("a", a));
        HttpClient client = resolver(agent).httpClientBuilder().build();
        assertEquals(Set.of("a"), responses(client, 4));
        agent.publish("orders", endpoint("a", a), endpoint("b", b));
        until(() -> responses(client, 2).equals(Set.of("a", "b")));
        agent.publish("orders", endpoint("b", b));
        until(() -> responses(client, 2).equals(Set.of("b")));
        assertEquals(Set.of("b"), responses(client, 10));
    }

    @Test
    void verifiesAgentsWithTlsAndPresentsCertificate(@TempDir Path directory) throws Exception {
        Path certificates = Path.of("../core/src/test/resources/tls");
        Path certificate = certificates.resolve("client.pem");
        FakeAgent secure = FakeAgent.startWithTls(vertx, certificates.resolve("valid.pem"), certificate);
        secure.publish("orders", endpoint("a", a));
        Path ca = Files.copy(certificates.resolve("other-ca.pem"), directory.resolve("ca.pem"));
        RollcallOptions options = options("https://" + secure.address()).withCaFile(ca);
        HttpClient client = create(
                        options.withCertificate(certificate, certificate).withFirstListTimeout(Duration.ofMillis(500)))
                .httpClientBuilder()
                .build();
        assertThrows(Exception.class, () -> get(client, "orders"));
        assertEquals(0, secure.opened.get());
        // As Notepad saves it.
        Files.writeString(
                ca, "\uFEFF" + Files.readString(certificates.resolve("ca.pem")).replace("\n", "\r\n"));
        until(() -> secure.opened.get() > 0);
        Await.until("the first list", () -> get(client, "orders").equals("a"));
        assertThrows(IllegalArgumentException.class, () -> RollcallOptions.of("https://n1", "n2"));
        assertThrows(IllegalArgumentException.class, () -> options("n1").withCaFile(ca));
    }

    @Test
    void ignoresInstancesWithoutPort() throws Exception {
        agent.publish("orders", endpoint("none", 0), endpoint("a", a));
        assertEquals(Set.of("a"), responses(resolver(agent).httpClientBuilder().build(), 4));
    }

    @Test
    void usesNewPortOfInstance() throws Exception {
        agent.publish("orders", endpoint("x", a));
        HttpClient client = resolver(agent).httpClientBuilder().build();
        assertEquals("a", get(client, "orders"));
        agent.publish("orders", endpoint("x", b));
        until(() -> get(client, "orders").equals("b"));
    }

    @Test
    void keepsLoadBalancerForEqualList() throws Exception {
        AtomicInteger built = new AtomicInteger();
        LoadBalancer counting = servers -> {
            built.incrementAndGet();
            return LoadBalancer.ROUND_ROBIN.selector(servers);
        };
        agent.publish("orders", endpoint("a", a), endpoint("b", b));
        agent.publish("fence");
        RollcallResolver resolver = resolver(agent);
        HttpClient client =
                resolver.httpClientBuilder().withLoadBalancer(counting).build();
        String first = get(client, "orders");
        resolver.endpoints("fence").await(10, TimeUnit.SECONDS);

        agent.publish("orders", endpoint("b", b), endpoint("a", a));
        // Both streams share a connection, so the other list has arrived before this one.
        agent.publish("fence", endpoint("a", a));
        until(() -> !await(resolver.endpoints("fence")).isEmpty());

        assertTrue(!first.equals(get(client, "orders")), "round robin continues");
        assertEquals(1, built.get());
    }

    @Test
    void failsRequestsImmediatelyForEmptyList() throws Exception {
        agent.publish("orders");
        HttpClient client = resolver(agent).httpClientBuilder().build();
        NoEndpointsException failure = assertThrows(NoEndpointsException.class, () -> get(client, "orders"));
        assertEquals("service orders has no endpoints", failure.getMessage());
        agent.publish("orders", endpoint("a", a));
        until(() -> await(resolvers.get(0).endpoints("orders")).size() == 1);
        assertEquals("a", get(client, "orders"));
    }

    @Test
    void failsWithoutFirstListAndRecovers() throws Exception {
        agent.stop();
        RollcallResolver resolver = create(options(agent).withFirstListTimeout(Duration.ofMillis(100)));
        HttpClient client = resolver.httpClientBuilder().build();
        NoEndpointsException failure = assertThrows(NoEndpointsException.class, () -> get(client, "orders"));
        assertEquals("no agent sent the endpoints of orders within 100 ms", failure.getMessage());
        agent.publish("orders", endpoint("a", a));
        agent.restart();
        until(() -> await(resolver.endpoints("orders").otherwise(List.of())).size() == 1);
        assertEquals("a", get(client, "orders"));
    }

    @Test
    void keepsLastListDuringOutageOfAgent() throws Exception {
        agent.publish("orders", endpoint("a", a));
        HttpClient client = resolver(agent).httpClientBuilder().build();
        assertEquals("a", get(client, "orders"));
        agent.stop();
        assertEquals(Set.of("a"), responses(client, 5));
        agent.publish("orders", endpoint("b", b));
        agent.restart();
        until(() -> get(client, "orders").equals("b"));
    }

    @Test
    void failsOverToNextAgent() throws Exception {
        agent.publish("orders", endpoint("a", a));
        second.publish("orders", endpoint("b", b));
        HttpClient client = resolver(agent, second).httpClientBuilder().build();
        assertEquals("a", get(client, "orders"));
        assertEquals(0, second.connections());
        agent.stop();
        until(() -> get(client, "orders").equals("b"));
    }

    @Test
    void staleListReplacesOnlyOlderLists() throws Exception {
        agent.publish("orders", endpoint("a", a));
        agent.publish("orders", endpoint("a", a));
        second.publishStale("orders", 1, endpoint("b", b));
        RollcallResolver resolver = create(options(agent, second));
        assertEquals("a", onlyId(resolver));
        agent.stop();
        until(() -> second.streams("orders") == 1);
        second.publish("payments", endpoint("b", b));
        // Sent after the stale list on the same connection.
        assertEquals(1, await(resolver.endpoints("payments")).size());
        assertEquals("a", onlyId(resolver));
        second.publishStale("orders", 3, endpoint("c", b));
        until(() -> onlyId(resolver).equals("c"));
        second.publish("orders", endpoint("d", b));
        until(() -> onlyId(resolver).equals("d"));
    }

    @Test
    void followsAnAgentThatHasRestartedFromItsSavedLists() throws Exception {
        agent.publishStale("orders", 9, endpoint("a", a));
        RollcallResolver resolver = resolver(agent);
        assertEquals("a", onlyId(resolver));
        agent.stop();
        agent.publishStale("orders", 2, endpoint("a", a));
        agent.restart();
        until(() -> agent.opened.get() == 2 && agent.streams("orders") == 1);
        agent.publishStale("orders", 3, endpoint("b", b));
        until(() -> onlyId(resolver).equals("b"));
        agent.publishStale("orders", 4);
        until(() -> await(resolver.endpoints("orders")).isEmpty());
    }

    private static String onlyId(RollcallResolver resolver) throws Exception {
        List<ServiceEndpoint> endpoints = await(resolver.endpoints("orders"));
        assertEquals(1, endpoints.size());
        return endpoints.get(0).id();
    }

    @Test
    void failsOverIfAgentIsNotReady() throws Exception {
        agent.status = 503;
        second.publish("orders", endpoint("b", b));
        HttpClient client = resolver(agent, second).httpClientBuilder().build();
        assertEquals("b", get(client, "orders"));
    }

    @Test
    void failsOverIfStreamIsSilent() throws Exception {
        second.publish("orders", endpoint("b", b));
        HttpClient client = create(options(agent, second).withSilenceTimeout(Duration.ofMillis(100)))
                .httpClientBuilder()
                .build();
        assertEquals("b", get(client, "orders"));
    }

    @Test
    void failsOverIfAgentSendsNoList() throws Exception {
        agent.send("orders", ":\n\n");
        second.publish("orders", endpoint("b", b));
        RollcallResolver resolver = create(options(agent, second).withFirstListTimeout(Duration.ofMillis(500)));
        until(() -> await(resolver.endpoints("orders").otherwise(List.of())).size() == 1);
    }

    @Test
    void failsOverIfAgentAcceptsButNeverResponds() throws Exception {
        try (ServerSocket silentServer = new ServerSocket(0)) {
            second.publish("orders", endpoint("b", b));
            RollcallOptions options = options("127.0.0.1:" + silentServer.getLocalPort(), second.address());
            assertEquals("b", get(create(options).httpClientBuilder().build(), "orders"));
        }
    }

    @Test
    void reopensStreamAfterInvalidEvent() throws Exception {
        agent.publish("orders", endpoint("a", a));
        agent.publish("payments", endpoint("b", b));
        HttpClient client = create(options(agent).withMaxBackoff(Duration.ofMillis(20)))
                .httpClientBuilder()
                .build();
        assertEquals("a", get(client, "orders"));
        assertEquals("b", get(client, "payments"));
        agent.send("orders", "event: endpoints\ndata: {\"endpoints\":[{\"id\":\"a\"}]}\n\n");
        until(() -> agent.opened.get() > 3);
        assertEquals("a", get(client, "orders"));
        agent.publish("orders", endpoint("b", b));
        until(() -> get(client, "orders").equals("b"));
        assertEquals(1, agent.streams("payments"));
    }

    @Test
    void clientsShareOneConnectionAndOneStreamPerService() throws Exception {
        RollcallResolver resolver = resolver(agent);
        for (String service : List.of("orders", "payments", "users")) {
            agent.publish(service, endpoint("a", a));
        }
        for (int i = 0; i < 3; i++) {
            HttpClient client = resolver.httpClientBuilder().build();
            for (String service : List.of("orders", "payments", "users")) {
                assertEquals("a", get(client, service));
            }
        }
        assertEquals(3, agent.opened.get());
        assertEquals(1, agent.connections());
    }

    @Test
    void unknownServicesDoNotBlockExistingOnes() throws Exception {
        agent.publish("orders", endpoint("a", a));
        agent.publish("nothing-1");
        agent.publish("nothing-2");
        agent.publish("payments", endpoint("b", b));
        agent.publish("users", endpoint("b", b));
        HttpClient client =
                create(options(agent).withMaxServices(2)).httpClientBuilder().build();
        assertEquals("a", get(client, "orders"));
        assertThrows(NoEndpointsException.class, () -> get(client, "nothing-1"));
        assertThrows(NoEndpointsException.class, () -> get(client, "nothing-2"));
        assertEquals("b", get(client, "payments"));
        until(() -> agent.streams("nothing-1") + agent.streams("nothing-2") == 0);
        NoEndpointsException refused = assertThrows(NoEndpointsException.class, () -> get(client, "users"));
        assertEquals("cannot follow users: already following 2 services", refused.getMessage());
        assertEquals("a", get(client, "orders"));
    }

    @Test
    void withoutRetriesAnUnreachableServerFailsOnlyOneRequest() throws Exception {
        int refused = FreePorts.next();
        agent.publish("orders", endpoint("a", a), endpoint("b", refused));
        EjectionPolicy lasting = new EjectionPolicy(
                EjectionPolicy.DEFAULT.connectFailures(), 5, Duration.ofMinutes(1), Duration.ofMinutes(1));
        HttpClient client = create(options(agent).withResilience(false).withEjection(lasting))
                .httpClientBuilder()
                .build();
        int failed = 0;
        for (int i = 0; i < 10; i++) {
            try {
                assertEquals("a", get(client, "orders"));
            } catch (ConnectException e) {
                failed++;
            }
        }
        assertEquals(1, failed);
    }

    @Test
    void newAgentWithoutEndpointsDoesNotEmptyTheListAtOnce() throws Exception {
        agent.publish("orders", endpoint("a", a));
        second.publish("orders");
        second.status = 503;
        RollcallResolver resolver = create(options(agent, second).withFirstListTimeout(Duration.ofMillis(500)));
        Await.until("the first list", () -> onlyId(resolver).equals("a"));
        long stoppedNanos = System.nanoTime();
        second.status = 200;
        agent.stop();
        // Its services have not come back.
        until(() -> await(resolver.endpoints("orders")).isEmpty());
        long keptMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stoppedNanos);
        assertTrue(keptMs >= 2 * 500, "kept for " + keptMs + " ms");
    }

    @Test
    void startsWithCachedListIfNoAgentResponds(@TempDir Path directory) throws Exception {
        RollcallOptions options = options(agent).withCacheDirectory(directory.resolve("cache"));
        agent.publish("orders", endpoint("a", a));
        agent.publish("gone");
        RollcallResolver before = create(options);
        assertEquals("a", onlyId(before));
        assertEquals(0, await(before.endpoints("gone")).size());
        await(before.close());
        Path file = directory.resolve("cache/orders.endpoints.json");
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        try (Stream<Path> files = Files.list(file.getParent())) {
            assertEquals(List.of(file), files.toList());
        }

        agent.status = 503;
        RollcallResolver after = create(options);
        HttpClient client = after.httpClientBuilder().build();
        assertEquals("a", get(client, "orders"));
        assertTrue(after.services().get(0).cached());
        agent.publish("orders", endpoint("b", b));
        agent.status = 200;
        until(() -> get(client, "orders").equals("b"));
        assertFalse(after.services().get(0).cached());
    }

    @Test
    void cacheOfUnchangedListStaysFreshWithoutBeingRewritten(@TempDir Path directory) throws Exception {
        agent.publish("orders", endpoint("a", a));
        RollcallResolver resolver =
                create(options(agent).withCacheDirectory(directory).withCacheMaxAge(Duration.ofSeconds(2)));
        assertEquals("a", onlyId(resolver));
        Path file = directory.resolve("orders.endpoints.json");
        until(() -> Files.exists(file));
        Object inode = Files.getAttribute(file, "unix:ino");
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
        until(() -> Files.getLastModifiedTime(file).toMillis() > 0);
        assertEquals(inode, Files.getAttribute(file, "unix:ino"));
    }

    @Test
    void cachePrevailsOverEmptyListOfAgentWithoutConnection(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("orders.endpoints.json"), "{\"endpoints\":[" + endpoint("a", a) + "]}");
        agent.publishStale("orders", 5);
        RollcallResolver resolver = create(options(agent).withCacheDirectory(directory));
        until(() -> await(resolver.endpoints("orders")).size() == 1);
        agent.publish("orders");
        agent.publish("orders", endpoint("b", b));
        until(() -> onlyId(resolver).equals("b"));
    }

    @Test
    void ignoresOldAndInvalidCaches(@TempDir Path directory) throws Exception {
        agent.stop();
        String list = "{\"endpoints\":[" + endpoint("a", a) + "]}";
        Path old = Files.writeString(directory.resolve("old.endpoints.json"), list);
        Files.setLastModifiedTime(old, FileTime.from(Instant.now().minus(Duration.ofMinutes(61))));
        Files.writeString(directory.resolve("broken.endpoints.json"), list.substring(9));
        Path other = Files.writeString(directory.resolve("other.json"), "");
        Files.setLastModifiedTime(other, FileTime.fromMillis(0));
        RollcallResolver resolver =
                create(options(agent).withCacheDirectory(directory).withFirstListTimeout(Duration.ofMillis(500)));
        for (String service : List.of("old", "broken")) {
            assertThrows(NoEndpointsException.class, () -> await(resolver.endpoints(service)));
        }
        until(() -> Files.notExists(old));
        assertTrue(Files.exists(other), "a file of another program");
    }

    @Test
    void prefersOwnZoneAndHonoursWeights() throws Exception {
        agent.publish(
                "orders",
                endpoint("a", a).put("zone", "z1").put("weight", 300),
                endpoint("b", b).put("zone", "z1"),
                endpoint("c", backend("c")).put("zone", "z2"));
        HttpClient client =
                create(options(agent).withZone("z1")).httpClientBuilder().build();
        Map<String, Integer> counts = new TreeMap<>();
        for (int i = 0; i < 20; i++) {
            counts.merge(get(client, "orders"), 1, Integer::sum);
        }
        assertEquals(Map.of("a", 15, "b", 5), counts);
    }

    @Test
    void ejectsEndpointThatReturnsErrors() throws Exception {
        int broken = vertx.createHttpServer()
                .requestHandler(request -> request.response().setStatusCode(500).end("broken"))
                .listen(0, "127.0.0.1")
                .await(10, TimeUnit.SECONDS)
                .actualPort();
        agent.publish("orders", endpoint("a", a), endpoint("b", broken).put("address", "localhost"));
        RollcallResolver resolver = create(
                options(agent).withEjection(new EjectionPolicy(1, 3, Duration.ofMinutes(1), Duration.ofMinutes(1))));
        HttpClient client = resolver.httpClientBuilder().build();
        int errors = 0;
        for (int i = 0; i < 20; i++) {
            String body = await(client.request(new RequestOptions().setServer(ServiceAddress.of("orders")))
                    .compose(request -> request.send().compose(response -> {
                        resolver.reportStatus(ServiceAddress.of("orders"), response);
                        return response.body();
                    }))
                    .map(Buffer::toString));
            errors += body.equals("broken") ? 1 : 0;
        }
        assertEquals(3, errors);
        assertEquals(List.of(new ServiceStatus("orders", 2, 1, false, 0)), resolver.services());
    }

    @Test
    void ejectsEndpointThatDoesNotRespondButNotForCancelledRequests() throws Exception {
        int silent = vertx.createHttpServer()
                .requestHandler(request -> {})
                .listen(0, "127.0.0.1")
                .await(10, TimeUnit.SECONDS)
                .actualPort();
        agent.publish("orders", endpoint("a", silent), endpoint("b", silent).put("address", "localhost"));
        RollcallResolver resolver = create(
                options(agent).withEjection(new EjectionPolicy(1, 2, Duration.ofMinutes(1), Duration.ofMinutes(1))));
        HttpClient client = resolver.httpClientBuilder().build();
        for (boolean cancel : List.of(true, false)) {
            for (int i = 0; i < 8; i++) {
                RequestOptions options = new RequestOptions()
                        .setServer(ServiceAddress.of("orders"))
                        .setIdleTimeout(cancel ? 60_000 : 20);
                Future<?> response = client.request(options).compose(request -> {
                    Future<?> sent = request.send();
                    if (cancel) {
                        request.reset();
                    }
                    return sent;
                });
                assertThrows(Exception.class, () -> await(response));
            }
            assertEquals(cancel ? 0 : 1, resolver.services().get(0).ejected());
        }
    }

    @Test
    void eachTargetHasItsOwnListMetricsAndFile(@TempDir Path directory) throws Exception {
        agent.publish("orders%3Fzone%3Dx", endpoint("a", a).put("name", "Orders"));
        agent.publish("orders%3Fzone%3DX", endpoint("b", b));
        RollcallOptions options = options(agent).withCacheDirectory(directory);
        for (int status : List.of(200, 503)) {
            agent.status = status;
            RollcallResolver resolver = create(options);
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            new RollcallMetrics(resolver).bindTo(registry);
            HttpClient client = resolver.httpClientBuilder().build();
            assertEquals("a", get(client, "ORDERS?zone=x"));
            assertEquals("b", get(client, "orders?zone=X"));
            assertEquals(
                    "orders", await(resolver.endpoints("orders?zone=X")).get(0).name());
            until(() -> registry
                    .find("rollcall.resolver.requests")
                    .tags("service", "orders?zone=x", "outcome", "responded")
                    .functionCounters()
                    .stream()
                    .anyMatch(counter -> counter.count() == 1));
            await(resolver.close());
        }
    }

    @Test
    void targetsCannotBlockServicesOrFillTheCache(@TempDir Path directory) throws Exception {
        agent.publish("blue.orders", endpoint("a", a));
        agent.publish("orders", endpoint("b", b));
        RollcallResolver resolver = create(options(agent).withMaxServices(1).withCacheDirectory(directory));
        HttpClient client = resolver.httpClientBuilder().build();
        assertEquals("a", get(client, "blue.orders"));
        assertEquals("b", get(client, "orders"));
        await(resolver.close());
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(List.of(directory.resolve("orders.endpoints.json")), files.toList());
        }
    }

    @Test
    void exportsMetrics() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        agent.publish("orders", endpoint("a", a), endpoint("b", b));
        agent.publish("nothing");
        RollcallResolver resolver = resolver(agent);
        new RollcallMetrics(resolver).bindTo(registry);
        HttpClient client = resolver.httpClientBuilder().build();
        responses(client, 4);
        await(resolver.endpoints("nothing"));
        until(() -> registry.get("rollcall.resolver.endpoints").gauge().value() == 2);
        until(() -> registry.get("rollcall.resolver.requests")
                        .tag("outcome", "responded")
                        .functionCounter()
                        .count()
                == 4);
        assertEquals(
                0, registry.get("rollcall.resolver.list.age.seconds").gauge().value());
        agent.stop();
        until(() -> registry.get("rollcall.resolver.list.age.seconds").gauge().value() > 0);
        assertTrue(registry.getMeters().stream()
                .allMatch(meter -> "orders".equals(meter.getId().getTag("service"))));
        await(resolver.close());
        assertEquals(List.of(), registry.getMeters());
    }

    @Test
    void closeEndsAllStreams() throws Exception {
        agent.publish("orders", endpoint("a", a));
        RollcallResolver resolver = resolver(agent);
        resolver.endpoints("orders").await(10, TimeUnit.SECONDS);
        resolver.close().await(10, TimeUnit.SECONDS);
        until(() -> agent.connections() == 0);
        assertThrows(NoEndpointsException.class, () -> await(resolver.endpoints("orders")));
    }

    @Test
    void streamsEndWithTheVerticle() throws Exception {
        agent.publish("orders", endpoint("a", a));
        Set<Thread> earlier = Thread.getAllStackTraces().keySet();
        String verticle = await(vertx.deployVerticle(context -> resolver(agent).endpoints("orders")));
        await(vertx.undeploy(verticle));
        until(() -> agent.connections() == 0);
        until(() -> Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !earlier.contains(thread))
                .noneMatch(thread -> thread.getName().equals("rollcall-streams")));
    }

    @Test
    void waitingRequestsContinueInTheContextOfTheResolver() throws Exception {
        agent.publish("orders", endpoint("a", a));
        Future<Boolean> inContext = Future.future(result -> vertx.runOnContext(v -> {
            Context own = vertx.getOrCreateContext();
            resolver(agent)
                    .endpoints("orders")
                    .map(list -> own.equals(Vertx.currentContext()))
                    .onComplete(result);
        }));
        assertTrue(await(inContext));
    }

    @Test
    void replacesAConnectionThatCarriesNoResponse() throws Exception {
        agent.publish("orders", endpoint("a", a));
        agent.publish("payments", endpoint("b", b));
        RollcallResolver resolver = create(options(agent).withFirstListTimeout(Duration.ofMillis(500)));
        Await.until("the first list", () -> onlyId(resolver).equals("a"));
        agent.ignoreOpenConnections();
        until(() -> await(resolver.endpoints("payments").otherwise(List.of())).size() == 1);
        until(() -> agent.connections() == 1 && agent.streams("orders") == 1);
    }

    @Test
    void refusedStreamLeavesTheOthersOpen() throws Exception {
        agent.publish("orders", endpoint("a", a));
        agent.publish("payments", endpoint("b", b));
        RollcallResolver resolver = resolver(agent);
        assertEquals("a", onlyId(resolver));
        agent.status = 403;
        Future<List<ServiceEndpoint>> payments = resolver.endpoints("payments");
        until(() -> agent.refused.get() > 1);
        agent.status = 200;
        assertEquals(1, await(payments).size());
        assertEquals(2, agent.opened.get());
    }

    private RollcallResolver resolver(FakeAgent... agents) {
        return create(options(agents));
    }

    private RollcallResolver create(RollcallOptions options) {
        RollcallResolver resolver = RollcallResolver.create(vertx, options);
        resolvers.add(resolver);
        return resolver;
    }

    private static RollcallOptions options(FakeAgent... agents) {
        return options(Arrays.stream(agents).map(FakeAgent::address).toArray(String[]::new));
    }

    private static RollcallOptions options(String... agents) {
        return RollcallOptions.of(agents).withMaxBackoff(Duration.ofMillis(200));
    }

    private int backend(String name) throws Exception {
        HttpServer server = vertx.createHttpServer()
                .requestHandler(request -> request.response().end(name))
                .listen(0, "127.0.0.1")
                .await(10, TimeUnit.SECONDS);
        return server.actualPort();
    }

    private static Set<String> responses(HttpClient client, int requests) throws Exception {
        Set<String> responses = new TreeSet<>();
        for (int i = 0; i < requests; i++) {
            responses.add(get(client, "orders"));
        }
        return responses;
    }

    private static String get(HttpClient client, String service) throws Exception {
        try {
            return await(client.request(new RequestOptions().setServer(ServiceAddress.of(service)))
                    .compose(request -> request.send().compose(response -> response.body()))
                    .map(Buffer::toString));
        } finally {
            // Vert.x closes a client without a reference at the next garbage collection.
            Reference.reachabilityFence(client);
        }
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.await(10, TimeUnit.SECONDS);
    }

    /** Polls until {@code state} is true, for up to 10 s. */
    private void until(Condition state) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
        while (!state.holds()) {
            assertTrue(System.nanoTime() < deadline, "condition not reached within 10 s");
            Promise<Void> pause = Promise.promise();
            vertx.setTimer(2, timer -> pause.complete());
            await(pause.future());
        }
    }

    private interface Condition {
        boolean holds() throws Exception;
    }
}
