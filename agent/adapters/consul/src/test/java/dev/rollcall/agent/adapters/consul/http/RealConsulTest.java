package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.agent.storeclient.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends the same requests to the installed Consul and to Rollcall, and compares their catalogs after each. {@code -Dconsul.seeds=100}
 * runs more sequences. Neither side runs the checks of external services.
 */
@Tag("slow")
class RealConsulTest {
    /** What the requests avoid, in the words of the manual. */
    private static final List<String> AVOIDED = List.of(
            "An address with a port is refused",
            "The id of a check is unique in its service, and not on its node",
            "The check `serfHealth` does not reserve the name of an external node for its `ID`",
            "It removes nothing of an agent",
            "`replace-existing-checks` does not end the maintenance mode",
            "Another spelling of the same name removes nothing",
            "Without `EnableTagOverride`, the request gets 409",
            "each service is draining, and has the check of its own maintenance too",
            "A deregistration of an unknown service or check at an agent gets 404",
            "An id that an agent registers under another name starts without its checks and its maintenance mode");

    private static final long SEED = Long.getLong("test.seed", 1);
    private static final String REGISTER = "catalog/register";
    private static final String DEREGISTER = "catalog/deregister";
    private static final List<Program> STARTED = new ArrayList<>();
    private static final List<Integer> PORTS = new ArrayList<>();

    private final ConsulFixture fixture = new ConsulFixture();
    private final CatalogClient ours = new CatalogClient(fixture, fixture.server.actualPort());
    private final CatalogClient consul = new CatalogClient(fixture, PORTS.get(0));
    private final List<String> steps = new ArrayList<>();
    private Random random = new Random(SEED);

    /** Consul would ask its maker for updates. Its ports are outside the range from which connections take theirs. */
    @BeforeAll
    static void startConsul() throws IOException {
        Program.assume("consul");
        for (int port = 9_200 + (int) (ProcessHandle.current().pid() % 200) * 3; PORTS.size() < 3; port++) {
            try (ServerSocket free = new ServerSocket(port)) {
                PORTS.add(free.getLocalPort());
            } catch (BindException e) {
                // The port is in use.
            }
        }
        STARTED.add(Program.start(List.of(
                "sh",
                "-c",
                "exec \"$@\" >/dev/null 2>&1",
                "sh",
                "consul",
                "agent",
                "-dev",
                "-node=n1",
                "-bind=127.0.0.1",
                "-client=127.0.0.1",
                "-log-level=err",
                "-hcl=disable_update_check = true",
                "-hcl=ports { dns = -1, grpc = -1, serf_wan = -1, http = %d, serf_lan = %d, server = %d }"
                        .formatted(PORTS.get(0), PORTS.get(1), PORTS.get(2)))));
    }

    @AfterAll
    static void stopConsul() {
        STARTED.forEach(Program::close);
    }

