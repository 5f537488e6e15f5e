package dev.rollcall.agent.testing.it.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the DNS server with dig, curl and, as an upstream name server, unbound. Tests are skipped if the program is not
 * installed.
 */
class DnsIT {
    private static final int MANY = 200;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static DnsAgent agent;

    private static final int RECURSOR_PORT = TestCluster.ports(1).get(0);

    @BeforeAll
    static void start() throws Exception {
        agent = new DnsAgent(directory, Map.of("ROLLCALL_DNS_RECURSOR", "127.0.0.1:" + RECURSOR_PORT));
        agent.put("orders", "o1", "10.0.0.1", 8080, "canary");
        agent.put("orders", "o2", "10.0.0.2", 8080);
        for (int i = 0; i < MANY; i++) {
            agent.put("many", "many-10-1-0-" + i, "10.1.0." + i, 80);
        }
        Await.until(
                "the table has all instances",
                () -> new AgentMonitor(agent.clientPort())
                        .get("/v1/services/many")
                        .body()
                        .contains("many-10-1-0-" + (MANY - 1)));
    }

    @AfterAll
    static void stop() {
        agent.close();
    }

    @Test
    void servesAllTransports() throws Exception {
        Program.assume("dig");
        Set<String> both = Set.of("10.0.0.1", "10.0.0.2");
        assertEquals(both, lines(agent.dig("+short", "orders.service.rollcall")));
        assertEquals(both, lines(agent.dig("+short", "+tcp", "OrDeRs.SerVice.RollCall")));
        int http = agent.clientPort();
        assertEquals(both, lines(agent.digAt(http, "+short", "+http-plain", "orders.service.rollcall")));
        assertEquals(both, lines(agent.digAt(http, "+short", "+http-plain-get", "orders.service.rollcall")));
        String srv = agent.dig("_orders._tcp.service.rollcall", "SRV");
        assertTrue(srv.contains("0 100 8080 o1.orders.0a000001.addr.rollcall."), srv);
        assertTrue(srv.matches("(?s).*o1.orders.0a000001.addr.rollcall.\\s+0\\s+IN\\s+A\\s+10.0.0.1\n.*"), srv);
        assertEquals("\"version=1\"\n", agent.dig("+short", "orders.service.rollcall", "TXT"));
        assertEquals("o2.orders.service.rollcall.\n", agent.dig("+short", "-x", "10.0.0.2"));
    }

    @Test
    void truncatesLargeUdpResponses() throws Exception {
        Program.assume("dig");
        assertEquals(
                MANY, lines(agent.dig("+short", "many.service.rollcall", "SRV")).size());
        for (int size : new int[] {0, 512, 700, 1_232, 4_096}) {
            String edns = size == 0 ? "+noedns" : "+bufsize=" + size;
            String cut = agent.dig("+ignore", edns, "many.service.rollcall", "SRV");
            assertTrue(cut.contains("flags: qr aa tc"), cut);
            int received = Integer.parseInt(cut.replaceAll("(?s).*MSG SIZE  rcvd: (\\d+).*", "$1"));
            assertTrue(received <= Math.min(1_232, Math.max(512, size)), received + " bytes with " + edns);
        }
    }

    @Test
    void returnsErrorCodes() throws Exception {
        Program.assume("dig");
        for (Map.Entry<String, List<String>> expected : Map.of(
                        "NXDOMAIN", List.of("missing.service.rollcall"),
                        "NOERROR", List.of("orders.service.rollcall", "MX"),
                        "NOTIMP", List.of("+opcode=notify", "orders.service.rollcall"),
                        "BADVERS", List.of("+edns=1", "+noednsneg", "orders.service.rollcall"),
                        "REFUSED", List.of("+norecurse", "example.com"))
                .entrySet()) {
            String output = agent.dig(expected.getValue().toArray(String[]::new));
            assertTrue(output.contains("status: " + expected.getKey()), output);
            assertTrue(output.contains("ANSWER: 0"), output);
        }
    }

