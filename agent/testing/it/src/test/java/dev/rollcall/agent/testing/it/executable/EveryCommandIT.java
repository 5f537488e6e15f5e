package dev.rollcall.agent.testing.it.executable;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.FoundedCluster;
import dev.rollcall.agent.testing.it.NativeOnly;
import dev.rollcall.agent.testing.it.SharedVoter;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import io.vertx.core.json.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs each command that has a man page, in a cluster with mutual TLS and JSON Web Tokens, or in one that {@code --init} has founded. */
@NativeOnly
class EveryCommandIT {
    private final Path directory;
    private final Callers callers;
    private final List<Integer> ports = TestCluster.ports(4);
    private final Map<String, String> environment = new HashMap<>();
    private final List<AutoCloseable> started = new ArrayList<>();
    private final Set<String> called = new TreeSet<>();

    EveryCommandIT(@TempDir Path directory) {
        this.directory = directory;
        this.callers = new Callers(directory.resolve("certs"));
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable each : started) {
            each.close();
        }
    }

    @Test
    void eachCommandWorks() throws Exception {
        startSecureVoter();
        assertAll(
                this::descriptions,
                this::tokens,
                this::keys,
                this::instances,
                this::programs,
                this::diagnostics,
                this::snapshots,
                this::otherStores,
                this::sites,
                this::members,
                this::identities);

        prints("", "man", "DIR/man");
        List<String> pages;
        try (Stream<Path> files = Files.list(directory.resolve("man"))) {
            pages = files.map(file -> file.getFileName().toString().replace(".1", ""))
                    .sorted()
                    .toList();
        }
        assertTrue(pages.contains("rollcall-kv-put"), pages::toString);
        assertEquals(
                List.of(),
                pages.stream()
                        .filter(page -> called.stream().noneMatch(command -> command.startsWith(page + "-")))
                        .toList(),
                "commands that this test does not run");
    }

    private void startSecureVoter() throws IOException {
        prints("ca.crt", "certs init", "--hosts=127.0.0.1 --directory=DIR/certs");
        Files.writeString(directory.resolve("services.yaml"), "services: []");
        startVoter("n1", 0, "--initial-cluster=n1=" + url(1), "--services-file=" + directory.resolve("services.yaml"));
        callers.awaitStatus(200, Who.LOCAL, ports.get(0), "GET /readyz");
        environment.put("ROLLCALL_ENDPOINTS", url(0));
        environment.put("ROLLCALL_CACERT", directory + "/certs/ca.crt");
        environment.put("ROLLCALL_CERT", directory + "/certs/agent.crt");
        environment.put("ROLLCALL_KEY", directory + "/certs/agent.key");
        prints("authentication is enabled", "auth init", "--directory=DIR");
        prints("--agent-user web", "auth grant-service", "web --directory=DIR");
        prints("\"grants\"", "auth grant-service", "web team-* --json --directory=DIR");
        prints("--user rollcall-sync", "auth grant-sync", "web --directory=DIR");
        prints("may change the rules", "auth grant-rules", "web --for=release --directory=DIR");
        prints("may read all", "auth grant-read", "ci --directory=DIR");
        prints("may read and write", "auth grant-keys", "own.rpc/ --for=keys --directory=DIR");
        environment.put(
                "ROLLCALL_USER",
                "root:" + Files.readString(directory.resolve("root.password")).strip());
    }

    private void startVoter(String name, int port, String... flags) {
        AgentProcess voter = new AgentProcess(name, directory, List.of(flags))
                .withArguments(
                        "--name=" + name,
                        "--data-dir=" + directory.resolve(name),
                        "--listen-client-urls=" + url(port),
                        "--certs-dir=" + directory.resolve("certs"),
                        "--auth-token=jwt,sign-method=ES256,priv-key=" + directory.resolve("certs/server.key"),
                        "--bcrypt-cost=4",
                        "--strict-reconfig-check=false",
                        "--drain-delay=0s");
        started.add(voter);
        voter.start();
    }

    private void descriptions() {
        prints("etcd API", "version", "");
        prints("support-bundle", "help", "--all");
        prints("--prefix", "help", "kv get");
        prints("--listen-client-urls", "agent", "--help");
        prints("no class-data archive", "archive", "");
        ends(1, "it needs the JVM", "kubernetes sync", "");
        prints("_complete_rollcall", "completion", "bash");
        prints("rollcall", "completion", "zsh");
        prints("ads_config", "xds bootstrap envoy", "--service=web");
        prints("xds_servers", "xds bootstrap grpc", "");
    }

    private void tokens() {
        String token = prints("rct_", "token create", "web --ttl=1h --description=deployment")
                .strip();
        lists("deployment", "token list", "");
        prints("revoked", "token revoke", token);
        prints("rct_", "token create", "deployer --services=db,queue");
        prints("service-queue", "auth revoke-service", "queue --for=deployer");
        lists("deployer", "auth list", "");
        prints("is removed", "auth remove-user", "deployer");
    }

    private void keys() {
        lists("", "kv put", "colour blue");
        lists("blue", "kv get", "colour");
        prints("blue", "kv watch", "colour --rev=1 --count=1");
        prints("1", "kv del", "colour");
    }

    private void instances() throws IOException {
        Files.writeString(
                directory.resolve("services.yaml"),
                "services: [{name: web, id: web-1, address: 127.0.0.1, port: " + ports.get(0) + "}]");
        prints("added web/web-1", "reload", "");
        lists("web-1", "instances", "--filter=status==passing");
        lists("web", "services", "");
        lists("passing", "checks", "web");
        lists("web-1", "history", "web");
        lists("n1", "agents", "");
        callers.awaitStatus(200, Who.LOCAL, ports.get(0), "GET /v1/services/web");
        lists("n1", "consumers", "web");
        prints("weight 5", "set", "web/web-1 --weight=5 --until=18:00");
        prints("10%", "split", "web canary=10 --force");
        prints("no split", "split", "web --reset");
        prints("50%", "protect", "web --below=50%");
        prints("below: 50", "dump", "");
        prints("defaultFailover", "dump", "--schema");
        Files.writeString(directory.resolve("settings.yaml"), "services: {web: {protect: {below: 60}}}");
        prints("1 changed", "apply", "-f DIR/settings.yaml --owner=test");
        prints("no changes", "diff", "-f DIR/settings.yaml");
        prints("keeps no failing", "protect", "web --off");
        prints("go-zero", "adopt", "own.rpc/ --format=go-zero");
        prints("kratos", "publish", "web --format=kratos");
        prints("removed", "publish", "web --off");
        prints("removed", "adopt", "own.rpc/ --off");
        prints("draining", "drain", "web/web-1 --for=1h");
        prints("passing", "drain", "web/web-1 --undo");
        prints("web", "services confirm", "web");
        prints("until", "handover", "--for=1m");
        prints("drains its instances", "handover", "--undo");
        prints("is registered", "register", "db --address=127.0.0.1 --port=5432 --id=db-1 --check=none");
        lists("db-1", "instances", "db");
        Files.writeString(directory.resolve("t.ftl"), "<#list service('db') as e>${e.id?upper_case} ${e.port}</#list>");
        prints("", "template", "DIR/t.ftl --to=DIR/rendered --once");
        assertEquals("DB-1 5432", Files.readString(directory.resolve("rendered")));
        prints("is deregistered", "deregister", "db");
    }

    private void programs() {
        prints("started", "run", "--service=job --service-port=1 --drain-delay=0 -- /bin/echo started");
    }

    private void diagnostics() {
        lists("127.0.0.1:" + ports.get(0), "status", "");
        lists("leader", "doctor", "");
        prints("bundle.zip", "support-bundle", "DIR/bundle.zip");
    }

    private void snapshots() {
        prints("saved.db", "snapshot save", "DIR/saved.db");
        prints("revision", "snapshot status", "DIR/saved.db -w json");
        prints("restored", "snapshot restore", "DIR/saved.db --data-dir=DIR/restored");
    }

    /** Both commands ask the other store before they refuse it. ConsulImportIT and EtcdExportIT have real ones. */
    private void otherStores() {
        String other = "http://127.0.0.1:" + SharedVoter.port();
        new Callers(null).awaitStatus(200, Who.LOCAL, SharedVoter.port(), "PUT /v1/kv/occupied 1");
        ends(1, "is an agent of Rollcall", "import consul", "--from=" + other);
        ends(1, "empty", "export etcd", "--directory=DIR --to=" + other);
    }

    private void sites() {
        prints("site-west", "auth grant-site", "west --directory=DIR");
        prints("east", "site name", "east");
        prints("is up", "site add", "west --join=127.0.0.1:" + SharedVoter.port());
        lists("west", "site list", "");
        lists("west", "failover", "web --to=west --return-after=1m --tags=a");
        prints("no instance with the tag a", "failover", "web");
        prints("removed", "site remove", "west");
    }

    private void members() {
        prints("--initial-cluster-state existing", "member add", "n2 --learner --peer-urls=" + url(3));
        startVoter("n2", 2, "--initial-cluster=n1=" + url(1) + ",n2=" + url(3), "--initial-cluster-state=existing");
        lists(url(2), "member list", "");
        eventually("promoted", "member promote", "n2");
        lists("n2", "members", "");
        prints("updated", "member update", "n2 --peer-urls=" + url(3));
        prints("is now the leader", "move-leader", "n2");
        prints("removed", "member remove", "n1 --endpoints=" + url(2));
    }

    private void identities() throws IOException {
        FoundedCluster cluster = new FoundedCluster(Files.createDirectory(directory.resolve("founded")));
        started.add(cluster);
        environment.clear();
        environment.put("XDG_CONFIG_HOME", directory + "/config");
        prints("logged in as alice", "login", cluster.ok("invite", "--operator=alice"));
        prints("BEGIN CERTIFICATE", "certs ca", "");
        String unused =
                prints("rc1.", "invite", "--services=web --uses=2 --ttl=10m").strip();
        lists("web", "auth list", "");
        prints("is revoked", "revoke", unused);
        cluster.join("app", "web");
        lists("app", "agents", "");
        prints("authority 2", "certs rotate", "");
        prints("host app is revoked", "revoke", "app");
        lists("alice", "audit", "--since=1h");
        prints("logged out", "logout", "");
    }

    private String url(int port) {
        return callers.url("127.0.0.1", ports.get(port));
    }

    /** Requires a text both in the table and in JSON. */
    private void lists(String expected, String command, String arguments) {
        eventually(expected, command, arguments);
        String withWarnings = prints(expected, command, arguments + " --json");
        assertNotNull(Json.decodeValue(withWarnings.replaceAll("(?m)^rollcall: the rule of failover .*", "")));
    }

    private void eventually(String expected, String command, String arguments) {
        Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250))
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> prints(expected, command, arguments));
    }

    private String prints(String expected, String command, String arguments) {
        return ends(0, expected, command, arguments);
    }

    /** Returns the output of a command. {@code DIR} stands for the directory of the test. */
    private String ends(int exitCode, String expected, String command, String arguments) {
        called.add("rollcall-" + command.replace(' ', '-') + "-");
        List<String> words = Stream.of((command + " " + arguments).split(" +"))
                .map(word -> word.replace("DIR", directory.toString()))
                .toList();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, UTF_8);
        int exit = TestCommands.run(words, environment, out, out);
        String output = bytes.toString(UTF_8);
        assertEquals(exitCode, exit, () -> words + ": " + output);
        assertTrue(output.contains(expected), () -> words + " does not print '" + expected + "': " + output);
        return output;
    }
}