    @BeforeEach
    void emptyConsul() {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .ignoreExceptionsInstanceOf(Throwable.class)
                .until(() -> !consul.list("health/node/n1").isEmpty());
        for (String kind : List.of("service", "check")) {
            consul.get("agent/" + kind + "s")
                    .object()
                    .fieldNames()
                    .forEach(id -> consul.put("agent/" + kind + "/deregister/" + id, ""));
        }
        consul.list("catalog/nodes").stream()
                .map(CatalogClient::nodeName)
                .filter(name -> !name.equals("n1"))
                .forEach(name -> consul.put(DEREGISTER, "{`Node`:`" + name + "`}"));
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private void put(String path, String body) {
        both(path + " " + body, side -> side.put(path, body));
    }

    private void both(String step, Function<CatalogClient, Response> request) {
        steps.add(step);
        Response expected = request.apply(consul);
        Response actual = request.apply(ours);
        String history = String.join("\n", steps) + "\n";
        assertEquals(
                expected.status() == 200,
                actual.status() == 200,
                history + "Consul: " + expected.body() + "; Rollcall: " + actual.body());
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .atMost(Duration.ofSeconds(Long.getLong("consul.wait", 60)))
                .untilAsserted(() -> {
                    Map<String, Object> wanted = consul.describe();
                    Map<String, Object> found = ours.describe();
                    assertEquals(wanted.keySet(), found.keySet(), history);
                    // The two agents have different addresses.
                    wanted.forEach((path, value) -> assertEquals(
                            value.toString(),
                            String.valueOf(found.get(path)).replace("10.0.0.9", "127.0.0.1"),
                            history + path));
                });
    }

    @Test
    void manualNamesEachAcceptedDifference() throws IOException {
        String manual = Files.readString(Path.of("../../../docs/reference/consul.md"));
        Stream.concat(AVOIDED.stream(), CatalogClient.DIFFERENCES.stream())
                .forEach(text -> assertTrue(manual.contains(text), text));
    }

    @Test
    void givenAddressStaysWhenItsNodeMoves() {
        for (String n : List.of("1", "2", "3")) {
            put(
                    REGISTER,
                    "{`Node`:`ext`,`Address`:`127.0.0.#`,`Service`:{`ID`:`db#`,`Service`:`db`,`Address`:`127.0.0.#`}}"
                            .replace("#", n));
        }
    }

    private void registerDb(String node, String more) {
        put(REGISTER, "{`Node`:`" + node + "`,`Address`:`127.0.0.2`,`Service`:{`Service`:`db`}" + more + "}");
    }

    private void writeBack(String service, int index) {
        both(
                "write back " + service + " " + index,
                side -> side.writeBack(side.list("health/service/" + service).get(index), "t" + steps.size()));
    }

    @Test
    void writeBackKeepsProbesAndAnInheritedAddress() {
        registerDb(
                "ext", ",`Check`:{`Name`:`up`,`ServiceID`:`db`,`Definition`:{`TCP`:`127.0.0.1:1`,`Interval`:`90s`}}");
        writeBack("db", 0);
        put(REGISTER, "{`Node`:`ext`,`Address`:`127.0.0.3`}");
    }

    @Test
    void caseOfANodeDoesNotMatter() {
        registerDb("ext", "");
        registerDb("Ext", "");
        put(DEREGISTER, "{`Node`:`EXT`}");
    }

    @Test
    void nodeWithAKnownIdReplacesItsFormerName() {
        registerDb("old", ",`ID`:`" + CatalogClient.NODE_ID + "1`");
        registerDb("new", ",`ID`:`" + CatalogClient.NODE_ID + "1`");
    }

    @Test
    void checkOfAServiceMovesItsNode() {
        registerDb("ext", "");
        put(REGISTER, "{`Node`:`ext`,`Address`:`127.0.0.3`,`Check`:{`Name`:`up`,`ServiceID`:`db`}}");
    }

    @Test
    void externalNodeCanHaveSerfHealth() {
        registerDb("ext", ",`Check`:{`Name`:`serfHealth`,`Status`:`critical`}");
        put(DEREGISTER, "{`Node`:`ext`,`CheckID`:`serfHealth`}");
    }

    static LongStream seeds() {
        return LongStream.range(0, Integer.getInteger("consul.seeds", 2)).map(round -> SEED + round);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void randomRequestsHaveTheSameEffect(long seed) {
        random = new Random(seed);
        while (steps.size() < 40) {
            if (random.nextInt(3) == 0) {
                changeAgent();
            } else {
                changeCatalog();
            }
        }
    }

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String status() {
        return ",`Status`:`" + any("passing", "passing", "warning", "critical", "") + "`";
    }

    private String serviceFields() {
        return any("", ",`Port`:80", ",`Port`:81")
                + any(
                        "",
                        "",
                        ",`Address`:`127.0.0.2`",
                        ",`Address`:`127.0.0.3`",
                        ",`Address`:`::1`",
                        ",`Address`:`localhost`")
                + any("", ",`Tags`:[`b`,`a`]", ",`Tags`:[``,`a`,null,`a`]")
                + any("", ",`Meta`:{`v`:`1`}")
                + any("", "", ",`TaggedAddresses`:{`wan_ipv4`:{`Address`:`127.0.0.7`,`Port`:7}}")
                + any("", ",`Weights`:{`Passing`:10}", ",`Weights`:{`Passing`:3,`Warning`:2}");
    }

    private void changeCatalog() {
        boolean withId = random.nextInt(3) == 0;
        String node = "{`Node`:`" + (withId ? any("rds", "far.example") : any("ext", "EXT", "n2", "N2")) + "`";
        String host = node + ",`Address`:`127.0.0." + any("2", "3") + "`" + any("", ",`NodeMeta`:{`rack`:`r1`}")
                + any("", "", ",`SkipNodeUpdate`:true")
                + (withId ? any("", ",`ID`:`" + CatalogClient.NODE_ID + any("1", "1", "2") + "`") : "");
        String id = any("db", "Db_2");
        String name = any("db", "Order_Service.v2");
        String checkId = id + any("-a", "-b");
        String check = ",`Check`:{`ServiceID`:`" + id + "`,"
                + any(
                        "`Name`:`" + checkId + "`" + status(),
                        "`Name`:`" + id + "-probe`,`Status`:`passing`,`Definition`:{`Interval`:`"
                                + any("10s", "1m", "1500ms") + "`,"
                                + any("`TCP`:`127.0.0.1:1`}", "`HTTP`:`http://127.0.0.1:1/up`}"))
                + "}";
        String nodeCheck = ",`Check`:{`Name`:`ping`" + status() + "}";
        switch (random.nextInt(9)) {
            case 0 -> put(REGISTER, host + any("", nodeCheck) + "}");
            case 1 -> put(REGISTER, host + check + "}");
            case 2 -> put(DEREGISTER, node + any("", ",`ServiceID`:`" + any(id, "DB") + "`") + "}");
            case 3 -> put(DEREGISTER, node + ",`CheckID`:`" + any(checkId, id + "-PROBE", "ping") + "`}");
            case 4, 5 -> {
                List<JsonObject> entries = consul.list("health/service/" + name);
                int index = random.nextInt(Math.max(1, entries.size()));
                if (!entries.isEmpty()
                        && !CatalogClient.nodeName(entries.get(index).getJsonObject("Node"))
                                .equals("n1")) {
                    writeBack(name, index);
                }
            }
            default ->
                put(
                        REGISTER,
                        host + ",`Service`:{`ID`:`" + id + "`,`Service`:`" + name + "`"
                                + serviceFields().replace("::1", "[::1]") + "}" + any("", check, check, nodeCheck)
                                + "}");
        }
    }

    private void changeAgent() {
        String id = any("web", "Api_1");
        String name = id.equals("web") ? "db" : "Order_Service.v2";
        String checkId = id + any("-z", "-a");
        String anyCheck = any(checkId, checkId, "disk");
        String ttl = "`TTL`:`1h`" + status();
        boolean drained = consul.get("agent/checks").object().containsKey("_service_maintenance:" + id);
        boolean exists = consul.get("agent/services").object().containsKey(id);
        switch (random.nextInt(exists ? 9 : 5)) {
            case 0, 1 ->
                put(
                        "agent/service/register" + any("", drained ? "" : "?replace-existing-checks=true"),
                        "{`ID`:`" + id + "`,`Name`:`" + name + "`" + serviceFields()
                                + any("", ",`Check`:{`CheckID`:`" + checkId + "`," + ttl + "}") + "}");
            case 2 ->
                put(
                        "agent/check/register",
                        "{" + ttl + any(",`Name`:`disk`}", ",`Name`:`" + checkId + "`,`ServiceID`:`" + id + "`}"));
            case 3 -> put("agent/check/" + any("pass/", "warn/", "fail/") + anyCheck, "");
            case 4 -> put("agent/service/maintenance/" + id + "?enable=" + random.nextBoolean(), "");
            case 5 -> put("agent/service/deregister/" + id, "");
            case 6 ->
                both("write back " + id, side -> {
                    JsonObject read = side.get("agent/services").object().getJsonObject(id);
                    return side.put(
                            "agent/service/register",
                            read.put("Name", read.remove("Service"))
                                    .put("Port", 82)
                                    .encode());
                });
            default -> {
                if (consul.get("agent/checks").object().containsKey(anyCheck)) {
                    put("agent/check/" + any("deregister/", "pass/", "warn/") + anyCheck, "");
                }
            }
        }
    }
}
