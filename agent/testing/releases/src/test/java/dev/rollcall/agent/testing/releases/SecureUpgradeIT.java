package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sets up a cluster of the last release by its {@code docs/operate/secure-cluster.md}, and upgrades it by {@code
 * docs/operate/upgrading.md} with the same flags. Only the addresses and ports differ from those pages.
 */
@LongTest
class SecureUpgradeIT {
    private static final String HOST = Callers.REMOTE;
    private static final int SIDECAR = TestCluster.VOTERS;
    private static final int NONE = -1;
    private static final int REQUESTS = 10;
    private static final String PAYMENTS = "/v1/services/payments";

    private final List<Integer> ports = TestCluster.ports(SIDECAR + 1);
    private final List<AgentProcess> agents = new ArrayList<>();
    private final ServiceTraffic traffic = new ServiceTraffic();
    private final String voters =
            IntStream.range(0, SIDECAR).mapToObj(this::url).collect(Collectors.joining(","));
    private final Path directory;
    private final Path certificates;

    /** The agent that is being upgraded. Only the gateway goes on using it, because it knows all voters. */
    private final AtomicInteger away = new AtomicInteger(NONE);

    SecureUpgradeIT(@TempDir Path directory) {
        this.directory = directory;
        certificates = directory.resolve("certs");
    }

    @AfterEach
    void stop() {
        traffic.close();
        agents.forEach(AgentProcess::close);
    }

    @Test
    void upgradesWithoutAFailedRequest() throws Exception {
        Path release = Release.LAST.jar();
        run(release, "certs init --hosts " + HOST + " --directory " + certificates);
        startVoters();
        String passwords = " --directory " + directory.resolve("passwords");
        run(release, "auth init" + passwords + asRoot(0));
        run(release, "auth grant-service payments" + passwords + asRoot(0));
        startSidecar();
        String token = new JarCommands(release)
                .standardOutput("token create payments --ttl 90d" + asRoot(0))
                .output();
        startClients(Who.withToken(token.strip()));

        run(release, "snapshot save " + directory.resolve("backup.db") + asRoot(0));
        for (int i = 0; i < agents.size(); i++) {
            upgrade(i);
            assertEquals(Set.of(), traffic.failures(), "until the upgrade of " + agents.get(i));
        }

        Callers local = new Callers(null);
        String register = "PUT /v1/services/%s/instances/later {\"port\":1}";
        for (String service : List.of("payments", "orders")) {
            HttpResponse<String> response = local.send(Who.LOCAL, ports.get(SIDECAR), register.formatted(service));
            assertEquals(service.equals("payments") ? 200 : 403, response.statusCode(), response::body);
        }
    }

    private void startVoters() throws IOException {
        List<Integer> peers = TestCluster.ports(SIDECAR);
        String cluster = IntStream.range(0, SIDECAR)
                .mapToObj(i -> "n" + i + "=https://" + HOST + ":" + peers.get(i))
                .collect(Collectors.joining(","));
        for (int i = 0; i < SIDECAR; i++) {
            start(
                    "n" + i,
                    "--certs-dir certs --listen-client-urls https://0.0.0.0:" + ports.get(i) + " --initial-cluster "
                            + cluster,
                    "certs/ca.crt certs/peer-ca.crt certs/server.crt certs/server.key certs/peer.crt certs/peer.key"
                            + " certs/agent.crt certs/agent.key");
        }
        for (int i = 0; i < SIDECAR; i++) {
            new Callers(certificates).awaitStatus(200, Who.ANONYMOUS, ports.get(i), "GET /readyz");
        }
    }

    private void startSidecar() throws IOException {
        start(
                "app1",
                "--join " + voters + " --certs-dir certs --listen-client-urls " + url(SIDECAR)
                        + " --agent-user payments --agent-password-file passwords/payments.password",
                "certs/ca.crt certs/agent.crt certs/agent.key passwords/payments.password");
        new AgentMonitor(ports.get(SIDECAR)).awaitReady();
    }

    /** Starts an agent of the release in a directory that has only the files that the guide copies to its host. */
    private void start(String name, String flags, String files) throws IOException {
        Path host = directory.resolve(name);
        for (String file : files.split(" ", -1)) {
            Files.createDirectories(host.resolve(file).getParent());
            Files.copy(directory.resolve(file), host.resolve(file));
        }
        AgentProcess agent = new AgentProcess(name, host, List.of(("--name " + name + " " + flags).split(" ", -1)));
        agents.add(agent);
        agent.setJar(Release.LAST.jar());
        agent.start();
    }

