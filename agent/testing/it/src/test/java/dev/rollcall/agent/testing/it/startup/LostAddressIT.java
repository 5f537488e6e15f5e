package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests agents that listen on the interface {@code inner} of a host whose default route uses another one. */
class LostAddressIT {
    private static final String LOCAL = "http://127.0.0.1:2379";
    private static final String CREATE = "link add inner type veth peer name far; link set inner up; link set far up";

    private final Path directory;
    private final IsolatedNetwork network;
    private final List<AgentProcess> agents = new ArrayList<>();

    LostAddressIT(@TempDir Path directory) throws Exception {
        this.directory = directory;
        this.network = new IsolatedNetwork(directory);
        ip("route add default via " + IsolatedNetwork.DEAD + "; " + CREATE);
    }

    @AfterEach
    void close() {
        agents.forEach(AgentProcess::close);
        network.close();
    }

    /** IPv6 addresses are added with duplicate address detection, during which they cannot be bound. */
    @ParameterizedTest
    @CsvSource({"10.8.0.5, 10.8.0.6, 10.7.0.1, fd00::9, false", "fd00::5, fd00::6, fd00::1, 2001:db8::9, true"})
    void voterStaysOnItsInterface(String first, String next, String neighbour, String otherScope, boolean peerFlag)
            throws Exception {
        add(first, neighbour);
        AgentProcess voter = agent(
                "--listen-client-urls=" + url(first, 2379) + "," + LOCAL,
                "--initial-advertise-peer-urls=" + url(first, 2380),
                "--listen-metrics-urls=" + url(first, 2381),
                "--dns-listen=" + new HttpUrl(first, 8600).authority());
        if (peerFlag) {
            voter.withArguments("--listen-peer-urls=" + url(first, 2380));
        }
        voter.start();
        awaitPorts(first);
        awaitAdvertised(first);

        ip("link set inner down; link del inner");
        Await.until("the loss is logged", () -> voter.log().contains("has lost its address"));
        assertFalse(voter.log().contains("10.9.0.1"), voter::log);
        ip(CREATE);
        add(neighbour, otherScope, first);
        awaitReady(url(first, 2379));
        assertEquals(ports(first), listeners());

        voter.kill();
        remove(first);
        voter.start();
        awaitReady(LOCAL);
        assertEquals(Set.of(), listeners());
        awaitAdvertised(first);

        add(next);
        awaitPorts(next);
        awaitAdvertised(next);
        awaitReady(url(next, 2381));

        voter.kill();
        add(first);
        voter.start();
        awaitReady(url(first, 2379));
        Await.until("the advertised peer URL is served", () -> listeners().containsAll(ports(next)));

        remove(next);
        awaitAdvertised(first);
        Await.until("all ports are back", () -> listeners().containsAll(ports(first)));
        Await.until("the successor is closed", () -> !listeners().contains(socket("udp", next, 8600)));
    }

    @Test
    void clientAgentStaysOnItsInterface() throws Exception {
        add("10.8.0.5");
        agent("--listen-client-urls=http://10.9.0.1:2379").start();
        AgentProcess client = agent(
                "--join=10.9.0.1:2379",
                "--listen-client-urls=http://10.8.0.5:2401",
                "--listen-client-http-urls=http://10.8.0.5:2402");
        client.start();
        awaitReady("http://10.8.0.5:2402");
        add("10.8.0.6");
        remove("10.8.0.5");
        awaitReady("http://10.8.0.6:2402");

        remove("10.8.0.6");
        ip("addr add 10.8.0.6 dev left");
        Set<String> expected = Set.of("tcp 10.9.0.1:2379", "tcp 10.8.0.5:2401", "tcp 10.8.0.5:2402");
        Await.until("no port is on the other interface", () -> listeners().equals(expected));
    }

    @Test
    void automaticVoterOpensItsPeerPortOnItsInterface() throws Exception {
        add("10.8.0.5");
        // Connections to the voter come from the inner address, as long as the host has it.
        String route = "table local local 10.9.0.1 dev lo src 10.8.0.5";
        ip("route prepend " + route);
        AgentProcess voter = agent(
                "--listen-client-urls=http://10.9.0.1:2379",
                "--initial-advertise-peer-urls=http://10.9.0.1:2390",
                "--voters=1");
        voter.start();
        agent(
                        "--role=auto",
                        "--join=10.9.0.1:2379",
                        "--listen-client-urls=http://10.8.0.5:2401",
                        "--service=web",
                        "--service-port=80")
                .start();
        awaitInstanceAt("10.8.0.5");
        ip("route del " + route);
        remove("10.8.0.5");
        awaitInstanceAt("10.9.0.1");
        add("10.8.0.6");
        awaitReady("http://10.8.0.6:2401");

        voter.kill();
        voter.withArguments("--voters=3").start();
        Await.until("a peer port is open", () -> listeners().stream().anyMatch(socket -> socket.endsWith(":2380")));
        assertEquals(
                List.of("tcp 10.8.0.6:2380"),
                listeners().stream().filter(socket -> socket.endsWith(":2380")).toList());
    }

