package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests DNS names of members that resolve late, change, or have several addresses of which only one works. */
@LongTest
class MemberNamesIT {
    private static final String FIRST = "10.9.1.1";
    private static final String SECOND = "10.9.1.2";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private IsolatedNetwork network;

    private final List<AgentProcess> agents = new ArrayList<>();

    @BeforeEach
    void createNetwork() throws IOException {
        network = new IsolatedNetwork(directory);
    }

    @AfterEach
    void close() {
        agents.forEach(AgentProcess::close);
        network.close();
    }

    /** In Kubernetes, all pods can get new addresses at once, and the old ones no longer respond. */
    @Test
    void clientAgentsFollowNames() throws Exception {
        Map<String, List<String>> names = new HashMap<>();
        names.put("several.test", List.of(IsolatedNetwork.DEAD, IsolatedNetwork.DEAD_TOO, FIRST));
        names.put("both-families.test", List.of("::1", FIRST));
        network.setAddresses(names);
        AgentProcess voter = startVoter(FIRST);
        AgentProcess late = startClient("late", 1);
        List<AgentProcess> clients = List.of(late, startClient("several", 2), startClient("both-families", 3));
        awaitReady(clients.get(1), clientUrl(2));
        awaitReady(clients.get(2), clientUrl(3));
        Await.until("the name is missing", () -> late.log().contains("the host name late.test cannot be resolved"));
        names.put("late.test", List.of(FIRST));
        network.setAddresses(names);
        awaitReady(late, clientUrl(1));

        voter.kill();
        network.run("ip", "addr", "del", FIRST + "/32", "dev", "lo");
        network.run("ip", "route", "add", FIRST + "/32", "via", IsolatedNetwork.DEAD);
        names.replaceAll((name, old) -> List.of(IsolatedNetwork.DEAD, SECOND));
        network.setAddresses(names);
        startVoter(SECOND);
        for (int i = 1; i <= 3; i++) {
            awaitReady(clients.get(i - 1), clientUrl(i));
        }
    }

    @Test
    void memberJoinsThroughSecondAddress() throws Exception {
        network.setAddresses(Map.of(
                "n1.test", List.of(IsolatedNetwork.DEAD, FIRST), "n2.test", List.of(IsolatedNetwork.DEAD, SECOND)));
        AgentProcess first = startVoter(
                FIRST, "--initial-advertise-peer-urls=http://n1.test:2380", "--initial-cluster=n1=http://n1.test:2380");
        awaitReady(first, url(FIRST));
        List<String> add = new ArrayList<>(AgentProcess.rollcall());
        add.addAll(List.of("member", "add", "n2", "--peer-urls=http://n2.test:2380"));
        add.add("--endpoints=" + FIRST + ":2379");
        network.run(add.toArray(String[]::new));
        AgentProcess second = start(
                "n2",
                "--name=n2",
                "--data-dir=" + directory.resolve("n2"),
                "--listen-client-urls=" + url(SECOND),
                "--listen-peer-urls=http://" + SECOND + ":2380",
                "--initial-advertise-peer-urls=http://n2.test:2380",
                "--initial-cluster=n1=http://n1.test:2380,n2=http://n2.test:2380",
                "--initial-cluster-state=existing");
        awaitReady(second, url(SECOND));
        assertFalse(second.log().contains("cannot be resolved"), second::log);
    }

    /** A host can bind an address that none of its interfaces has. Its other addresses may face another network. */
    @Test
    void floatingListenAddressOpensNoOtherAddress() throws Exception {
        network.run("ip", "route", "add", "local", "10.9.7.0/24", "dev", "lo");
        startVoter(FIRST);
        String floating = "http://10.9.7.1:2401";
        AgentProcess client = start("floating", "--join=" + FIRST + ":2379", "--listen-client-urls=" + floating);
        awaitReady(client, floating);
        Await.until("it is listed", () -> network.get(url(FIRST) + "/v1/agents").contains("\"client\""));
        String listeners = network.run("ss", "-Hltn", "sport", "2401");
        assertEquals(1, listeners.lines().count(), listeners);
    }

    private static String clientUrl(int number) {
        return "http://127.0.0.1:" + (2400 + number);
    }

    private static String url(String address) {
        return "http://" + address + ":2379";
    }

    /** Starts the only voter at an address, which its data directory does not know yet. */
    private AgentProcess startVoter(String address, String... more) {
        List<String> arguments = new ArrayList<>(List.of(
                "--name=n1",
                "--data-dir=" + directory.resolve("n1"),
                "--listen-client-urls=" + url(address),
                "--advertise-client-urls=" + url(address),
                "--listen-peer-urls=http://" + address + ":2380"));
        arguments.addAll(List.of(more));
        return start("n1", arguments.toArray(String[]::new));
    }

    private AgentProcess startClient(String name, int number) {
        return start(name, "--join=" + name + ".test:2379", "--listen-client-urls=" + clientUrl(number));
    }

    private AgentProcess start(String name, String... arguments) {
        AgentProcess agent = new AgentProcess(name, directory, List.of(arguments)).under(network.enter(), Map.of());
        agent.start();
        agents.add(agent);
        return agent;
    }

    /** Waits until the agent reads from the store. */
    private void awaitReady(AgentProcess agent, String url) {
        agent.await("is ready", () -> network.get(url + "/readyz").startsWith("ok"));
    }
}
