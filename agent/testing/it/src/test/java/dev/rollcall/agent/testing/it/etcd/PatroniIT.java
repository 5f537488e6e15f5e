package dev.rollcall.agent.testing.it.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs Patroni and PostgreSQL with the configuration of the examples, on a cluster of three members. Only names, ports,
 * paths and times are replaced. Skipped if one of them is not installed.
 */
@LongTest
class PatroniIT {
    private static final String PASSWORD = "change-me";
    private static final int ROWS = 1_000;
    private static final int TTL_SECONDS = 20;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private TestCluster cluster;

    private final List<Server> servers = new ArrayList<>();

    /** A PostgreSQL server and its Patroni. */
    private final class Server implements AutoCloseable {
        private final List<Integer> ports = TestCluster.ports(2);
        private final Path data;
        private final Path log;
        private final Program patroni;

        /** @param settings changes the configuration */
        Server(String name, int agent, UnaryOperator<String> settings) throws IOException {
            data = directory.resolve("postgres").resolve(name);
            log = directory.resolve("postgres").resolve(name + ".log");
            String config = Files.readString(Path.of("../../../sidecar-examples/patroni/patroni.yml"))
                    .replace("name: pg1", "name: " + name)
                    .replace("127.0.0.1:2379", cluster.url(agent).replace("http://", ""))
                    .replaceAll("[0-9.]+:8008", "127.0.0.1:" + ports.get(0))
                    .replaceAll("[0-9.]+:5432", "127.0.0.1:" + ports.get(1))
                    .replace("10.0.0.0/24", "127.0.0.1/32")
                    .replace("/var/lib/postgresql/patroni", data.toString())
                    .replaceAll("bin_dir: .*", "bin_dir: " + postgres().orElseThrow());
            Path file = Files.writeString(directory.resolve(name + ".yml"), settings.apply(config));
            // PostgreSQL refuses to run as root.
            String user = isRoot() ? "setpriv --reuid=postgres --regid=postgres --init-groups " : "";
            patroni = Program.start(List.of(
                    "sh",
                    "-c",
                    "cd / && HOME=" + data.getParent() + " exec " + user + "patroni " + file + " > " + log + " 2>&1"));
        }

        /** Whether the server accepts writes, which it does some time after Patroni has become the leader. */
        boolean isLeader() throws IOException, InterruptedException {
            return new AgentMonitor(ports.get(0)).get("/leader").statusCode() == 200
                    && query("SELECT pg_is_in_recovery()").equals("f");
        }

        String query(String sql) throws IOException, InterruptedException {
            return Program.run(0, List.of("psql", target(), "-qtAc", sql)).strip();
        }

        /** Tries to insert a row, and returns whether the server has committed it. */
        boolean commits() throws IOException, InterruptedException {
            String script = "psql \"$0\" -c 'INSERT INTO numbers VALUES (0)' || true";
            return Program.run(0, List.of("sh", "-c", script, target())).contains("INSERT 0 1");
        }

        void awaitLog(String text) {
            Await.until(log + " has: " + text, 90, () -> Files.readString(log).contains(text));
        }

        private String target() {
            return "host=127.0.0.1 port=" + ports.get(1) + " user=postgres password=" + PASSWORD;
        }

        /** Kills PostgreSQL and Patroni, as if the host had failed. */
        @Override
        public void close() throws IOException {
            patroni.close();
            Path pid = data.resolve("postmaster.pid");
            if (Files.exists(pid)) {
                ProcessHandle.of(Long.parseLong(Files.readAllLines(pid).get(0))).ifPresent(this::kill);
                Files.delete(pid);
            }
        }

        private void kill(ProcessHandle postgres) {
            List<ProcessHandle> all =
                    Stream.concat(Stream.of(postgres), postgres.descendants()).toList();
            all.forEach(ProcessHandle::destroyForcibly);
            Await.until("PostgreSQL has exited", () -> all.stream().noneMatch(ProcessHandle::isAlive));
        }
    }