    private void awaitInstanceAt(String address) {
        Await.until(
                "the instance is at " + address,
                () -> network.get("http://10.9.0.1:2379/v1/services/web?all=true")
                        .contains('"' + address + '"'));
    }

    @Test
    void peerPortBehindNatNeedsItsFlag() throws Exception {
        AgentProcess voter = agent("--initial-advertise-peer-urls=http://10.8.0.5:2380");
        voter.start();
        assertEquals(1, voter.awaitExit(), voter::log);
        assertTrue(voter.log().contains("behind NAT, set --listen-peer-urls"), voter::log);
        add("10.8.0.6");
        voter.withArguments("--listen-peer-urls=http://10.8.0.6:2380").start();
        awaitReady(LOCAL);
        assertEquals(Set.of("tcp 10.8.0.6:2380"), listeners());
    }

    /** As in Kubernetes, the name has the address of an earlier pod at first. The second voter keeps the first from a quorum. */
    @Test
    void peerPortListensOnlyWhereItsNameResolves() throws Exception {
        add("10.8.0.5", "10.8.0.6");
        network.setAddresses(Map.of("n0.test", List.of(IsolatedNetwork.DEAD)));
        AgentProcess voter = agent("--initial-cluster=n0=http://n0.test:2380,n1=http://10.8.0.6:2390");
        voter.start();
        voter.await(
                "waits for its name",
                () -> voter.log().contains("its port stays closed")
                        || !listeners().isEmpty());
        assertEquals(Set.of(), listeners());
        for (String address : List.of("10.8.0.5", "10.8.0.6")) {
            network.setAddresses(Map.of("n0.test", List.of(IsolatedNetwork.DEAD, address)));
            Await.until("the port is at " + address, () -> listeners().equals(Set.of("tcp " + address + ":2380")));
        }
    }

    /** Debian's /etc/hosts gives the host name a loopback address. */
    @Test
    void refusesPeerNameThatOtherMembersCannotReach() throws Exception {
        network.setAddresses(Map.of("n0.test", List.of("127.0.1.1")));
        AgentProcess voter =
                agent("--initial-cluster=n0=http://n0.test:2380,n1=http://" + IsolatedNetwork.DEAD + ":2380");
        voter.start();
        assertEquals(1, voter.awaitExit(), voter::log);
        assertTrue(voter.log().contains("correct /etc/hosts, or set --listen-peer-urls"), voter::log);
    }

    @Test
    void otherPortsListenOnlyWhereTheirNameResolves() throws Exception {
        add("10.8.0.5");
        network.setAddresses(Map.of("n0.test", List.of("10.8.0.5")));
        agent(
                        "--initial-cluster=n0=http://n0.test:2380",
                        "--listen-client-urls=http://n0.test:2379",
                        "--listen-metrics-urls=http://n0.test:2381",
                        "--dns-listen=n0.test:8600")
                .start();
        awaitReady("http://10.8.0.5:2379");
        assertEquals(ports("10.8.0.5"), listeners());
    }

    private AgentProcess agent(String... flags) {
        String name = "n" + agents.size();
        AgentProcess agent = new AgentProcess(name, directory, List.of(flags))
                .withArguments("--name=" + name, "--data-dir=" + directory.resolve(name))
                .under(network.enter(), Map.of());
        agents.add(agent);
        return agent;
    }

    private void add(String... addresses) throws Exception {
        for (String address : addresses) {
            ip("addr add " + address + " dev inner");
        }
    }

    private void remove(String address) throws Exception {
        ip("addr del " + address + (address.contains(":") ? "/128" : "/32") + " dev inner");
    }

    private void ip(String commands) throws Exception {
        network.run("sh", "-ec", "ip " + commands.replace("; ", "; ip "));
    }

    /** The sockets outside loopback, without the temporary ones with a port that the system has chosen. */
    private Set<String> listeners() throws Exception {
        return network.run("ss", "-Hltun", "sport", "lt", "10000")
                .lines()
                .map(line -> line.split("\\s+", -1))
                .map(columns -> columns[0] + " " + columns[4].replaceFirst("\\[::ffff:(.*)]", "$1"))
                .filter(socket -> !socket.contains("127.0.0.1"))
                .collect(Collectors.toSet());
    }

    private static Set<String> ports(String address) {
        Stream<String> tcp = Stream.of(2379, 2380, 2381, 8600).map(port -> socket("tcp", address, port));
        return Stream.concat(tcp, Stream.of(socket("udp", address, 8600))).collect(Collectors.toSet());
    }

    private static String socket(String protocol, String address, int port) {
        return protocol + " " + new HttpUrl(address, port).authority();
    }

    private static String url(String address, int port) {
        return new HttpUrl(address, port).toString();
    }

    private void awaitPorts(String address) {
        Await.until("all ports are at " + address, () -> listeners().equals(ports(address)));
    }

    private void awaitAdvertised(String address) {
        Await.until("the member list has " + address, () -> {
            String members = network.send("POST", LOCAL + "/v3/cluster/member/list", "{}");
            return members.contains(url(address, 2379)) && members.contains(url(address, 2380));
        });
    }

    private void awaitReady(String url) {
        Await.until(url + " is ready", () -> network.get(url + "/readyz").startsWith("ok"));
    }
}
