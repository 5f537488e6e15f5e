package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.FoundedCluster;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Sends each request of {@code access-table.txt} as each kind of caller to a voter and to client agents. */
class AccessTableIT {
    /** The columns of agents with default flags, which precede the others. */
    private static final List<String> DEFAULTS = List.of("stranger", "voter", "sidecar", "cert");

    private static final List<String> COLUMNS = List.of("local", "remote", "foreign", "reader", "owner", "root");

    /** The columns of a cluster with an authority, which follow the others. */
    private static final List<String> FOUNDED = List.of("founder", "joined", "key", "operator");

    private static final String SECRET = "output-4711";

    @TempDir
    private Path directory;

    private record Row(String route, String request, List<String> cells, boolean lookup) {
        String expected(String column) {
            return cells.get(Stream.of(DEFAULTS, COLUMNS, FOUNDED)
                    .flatMap(List::stream)
                    .toList()
                    .indexOf(column));
        }

        /** Consul's keys and sessions refuse it as Consul refuses an unknown token. */
        String ofUnknownKey() {
            return route.matches("\\w+ /v1/(kv|txn|session).*") ? "403" : expected("stranger");
        }
    }

    private static List<Row> table() throws IOException {
        List<Row> rows = new ArrayList<>();
        boolean lookup = false;
        for (String line : Files.readAllLines(Path.of("src/test/resources/access-table.txt"))) {
            if (line.startsWith("[")) {
                lookup = line.equals("[lookups]");
            } else if (!line.isBlank() && !line.startsWith("#")) {
                String[] cells = line.split("\\s+\\|\\s+", -1);
                rows.add(new Row(
                        cells[1],
                        Callers.encoded(cells[cells.length - 1].replaceFirst("^\\* ", "GET ")),
                        List.of(cells[0].split(" +")),
                        lookup));
            }
        }
        return rows;
    }

    /** The short form runs only with TLS. */
    static List<Boolean> withTls() {
        return TestBuild.FULL ? List.of(false, true) : List.of(true);
    }

    @ParameterizedTest
    @MethodSource("withTls")
    void everyRouteTreatsEveryCallerAsTheTableSays(boolean tls) throws Exception {
        Path certificates = directory.resolve("certs");
        Callers callers = new Callers(tls ? certificates : null);
        List<Integer> ports = TestCluster.ports(5);
        int voter = ports.get(0);
        new Callers(null)
                .ok(
                        voter,
                        "certs",
                        "init",
                        "--hosts=" + Callers.REMOTE,
                        "--users=foreign,reader,owner,root",
                        "--directory=" + certificates);
        Path password = Files.writeString(directory.resolve("agents.password"), "agents");
        List<String> common = new ArrayList<>(
                List.of("--agent-user=agents", "--agent-password-file=" + password, "--drain-delay=0s"));
        if (tls) {
            common.add("--certs-dir=" + certificates);
        }
        String join = "--join=" + callers.url("127.0.0.1", voter);
        String restricted = "--require-read-permission";
        try (AgentProcess n1 = start(
                        "n1",
                        common,
                        callers.listenUrls(voter),
                        restricted,
                        "--bcrypt-cost=4",
                        "--initial-cluster=n1=" + callers.url("127.0.0.1", ports.get(4)));
                AgentProcess all = start("all", common, callers.listenUrls(ports.get(1)), restricted, join);
                AgentProcess used =
                        start("used", common, callers.listenUrls(ports.get(2)), restricted, join, "--hold-used-only");
                AgentProcess open = start("open", common, callers.listenUrls(ports.get(3)), join)) {
            callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
            Map<String, Who> tokens = createUsers(callers, voter);
            Map<String, Who> users = new HashMap<>(tokens);
            if (tls) {
                COLUMNS.subList(2, COLUMNS.size()).forEach(user -> users.put(user, Who.withCertificate(user)));
            }
            List<String> faults = new ArrayList<>();
            for (int port : ports.subList(0, 4)) {
                callers.awaitStatus(200, Objects.requireNonNull(tokens.get("root")), port, "GET /v1/services");
                Trial trial = new Trial(callers, port, Objects.requireNonNull(tokens.get("root")));
                trial.requireAllRoutes();
                for (Row row : table()) {
                    for (int column = 0; column < COLUMNS.size(); column++) {
                        String name = COLUMNS.get(column);
                        String expected = row.expected(name);
                        if (!tls && name.equals("remote")) {
                            expected = row.expected("stranger");
                        } else if (row.lookup() && port == ports.get(3) && !expected.equals("all")) {
                            expected = row.expected("reader");
                        }
                        // As in etcd, its JSON API ignores certificates.
                        String actual = trial.outcome(
                                callers,
                                row,
                                Objects.requireNonNull((row.request().contains(" /v3") ? tokens : users).get(name)),
                                expected);
                        if (!actual.equals(expected)) {
                            faults.add("agent " + ports.indexOf(port) + ", " + name + ", " + row.request() + ": "
                                    + actual + " instead of " + expected);
                        }
                    }
                }
                trial.as("PUT /v1/agent/service/deregister/pay-1");
            }
            assertEquals("", String.join("\n", faults));
            for (AgentProcess agent : List.of(n1, all, used, open)) {
                assertFalse(agent.log().contains("rct_") || agent.log().contains(" ERROR "), agent::log);
            }
        }
    }

