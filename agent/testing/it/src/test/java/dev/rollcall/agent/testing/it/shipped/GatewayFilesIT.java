package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.Resilience;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs each gateway file under requests, beside an agent with authentication. Only addresses are replaced. */
@LongTest
class GatewayFilesIT {
    private static final String TRAEFIK_TEMPLATE = "sidecar-examples/traefik/routes.yml.ftl";
    private static final String CADDY = "sidecar-examples/caddy/Caddyfile";
    private static final String PRINTED = "xds bootstrap envoy";
    private static final String HOST = "Host: web";
    private static final String REGISTRATION = "{\"Name\":\"payments\",\"Port\":1}";
    private static final String[] WEB_SOCKET = {
        HOST,
        "Connection: Upgrade",
        "Upgrade: websocket",
        "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ=="
    };
    private static final Callers CALLERS = new Callers(null);
    private static final Handler<HttpServerRequest> SUCCEED =
            request -> request.response().end();
    private static final Handler<HttpServerRequest> FAIL =
            request -> request.response().setStatusCode(500).end();

    @SuppressWarnings("NullAway.Init")
    private static DnsAgent agent;

    private static String rootPassword;

    @SuppressWarnings("NullAway.Init")
    private static DnsAgent west;

    @SuppressWarnings("NullAway.Init")
    private static Vertx vertx;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final int port = TestCluster.ports(1).get(0);
    private final Path directory;
    private final AtomicInteger posts = new AtomicInteger();
    private final List<String> options = new ArrayList<>();

    GatewayFilesIT(@TempDir Path directory) {
        this.directory = directory;
    }

    /** All instances have the port of the agent, because nginx reads no ports from DNS. 127.0.0.N responds with status 200 + N. */
    @BeforeAll
    static void startAgent(@TempDir Path directory, @TempDir Path ofWest) throws Exception {
        vertx = Vertx.vertx();
        // A voter lends only a user that it was given.
        String password =
                Files.writeString(directory.resolve("agent.password"), "agent").toString();
        agent = new DnsAgent(
                directory, Map.of("ROLLCALL_AGENT_USER", "agent", "ROLLCALL_AGENT_PASSWORD_FILE", password));
        west = new DnsAgent(ofWest, Map.of());
        west.put("web", "w", "127.0.0.3", agent.clientPort());
        west.put("web", "w2", "127.0.0.2", agent.clientPort());
        rollcall("site", "add", "west", "--join=127.0.0.1:" + west.clientPort());
        CALLERS.addUser(Who.LOCAL, agent.clientPort(), "agent", "READWRITE", "rollcall/", "rollcall-voters/");
        rollcall("auth", "init", "--directory=" + directory.resolve("passwords"));
        rootPassword = "--password-file=" + directory.resolve("passwords/root.password");
        for (int host : List.of(2, 3)) {
            Await.value(vertx.createHttpServer()
                    .webSocketHandler(socket -> {})
                    .requestHandler(request -> request.response()
                            .setStatusCode(request.headers().contains("x-forwarded-for") ? 200 + host : 400)
                            .end())
                    .listen(agent.clientPort(), "127.0.0." + host));
        }
    }

    @AfterAll
    static void stopAgent() {
        Await.value(vertx.close());
        agent.close();
        west.close();
    }

    @AfterEach
    void stop() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    static List<String> envoyFiles() {
        return List.of(
                PRINTED, PRINTED + " --service=web", "sidecar-examples/envoy/envoy.yaml", "deploy/compose/envoy.yaml");
    }

    static List<String> templatesWithStandby() {
        return List.of("sidecar-examples/haproxy/haproxy.cfg.ftl", "sidecar-examples/nginx/nginx.conf");
    }

    static List<String> otherFiles() {
        return List.of(
                "sidecar-examples/haproxy/haproxy.cfg",
                "deploy/compose/haproxy.cfg",
                "sidecar-examples/nginx/dns.conf",
                "sidecar-examples/traefik/traefik.yml",
                TRAEFIK_TEMPLATE,
                CADDY);
    }

