package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** An agent with DNS, and beside it an instance of {@code web} that registers itself with a TTL check. */
final class ServiceHost implements AutoCloseable {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    final AgentProcess agent;
    final AgentMonitor monitor;
    /** The id in the store, known after {@link #register}. */
    volatile String id = "";

    private final int dnsPort = TestCluster.ports(1).get(0);
    private final HttpServer instance;

    /** Starts the instance, which responds with its id. The agent must not run yet. */
    ServiceHost(AgentProcess agent, int clientPort) throws IOException {
        this.agent = agent.withArguments("--dns-listen=127.0.0.1:" + dnsPort);
        this.monitor = new AgentMonitor(clientPort);
        instance = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        instance.createContext("/", exchange -> {
            byte[] body = id.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        instance.start();
    }

    int port() {
        return instance.getAddress().getPort();
    }

    void register() throws Exception {
        put(
                "/v1/agent/service/register",
                new JsonObject()
                        .put("Name", "web")
                        .put("Address", "127.0.0.1")
                        .put("Port", port())
                        .put("Check", new JsonObject().put("TTL", "1h").put("Status", "passing"))
                        .encode());
        Await.until(agent + " lists its instance", () -> {
            for (Object endpoint :
                    new JsonObject(monitor.get("/v1/services/web").body()).getJsonArray("endpoints")) {
                if (endpoint instanceof JsonObject listed && listed.getInteger("port") == port()) {
                    id = listed.getString("id");
                }
            }
            return !id.isEmpty();
        });
    }

    void report(boolean passing) throws Exception {
        put("/v1/agent/check/" + (passing ? "pass" : "fail") + "/service:web", "");
    }

    void startMaintenance() throws Exception {
        put("/v1/agent/service/maintenance/web?enable=true", "");
    }

    private void put(String path, String body) throws Exception {
        HttpResponse<String> response = HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + monitor.port() + path))
                        .timeout(Duration.ofSeconds(30))
                        .PUT(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response::body);
    }

    /** The ports in the agent's SRV records of {@code web}. */
    Set<Integer> portsInDns() throws Exception {
        return Program.run(0, List.of("dig", "@127.0.0.1", "-p", "" + dnsPort, "+short", "web.service.rollcall", "SRV"))
                .lines()
                .map(line -> Integer.valueOf(line.split(" ", -1)[2]))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public void close() {
        agent.close();
        instance.stop(0);
    }
}