    @Test
    void callersWithoutCredentialsGetWhatTheTableSaysUnderDefaultFlags() throws Exception {
        Path certificates = directory.resolve("certs");
        Callers callers = new Callers(certificates);
        Callers plain = new Callers(null);
        List<Integer> ports = TestCluster.ports(3);
        int voter = ports.get(0);
        plain.ok(voter, "certs", "init", "--hosts=" + Callers.REMOTE, "--directory=" + certificates);
        // A stranger needs a port without TLS. The flag that allows it must not weaken authentication.
        List<String> common = List.of("--certs-dir=" + certificates, "--insecure", "--drain-delay=0s");
        IntFunction<String> listen = port -> callers.listenUrls(port) + "," + plain.url(Callers.REMOTE, port);
        String cluster = "--initial-cluster=n1=" + callers.url("127.0.0.1", ports.get(2));
        try (AgentProcess n1 = start("n1", common, listen.apply(voter), "--bcrypt-cost=4", cluster)) {
            callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
            Path passwords = directory.resolve("passwords");
            callers.ok(voter, "auth", "init", "--directory=" + passwords);
            callers.ok(voter, "auth", "grant-service", "payments", "--directory=" + passwords);
            Who root = Who.withToken(callers.ok(voter, "token", "create", "root", "--directory=" + passwords));
            try (AgentProcess sidecar = start(
                    "sidecar",
                    common,
                    listen.apply(ports.get(1)),
                    "--join=" + callers.url("127.0.0.1", voter),
                    "--agent-user=payments",
                    "--agent-password-file=" + passwords.resolve("payments.password"))) {
                List<String> faults = new ArrayList<>();
                for (String host : List.of("voter", "sidecar")) {
                    int port = host.equals("voter") ? voter : ports.get(1);
                    callers.awaitStatus(200, root, port, "GET /v1/services");
                    Trial trial = new Trial(callers, port, root);
                    for (Row row : table()) {
                        for (String name : List.of("stranger", host, "cert")) {
                            Who who = name.equals(host) ? Who.LOCAL : Who.ANONYMOUS;
                            String expected = row.expected(name);
                            String actual =
                                    trial.outcome(name.equals("stranger") ? plain : callers, row, who, expected);
                            if (!actual.equals(expected)) {
                                faults.add(name + " at the " + host + ", " + row.request() + ": " + actual
                                        + " instead of " + expected);
                            }
                        }
                    }
                    trial.as("PUT /v1/agent/service/deregister/pay-1");
                }
                assertEquals("", String.join("\n", faults));
                assertFalse(n1.log().contains(" ERROR "), n1::log);
                assertFalse(sidecar.log().contains(" ERROR "), sidecar::log);
            }
        }
    }