    @ParameterizedTest
    @ValueSource(strings = {"sidecar-examples/envoy/envoy.yaml", "deploy/compose/envoy.yaml"})
    void envoyFilesHaveThePrintedRetryPolicy(String file) throws IOException {
        JsonNode policy = new YAMLMapper().readTree(Shipped.file(file)).findValue("retry_policy");
        assertEquals(Resilience.envoyRetries(), new JsonObject(policy.toString()));
    }

    @ParameterizedTest
    @MethodSource({"envoyFiles", "templatesWithStandby", "otherFiles"})
    void forwardsRequestsButNotTheTrustOfTheAgent(String file) throws Exception {
        String base = file.endsWith("ml") ? "/web" : "";
        register("web", "w", "127.0.0.2", 1);
        start(file);
        awaitStatus(202, base + "/");
        assertAll(
                () -> assertEquals(101, status(request("GET " + base + "/ HTTP/1.1", WEB_SOCKET))),
                () -> assertEquals(202, status(request("GET " + base + "/ HTTP/1.0", HOST))),
                () -> assertEquals(202, status(request("GET " + base + "/ HTTP/1.1", "Host: WEB"))),
                () -> assertEquals(202, status(request("GET " + base + "/ HTTP/1.1", "Host: Web.:80"))));

        stop();
        register("web", "w", "127.0.0.1", 1);
        start(file);
        assertStrangersAreRefused(base);
    }

    @ParameterizedTest
    @MethodSource({"envoyFiles", "templatesWithStandby", "otherFiles"})
    void repeatsAPostOnlyIfItWasNotSent(String file) throws Exception {
        Instance first = instance(4, failing(request -> request.connection().close()));
        instance(5, failing(request -> request.connection().close()));
        startWithBothInstances(file);
        assertTrue(statuses(1, "POST /web/fail").get(0) >= 502);
        assertEquals(1, posts.get());

        first.stop();
        assertEquals(Collections.nCopies(6, 205), statuses(6, "POST /web/"));
        assertEquals(7, posts.get());
    }

    @ParameterizedTest
    @MethodSource({"envoyFiles", "templatesWithStandby", "otherFiles"})
    void repeatsASentGetAtMostOnce(String file) throws Exception {
        AtomicInteger executions = new AtomicInteger();
        for (int host = 4; host <= 7; host++) {
            instance(host, failing(request -> {
                executions.incrementAndGet();
                request.connection().close();
            }));
        }
        startWithBothInstances(file);
        assertTrue(statuses(1, "GET /web/fail").get(0) >= 502);
        assertTrue(Set.of(1, 2).contains(executions.get()), executions + " executions");
    }

    @ParameterizedTest
    @MethodSource("envoyFiles")
    void envoyTakesALargePostPastASilentHost(String file) throws Exception {
        Instance silent = instance(4, SUCCEED);
        instance(5, request -> request.body().onSuccess(body -> SUCCEED.handle(request)));
        startWithBothInstances(file);
        silent.stop();
        // The kernel drops the handshakes that exceed the backlog.
        resources.push(new ServerSocket(agent.clientPort(), 1, InetAddress.getByName(silent.address())));
        for (int i = 0; i < 2; i++) {
            resources.push(new Socket(silent.address(), agent.clientPort()));
        }
        String body = "x".repeat(10 << 20);
        for (int i = 0; i < 4; i++) {
            assertEquals(205, status(request("POST /web/ HTTP/1.1", HOST, "Content-Length: " + body.length()) + body));
        }
    }

    /** nginx tries only two servers in a round. */
    @ParameterizedTest
    @ValueSource(strings = {"sidecar-examples/nginx/nginx.conf", "sidecar-examples/haproxy/haproxy.cfg.ftl"})
    void takesAnUnsentRequestPastSeveralDeadInstances(String file) throws Exception {
        List<Instance> doomed =
                Stream.of(4, 6, 7, 8).map(host -> instance(host, SUCCEED)).toList();
        instance(5, SUCCEED);
        startWithBothInstances(file);
        doomed.forEach(Instance::stop);
        assertEquals(Collections.nCopies(10, 205), statuses(10, "POST /web/"));
        assertEquals(10, posts.get());
    }