    /** The sidecar gets one instance from its own host, and the first voter another from a program with a token. */
    private void startClients(Who program) throws IOException {
        String local = "PUT %s/instances/p1 {\"port\":%d}".formatted(PAYMENTS, traffic.startInstance(HOST));
        String remote = "PUT %s/instances/p2 {\"address\":\"%s\",\"port\":%d}"
                .formatted(PAYMENTS, HOST, traffic.startInstance(HOST));
        Callers plain = new Callers(null);
        Callers withToken = new Callers(certificates);
        Callers withCertificate = new Callers(certificates);
        send(plain, Who.LOCAL, SIDECAR, local);
        send(withToken, program, 0, remote);
        Awaitility.await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            lookUp(plain, Who.LOCAL, SIDECAR);
            IntStream.range(0, SIDECAR).forEach(i -> lookUp(withToken, program, i));
        });

        Path source = Release.CHECKOUT.resolve("agent/testing/releases/src/test/resources/programs/SecureGateway.java");
        traffic.startGateway(directory, "/", source.toString(), voters, certificates.toString());
        traffic.repeat("a program on the sidecar's host", () -> {
            if (away.get() != SIDECAR) {
                send(plain, Who.LOCAL, SIDECAR, local);
                lookUp(plain, Who.LOCAL, SIDECAR);
            }
        });
        traffic.repeat("the program with a token", () -> {
            if (away.get() != 0) {
                send(withToken, program, 0, remote);
            }
            lookUpAtVoters(withToken, program);
        });
        traffic.repeat("a program with agent.crt", () -> lookUpAtVoters(withCertificate, Who.ANONYMOUS));
    }

    private void lookUpAtVoters(Callers client, Who who) {
        IntStream.range(0, SIDECAR).filter(i -> i != away.get()).forEach(i -> lookUp(client, who, i));
    }

    private void lookUp(Callers client, Who who, int agent) {
        String list = send(client, who, agent, "GET " + PAYMENTS);
        List<String> ids = new JsonObject(list)
                .getJsonArray("endpoints").stream()
                        .map(endpoint -> ((JsonObject) endpoint).getString("id"))
                        .sorted()
                        .toList();
        assertEquals(List.of("p1", "p2"), ids, "the endpoints at " + agents.get(agent));
    }

    private String send(Callers client, Who who, int agent, String request) {
        HttpResponse<String> response = client.send(who, ports.get(agent), request);
        assertEquals(200, response.statusCode(), () -> request + " at " + agents.get(agent) + ": " + response.body());
        return response.body();
    }

    private void upgrade(int i) throws Exception {
        Path current = AgentProcess.currentJar();
        AgentProcess agent = agents.get(i);
        away.set(i);
        traffic.awaitRequests(1);
        // The hosts of the agents have no certificate of a user.
        run(current, "handover --endpoints " + url(i).replace(HOST, "localhost") + (i == SIDECAR ? "" : tls("agent")));
        assertEquals(0, agent.terminate(), agent::log);
        agent.setJar(current);
        agent.start();
        // Not needed for the result, but each attempt of the doctor starts a JVM.
        Callers probe = new Callers(i == SIDECAR ? null : certificates);
        agent.await(
                "is ready",
                () -> probe.later(
                                i == SIDECAR ? Who.LOCAL : Who.ANONYMOUS,
                                ports.get(i),
                                "GET /readyz",
                                HttpResponse.BodyHandlers.discarding())
                        .handle((response, failure) ->
                                !agent.alive() || (response != null && response.statusCode() == 200))
                        .join());
        assertTrue(agent.alive(), agent::log);
        RollingUpgradeIT.awaitDoctor((i == SIDECAR ? asRoot(0) + " --agent app1" : asRoot(i)).strip());
        away.set(NONE);
        traffic.awaitRequests(REQUESTS);
    }

    private String url(int agent) {
        return (agent == SIDECAR ? "http://localhost" : "https://" + HOST) + ":" + ports.get(agent);
    }

    private String asRoot(int voter) {
        return " --endpoints " + url(voter) + tls("client-root");
    }

    private String tls(String name) {
        Path own = certificates.resolve(name);
        return " --cacert " + certificates.resolve("ca.crt") + " --cert " + own + ".crt --key " + own + ".key";
    }

    private static void run(Path jar, String line) throws Exception {
        AgentProcess.Result result = AgentProcess.command(jar, line.split(" ", -1));
        assertEquals(0, result.exitCode(), () -> line + ": " + result.output());
    }
}