    private static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    @BeforeEach
    void start() throws Exception {
        Program.assume("patroni");
        Program.assume("psql");
        assumeTrue(postgres().isPresent(), "postgresql is not installed: apt-get install postgresql");
        cluster = new TestCluster(directory);
        cluster.start();
        Path home = Files.createDirectory(directory.resolve("postgres"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
        if (isRoot()) {
            Program.run(0, List.of("chown", "postgres", home.toString()));
        }
    }

    /** Debian installs each version in a directory of its own, which is not on the PATH. */
    private static Optional<Path> postgres() throws IOException {
        Path versions = Path.of("/usr/lib/postgresql");
        if (!Files.exists(versions)) {
            return Optional.empty();
        }
        try (Stream<Path> all = Files.list(versions)) {
            return all.map(version -> version.resolve("bin"))
                    .filter(programs -> Files.isExecutable(programs.resolve("postgres")))
                    .max(Comparator.naturalOrder());
        }
    }

    @RegisterExtension
    final TestExecutionExceptionHandler printLogs = (context, failure) -> {
        for (Server server : servers) {
            System.err.println(server.log + ":\n" + Files.readString(server.log));
        }
        throw failure;
    };

    @AfterEach
    void close() throws Exception {
        for (Server server : servers) {
            server.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void replicaTakesOverWhenTheHostOfTheLeaderFails() throws Exception {
        assumeClient("etcd");
        UnaryOperator<String> fast = config -> config.replaceAll("ttl: \\d+", "ttl: " + TTL_SECONDS)
                .replaceAll("loop_wait: \\d+", "loop_wait: 1")
                .replaceAll("retry_timeout: \\d+", "retry_timeout: 3");
        // One uses a client agent and the other a voter.
        servers.add(new Server("pg1", TestCluster.VOTERS, fast));
        servers.add(new Server("pg2", 0, fast));
        Await.until("there is a leader", 60, () -> leader().isPresent());
        Server old = leader().orElseThrow();
        Server replica = servers.get(1 - servers.indexOf(old));
        old.query("CREATE TABLE numbers AS SELECT generate_series(1, " + ROWS + ") AS n");
        String count = "SELECT count(*) FROM numbers";
        Await.until("the replica has the rows", 60, () -> {
            // It does not accept connections before it has copied the leader.
            return replica.query(count).equals(String.valueOf(ROWS));
        });

        old.close();
        // The leader of the store fails at the same time.
        for (int i = 0; i < TestCluster.VOTERS; i++) {
            if (cluster.get(i, "/metrics").body().contains("\netcd_server_is_leader 1")) {
                cluster.agent(i).kill();
                break;
            }
        }

        Await.until("the replica is the leader", 3 * TTL_SECONDS, replica::isLeader);
        replica.query("INSERT INTO numbers VALUES (0)");
        assertEquals(String.valueOf(ROWS + 1), replica.query(count));
    }

    @Test
    void primaryOfTheServiceFollowsASwitchover() throws Exception {
        assumeClient("etcd");
        Callers callers = new Callers(null);
        for (int agent : List.of(0, TestCluster.VOTERS)) {
            Server server =
                    new Server("pg" + agent, agent, config -> config.replaceAll("loop_wait: \\d+", "loop_wait: 1"));
            servers.add(server);
            String request =
                    "PUT /v1/services/db/instances/pg%d {'address':'127.0.0.1','port':%d,'checks':[{'http':'http://127.0.0.1:%d/primary','tag':'primary'}]}"
                            .formatted(agent, server.ports.get(1), server.ports.get(0));
            HttpResponse<String> response = callers.send(
                    Callers.Who.LOCAL, URI.create(cluster.url(agent)).getPort(), request);
            assertEquals(200, response.statusCode(), response.body());
            server.awaitLog(agent == 0 ? "initialized a new cluster" : "a secondary, and following a leader");
        }
        awaitOnlyPrimary(servers.get(0));

        String switchover = "patronictl -c \"$0\" switchover --force --candidate pg" + TestCluster.VOTERS;
        Program.run(
                0, List.of("sh", "-c", switchover, directory.resolve("pg0.yml").toString()));

        awaitOnlyPrimary(servers.get(1));
    }

    private void awaitOnlyPrimary(Server server) {
        Await.until(
                "both are healthy, and primary.db is the one that accepts writes",
                90,
                () -> portsOf("db").size() == 2
                        && portsOf("primary.db").equals(List.of(server.ports.get(1)))
                        && server.isLeader());
    }

    private List<Integer> portsOf(String target) throws IOException, InterruptedException {
        return new JsonReader(
                        new JsonObject(cluster.get(1, "/v1/services/" + target).body()))
                .objects("endpoints", endpoint -> endpoint.getInteger("port"));
    }

    /**
     * With its default times, Patroni stops a primary 20 s after its last renewal, and requests a session with a TTL of 15 s.
     */
    @Test
    void primaryThatIsCutOffFromConsulStopsBeforeTheReplicaCommits() throws Exception {
        assumeClient("consul");
        UnaryOperator<String> consul = config -> config.replace("etcd3:", "consul:");
        // The replica would not take over while it reaches the primary's Patroni.
        String unreachable =
                "connect_address: 127.0.0.1:" + TestCluster.ports(1).get(0);
        Server old = new Server(
                "pg1",
                TestCluster.VOTERS,
                config -> consul.apply(config).replaceFirst("connect_address: .*", unreachable));
        servers.add(old);
        old.awaitLog("initialized a new cluster");
        old.query("CREATE TABLE numbers (n int)");
        Server replica = new Server("pg2", 0, consul);
        servers.add(replica);
        replica.awaitLog("bootstrapped from leader");
        Await.until(
                "the replica has the table",
                60,
                () -> replica.query("SELECT count(*) FROM numbers").equals("0"));

        cluster.agent(TestCluster.VOTERS).signal("STOP");
        assertTrue(old.commits());

        String lock = "/v1/kv/service/main/leader?raw";
        HttpResponse<String> held = cluster.get(0, lock);
        assertEquals("pg1", held.body());
        String blocking = lock + "&wait=3s&index="
                + held.headers().firstValue("X-Consul-Index").orElseThrow();
        Await.until("the session has ended", 90, () -> {
            HttpResponse<String> response = cluster.get(0, blocking);
            return response.statusCode() == 404 || response.body().equals("pg2");
        });
        assertFalse(old.commits(), "the primary accepts writes without its lock");

        replica.awaitLog("promoted self to leader");
        Await.until("the replica is the leader", replica::isLeader);
        assertTrue(replica.commits());
        assertFalse(old.commits(), "two servers accept writes");
    }

    private static void assumeClient(String module) throws Exception {
        String script = "$(sed -n '1s/^#!//p' \"$(command -v patroni)\") -c \"import $0\" || echo missing";
        assumeTrue(
                !Program.run(0, List.of("sh", "-c", script, module)).contains("missing"),
                "Patroni's client of " + module + " is not installed: apt-get install python3-" + module);
    }

    private Optional<Server> leader() throws IOException, InterruptedException {
        for (Server server : servers) {
            if (server.isLeader()) {
                return Optional.of(server);
            }
        }
        return Optional.empty();
    }
}