    @Test
    void aClusterWithAnAuthorityTreatsEveryCallerAsTheTableSays() throws Exception {
        try (FoundedCluster cluster = new FoundedCluster(directory)) {
            Callers plain = new Callers(null);
            Who root = new Who("127.0.0.1", "", cluster.ok("token", "create", "root"));
            int sidecar = cluster.join("app", "payments");
            Who operator = cluster.logIn("alice");
            Who selfSigned = cluster.selfSigned("root");
            List<String> faults = new ArrayList<>();
            for (int port : List.of(cluster.port(), sidecar)) {
                Callers remote = port == sidecar ? cluster.callersOfSidecars() : cluster.callers();
                plain.awaitStatus(200, root, port, "GET /v1/services");
                String refusal =
                        remote.send(selfSigned, port, "GET /v1/services").body();
                assertTrue(refusal.contains("this key is not enrolled"), refusal);
                Trial trial = new Trial(plain, port, root);
                faults.addAll(trial.faults(remote, Who.STRANGER, "stranger"));
                faults.addAll(trial.faults(remote, selfSigned, Row::ofUnknownKey));
                faults.addAll(trial.faults(plain, Who.LOCAL, port == sidecar ? "joined" : "founder"));
                // A client agent gives no key more rights than it has itself, which StrangersIT tests.
                if (port != sidecar) {
                    faults.addAll(trial.faults(remote, cluster.keyOf("app"), "key"));
                    faults.addAll(trial.faults(remote, operator, "operator"));
                }
                trial.as("PUT /v1/agent/service/deregister/pay-1");
            }
            assertEquals("", String.join("\n", faults));
            assertFalse(cluster.logs().contains(" ERROR "), cluster::logs);
        }
    }

    @Test
    void withoutAuthenticationTlsRefusesStrangersUnlessTheAgentIsInsecure() throws Exception {
        Path certificates = directory.resolve("certs");
        Callers callers = new Callers(certificates);
        List<Integer> ports = TestCluster.ports(2);
        int voter = ports.get(0);
        new Callers(null).ok(voter, "certs", "init", "--hosts=" + Callers.REMOTE, "--directory=" + certificates);
        List<String> common = List.of(
                "--cert-file=" + certificates.resolve("server.crt"),
                "--key-file=" + certificates.resolve("server.key"),
                "--drain-delay=0s");
        String cluster = "--initial-cluster=n1=http://127.0.0.1:" + ports.get(1);
        try (AgentProcess n1 = start("n1", common, callers.listenUrls(voter), cluster)) {
            callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
            assertEquals(List.of(), new Trial(callers, voter, Who.LOCAL).faults(callers, Who.STRANGER, "stranger"));

            assertEquals(0, n1.terminate());
            n1.withArguments("--insecure").start();
            callers.awaitStatus(200, Who.LOCAL, voter, "GET /readyz");
            Trial open = new Trial(callers, voter, Who.LOCAL);
            for (Row row : table()) {
                String outcome = open.outcome(callers, row, Who.STRANGER, "ok");
                assertTrue(outcome.matches("ok|all"), () -> row.request() + ": " + outcome);
            }
        }
    }

    private AgentProcess start(String name, List<String> common, String... flags) {
        AgentProcess agent = new AgentProcess(name, directory, common)
                .withArguments(flags)
                .withArguments("--name=" + name, "--data-dir=" + directory.resolve(name));
        agent.start();
        return agent;
    }

    private Map<String, Who> createUsers(Callers callers, int port) {
        callers.addUser(Who.LOCAL, port, "agents", "READWRITE", "rollcall/", "consul/");
        callers.addUser(
                Who.LOCAL, port, "foreign", "READWRITE", "rollcall/instances/payments-", "rollcall/instances/pay/");
        callers.addUser(Who.LOCAL, port, "reader", "READ", "rollcall/instances/payments/", "consul/");
        callers.addUser(Who.LOCAL, port, "owner", "READWRITE", "rollcall/instances/payments/", "consul/");
        String passwords = "--directory=" + directory.resolve("passwords");
        callers.ok(port, "auth", "init", passwords);
        Map<String, Who> users = new HashMap<>(Map.of("local", Who.LOCAL, "remote", Who.ANONYMOUS));
        for (String user : COLUMNS.subList(2, COLUMNS.size())) {
            users.put(user, Who.withToken(callers.ok(port, "token", "create", user, passwords)));
        }
        return users;
    }

    /** The requests to one agent, which has one instance of payments. */
    private static final class Trial {
        private final Callers callers;
        private final int port;
        private final Who root;
        private final String name;
        private boolean changed = true;
        private boolean listed;