    @ParameterizedTest
    @ValueSource(strings = {"sidecar-examples/nginx/nginx.conf", "sidecar-examples/nginx/dns.conf"})
    void nginxRepeatsNoPostThatALaterRoundHasSent(String file) throws Exception {
        List<Instance> doomed =
                Stream.of(4, 6, 7).map(host -> instance(host, SUCCEED)).toList();
        Instance last = instance(5, failing(request -> request.connection().close()));
        startWithBothInstances(file);
        doomed.forEach(Instance::stop);
        assertEquals(Collections.nCopies(20, 502), statuses(20, "POST /web/fail"));
        assertTrue(posts.get() > 0 && posts.get() <= 20, posts + " executions");

        last.stop();
        assertEquals(List.of(502), statuses(1, "GET /web/"));
    }

    @ParameterizedTest
    @MethodSource("envoyFiles")
    void envoyEjectsOneOfTwoInstancesForStatus500(String file) throws Exception {
        instance(4, failing(FAIL));
        instance(5, request -> (request.path().endsWith("all") ? FAIL : SUCCEED).handle(request));
        addStandby();
        startWithBothInstances(file);
        Await.until(
                "one instance is ejected", () -> !statuses(6, "POST /web/fail").contains(500));
        assertEquals(Collections.nCopies(20, 500), statuses(20, "GET /web/fail/all"));
        assertTrue(Set.of(204, 205).containsAll(statuses(4, "POST /web/")));
    }

    @ParameterizedTest
    @MethodSource({"envoyFiles", "templatesWithStandby"})
    void status500OfTheOnlyInstanceMovesNoRequestToTheStandby(String file) throws Exception {
        instance(4, failing(FAIL));
        // Envoy's share of ejected endpoints counts the standby too, and a quarter of these four would be the local
        // one.
        west.put("web", "w3", "127.0.0.9", agent.clientPort());
        resources.push(() -> west.delete("web", "w3"));
        addStandby();
        Await.until(
                "the larger standby",
                () -> atAgent("GET /v1/services/web?standby=true").contains("127.0.0.9"));
        start(file);
        awaitStatus(204, "/web/");
        assertEquals(Collections.nCopies(20, 500), statuses(20, "POST /web/fail"));
        assertEquals(Collections.nCopies(4, 204), statuses(4, "POST /web/"));
    }

    @ParameterizedTest
    @MethodSource({"envoyFiles", "templatesWithStandby"})
    void usesTheStandbyOnlyWhenNoLocalInstanceIsLeft(String file) throws Exception {
        Instance first = instance(4, SUCCEED);
        Instance second = instance(5, SUCCEED);
        addStandby();
        startWithBothInstances(file);
        first.stop();
        assertEquals(Collections.nCopies(30, 205), statuses(30, "POST /web/"));
        second.stop();
        assertEquals(Set.of(202, 203), Set.copyOf(statuses(10, "POST /web/")));
    }

    @Test
    void nginxTakesEachRequestPastManyDeadInstancesToTheStandby() throws Exception {
        List<Instance> local = Stream.of(4, 5, 6, 7, 8, 10)
                .map(host -> instance(host, SUCCEED))
                .toList();
        addStandby();
        startWithBothInstances("sidecar-examples/nginx/nginx.conf");
        local.forEach(Instance::stop);
        assertEquals(Set.of(202, 203), Set.copyOf(statuses(10, "POST /web/")));
    }

