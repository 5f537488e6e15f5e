package dev.rollcall.agent.process.shipped;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.client.Program;
import dev.rollcall.agent.process.Callers;
import dev.rollcall.agent.process.Callers.Who;
import dev.rollcall.agent.process.DnsAgent;
import dev.rollcall.agent.process.LongTest;
import dev.rollcall.agent.process.TestCluster;
import dev.rollcall.net.text.Labels;
import dev.rollcall.registry.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs each gateway file under requests, beside an agent with authentication. Only addresses are replaced. */
@LongTest
class GatewayFilesIT {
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

    @SuppressWarnings("NullAway.Init")
    private static DnsAgent agent;

    @SuppressWarnings("NullAway.Init")
    private static Vertx vertx;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final int port = TestCluster.ports(1).get(0);
    private final Path directory;

    GatewayFilesIT(@TempDir Path directory) {
        this.directory = directory;
    }

    /** All instances have the port of the agent, because nginx reads no ports from DNS. 127.0.0.N responds with status 200 + N. */
    @BeforeAll
    static void startAgent(@TempDir Path directory) {
        vertx = Vertx.vertx();
        agent = new DnsAgent(directory, Map.of());
        rollcall("auth", "init", "--directory=" + directory.resolve("passwords"));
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
    }

    @AfterEach
    void stop() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                PRINTED,
                PRINTED + " --service=web",
                "sidecar-examples/envoy/envoy.yaml",
                "deploy/compose/envoy.yaml",
                "sidecar-examples/haproxy/haproxy.cfg",
                "sidecar-examples/haproxy/haproxy.cfg.ftl",
                "deploy/compose/haproxy.cfg",
                "sidecar-examples/nginx/dns.conf",
                "sidecar-examples/nginx/nginx.conf",
                "sidecar-examples/traefik/traefik.yml"
            })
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
    @ValueSource(strings = {"sidecar-examples/haproxy/haproxy.cfg.ftl", "sidecar-examples/nginx/nginx.conf"})
    void templatesKeepTheRatioOfWeightsAndLeaveOutInvalidAddresses(String file) throws Exception {
        register("web", "light", "127.0.0.2", 1);
        register("web", "heavy", "127.0.0.3", 3);
        register("web", "invalid", "1::2::3", 1);
        register("web", "scoped", "fe80::1%lo", 1);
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
            startEnvoy(file.startsWith(PRINTED) ? rollcall(file.split(" ")) : Shipped.file(file));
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
                .replaceAll("\\b8000\\b", "" + port)
                .replaceAll(":8600\\b", ":" + agent.dnsPort())
                .replaceAll(":(2379|8080)\\b", ":" + agent.clientPort());
        return Files.writeString(directory.resolve(name), local).toString();
    }

    private static String render(String template) {
        return rollcall("template", Shipped.ROOT.resolve(template).toString(), "--once") + "\n";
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