        Trial(Callers callers, int port, Who root) {
            this.callers = callers;
            this.port = port;
            this.root = root;
            this.name = new JsonObject(as("GET /v1/agent")).getString("id");
        }

        String as(String request) {
            HttpResponse<String> response = callers.send(root, port, request);
            assertEquals(200, response.statusCode(), () -> request + ": " + response.body());
            return response.body();
        }

        /** A route for all methods beside one for some only refuses the others. */
        void requireAllRoutes() throws IOException {
            List<String> mounted = as("GET /debug/routes")
                    .lines()
                    .filter(route -> !route.startsWith("HEAD "))
                    .toList();
            Set<String> routes = new TreeSet<>(mounted);
            mounted.stream()
                    .filter(route -> !route.startsWith("* ") && !route.endsWith(" /eureka/*"))
                    .forEach(route -> routes.remove(route.replaceFirst("^\\w+", "*")));
            routes.removeIf(route -> route.startsWith("* /v1/")
                    && callers.send(root, port, "PUT " + route.substring(2).replace("*", "x"))
                            .body()
                            .contains("is not supported by Rollcall"));
            Set<String> rows = table().stream().map(Row::route).collect(Collectors.toSet());
            assertEquals(
                    List.of(),
                    routes.stream().filter(route -> !rows.contains(route)).toList(),
                    "routes that access-table.txt lacks");
            assertEquals(
                    List.of(),
                    rows.stream().filter(route -> !routes.contains(route)).toList(),
                    "rows without a route");
        }

        private void restore() {
            as(Callers.register("payments", "pay-1").replace("register ", "register?replace-existing-checks=true "));
            as("POST /v1/agent/drain {\"undo\":true}");
            as(Callers.encoded("PUT /v1/catalog/deregister {'Node':'rds'}"));
            as(Callers.encoded(
                    "POST /v1/external {'service':'payments','id':'ext','address':'127.0.0.8','port':80,'checks':[]}"));
            as("PUT /v1/agent/maintenance?enable=false");
            as("PUT /v1/agent/service/maintenance/pay-1?enable=false");
            as("PUT /v1/agent/check/warn/pay-1-ttl?note=" + SECRET);
        }

        /** These lists follow a registration after seconds, and only reads show them. */
        private void awaitLists() {
            Await.until(
                    "the history has the instance",
                    () -> as("GET /v1/services/payments/history").contains("pay-1"));
            Await.until(
                    "the list of agents has the service",
                    () -> as("GET /v1/agents").contains("payments"));
        }

        private String state() {
            return as("GET /v1/agent/checks") + as("GET /v1/agent/services") + as("GET /v1/external");
        }

        /** Returns the rows in which a caller does not get what a column says. */
        List<String> faults(Callers sender, Who who, String column) throws IOException {
            return faults(sender, who, row -> row.expected(column));
        }

        List<String> faults(Callers sender, Who who, Function<Row, String> expectation) throws IOException {
            List<String> faults = new ArrayList<>();
            for (Row row : table()) {
                String expected = expectation.apply(row);
                String actual = outcome(sender, row, who, expected);
                if (!actual.equals(expected)) {
                    faults.add("%s at %s, %s: %s instead of %s".formatted(who, name, row.request(), actual, expected));
                }
            }
            return faults;
        }

        String outcome(Callers sender, Row row, Who who, String expected) {
            if (changed) {
                restore();
                listed = false;
            }
            boolean write = !row.request().startsWith("GET ");
            if (!write && !listed) {
                awaitLists();
                listed = true;
            }
            String before = write ? state() : "";
            HttpResponse<String> response = sender.send(
                    who,
                    port,
                    row.request().replace("AGENT", name).replace("INSTANCE", Labels.ofInstance("pay-1", name)));
            int status = response.statusCode();
            changed = write && !state().equals(before);
            if (status == 401
                    || status == 403
                    || (status == 400 && response.body().contains("user name is empty"))) {
                return changed ? "refused, but done" : status == 403 ? "403" : "401";
            }
            if (status >= 500 || status == 405 || status == 400) {
                return status + " " + response.body();
            }
            String body = response.body();
            if (body.contains(SECRET)) {
                return "all";
            }
            return expected.equals("ok")
                    ? "ok"
                    : body.contains("127.0.0.7") || body.contains("\"payments\"") ? "list" : "none";
        }
    }
}
