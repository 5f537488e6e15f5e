package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs HAProxy, nginx and Prometheus with the configurations of the examples and of docs/guides/integrations.md. Only ports
 * are replaced. Tests are skipped if the program is not installed.
 */
@LongTest
class ExampleConfigsIT {
    private static final Path EXAMPLES = Path.of("../../../sidecar-examples");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path directory;

    @SuppressWarnings("NullAway.Init")
    private static DnsAgent agent;

    @BeforeAll
    static void start() {
        agent = new DnsAgent(directory, Map.of());
    }

    @AfterAll
    static void stop() {
        agent.close();
    }

    @Test
    void haproxyFollowsInstances() throws Exception {
        Program.assume("haproxy");
        int port = TestCluster.ports(1).get(0);
        HttpServer one = serve("one", "127.0.0.1", 0);
        HttpServer two = serve("two", "127.0.0.1", 0);
        String config = Files.readString(EXAMPLES.resolve("haproxy/haproxy.cfg"))
                .replace("127.0.0.1:8000", "127.0.0.1:" + port)
                .replace("127.0.0.1:8600", "127.0.0.1:" + agent.dnsPort());
        Path file = Files.writeString(directory.resolve("haproxy.cfg"), config);
        agent.put("web", "w1", "127.0.0.1", one.getAddress().getPort());
        agent.put("web", "w2", "127.0.0.1", two.getAddress().getPort());
        try (Program haproxy = Program.start(List.of("haproxy", "-db", "-f", file.toString()))) {
            Await.until("both servers get requests", () -> responses(port).equals(Set.of("one\n", "two\n")));
            agent.delete("web", "w1");
            Await.until(
                    "the deleted server gets no requests", () -> responses(port).equals(Set.of("two\n")));
            agent.put("web", "w3", "127.0.0.1", one.getAddress().getPort());
            Await.until("the new server gets requests", () -> responses(port).equals(Set.of("one\n", "two\n")));
            haproxy.signal("TERM");
        } finally {
            one.stop(0);
            two.stop(0);
        }
    }

    @Test
    void nginxFollowsInstances() throws Exception {
        Program.assume("nginx");
        List<Integer> ports = TestCluster.ports(2);
        int port = ports.get(0);
        // All instances have the same port.
        HttpServer one = serve("one", "127.0.0.1", ports.get(1));
        HttpServer two = serve("two", "127.0.0.2", ports.get(1));
        String config = Files.readString(EXAMPLES.resolve("nginx/dns.conf"))
                .replace("127.0.0.1:8000", "127.0.0.1:" + port)
                .replace("$service:8080", "$service:" + ports.get(1))
                .replace("127.0.0.1:8600", "127.0.0.1:" + agent.dnsPort())
                .replace("web.service", "site.service");
        Path file = Files.writeString(directory.resolve("nginx.conf"), config);
        agent.put("site", "s1", "127.0.0.1", ports.get(1));
        try (Program nginx = Program.start(List.of(
                "nginx", "-p", directory.toString(), "-c", file.toString(), "-g", "daemon off; master_process off;"))) {
            Await.until("the first server gets requests", () -> responses(port).equals(Set.of("one\n")));
            agent.put("site", "s2", "127.0.0.2", ports.get(1));
            Await.until("both servers get requests", () -> responses(port).equals(Set.of("one\n", "two\n")));
            agent.delete("site", "s1");
            Await.until(
                    "the deleted server gets no requests", () -> responses(port).equals(Set.of("two\n")));
            agent.delete("site", "s2");
            Await.until("nginx responds with 502", () -> responses(port).equals(Set.of("Bad Gateway\n")));
            nginx.signal("TERM");
        } finally {
            one.stop(0);
            two.stop(0);
        }
    }

    @Test
    void promtoolAcceptsTargets() throws Exception {
        Program.assume("promtool");
        agent.put("scraped", "s1", "127.0.0.7", 9100, "canary");
        awaitVisible("scraped", "s1");
        Path file = Files.writeString(directory.resolve("promtool.yml"), prometheusConfig());
        String targets = Program.run(
                0, List.of("promtool", "check", "service-discovery", "--timeout=10s", file.toString(), "services"));
        assertTrue(targets.contains("\"__address__\": \"127.0.0.7:9100\""), targets);
        assertTrue(targets.contains("\"__meta_rollcall_tags\": \",canary,\""), targets);
        assertTrue(targets.contains("\"service\": \"scraped\"") && targets.contains("\"instance\": \"s1\""), targets);
    }

    @Test
    void prometheusScrapesInstances() throws Exception {
        Program.assume("prometheus");
        HttpServer service = serve("requests_total 1", "127.0.0.1", 0);
        agent.put("metered", "m1", "127.0.0.1", service.getAddress().getPort());
        awaitVisible("metered", "m1");
        int port = TestCluster.ports(1).get(0);
        Path file = Files.writeString(
                directory.resolve("prometheus.yml"),
                "global: { scrape_interval: 1s }\n" + prometheusConfig().replace("10s", "1s"));
        try (Program prometheus = Program.start(List.of(
                "prometheus",
                "--config.file=" + file,
                "--storage.tsdb.path=" + directory.resolve("prometheus"),
                "--web.listen-address=127.0.0.1:" + port))) {
            prometheus.await("Server is ready");
            Await.until(
                    "the target is up",
                    () -> new AgentMonitor(port)
                            .get("/api/v1/query?query=up%7Bservice%3D%22metered%22%2Cinstance%3D%22m1%22%7D")
                            .body()
                            .contains(",\"1\"]"));
            prometheus.signal("TERM");
        } finally {
            service.stop(0);
        }
    }

    /** Returns the configuration in docs/guides/integrations.md for this agent. */
    private static String prometheusConfig() throws IOException {
        String page = Files.readString(Path.of("../../../docs/guides/integrations.md"));
        int start = page.indexOf("scrape_configs:");
        return page.substring(start, page.indexOf("```", start))
                .replace("127.0.0.1:2379", "127.0.0.1:" + agent.clientPort());
    }

    private static void awaitVisible(String service, String id) {
        Await.until(
                "the agent has " + id,
                () -> new AgentMonitor(agent.clientPort())
                        .get("/v1/services/" + service)
                        .body()
                        .contains(id));
    }

    private static Set<String> responses(int port) throws IOException, InterruptedException {
        Set<String> responses = new TreeSet<>();
        for (int i = 0; i < 6; i++) {
            responses.add(new AgentMonitor(port).get("/").body());
        }
        return responses;
    }

    private static HttpServer serve(String name, String address, int port) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(address, port), 0);
        byte[] body = (name + "\n").getBytes(StandardCharsets.UTF_8);
        server.createContext("/", exchange -> {
            exchange.getResponseHeaders().set("content-type", "text/plain");
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        return server;
    }
}
