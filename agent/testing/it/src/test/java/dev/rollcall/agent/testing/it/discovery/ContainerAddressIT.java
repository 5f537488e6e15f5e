package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A voter at 10.8.0.1, another host at 10.8.0.2, and a container at 172.17.0.2 on the bridge of that host. A TCP proxy on the host
 * translates the container's address, as NAT does.
 */
class ContainerAddressIT {
    private static final String VOTER = "http://10.8.0.1:2379";
    private static final String NETWORKS = """
            mount -t tmpfs none /run
            for name in host container; do ip netns add $name; ip -n $name link set lo up; done
            ip link add lan type veth peer name eth0 netns host
            ip -n host link add docker0 type veth peer name eth0 netns container
            ip addr add 10.8.0.1/24 dev lan; ip link set lan up
            ip -n host addr add 10.8.0.2/24 dev eth0; ip -n host link set eth0 up
            ip -n host addr add 172.17.0.1/16 dev docker0; ip -n host link set docker0 up
            ip -n container addr add 172.17.0.2/16 dev eth0; ip -n container link set eth0 up
            ip -n container route add default via 172.17.0.1
            ip route add default via 10.9.0.98
            """;

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Path directory;
    private final IsolatedNetwork network;

    ContainerAddressIT(@TempDir Path directory) throws Exception {
        List.of("socat", "python3").forEach(Program::assume);
        this.directory = directory;
        this.network = started(new IsolatedNetwork(directory));
        network.run("sh", "-ec", NETWORKS);
        AgentProcess voter = started(
                        new AgentProcess("voter", directory, flags("voter", "--listen-client-urls=" + VOTER)))
                .under(network.enter(), Map.of());
        voter.start();
        voter.await("the voter is ready", () -> !network.get(VOTER + "/readyz").isEmpty());
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    @Test
    void aGuessedAddressGetsTrafficOnlyWhereItLeadsToItsContainer() throws Exception {
        started(Program.start(on("host", "socat", "TCP-LISTEN:2379,fork", "TCP:10.8.0.1:2379")));
        started(Program.start(on("container", "python3", "-m", "http.server", "8080")));
        var flags = flags("container", "--join=172.17.0.1:2379", "--service=web", "--service-port=8080");
        started(new AgentProcess("container", directory, flags))
                .under(on("container"), Map.of())
                .start();
        awaitEndpoints("172.17.0.2");
        Await.until(
                "the probe fails",
                () -> network.get(VOTER + "/v1/services/web?all=true").contains("address-guessed"));
        assertEquals(List.of("172.17.0.2"), endpoints(), "the last resort");

        started(network.start("python3", "-m", "http.server", "8080"));
        network.send("PUT", VOTER + "/v1/services/web/instances/near", "{\"address\":\"10.8.0.1\",\"port\":8080}");
        awaitEndpoints("10.8.0.1");

        // An application has guessed the same address.
        String guessed = "{\"address\":\"172.17.0.2\",\"port\":8080}";
        String own = "http://127.0.0.1:2379/v1/services/named/instances/a";
        Program.run(0, on("container", "curl", "-fsS", "-X", "PUT", own, "-d", guessed));
        Await.until(
                "its probe fails too",
                () -> network.get(VOTER + "/v1/services/named").contains("172.17.0.2")
                        && network.get(VOTER + "/v1/services/named?all=true").contains("address-guessed"));

        // The translation stays, as for a routed pod.
        Program.run(0, on("host", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward"));
        network.run("ip", "route", "add", "172.17.0.2/32", "via", "10.8.0.2");
        awaitEndpoints("10.8.0.1", "172.17.0.2");

        // The voter's host gets the same bridge, on which the port is open.
        network.run("sh", "-ec", """
                ip link add docker0 type veth peer name other; ip link set docker0 up; ip link set other up
                ip addr add 172.17.0.1/16 dev docker0; ip addr add 172.17.0.2/32 dev lo
                ip route del 172.17.0.2/32
                """);
        Await.until(
                "the port is open", () -> !network.get("http://172.17.0.2:8080").isEmpty());
        awaitEndpoints("10.8.0.1");
    }

    @Test
    void aRegistrationFromAnotherHostGetsItsAddress() throws Exception {
        started(network.start("python3", "-m", "http.server", "8080"));
        List<String> run = on("host");
        run.addAll(AgentProcess.rollcall());
        run.addAll(List.of("run", "--endpoints=" + VOTER, "--service=web", "--service-port=8080", "--drain-delay=0s"));
        run.addAll(List.of("--", "python3", "-m", "http.server", "8080"));
        started(Program.start(run));
        awaitEndpoints("10.8.0.2");
        assertTrue(network.get(VOTER + "/v1/agent/checks").contains("web-10-8-0-2-8080"));

        String url = VOTER + "/v1/services/api/instances/a";
        String placed = Program.run(0, on("host", "curl", "-sS", "-X", "PUT", url, "-d", "{\"port\":8080}"));
        assertEquals("10.8.0.2", new JsonObject(placed).getString("address"));
        String local = "{\"port\":8080,\"checks\":[{\"tcp\":\"localhost:8080\"}]}";
        String refused = Program.run(0, on("host", "curl", "-sS", "-X", "PUT", url, "-d", local));
        assertTrue(refused.contains("would examine the agent's host"), refused);
    }

    private void awaitEndpoints(String... addresses) {
        Await.until("the endpoints are " + List.of(addresses), () -> endpoints().equals(List.of(addresses)));
    }

    private List<String> endpoints() throws Exception {
        return new JsonObject(network.get(VOTER + "/v1/services/web"))
                .getJsonArray("endpoints").stream()
                        .map(one -> ((JsonObject) one).getString("address"))
                        .sorted()
                        .toList();
    }

    private List<String> flags(String name, String... others) {
        List<String> flags = new ArrayList<>(List.of("--name=" + name, "--data-dir=" + directory.resolve(name)));
        flags.addAll(List.of(others));
        return flags;
    }

    private List<String> on(String host, String... command) {
        List<String> line = new ArrayList<>(network.enter());
        line.addAll(List.of("nsenter", "--net=/run/netns/" + host));
        line.addAll(List.of(command));
        return line;
    }

    private <T extends AutoCloseable> T started(T resource) {
        resources.push(resource);
        return resource;
    }
}