    @Test
    void forwardsOtherNames() throws Exception {
        Program.assume("dig");
        Program.assume("unbound");
        Path file = directory.resolve("unbound.conf");
        StringBuilder text = new StringBuilder("""
                server:
                  interface: 127.0.0.1
                  port: %d
                  username: ""
                  chroot: ""
                  pidfile: ""
                  use-syslog: no
                  local-zone: "example." static
                  local-data: "www.example. 60 IN A 192.0.2.1"
                """.formatted(RECURSOR_PORT));
        for (int i = 0; i < MANY; i++) {
            text.append("  local-data: \"big.example. 60 IN A 192.0.2.")
                    .append(i)
                    .append("\"\n");
        }
        Files.writeString(file, text);
        assertTrue(agent.dig("www.example").contains("status: SERVFAIL"), "no name server yet");
        try (Program unbound = Program.start(List.of("unbound", "-d", "-c", file.toString()))) {
            unbound.await("start of service");
            String answer = agent.dig("www.example");
            assertTrue(answer.contains("192.0.2.1") && answer.contains("ra;"), answer);
            assertEquals(MANY, lines(agent.dig("+short", "big.example")).size());
            assertTrue(agent.dig("+ignore", "+noedns", "big.example").contains(" tc "));
            assertTrue(agent.dig("missing.example").contains("status: NXDOMAIN"));
            assertEquals("10.0.0.2\n", agent.dig("+short", "o2.orders.service.rollcall"));
            agent.put("named", "n1", "www.example", 80);
            Await.until(
                    "the host name is resolved",
                    () -> agent.dig("+short", "named.service.rollcall").equals("www.example.\n192.0.2.1\n"));
            unbound.signal("TERM");
        }
    }

    /** curl supports only DNS over HTTPS, so a TLS proxy is placed in front of the agent. */
    @Test
    void resolvesForCurlOverHttps() throws Exception {
        Program.assume("curl");
        Vertx vertx = Vertx.vertx();
        HttpServer service = serve("found", 0);
        try {
            agent.put("doh", "d1", "127.0.0.1", service.getAddress().getPort());
            Await.until(
                    "the instance is visible",
                    () -> new AgentMonitor(agent.clientPort())
                            .get("/resolve?name=doh")
                            .body()
                            .contains("127.0.0.1"));
            String pem = Path.of("../../../registry/core/src/test/resources/tls/valid.pem")
                    .toString();
            HttpClient client = vertx.createHttpClient();
            io.vertx.core.http.HttpServer proxy = vertx.createHttpServer(new HttpServerOptions()
                            .setSsl(true)
                            .setUseAlpn(true)
                            .setKeyCertOptions(
                                    new PemKeyCertOptions().addKeyPath(pem).addCertPath(pem)))
                    .requestHandler(request -> pass(client, request))
                    .listen(0, "127.0.0.1")
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(20, TimeUnit.SECONDS);
            String url = "https://127.0.0.1:" + proxy.actualPort() + "/dns-query";
            assertEquals(
                    "found\n",
                    Program.run(
                            0,
                            List.of(
                                    "curl",
                                    "-sS",
                                    "-4",
                                    "--max-time",
                                    "30",
                                    "--doh-insecure",
                                    "--doh-url",
                                    url,
                                    "http://doh.service.rollcall:"
                                            + service.getAddress().getPort())));
        } finally {
            service.stop(0);
            Await.value(vertx.close());
        }
    }

    private static void pass(HttpClient client, HttpServerRequest request) {
        request.body()
                .compose(body -> client.request(request.method(), agent.clientPort(), "127.0.0.1", request.uri())
                        .compose((HttpClientRequest forwarded) -> {
                            forwarded.putHeader("content-type", request.getHeader("content-type"));
                            return forwarded.send(body);
                        }))
                .compose(response -> response.body()
                        .compose(body -> request.response()
                                .setStatusCode(response.statusCode())
                                .putHeader("content-type", response.getHeader("content-type"))
                                .end(body)))
                .onFailure(e -> request.response().setStatusCode(502).end());
    }

    private static HttpServer serve(String name, int port) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        byte[] body = (name + "\n").getBytes(StandardCharsets.UTF_8);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        return server;
    }

    private static Set<String> lines(String text) {
        Set<String> lines = new TreeSet<>(List.of(text.strip().split("\n")));
        assertFalse(lines.contains(""), "empty response");
        return lines;
    }
}
