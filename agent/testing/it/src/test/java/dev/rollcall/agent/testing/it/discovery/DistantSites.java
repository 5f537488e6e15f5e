package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Two clusters in network namespaces, with a round trip of 80 ms between them. An agent has its address as its name. */
final class DistantSites implements AutoCloseable {
    static final Path ROOT = Path.of("../../..").toAbsolutePath().normalize();
    static final int TIMEOUT_SECONDS = 180;
    private static final String LINK = ROOT + "/.ci/suites/checks/sites/link.py";

    /** Has the addresses 10.1.0.0/24, and three voters. */
    final Site east;

    /** Has the addresses 10.2.0.0/24, and one voter. */
    final Site west;

    private final Path directory;
    private final Program link;
    private final List<Program> programs = new ArrayList<>();
    private final Map<String, AgentProcess> agents = new LinkedHashMap<>();

    /** Starts no agent. Skips the test if the machine cannot create the network. */
    DistantSites(Path directory) throws IOException {
        List.of("python3", "ip", "curl").forEach(Program::assume);
        Program.assumeNamespaces();
        assumeTrue(
                Files.isWritable(Path.of("/dev/net/tun")),
                "/dev/net/tun is not writable: modprobe tun, or pass it to the container");
        this.directory = directory;
        link = Program.start(List.of("unshare", "--user", "--map-root-user", "--net", "python3", LINK, "80"));
        String pids = link.lines(1).get(0);
        assertTrue(pids.matches("\\d+ \\d+"), pids);
        east = new Site("east", pids.split(" ", 2)[0], List.of("10.1.0.1", "10.1.0.2", "10.1.0.3"));
        west = new Site("west", pids.split(" ", 2)[1], List.of("10.2.0.1"));
    }

    /** Drops all packets between the sites. */
    void cut() throws IOException, InterruptedException {
        link.signal("USR1");
        link.await("cut");
    }

    void repair() throws IOException, InterruptedException {
        link.signal("USR2");
        link.await("repaired");
    }

    AgentProcess agent(String host) {
        return Objects.requireNonNull(agents.get(host), host);
    }

    String logs() {
        return agents.values().stream()
                .map(agent -> "--- " + agent + "\n" + agent.log())
                .collect(Collectors.joining());
    }

    @Override
    public void close() {
        programs.forEach(Program::close);
        agents.values().forEach(AgentProcess::close);
        link.close();
    }

    private static List<String> concat(List<String> first, List<String> rest) {
        return Stream.concat(first.stream(), rest.stream()).toList();
    }

    final class Site {
        private final String name;
        private final List<String> enter;
        private final List<String> voters;

        private Site(String name, String pid, List<String> voters) {
            this.name = name;
            this.enter = List.of("nsenter", "--target=" + pid, "--user", "--net", "--preserve-credentials");
            this.voters = voters;
        }

        void startVoters() {
            for (String host : voters) {
                startAgent(
                        host,
                        concat(
                                membership(host),
                                List.of(
                                        "--listen-peer-urls=http://" + host + ":2380",
                                        "--advertise-client-urls=http://" + host + ":2379")));
            }
            voters.forEach(this::awaitReady);
        }

        void startClient(String host) {
            startAgent(host, concat(identity(host), List.of("--join=" + endpoints())));
            awaitReady(host);
        }

        private void startAgent(String host, List<String> flags) {
            AgentProcess agent = new AgentProcess(host, directory, flags)
                    .withArguments("--datacenter=" + name, "--listen-client-urls=http://" + host + ":2379")
                    .under(enter, Map.of());
            agents.put(host, agent);
            agent.start();
        }

        private List<String> identity(String host) {
            return List.of("--name=" + host, "--data-dir=" + directory.resolve(host));
        }

        private List<String> membership(String host) {
            String cluster =
                    voters.stream().map("%1$s=http://%1$s:2380"::formatted).collect(Collectors.joining(","));
            return concat(
                    identity(host),
                    List.of("--initial-cluster=" + cluster, "--initial-advertise-peer-urls=http://" + host + ":2380"));
        }

        String endpoints() {
            return voters.stream().map(host -> host + ":2379").collect(Collectors.joining(","));
        }

        void awaitReady(String host) {
            Await.until(
                    host + " is ready",
                    TIMEOUT_SECONDS,
                    () -> curl(host + ":2379/readyz", "-w", "%{http_code}").endsWith("200"));
        }

        void backUp() throws IOException, InterruptedException {
            rollcall("snapshot", "save", backup());
        }

        /** Kills the voters, and starts them from the backup. */
        void restore(String... flags) throws IOException, InterruptedException {
            voters.forEach(host -> agent(host).kill());
            List<String> restore = concat(List.of("snapshot", "restore", backup(), "--replace"), List.of(flags));
            for (String host : voters) {
                run(concat(restore, membership(host)));
            }
            startVoters();
        }

        private String backup() {
            return directory.resolve(name + ".db").toString();
        }

        /** Runs a command against the first voter. */
        void rollcall(String... words) throws IOException, InterruptedException {
            run(concat(List.of(words), List.of("--endpoints=" + voters.get(0) + ":2379")));
        }

        private void run(List<String> words) throws IOException, InterruptedException {
            Program.run(0, concat(enter, concat(AgentProcess.rollcall(), words)));
        }

        Program start(String... command) throws IOException {
            Program program = Program.start(concat(enter, List.of(command)));
            programs.add(program);
            return program;
        }

        /** Sends a request that has to succeed. */
        String curl(String... arguments) throws IOException, InterruptedException {
            List<String> curl = List.of("curl", "-sS", "--fail-with-body", "--noproxy", "*", "--max-time", "50");
            return Program.run(0, concat(enter, concat(curl, List.of(arguments))))
                    .strip();
        }
    }
}
