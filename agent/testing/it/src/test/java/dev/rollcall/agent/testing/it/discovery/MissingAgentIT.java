package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Agents of a service fail, and each member of a cluster and a client agent read its list. No lease ends during a test. */
@LongTest
@SuppressWarnings("NullAway.Init")
class MissingAgentIT {
    private static final int INSTANCES = 3;

    private final List<ServerSocket> services = new ArrayList<>();
    private final List<AgentProcess> agents = new ArrayList<>();
    private final List<AgentMonitor> readers = new ArrayList<>();
    private final List<Integer> ports = TestCluster.ports(INSTANCES + 1);
    private TestCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new TestCluster(directory);
        cluster.start();
        for (int i = 0; i <= INSTANCES; i++) {
            List<String> flags = new ArrayList<>(List.of(
                    "--name=agent" + i,
                    "--join=" + cluster.url(i % cluster.size()),
                    "--listen-client-urls=http://127.0.0.1:" + ports.get(i),
                    "--hold-used-only"));
            if (i < INSTANCES) {
                services.add(new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress()));
                flags.addAll(List.of(
                        "--service=web",
                        "--service-id=web-" + i,
                        "--service-address=127.0.0.1",
                        "--service-port=" + services.get(i).getLocalPort(),
                        "--ttl=1h"));
            }
            agents.add(new AgentProcess("agent" + i, directory, flags));
            agents.get(i).start();
        }
        IntStream.range(0, cluster.size())
                .forEach(i ->
                        readers.add(new AgentMonitor(URI.create(cluster.url(i)).getPort())));
        readers.add(new AgentMonitor(ports.get(INSTANCES)));
        readers.forEach(AgentMonitor::awaitReady);
        awaitLists("web-0 web-1 web-2");
    }

    @AfterEach
    void stop() throws IOException {
        agents.forEach(AgentProcess::close);
        cluster.close();
        for (ServerSocket service : services) {
            service.close();
        }
    }

    @Test
    void instanceLeavesWhenBothItsAgentAndItsPortAreGone() throws Exception {
        agents.get(0).kill();
        agents.get(1).kill();
        for (AgentMonitor reader : readers) {
            Await.until(
                    "both are probed",
                    () -> reader.get("/v1/services/web?all=true").body().split("\"reachable\":true", -1).length == 3);
            assertEquals("web-0 web-1 web-2", listOf(reader));
        }

        services.get(0).close();
        awaitLists("web-1 web-2");
        JsonObject dead = new JsonObject(
                        readers.get(0).get("/v1/services/web?all=true").body())
                .getJsonArray("instances")
                .getJsonObject(0);
        assertEquals("passing agent-missing", dead.getString("status") + " " + dead.getString("unconfirmed"));
        assertEquals(0, new AgentMonitor(ports.get(2)).metric("rollcall_probes_total"), "it does not use the service");

        agents.get(1).start();
        Await.until(
                "its new run is confirmed",
                () -> !readers.get(0).get("/v1/services/web?all=true").body().contains("\"reachable\":true"));
    }

    @Test
    void soDoesTheInstanceOfAVoter() throws Exception {
        services.add(new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress()));
        AgentProcess voter = cluster.agent(0);
        voter.kill();
        voter.withArguments(
                "--service=web",
                "--service-id=web-v",
                "--service-address=127.0.0.1",
                "--service-port=" + services.get(INSTANCES).getLocalPort(),
                "--ttl=1h");
        voter.start();
        readers.remove(0);
        awaitLists("web-0 web-1 web-2 web-v");

        voter.kill();
        services.get(INSTANCES).close();
        awaitLists("web-0 web-1 web-2");
    }

    private void awaitLists(String ids) {
        readers.forEach(
                reader -> Await.until("the list is " + ids, () -> listOf(reader).equals(ids)));
    }

    private static String listOf(AgentMonitor reader) throws IOException, InterruptedException {
        JsonArray endpoints =
                new JsonObject(reader.get("/v1/services/web").body()).getJsonArray("endpoints", new JsonArray());
        return endpoints.stream().map(one -> ((JsonObject) one).getString("id")).collect(Collectors.joining(" "));
    }
}
