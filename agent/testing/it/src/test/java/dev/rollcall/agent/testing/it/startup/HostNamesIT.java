package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests host names that are not valid in URIs, such as {@code my_app_1} in Docker Compose. The agents use their own {@code
 * /etc/hosts}, which changes while they run.
 */
@LongTest
class HostNamesIT {
    private static final int VOTERS = 3;
    private static final List<Integer> PORTS = TestCluster.ports(2 * VOTERS + 1);
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final List<AgentProcess> agents = new ArrayList<>();

    @SuppressWarnings("NullAway.Init")
    private HttpServer service;

    @BeforeEach
    void startService() throws IOException {
        service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/health", exchange -> {
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        service.start();
        hosts("127.0.0.1 localhost");
    }

    @AfterEach
    void close() {
        agents.forEach(AgentProcess::close);
        service.stop(0);
    }

    /** A member on another host could not connect to a loopback address. */
    @Test
    void refusesToAddMemberToLoopbackCluster() throws Exception {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            List<String> command = new ArrayList<>(AgentProcess.rollcall());
            command.addAll(List.of("member", "add", "n2", "--endpoints", "127.0.0.1:" + agent.clientPort()));
            command.addAll(List.of("--learner", "--peer-urls"));
            List<String> remote = new ArrayList<>(command);
            remote.add("http://10.0.0.9:2380");
            String refused = Program.run(1, remote);
            assertTrue(refused.contains("rollcall member update n1 --peer-urls"), refused);
            command.add("http://127.0.0.1:1");
            assertTrue(Program.run(0, command).contains("--initial-cluster-state existing"));
        }
    }

    @Test
    void resolvesNamesThatAppearAndChange() throws Exception {
        List<String> members = new ArrayList<>();
        List<String> endpoints = new ArrayList<>();
        for (int i = 0; i < VOTERS; i++) {
            members.add("n" + i + "=" + peerUrl(i));
            endpoints.add("my_app_" + i + ":" + PORTS.get(i));
        }
        for (int i = 0; i < VOTERS; i++) {
            start(voter(i, "127.0.0.1", String.join(",", members)));
        }
        int port = service.getAddress().getPort();
        AgentProcess sidecar = agent(
                "sidecar",
                "--join=" + String.join(",", endpoints),
                "--listen-client-urls=http://0.0.0.0:" + PORTS.get(2 * VOTERS),
                "--service=web",
                "--service-port=" + port,
                "--check=http://my_web_1:" + port + "/health");
        start(sidecar);
        Await.until("the sidecar cannot resolve a name", () -> sidecar.log().contains("cannot be resolved"));
        Await.until("a voter cannot resolve a name", () -> agents.get(0).log().contains("cannot be resolved"));

        hosts("127.0.0.1 localhost my_app_0 my_app_1 my_app_2 my_web_1");
        sidecar.await(
                "registers the service",
                () -> get("127.0.0.1", PORTS.get(2 * VOTERS), "/v1/services/web")
                        .contains("\"status\":\"passing\""));

        agents.get(0).kill();
        hosts("127.0.0.1 localhost my_app_1 my_app_2 my_web_1\n127.0.0.2 my_app_0");
        start(voter(0, "127.0.0.2", String.join(",", members)));
        agents.get(0)
                .await(
                        "rejoins at its new address",
                        () -> get("127.0.0.2", PORTS.get(0), "/readyz").startsWith("ok"));

        List<String> command = new ArrayList<>(ownHosts());
        command.addAll(AgentProcess.rollcall());
        command.addAll(List.of("services", "--endpoints", endpoints.get(0)));
        assertTrue(Program.run(0, command).contains("web"));
    }

    private static String peerUrl(int i) {
        return "http://my_app_" + i + ":" + PORTS.get(VOTERS + i);
    }

    private AgentProcess voter(int i, String address, String members) {
        return agent(
                "n" + i,
                "--name=n" + i,
                "--data-dir=" + directory.resolve("n" + i),
                "--listen-client-urls=http://" + address + ":" + PORTS.get(i),
                "--advertise-client-urls=http://my_app_" + i + ":" + PORTS.get(i),
                "--listen-peer-urls=http://" + address + ":" + PORTS.get(VOTERS + i),
                "--initial-advertise-peer-urls=" + peerUrl(i),
                "--initial-cluster=" + members);
    }

    private AgentProcess agent(String name, String... arguments) {
        return new AgentProcess(name, directory, List.of(arguments)).under(ownHosts(), Map.of());
    }

    private void start(AgentProcess agent) {
        agent.start();
        agents.removeIf(old -> old.toString().equals(agent.toString()));
        agents.add(agent.toString().equals("n0") ? 0 : agents.size(), agent);
    }

    /** Command line to prepend so that the process uses the file written by {@link #hosts} as {@code /etc/hosts}. */
    private List<String> ownHosts() {
        Program.assumeNamespaces();
        return List.of(
                "unshare",
                "--user",
                "--map-root-user",
                "--mount",
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/hosts && exec \"$@\"",
                directory.resolve("hosts").toString());
    }

    /** Writes the file in place, because it is mounted. */
    private void hosts(String lines) throws IOException {
        Files.writeString(directory.resolve("hosts"), lines + "\n");
    }

    private static String get(String address, int port, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + ":" + port + path))
                .timeout(Duration.ofSeconds(5))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }
}