    @Test
    void traefikUsesTheStandbyOnceItsChecksFail() throws Exception {
        Instance first = instance(4, SUCCEED);
        Instance second = instance(5, SUCCEED);
        addStandby();
        startWithBothInstances(TRAEFIK_TEMPLATE);

        first.stop();
        assertEquals(Collections.nCopies(30, 205), statuses(30, "POST /web/"));

        second.stop();
        awaitStatus(202, "/web/");
        awaitStatus(203, "/web/");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                PRINTED,
                TRAEFIK_TEMPLATE,
                "sidecar-examples/haproxy/haproxy.cfg.ftl",
                "sidecar-examples/nginx/nginx.conf"
            })
    void passesEachFailureOnWithoutResilience(String file) throws Exception {
        Instance first = instance(4, SUCCEED);
        instance(5, SUCCEED);
        addStandby();
        options.add("--no-resilience");
        startWithBothInstances(file);
        first.stop();
        List<Integer> statuses = statuses(30, "GET /web/");
        assertEquals(15, statuses.stream().filter(status -> status >= 502).count());
    }

    /** Starts an instance at 127.0.0.N. It keeps no idle connection, on which a request could meet its end. */
    private Instance instance(int host, Handler<HttpServerRequest> handler) {
        HttpServer server = Await.value(vertx.createHttpServer()
                .requestHandler(request -> {
                    posts.addAndGet(request.method().equals(HttpMethod.POST) ? 1 : 0);
                    request.response().setStatusCode(200 + host).putHeader("Connection", "close");
                    handler.handle(request);
                })
                .listen(agent.clientPort(), "127.0.0." + host));
        Instance instance = new Instance(server, "127.0.0." + host);
        resources.push(instance::stop);
        register("web", "w" + host, instance.address(), 1);
        return instance;
    }

    private record Instance(HttpServer server, String address) {
        /** A closed server accepts connections until its selector runs again. A POST sent on one would fail without a retry. */
        void stop() {
            Await.value(server.close());
            Await.until(address + " refuses connections", () -> {
                try {
                    new Socket(address, agent.clientPort()).close();
                    return false;
                } catch (ConnectException refused) {
                    return true;
                }
            });
        }
    }

    private static Handler<HttpServerRequest> failing(Handler<HttpServerRequest> failure) {
        return request -> (request.path().contains("fail") ? failure : SUCCEED).handle(request);
    }

    private void addStandby() {
        atAgent("PUT /v1/services/web/failover {\"to\":[\"west\"]}");
        resources.push(() -> atAgent("DELETE /v1/services/web/failover"));
        Await.until(
                "the standby",
                () -> atAgent("GET /v1/services/web?standby=true").contains("\"standby\""));
    }

    private void startWithBothInstances(String file) throws IOException {
        start(file);
        awaitStatus(204, "/web/");
        awaitStatus(205, "/web/");
    }

    private List<Integer> statuses(int count, String line) throws IOException {
        List<Integer> statuses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            statuses.add(status(request(line + " HTTP/1.1", HOST, "Content-Length: 0")));
        }
        return statuses;
    }

    @Test
    void envoyRoutesByTheHostAloneAndPassesItOn() throws Exception {
        register("other", "o", "127.0.0.2", 1);
        instance(4, request -> ("Web.:81".equals(request.getHeader("Host")) ? SUCCEED : FAIL).handle(request));
        start(PRINTED);
        String claim = request("GET / HTTP/1.1", "Host: Web.:81", "x-rollcall-cluster: other");
        Await.until("the instance gets the request", () -> status(claim) == 204);
    }

    @Test
    void envoyRoutesByRegisteredNameAndByLabel() throws Exception {
        register("order_service", "a", "127.0.0.2", 1);
        register("Order.API", "b", "127.0.0.3", 1);
        register("ORDER.api", "c", "127.0.0.3", 1);
        start(PRINTED);
        Map.of("order_service", 202, Labels.of("order_service"), 202, "Order.API:80", 203)
                .forEach((host, status) ->
                        Await.until(host, () -> status(request("GET / HTTP/1.1", "Host: " + host)) == status));
        assertEquals(
                0, new JsonObject(atAgent("GET /v1/agent")).getJsonObject("xds").getInteger("rejections"));
    }

    @Test
    void envoyWithoutForwardedForIsAProxyToo() throws Exception {
        register("web", "w", "127.0.0.1", 1);
        startEnvoy(rollcall(PRINTED.split(" ")).replaceFirst("\"use_remote_address\" *: true,", ""));
        assertStrangersAreRefused("");
    }

    /** Traefik marks neither the connections of a TCP router nor its health checks. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "traefik.TCP.routers.shop.rule=HostSNI(`*`)",
                "traefik.http.services.shop.loadbalancer.healthCheck.path=/version"
            })
    void traefikIgnoresInstancesThatAskForUnmarkedRequests(String tag) throws Exception {
        register("shop", "s", "127.0.0.1", 1, tag);
        register("web", "w", "127.0.0.2", 1);
        start("sidecar-examples/traefik/traefik.yml");
        awaitStatus(202, "/web/");
        assertEquals(404, status(request("GET /shop/version HTTP/1.1", HOST)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"sidecar-examples/haproxy/haproxy.cfg.ftl", "sidecar-examples/nginx/nginx.conf", TRAEFIK_TEMPLATE
            })
    void templatesKeepTheRatioOfWeightsAndLeaveOutInvalidAddresses(String file) throws Exception {
        register("web", "light", "127.0.0.2", 1);
        register("web", "heavy", "127.0.0.3", 3);
        for (String address : List.of("1::2::3", "fe80::1%lo")) {
            RawRecord invalid = new RawRecord("web", "invalid" + address.length(), address);
            rollcall("kv", "put", invalid.key(), invalid.value(), "--user=root", rootPassword);
            resources.push(() -> rollcall("kv", "del", invalid.key(), "--user=root", rootPassword));
            Await.until(
                    "it is listed",
                    () -> atAgent("GET /v1/services/web?all=true").contains(address));
        }
        start(file);
        awaitStatus(203, "/");
        List<Integer> statuses = new ArrayList<>();
        for (int i = 0; i < 342; i++) { // one cycle of HAProxy's weights
            statuses.add(status(request("GET / HTTP/1.1", HOST)));
        }
        assertEquals(Set.of(202, 203), Set.copyOf(statuses));
        assertEquals(86, Collections.frequency(statuses, 202), 5);
    }

    /** With many small weights, rounding each of them up for HAProxy would give the canaries 13.5 %. */
    @ParameterizedTest
    @ValueSource(strings = {"sidecar-examples/haproxy/haproxy.cfg.ftl", "sidecar-examples/nginx/nginx.conf"})
    void templatesFollowASplit(String file) throws Exception {
        register("web", "stable", "127.0.0.3", 1);
        for (int i = 0; i < 20; i++) {
            register("web", "canary" + i, "127.0.0.2", 1, "canary");
        }
        atAgent("PUT /v1/services/web/split {\"split\":{\"canary\":10}}");
        resources.push(() -> atAgent("DELETE /v1/services/web/split"));
        Await.until(
                "the split applies", () -> atAgent("GET /v1/services/web/split").contains("canary"));
        start(file);
        awaitStatus(203, "/");
        List<Integer> statuses = new ArrayList<>();
        for (int i = 0; i < 1_400; i++) { // about five cycles of HAProxy, and seven of nginx
            statuses.add(status(request("GET / HTTP/1.1", HOST)));
        }
        assertEquals(Set.of(202, 203), Set.copyOf(statuses));
        assertEquals(140, Collections.frequency(statuses, 202), 25);
    }

    private void assertStrangersAreRefused(String base) throws IOException {
        awaitStatus(200, base + "/version");
        assertEquals(401, status(registration(base, "Accept: */*")));
        assertEquals(401, status(request("PUT " + base + "/v1/kv/key HTTP/1.1", HOST, "Content-Length: 0")));
        String unmark = "Connection: x-forwarded-for, x-forwarded-proto, x-forwarded-host, x-real-ip";
        assertTrue(Set.of(400, 401).contains(status(registration(base, unmark))));

        // After an upgrade, a gateway copies bytes without marking them.
        String version = "GET " + base + "/version HTTP/1.1";
        int upgraded = status(request(
                version, HOST, "Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAMAAABk"));
        assertTrue(upgraded >= 200, "the gateway has opened a tunnel");
        for (String target : List.of("web:80", base + "/", base + "/version", base + "/health")) {
            assertTrue(status(request("CONNECT " + target + " HTTP/1.1", HOST)) >= 300, target);
        }
        status(request(version, WEB_SOCKET) + registration("", "Accept: */*"));
        awaitStatus(200, base + "/version");
        assertFalse(atAgent("GET /v1/agent/services").contains("payments"));
    }

    private static String registration(String base, String header) {
        return request(
                        "PUT " + base + "/v1/agent/service/register HTTP/1.1",
                        HOST,
                        header,
                        "Content-Length: " + REGISTRATION.length())
                + REGISTRATION;
    }

    private void start(String file) throws IOException {
        if (file.contains("envoy")) {
            startEnvoy(file.startsWith(PRINTED) ? print(file.split(" ")) : Shipped.file(file));
        } else if (file.contains("haproxy")) {
            run(
                    "haproxy",
                    "-db",
                    "-f",
                    write("haproxy.cfg", file.endsWith(".ftl") ? render(file) : Shipped.file(file)));
        } else if (file.contains("nginx")) {
            Files.writeString(directory.resolve("upstreams.conf"), render("sidecar-examples/nginx/upstreams.conf.ftl"));
            run(
                    "nginx",
                    "-p",
                    "" + directory,
                    "-c",
                    write("nginx.conf", Shipped.file(file)),
                    "-g",
                    "daemon off; master_process off;");
        } else if (file.equals(CADDY)) {
            Program.assume("caddy");
            String settings = "--config=" + write("Caddyfile", Shipped.file(file));
            run("env", "XDG_CONFIG_HOME=" + directory, "XDG_DATA_HOME=" + directory, "caddy", "run", settings);
        } else if (file.equals(TRAEFIK_TEMPLATE)) {
            Path routes = Files.writeString(directory.resolve("routes.yml"), render(file));
            String settings = Shipped.file("sidecar-examples/traefik/from-template.yml");
            run("traefik", "--configFile=" + write("traefik.yml", settings.replace(": routes.yml", ": " + routes)));
        } else {
            run("traefik", "--configFile=" + write("traefik.yml", Shipped.file(file)));
        }
    }

    private void startEnvoy(String text) throws IOException {
        String file = write("envoy.yaml", text);
        run("envoy", "-c", file, "--concurrency", "1", "--disable-hot-restart", "--log-path", file + ".log");
    }

    private void run(String... command) throws IOException {
        Program.assume(command[0]);
        resources.push(Program.start(List.of(command)));
    }

    private String write(String name, String text) throws IOException {
        String local = text.replace("0.0.0.0", "127.0.0.1")
                .replace("bind :", "bind 127.0.0.1:")
                .replace("unix@", "unix@" + directory + "/")
                .replaceAll("\\b8000\\b", "" + port)
                .replaceAll(":8600\\b", ":" + agent.dnsPort())
                .replaceAll(":(2379|8080)\\b", ":" + agent.clientPort());
        return Files.writeString(directory.resolve(name), local).toString();
    }

    private String render(String template) {
        return print("template", Shipped.ROOT.resolve(template).toString(), "--once") + "\n";
    }

    private String print(String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.addAll(options);
        return rollcall(line.toArray(String[]::new));
    }

    private static String rollcall(String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.add("--endpoints=127.0.0.1:" + agent.clientPort());
        return CALLERS.ok(agent.clientPort(), line.toArray(String[]::new));
    }

    private void register(String service, String id, String address, int weight, String... moreTags) {
        JsonArray tags = JsonArray.of(
                "traefik.enable=true",
                "traefik.http.middlewares.%1$s.stripprefix.prefixes=/%1$s".formatted(service),
                "traefik.http.routers.%1$s.middlewares=%1$s".formatted(service));
        List.of(moreTags).forEach(tags::add);
        atAgent("PUT /v1/agent/service/register "
                + JsonObject.of("Name", service, "ID", id, "Address", address, "Port", agent.clientPort())
                        .put("Tags", tags)
                        .put("Weights", JsonObject.of("Passing", weight, "Warning", 1)));
        resources.push(() -> {
            atAgent("PUT /v1/agent/service/deregister/" + id);
            Await.until(id + " is gone", () -> !isListed(service, id));
        });
        Await.until(id + " is listed", () -> isListed(service, id));
    }

    private static boolean isListed(String service, String id) {
        return atAgent("GET /v1/health/service/" + service + "?passing").contains('"' + id + '"');
    }

    private static String atAgent(String request) {
        HttpResponse<String> response = CALLERS.send(Who.LOCAL, agent.clientPort(), request);
        assertEquals(200, response.statusCode(), response::body);
        return response.body();
    }

    private static String request(String line, String... headers) {
        return line + "\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
    }

    private void awaitStatus(int status, String path) {
        Await.until(path + " has status " + status, () -> status(request("GET " + path + " HTTP/1.1", HOST)) == status);
    }

    private int status(String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return Integer.parseInt(
                    new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII).substring(9));
        }
    }
}
