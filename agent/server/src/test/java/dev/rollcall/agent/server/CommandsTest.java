package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import dev.rollcall.agent.cli.Commands;
import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.server.GrpcServer;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.registry.platform.process.Version;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommandsTest {
    private static final String ANY_REQUEST = "*";

    private final Map<String, String> responses = new ConcurrentHashMap<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private HttpServer agent;
    private volatile int ageSeconds;

    @BeforeEach
    void startAgent() throws IOException {
        agent = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        responses.put("GET /version", "{\"rollcall\":\"0.2.0\"}");
        agent.createContext("/", exchange -> {
            String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            String request = exchange.getRequestMethod() + " " + exchange.getRequestURI();
            requests.add((request + " " + body).strip());
            String response = responses.getOrDefault(request, responses.get(ANY_REQUEST));
            byte[] bytes = (response == null ? "{\"detail\":\"not here\"}" : response).getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().set("Age", Integer.toString(ageSeconds));
            exchange.sendResponseHeaders(response == null ? 404 : 200, bytes.length);
            exchange.getResponseBody().write(bytes);
            exchange.close();
        });
        agent.start();
    }

    @AfterEach
    void stopAgent() {
        agent.stop(0);
    }

    @Test
    void printsServicesAsTableAndJson() {
        String body =
                "{\"index\":9,\"services\":[{\"name\":\"orders\",\"index\":9,\"endpoints\":2,\"instances\":3},{\"name\":\"b\",\"index\":7,\"endpoints\":0,\"instances\":1}]}";
        responses.put("GET /v1/services", body);
        assertEquals(0, query("services"));
        assertEquals("""
                SERVICE  ENDPOINTS  INSTANCES  SUSPECTS
                orders   2          3          -
                b        0          1          -
                """, stdout());
        assertEquals(0, query("services", "-w", "json"));
        assertEquals(body + "\n", stdout());
    }

    @Test
    void showsAndConfirmsMassLoss() {
        responses.put(
                "GET /v1/services",
                "{\"services\":[{\"name\":\"orders\",\"endpoints\":5,\"instances\":5,\"protected\":true,\"suspects\":4}]}");
        assertEquals(0, query("services"));
        assertEquals("""
                SERVICE  ENDPOINTS  INSTANCES  SUSPECTS
                orders   5          5          4
                orders is PROTECTED: 4 endpoints lost their registration together and are kept for up to 10 minutes;\
                 if they are gone: rollcall services confirm orders
                """, stdout());
        responses.put("POST /v1/services/orders/confirm", "{\"service\":\"orders\",\"removed\":4}");
        assertEquals(0, query("services", "confirm", "orders"));
        assertEquals("orders: 4 suspect instances removed\n", stdout());
    }

    @Test
    void printsInstances() {
        responses.put("GET /v1/services/orders?all=true", """
                {"service":"orders","index":4,"instances":[
                {"id":"o-1","address":"10.0.0.7","port":80,"status":"passing","zone":"eu","tags":["a","b"],"weight":100},
                {"id":"o-2","address":"fd00::1","port":81,"status":"critical","zone":"","tags":[],"weight":1},
                {"id":"o\\u001b[2J","address":"x","port":1,"status":"passing","zone":"","tags":[],"weight":1}]}
                """);
        assertEquals(0, query("instances", "orders"));
        assertEquals("""
                ID          ADDRESS       STATUS    ZONE  WEIGHT  TAGS
                o-1         10.0.0.7:80   passing   eu    100     a,b
                o-2         [fd00::1]:81  critical  -     1       -
                o\\u001b[2J  x:1           passing   -     1       -
                """, stdout());
    }

    @Test
    void printsHistoryOfAllPages() {
        String time = Instant.parse("2026-01-31T03:12:10.5Z")
                .atZone(ZoneId.systemDefault())
                .format(DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT));
        responses.put("GET /v1/services/orders/history?instance=o-1&since=1h&limit=1000", """
                {"service":"orders","next":17,"events":[
                {"time":"2026-01-31T03:12:10.5Z","instance":"o-1","event":"expired","agent":"n1","reason":"","late":true}]}
                """);
        responses.put("GET /v1/services/orders/history?instance=o-1&since=1h&before=17&limit=1000", """
                {"service":"orders","events":[{"time":"2026-01-31T03:12:10.5Z","instance":"o-1","event":"critical",
                "agent":"n1","reason":"HTTP status 500","count":7,"until":"2026-01-31T03:12:10.5Z"}]}
                """);
        assertEquals(0, query("history", "orders", "--instance", "o-1", "--since", "1h", "--limit", "2000"));
        assertEquals(
                "TIME                  INSTANCE  EVENT     AGENT  REASON\n"
                        + "~" + time + "  o-1       expired   n1     -\n"
                        + time + "   o-1       critical  n1     last of 7 changes until " + time
                        + ": HTTP status 500\n",
                stdout());
    }

    @Test
    void sendsLocalTimesOfHistoryAsMilliseconds() {
        long ms = LocalDateTime.parse("2026-01-31T03:12")
                .atZone(ZoneId.systemDefault())
                .toInstant()
                .toEpochMilli();
        responses.put("GET /v1/history?since=" + ms + "&limit=5", "{\"events\":[],\"stale\":true}");
        assertEquals(0, query("history", "--since", "2026-01-31T03:12", "--limit", "5", "-w", "json"));
        assertEquals("{\"events\":[],\"stale\":true}\n", stdout());
        assertTrue(stderr().contains("the latest events may be missing"));
    }

    @Test
    void tellsIfHistoryIsEmpty() {
        responses.put("GET /v1/services/odrers/history?limit=100", "{\"service\":\"odrers\",\"events\":[]}");
        assertEquals(0, query("history", "odrers"));
        assertEquals("", stdout());
        assertEquals("rollcall: no events of 'odrers'\n", stderr());
    }

    @Test
    void warnsAboutOldList() {
        responses.put("GET /v1/services", "{\"services\":[]}");
        responses.put(
                "GET /v1/services/orders?all=true",
                "{\"instances\":[{\"id\":\"o-1\",\"address\":\"10.0.0.7\",\"port\":80}]}");
        ageSeconds = 73;
        String old = "rollcall: this list is 73 s old: the agent has lost contact with the quorum\n";
        assertEquals(0, query("services", "-w", "json"));
        assertEquals("{\"services\":[]}\n", stdout());
        assertEquals(old, stderr());
        assertEquals(0, query("instances", "orders"));
        assertEquals(old, stderr());
        ageSeconds = 5;
        assertEquals(0, query("services"));
        assertEquals("", stderr());
    }

    @Test
    void filtersInstancesOfAllServices() {
        responses.put("GET /v1/instances?filter=zone%20%3D%3D%20%22eu-1%22", """
                {"index":4,"instances":[
                {"service":"orders","id":"o-1","address":"10.0.0.7","port":80,"status":"passing","zone":"eu-1","tags":[],"weight":1}]}
                """);
        assertEquals(0, query("instances", "--filter", "zone == \"eu-1\""));
        assertEquals("""
                SERVICE  ID   ADDRESS      STATUS   ZONE  WEIGHT  TAGS
                orders   o-1  10.0.0.7:80  passing  eu-1  1       -
                """, stdout());
        responses.put("GET /v1/services/orders?all=true&filter=port%20%3D%3D%201", "{\"instances\":[]}");
        assertEquals(1, query("instances", "orders", "--filter", "port == 1"));
        assertEquals("rollcall: no instance of 'orders' matches the filter\n", stderr());
        responses.put("GET /v1/services?filter=port%20%3D%3D%201", "{\"services\":[]}");
        assertEquals(0, query("services", "--filter", "port == 1"));
    }

    @Test
    void listsTheInstancesOfAllServicesWithoutAName() {
        responses.put("GET /v1/instances", """
                {"instances":[{"service":"orders","id":"o-1","address":"h","port":80,"status":"passing","weight":1}]}
                """);
        assertEquals(0, query("instances"));
        assertTrue(stdout().contains("orders   o-1"), stdout());
    }

    @Test
    void printsFailedChecks() {
        responses.put("GET /v1/services/orders?all=true", """
                {"service":"orders","index":4,"instances":[
                {"service":"orders","id":"o-1","address":"h","port":1,"status":"starting","weight":1,"agent":{"id":"a1"}},
                {"service":"orders","id":"o-2","address":"h","port":2,"status":"critical","weight":1,"agent":{"id":"a2"}},
                {"service":"orders","id":"o-3","address":"h","port":3,"status":"passing","weight":1,"agent":{"id":"a1"}}]}
                """);
        responses.put("GET /v1/agent", """
                {"id":"a1","services":[
                {"service":"orders","id":"o-1","agent":{"id":"a1"},"checks":[
                 {"target":"https://h/","status":"starting","output":"not\\u001b trusted","problem":null}]},
                {"service":"orders","id":"o-2","agent":{"id":"a1"},"checks":[{"target":"x","status":"critical"}]},
                {"service":"orders","id":"o-3","agent":{"id":"a1"},"checks":[
                 {"target":"tcp","status":"passing","output":"connected","problem":"Too many open files"}]}]}
                """);
        assertEquals(0, query("instances", "orders"));
        assertEquals("""
                ID   ADDRESS  STATUS    ZONE  WEIGHT  TAGS
                o-1  h:1      starting  -     1       -
                o-2  h:2      critical  -     1       -
                o-3  h:3      passing   -     1       -
                o-1: check https://h/ is starting: not\\u001b trusted
                o-2: agent a2 runs the checks: see rollcall checks orders o-2
                o-3: check tcp cannot be run by the agent: Too many open files
                """, stdout());
        assertEquals(0, query("instances", "orders", "-w", "json"));
        JsonArray instances = new JsonObject(stdout()).getJsonArray("instances");
        assertEquals(
                "starting",
                instances
                        .getJsonObject(0)
                        .getJsonArray("checks")
                        .getJsonObject(0)
                        .getString("status"));
        assertFalse(instances.getJsonObject(1).containsKey("checks"));
    }

    @Test
    void failsIfServiceHasNoInstances() {
        responses.put("GET /v1/services/gone?all=true", "{\"service\":\"gone\",\"index\":0,\"instances\":[]}");
        assertEquals(1, query("instances", "gone"));
        assertEquals("rollcall: no instance of 'gone' is registered\n", stderr());
    }

    @Test
    void drainsServicesOfOneAgent() {
        String drained =
                "{\"services\":[{\"service\":\"orders\",\"id\":\"o-1\",\"status\":\"draining\",\"state\":\"registered\"}]}";
        responses.put("POST /v1/agent/drain?wait=true", drained);
        responses.put("POST /v1/agent/drain", drained);
        responses.put("GET /v1/services/orders?all=true", "{\"instances\":[]}");
        responses.put("GET /v1/services/orders/keys", "{\"keys\":{}}");
        assertEquals(0, query("drain", "--wait", "orders"));
        assertEquals("rollcall: orders has no healthy instance left: see rollcall instances orders\n", stderr());
        assertEquals("""
                SERVICE  ID   STATUS    STATE
                orders   o-1  draining  registered
                """, stdout());
        assertEquals(0, query("drain", "--undo"));
        assertEquals(
                List.of(
                        "POST /v1/agent/drain?wait=true {\"service\":\"orders\"}",
                        "GET /v1/services/orders?all=true",
                        "GET /v1/services/orders/keys",
                        "POST /v1/agent/drain {\"undo\":true}"),
                requests);
        assertEquals(2, run("drain", "--endpoints", "a:1,b:1"));
        assertEquals("rollcall: drain needs exactly one agent: set --endpoints, see rollcall drain --help\n", stderr());
    }

    @Test
    void printsDashesForUnreachableMembers() {
        responses.put(
                "GET /v1/members",
                "[{\"id\":\"a\",\"name\":\"n1\",\"role\":\"voter\",\"leader\":true,\"term\":3,\"applied\":17,\"peerUrls\":[\"http://n1:2380\"],\"clientUrls\":[\"http://n1:2379\"]},"
                        + "{\"id\":\"b\",\"name\":\"n2\",\"role\":\"voter\",\"leader\":false,\"term\":null,\"applied\":null,\"peerUrls\":[\"http://n2:2380\"],\"clientUrls\":[]}]");
        assertEquals(0, query("members"));
        assertEquals("""
                ID  NAME  ROLE   LEADER  TERM  APPLIED  PEER URLS       CLIENT URLS
                a   n1    voter  yes     3     17       http://n1:2380  http://n1:2379
                b   n2    voter  -       -     -        http://n2:2380  -
                """, stdout());
    }

    @Test
    void printsErrorOfAgent() {
        assertEquals(1, query("services"));
        assertEquals("rollcall: " + address() + " returned 404: not here\n", stderr());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "<html>|services",
                "{}|services",
                "|services",
                "[]|instances a",
                "{}|history",
                "{}|members",
                "{}|drain",
                "{}|services confirm a",
                "<html>|kv get a",
                "<html>|kv watch a",
                "<html>|status",
            })
    void namesPortOfAnotherProgramAsDoctorDoes(@Nullable String body, String command) {
        responses.clear();
        if (body != null) {
            responses.put(ANY_REQUEST, body);
        }
        assertEquals(1, query(command.split(" ", -1)));
        String expected = address() + " is not an agent of Rollcall: name agents with --endpoints";
        assertTrue((stdout() + stderr()).contains(expected), () -> stdout() + stderr());
    }

    @Test
    void bundleOfAnotherProgramIsNotComplete(@TempDir Path directory) {
        responses.clear();
        responses.put(ANY_REQUEST, "{}");
        assertEquals(1, query("support-bundle", directory.resolve("a.zip").toString()));
        assertTrue(stderr().contains(address() + " is not an agent of Rollcall"), this::stderr);
    }

    @Test
    void namesPortThatClosesConnectionsLikePeerPort() throws Exception {
        try (ServerSocket peer = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            Thread closer = new Thread(() -> {
                while (!peer.isClosed()) {
                    try (Socket connection = peer.accept()) {
                        var unused = connection.getInputStream().read(new byte[1_000]);
                    } catch (IOException closed) {
                        // The test has ended, or the client has closed the connection.
                    }
                }
            });
            closer.start();
            String at = "127.0.0.1:" + peer.getLocalPort();
            for (String command : List.of("services", "member list")) {
                assertEquals(1, run((command + " --endpoints " + at).split(" ", -1)));
                assertEquals(
                        "rollcall: " + at + " does not respond: it closes the connection: name the client port of an"
                                + " agent with --endpoints, not its peer port\n",
                        stderr());
            }
        }
    }

    @Test
    void textOfUsersStaysText() {
        String text = "a\u001b[2J\u009b\u202eb";
        String escaped = "a\\u001b[2J\\u009b\\u202eb";
        JsonObject event = new JsonObject().put("reason", text);
        responses.put(
                "GET /v1/history?limit=100",
                new JsonObject().put("events", List.of(event)).encode());
        responses.put(
                "GET /v1/members",
                JsonArray.of(new JsonObject().put("plannedChange", text)).encode());
        for (String command : List.of("history", "members", "members -w json", "instances " + text, text)) {
            query(command.split(" ", -1));
            String output = stdout() + stderr();
            assertTrue(output.chars().allMatch(c -> c == '\n' || (c >= ' ' && c <= '~')), output);
            assertTrue(
                    command.startsWith("instances")
                            || output.replace("001B", "001b").contains(escaped),
                    output);
        }
        assertEquals(0, query("history", "-w", "json"));
        assertEquals(event, new JsonObject(stdout()).getJsonArray("events").getJsonObject(0));
    }

    @Test
    void namesCheckOfAnotherAgentThatNeverPassed() {
        responses.put("GET /v1/services", """
                {"services":[{"name":"orders","endpoints":1,"instances":2,"statuses":{"passing":1,"critical":1}}]}""");
        responses.put("GET /v1/services/orders?all=true", """
                {"instances":[{"service":"orders","id":"o-1","address":"h","port":1,"status":"critical","agent":{"id":"a2"},
                "reason":"connection refused","checks":[{"name":"db","status":"critical"},{"name":"b","status":"passing"}]}]}
                """);
        assertEquals(0, query("instances", "orders"));
        assertTrue(stdout().endsWith("\no-1: check db is critical: connection refused\n"), this::stdout);
        assertEquals(0, query("services"));
        assertEquals("rollcall: orders has 1 critical instance: see rollcall instances orders\n", stderr());
    }

    @Test
    void warnsAboutIncompleteList() {
        responses.put("GET /v1/services", "{\"services\":[],\"incomplete\":true}");
        assertEquals(0, query("services"));
        assertTrue(stderr().startsWith("rollcall: this list is incomplete"), this::stderr);
    }

    @Test
    void confirmObeysOptionsBeforeItAndTriesNextEndpoint() {
        responses.put("POST /v1/services/orders/confirm", "{\"removed\":4}");
        Map<String, String> other = Map.of("ROLLCALL_ENDPOINTS", "127.0.0.1:1");
        assertEquals(0, command(other, "services", "--endpoints", address(), "-w", "json", "confirm", "orders"));
        assertEquals("{\"removed\":4}\n", stdout());
        assertEquals(0, run("services", "confirm", "orders", "--endpoints", "127.0.0.1:1," + address()));
    }

    @Test
    void takesArgumentsAndVariablesLiterally(@TempDir Path directory) throws IOException {
        String value = "@" + Files.writeString(directory.resolve("file"), "content");
        try (ApiFixture server = new ApiFixture()) {
            String at =
                    ServerFixture.endpoint(server.serve(new MemoryBackend())).toString();
            assertEquals(0, run("kv", "put", "@@k", value, "--endpoints", at));
            assertEquals(0, run("kv", "get", "@@k", "--endpoints", at));
            assertEquals("@@k\n" + value + "\n", stdout());
        }
        assertEquals(1, command(Map.of("ROLLCALL_CACERT", "/none/a$$b${c}"), "services", "--endpoints", address()));
        assertTrue(stderr().contains("/none/a$$b${c}"), this::stderr);
    }

    @Test
    void failsIfOutputCannotBeWritten() {
        responses.put("GET /v1/services", "{\"services\":[]}");
        PrintStream closed = stream(out);
        closed.close();
        assertEquals(1, Commands.run(List.of("services", "--endpoints", address()), Map.of(), closed, stream(err)));
        assertEquals("rollcall: cannot write to standard output\n", stderr());
    }

    @Test
    void triesNextEndpoint() {
        responses.put("GET /v1/services", "{\"services\":[]}");
        assertEquals(0, run("services", "--endpoints", "127.0.0.1:1," + address()));
        assertEquals(1, run("services", "--endpoints", "127.0.0.1:1"));
        assertEquals(
                "rollcall: no agent responds at 127.0.0.1:1 (cannot connect): check that it has started, or set --endpoints\n",
                stderr());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "frobnicate|unknown command 'frobnicate', see rollcall --help",
                "servcies --help|unknown command 'servcies': did you mean services?",
                "dereg db|unknown command 'dereg': did you mean deregister?",
                "agnet --name x|unknown command 'agnet': did you mean agent?",
                "ls|unknown command 'ls', see rollcall --help",
                "snapshot restor|Unmatched argument at index 1: 'restor': did you mean restore?",
                "drain --wiat|Unknown option: '--wiat': did you mean --wait?",
                "consumers|Missing required parameter: 'SERVICE', see rollcall consumers --help",
                "kv|Missing subcommand: get, put, del, watch, see rollcall kv --help",
                "kv put k v --lease xyz|--lease: 'xyz' is not a lease id in hexadecimal, see rollcall kv put --help",
                "kv watch k --endpoints 127.0.0.1:1 --count -1|--count must not be negative, see rollcall kv watch --help",
                "services --filter x confirm a --endpoints 127.0.0.1:1|confirm takes no --filter: it removes all suspects of the service, see"
                        + " rollcall services confirm --help",
                "drain --wait --undo|--wait and --undo contradict each other, see rollcall drain --help",
                "--nmae x|unknown flag --nmae: did you mean --name?",
                "agent stray|unexpected argument 'stray': an agent takes only flags, see rollcall agent --help",
            })
    void usageErrorsPrintOneLineAndExitWith2(String line, String message) {
        assertEquals(2, run(line.split(" ", -1)));
        assertEquals("rollcall: " + message + "\n", stderr());
    }

    @ParameterizedTest
    @CsvSource({
        "services",
        "instances",
        "history",
        "drain",
        "register",
        "deregister",
        "set",
        "split",
        "checks",
        "agents",
        "consumers",
        "man",
        "members",
        "status",
        "doctor",
        "support-bundle",
        "kv",
        "kv get",
        "kv put",
        "kv del",
        "kv watch"
    })
    void helpOfEveryCommandHasExample(String command) {
        List<String> words = new ArrayList<>(Arrays.asList(command.split(" ", -1)));
        words.add("--help");
        assertEquals(0, run(words.toArray(String[]::new)));
        assertTrue(stdout().contains("Example: rollcall " + command));
        assertFalse(stdout().contains("${"), this::stdout);
    }

    @Test
    void startsAgentByFlagsOrVariables() {
        System.clearProperty("jdk.tls.rejectClientInitiatedRenegotiation");
        assertEquals(40, run("agent", "--name", "x"));
        assertEquals("true", System.getProperty("jdk.tls.rejectClientInitiatedRenegotiation"));
        assertEquals(40, run("--name", "x"));
        assertEquals(40, run(Map.of("ROLLCALL_JOIN", "a:1")));
        assertEquals(0, run(Map.of("ROLLCALL_SERVICE_PORT", "80")));
        assertTrue(stdout().startsWith("Rollcall: a service-discovery agent"));
        assertEquals(0, run("--name", "x", "--help"));
        assertTrue(stdout().contains("--initial-cluster "));
        assertEquals(0, run("--version"));
        assertTrue(Version.ROLLCALL.matches("\\d+\\.\\d+\\.\\d+.*"), Version.ROLLCALL);
        assertTrue(Version.COMMIT.matches("[0-9a-f]{12}(-dirty)?|unknown"), Version.COMMIT);
        assertEquals("rollcall " + Version.ROLLCALL + "\netcd API 3.7.1\ncommit " + Version.COMMIT + "\n", stdout());
    }

    @Test
    void failsIfLogFileCannotBeOpened() throws Exception {
        PrintStream before = System.err;
        System.setErr(stream(err));
        try {
            String[] line = {"--log-outputs=/none/x"};
            assertEquals(Main.USAGE, Main.runAgent(ConfigLoader.load(line, Map.of())));
        } finally {
            System.setErr(before);
        }
        assertEquals("rollcall: --log-outputs: /none/x (No such file or directory)\n", stderr());
    }

    @Test
    void readsAndWritesKeys() {
        try (ApiFixture server = new ApiFixture()) {
            GrpcServer port = server.serve(new MemoryBackend());
            String at = ServerFixture.endpoint(port).toString();
            assertEquals(0, run("kv", "put", "a/b", "1", "--endpoints", at));
            assertEquals("OK\n", stdout());
            assertEquals(0, run("kv", "get", "a/b", "--endpoints", at));
            assertEquals("a/b\n1\n", stdout());
            assertEquals(0, run("kv", "get", "--prefix", "a/", "-w", "json", "--endpoints", at));
            JsonObject response = new JsonObject(stdout());
            assertEquals("1", response.getJsonArray("kvs").getJsonObject(0).getString("value"));
            assertEquals(1, run("kv", "get", "none", "--endpoints", at));
            assertEquals("rollcall: key 'none' does not exist\n", stderr());
            assertEquals(0, run("kv", "del", "a/b", "--endpoints", at));
            assertEquals("1\n", stdout());
        }
    }

    @Test
    void createsCertificatesAndUsesThem(@TempDir Path directory) throws Exception {
        String certs = directory.resolve("certs").toString();
        assertEquals(2, run("certs", "init", "--directory", certs));
        assertEquals(2, run("certs", "init", "--hosts", "https://n1:1", "--directory", certs));
        assertEquals(2, run("certs", "init", "--hosts", "10.0.0.1:2379", "--directory", certs));
        assertEquals(0, run("certs", "init", "--hosts", "n1,10.0.0.1", "--users", "a", "--directory", certs));
        assertEquals(6, stdout().lines().count());
        assertEquals(
                PosixFilePermissions.fromString("rw-------"),
                Files.getPosixFilePermissions(directory.resolve("certs/client-a.key")));
        byte[] ca = Files.readAllBytes(directory.resolve("certs/ca.crt"));
        assertEquals(0, run("certs", "init", "--hosts", "n1", "--users", "a", "--directory", certs));
        assertArrayEquals(ca, Files.readAllBytes(directory.resolve("certs/ca.crt")), "the authority stays");

        TlsCredentials credentials = TlsCredentials.of(
                "server",
                new TlsSettings(
                        new TlsSettings.Files(
                                new TlsSettings.KeyFiles(certs + "/server.crt", certs + "/server.key"),
                                null,
                                certs + "/ca.crt",
                                null),
                        new TlsSettings.Verification(true, true, List.of(), List.of()),
                        TlsSettings.Protocols.DEFAULT));
        HttpsServer secure = serveMembers(credentials);
        try {
            String at = "127.0.0.1:" + secure.getAddress().getPort();
            String[] members = {
                "members",
                "-w",
                "json",
                "--endpoints",
                at,
                "--cacert",
                certs + "/ca.crt",
                "--cert",
                certs + "/client-a.crt",
                "--key",
                certs + "/client-a.key"
            };
            assertEquals(0, run(members), this::stderr);
            assertEquals("[]\n", stdout());
            assertEquals(1, run("members", "--endpoints", "https://" + at));
            assertTrue(stderr().contains("unable to find valid certification path"), stderr());
            assertEquals(1, run("members", "--endpoints", at, "--cert", certs + "/client-a.crt"));
            assertEquals("rollcall: --cert and --key need each other\n", stderr());
        } finally {
            secure.stop(0);
        }
    }

    /** Serves an empty list of members to clients with a certificate. */
    private static HttpsServer serveMembers(TlsCredentials credentials) throws IOException {
        HttpsServer secure = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        secure.setHttpsConfigurator(new HttpsConfigurator(credentials.clientContext()) {
            @Override
            public void configure(HttpsParameters parameters) {
                SSLParameters needed = getSSLContext().getDefaultSSLParameters();
                needed.setNeedClientAuth(true);
                parameters.setSSLParameters(needed);
            }
        });
        secure.createContext("/v1/members", exchange -> {
            exchange.sendResponseHeaders(200, 2);
            exchange.getResponseBody().write("[]".getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        secure.start();
        return secure;
    }

    @Test
    void clientCertificatesAreNotValidForMembers(@TempDir Path directory) throws Exception {
        String certs = directory + "/";
        assertEquals(0, run("certs", "init", "--hosts", "n1", "--directory", certs));
        String[] flags = {"--certs-dir", certs, "--data-dir", certs + "n1", "--initial-cluster", "default=https://n1:1"
        };
        HttpsServer peerPort = serveMembers(
                Objects.requireNonNull(ConfigLoader.load(flags, Map.of()).tls().peers()));
        try {
            String at = "127.0.0.1:" + peerPort.getAddress().getPort();
            for (String name : List.of("peer", "server", "client-root")) {
                String[] members = {
                    "members",
                    "--endpoints",
                    at,
                    "--cacert",
                    certs + "peer-ca.crt",
                    "--cert",
                    certs + name + ".crt",
                    "--key",
                    certs + name + ".key"
                };
                assertEquals(name.equals("peer") ? 0 : 1, run(members), () -> name + ": " + stderr());
            }
        } finally {
            peerPort.stop(0);
        }
    }

    @Test
    void statusFailsForUnreachableEndpoint() {
        assertEquals(1, run("status", "--endpoints", "127.0.0.1:1"));
        List<String> lines = stdout().lines().toList();
        assertEquals(2, lines.size());
        assertTrue(lines.get(1).startsWith("127.0.0.1:1  -"));
        assertEquals("", stderr());
    }

    private String address() {
        return "127.0.0.1:" + agent.getAddress().getPort();
    }

    /** Runs a command that queries the agent of this test. */
    private int query(String... args) {
        List<String> all = new ArrayList<>(List.of(args));
        all.addAll(List.of("--endpoints", "http://" + address()));
        return run(all.toArray(String[]::new));
    }

    private int run(String... args) {
        return run(Map.of(), args);
    }

    /** Runs a command line. Starting an agent returns exit code 40. */
    private int run(Map<String, String> environment, String... args) {
        out.reset();
        err.reset();
        PrintStream standardOut = System.out;
        PrintStream standardErr = System.err;
        try {
            return new Main(environment, stream(out), stream(err), config -> 40).run(List.of(args));
        } finally {
            // A command redirects them to the log.
            System.setOut(standardOut);
            System.setErr(standardErr);
        }
    }

    /** Runs a command with variables. Those of {@link Main} reach only agents. */
    private int command(Map<String, String> environment, String... args) {
        out.reset();
        err.reset();
        return Commands.run(List.of(args), environment, stream(out), stream(err));
    }

    private String stdout() {
        return out.toString(StandardCharsets.UTF_8);
    }

    private String stderr() {
        return err.toString(StandardCharsets.UTF_8);
    }

    private static PrintStream stream(ByteArrayOutputStream bytes) {
        return new PrintStream(bytes, true, StandardCharsets.UTF_8);
    }
}
