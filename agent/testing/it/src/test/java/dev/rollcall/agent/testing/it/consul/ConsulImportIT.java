package dev.rollcall.agent.testing.it.consul;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.TestCommands;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code import consul} and {@code --dns-fallback} with the installed Consul. */
class ConsulImportIT {
    private static final String TOKEN = "5e7c7a0e-0000-4000-8000-000000000001";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final List<AutoCloseable> started = new ArrayList<>();
    private final Callers http = new Callers(null);
    private final Map<String, String> environment = new HashMap<>();
    private final List<Integer> ports = TestCluster.ports(4);
    private final int consul = ports.get(0);
    private int agent;

    @BeforeEach
    void startAgent() {
        Program.assume("consul");
        AgentProcess voter = AgentProcess.singleVoter("n1", directory).withArguments("--bcrypt-cost=4");
        started.add(voter);
        voter.start();
        agent = voter.clientPort();
        http.awaitStatus(200, Who.LOCAL, agent, "GET /readyz");
        environment.put("ROLLCALL_ENDPOINTS", "127.0.0.1:" + agent);
        environment.put("CONSUL_HTTP_ADDR", "127.0.0.1:" + consul);
    }

    /** Consul would ask its maker for updates. */
    private void startConsul(String... settings) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "consul",
                "agent",
                "-dev",
                "-node=c1",
                "-bind=127.0.0.1",
                "-client=127.0.0.1",
                "-log-level=err",
                "-hcl=disable_update_check = true",
                "-hcl=ports { dns = -1, grpc = -1, serf_wan = -1, http = " + consul + ", serf_lan = " + ports.get(1)
                        + ", server = " + ports.get(2) + " }"));
        Stream.of(settings).forEach(setting -> command.add("-hcl=" + setting));
        started.add(Program.start(command));
        http.awaitStatus(200, Who.LOCAL, consul, "GET /v1/status/leader");
        Await.until(
                "Consul knows its agent",
                () -> send(consul, "GET /v1/health/node/c1").body().contains("serfHealth"));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable process : started) {
            process.close();
        }
    }

    private HttpResponse<String> send(int port, String request) {
        return port == consul
                ? http.send(Who.LOCAL, port, request, "X-Consul-Token", TOKEN)
                : http.send(Who.LOCAL, port, request);
    }

    private String ok(int port, String request) {
        HttpResponse<String> response = send(port, request.replace('\'', '"'));
        assertEquals(200, response.statusCode(), () -> request + ": " + response.body());
        return response.body();
    }

    private String run(int exitCode, String... more) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream lines = new PrintStream(output, true, UTF_8);
        int exit = TestCommands.run(
                Stream.concat(Stream.of("import", "consul"), Stream.of(more)).toList(), environment, lines, lines);
        assertEquals(exitCode, exit, () -> output.toString(UTF_8));
        return output.toString(UTF_8);
    }

    private List<String> keys(int port) {
        return new JsonArray(ok(port, "GET /v1/kv/?recurse"))
                .stream()
                        .map(JsonObject.class::cast)
                        .map(key -> key.getString("Key") + " " + key.getValue("Flags") + " " + key.getString("Value"))
                        .toList();
    }

    private String stored(String prefix) {
        return http
                .etcd(Who.LOCAL, agent, "kv/range", "{" + Callers.range(prefix) + "}")
                .getJsonArray("kvs", new JsonArray())
                .stream()
                .map(pair -> new String(Base64.getDecoder().decode(((JsonObject) pair).getString("value", "")), UTF_8))
                .collect(Collectors.joining());
    }

    private static void assertContains(String text, String... expected) {
        for (String part : expected) {
            assertTrue(text.contains(part), () -> "expected '" + part + "' in: " + text);
        }
    }

    @Test
    void copiesKeysWithFlagsBinaryValuesAndOddNames() throws IOException {
        startConsul();
        ok(consul, "PUT /v1/kv/flagged?flags=18446744073709551615 1");
        ok(consul, "PUT /v1/kv/folder/");
        ok(consul, "PUT /v1/kv/large " + "v".repeat(512 << 10));
        for (String key : List.of("a//b", "a/../../c", "/lead", "a b+c%20?d#e;f", "grün/😀", "line\\nfeed")) {
            ok(consul, "PUT /v1/txn [{'KV':{'Verb':'set','Key':'" + key + "','Value':'AP/+gA=='}}]");
        }
        for (int i = 0; i < 200; i++) {
            ok(consul, "PUT /v1/kv/many/" + i + " " + i);
        }
        assertContains(run(0, "--dry-run"), "keys: 209 to copy", "nothing was written");
        assertEquals(404, send(agent, "GET /v1/kv/?recurse").statusCode());
        assertContains(run(0, "--prefix=many/"), "keys: 200 copied");
        assertContains(run(0), "keys: 9 copied, 200 unchanged");
        assertEquals(keys(consul), keys(agent));
        ok(consul, "PUT /v1/kv/latin%E4 1");
        assertContains(run(1), "is not UTF-8", "1 refused");
    }

    @Test
    void consulAnswersForNamesThatAreUnknownHere() throws Exception {
        startConsul("ports { dns = " + ports.get(3) + " }");
        String register = "PUT /v1/agent/service/register ";
        for (String name : List.of("old", "both", "failing")) {
            ok(consul, register + "{'Name':'" + name + "','Address':'127.0.0.8'}");
        }
        Await.until("the catalog has them", () -> new JsonObject(ok(consul, "GET /v1/catalog/services")).size() == 4);
        ok(consul, "POST /v1/query {'Name':'nearest','Service':{'Service':'old'}}");
        try (DnsAgent dns = new DnsAgent(
                directory,
                Map.of("ROLLCALL_DNS_DOMAIN", "consul", "ROLLCALL_DNS_FALLBACK", "127.0.0.1:" + ports.get(3)))) {
            ok(dns.clientPort(), register + "{'Name':'both','Address':'127.0.0.9'}");
            ok(dns.clientPort(), register + "{'Name':'failing','Check':{'TTL':'1h'}}");
            ok(dns.clientPort(), register + "{'Name':'new','Check':{'TTL':'1h'}}");
            for (String name : List.of("old.service", "old.service.dc1", "failing.service", "nearest.query")) {
                assertEquals("127.0.0.8", dns.dig("+short", name + ".consul").strip(), name);
            }
            assertEquals("127.0.0.9", dns.dig("+short", "both.service.consul").strip());
            assertContains(dns.dig("consul.service.consul", "SRV"), "c1.node.dc1.consul");
            assertContains(dns.dig("new.service.consul"), "NOERROR", "ANSWER: 0");
            assertContains(dns.dig("none.service.consul"), "NXDOMAIN");
            assertContains(dns.dig("both.service.dc2.consul"), "ANSWER: 0");
            started.remove(started.size() - 1).close();
            assertContains(dns.dig("old.service.consul"), "SERVFAIL");
            assertContains(dns.dig("new.service.consul"), "NOERROR");
            assertEquals("127.0.0.9", dns.dig("+short", "both.service.consul").strip());
        }
    }

    @Test
    void replacesNothingUnaskedAndNamesWhatDiffers() throws IOException {
        startConsul();
        for (String key : List.of("value", "flags", "locked")) {
            ok(consul, "PUT /v1/kv/" + key + " theirs");
        }
        String session = new JsonObject(ok(agent, "PUT /v1/session/create {'TTL':'1h'}")).getString("ID");
        ok(agent, "PUT /v1/kv/locked?acquire=" + session + " ours");
        ok(agent, "PUT /v1/kv/value ours");
        ok(agent, "PUT /v1/kv/flags?flags=1 theirs");
        ok(agent, "PUT /v1/kv/only ours");
        List<String> before = keys(agent);
        assertContains(
                run(1),
                "key 'value' differs",
                "key 'flags' differs",
                "only Rollcall has, which stay: 1 (only)",
                "--overwrite");
        assertEquals(before, keys(agent));
        assertContains(run(1, "--overwrite"), "key 'value' differed", "2 replaced, 1 different");
        assertEquals("theirs", ok(agent, "GET /v1/kv/value?raw"));
        assertEquals("ours", ok(agent, "GET /v1/kv/locked?raw"));
    }

    @Test
    void reportsWhatItLeavesOut() throws IOException {
        startConsul();
        ok(consul, "PUT /v1/agent/service/register {'Name':'web','Port':80}");
        ok(consul, "POST /v1/query {'Name':'nearest','Service':{'Service':'web'}}");
        ok(consul, "PUT /v1/config {'Kind':'service-defaults','Name':'web','Protocol':'http'}");
        for (String behavior : List.of("delete", "release")) {
            String session = new JsonObject(ok(consul, "PUT /v1/session/create {'Behavior':'" + behavior + "'}"))
                    .getString("ID");
            ok(consul, "PUT /v1/kv/" + behavior + "?acquire=" + session + " 1");
        }
        Await.until(
                "the catalog has the service",
                () -> ok(consul, "GET /v1/catalog/services").contains("web"));
        assertContains(
                run(0),
                "agents of Rollcall): 1 (web)",
                "nodes with an agent: 1 (c1)",
                "sessions: 2",
                "end with their session: 1 (delete)",
                "copied without them: 1 (release)",
                "prepared queries: 1 (nearest)",
                "entries of the mesh: 1 (web)");
        assertEquals(List.of("release 0 MQ=="), keys(agent));
        assertEquals(1, new JsonObject(run(0, "--json")).getJsonObject("keys").getInteger("unchanged"));
    }

    @Test
    void copiesExternalServicesWithNodesAndChecks() throws IOException {
        startConsul();
        String node =
                "'Node':'rds 1','ID':'40e4a748-2192-161a-0510-9bf59fe950b5','Address':'127.0.0.9','NodeMeta':{'rack':'a'},'TaggedAddresses':{'wan':'127.0.0.10'}";
        String register = "PUT /v1/catalog/register {";
        ok(consul, register + node + ",'Check':{'CheckID':'power','Name':'power','Status':'passing'}}");
        ok(
                consul,
                register + node
                        + ",'Service':{'ID':'db-1','Service':'db','Port':5432,'Tags':['main'],'Meta':{'v':'16'},'Weights':{'Passing':5,'Warning':2}},"
                        + "'Check':{'CheckID':'lag','Name':'lag','ServiceID':'db-1','Status':'critical','Output':'late'}}");
        ok(
                consul,
                register + node + ",'Service':{'Service':'api','Address':'127.0.0.1','Port':" + agent + "},"
                        + "'Check':{'CheckID':'tcp','Name':'tcp','ServiceID':'api','Definition':{'TCP':'127.0.0.1:"
                        + agent + "','Interval':'1s','DeregisterCriticalServiceAfter':'77s'}}}");
        ok(consul, register + "'Node':'bare','Address':'127.0.0.11'}");
        assertContains(
                run(0, "--dry-run"),
                "services: 2 to copy",
                "DeregisterCriticalServiceAfter of checks: 1 (rds 1/api/tcp)");
        assertEquals("", stored("rollcall/"));
        assertContains(run(0), "external nodes: 2 copied", "external services: 2 copied", "rds 1/db-1/lag");
        assertFalse(stored("rollcall/external/api/").contains("77000"));
        JsonObject db = new JsonArray(ok(agent, "GET /v1/health/service/db")).getJsonObject(0);
        JsonObject original = new JsonArray(ok(consul, "GET /v1/health/service/db")).getJsonObject(0);
        for (String field : List.of(
                "Node.Node",
                "Node.ID",
                "Node.Address",
                "Node.Meta",
                "Service.ID",
                "Service.Port",
                "Service.Tags",
                "Service.Meta",
                "Service.Weights")) {
            String[] path = field.split("\\.", -1);
            assertEquals(
                    original.getJsonObject(path[0]).getValue(path[1]),
                    db.getJsonObject(path[0]).getValue(path[1]),
                    field);
        }
        assertContains(db.getJsonArray("Checks").encode(), "power", "lag");
        Await.until(
                "the check has its output",
                () -> ok(agent, "GET /v1/health/checks/db").contains("late"));
        assertEquals(0, new JsonArray(ok(agent, "GET /v1/health/service/db?passing")).size());
        Await.until(
                "the agent has run the check",
                () -> ok(agent, "GET /v1/health/service/api?passing").contains("tcp"));
        assertContains(ok(agent, "GET /v1/catalog/nodes"), "bare");
        assertContains(run(0), "nodes: 0 copied, 2 unchanged", "services: 0 copied, 2 unchanged");

        ok(consul, register + node + ",'Service':{'ID':'db-1','Service':'db','Port':6432}}");
        assertContains(run(1), "service 'rds 1/db-1' differs");
        assertContains(run(0, "--overwrite"), "1 replaced");
        assertContains(ok(agent, "GET /v1/catalog/service/db"), "6432");

        ok(
                consul,
                register + node
                        + ",'Service':{'Service':'secret'},'Check':{'CheckID':'s','Name':'s','ServiceID':'secret',"
                        + "'Definition':{'HTTP':'http://127.0.0.1:" + agent
                        + "/','Header':{'Authorization':['x']},'Interval':'1s'}}}");
        assertContains(run(1, "--dry-run"), "service 'rds 1/secret' is left out: 400");
        assertContains(run(1), "service 'rds 1/secret' is left out: 400");
    }

    @Test
    void usesVariablesForTlsAndTokenAndLogsInToAgent() throws IOException {
        Path certs = directory.resolve("certs");
        http.ok(agent, "certs", "init", "--hosts=server.dc1.consul", "--directory=" + certs);
        startConsul(
                "acl { enabled = true, default_policy = \"deny\", tokens { master = \"" + TOKEN + "\", agent = \""
                        + TOKEN + "\" } }",
                "ports { https = " + ports.get(3) + " }, verify_incoming_https = true",
                "ca_file = \"" + certs + "/ca.crt\", cert_file = \"" + certs + "/server.crt\", key_file = \"" + certs
                        + "/server.key\"");
        ok(consul, "PUT /v1/kv/a 1");
        String passwords = directory.resolve("passwords").toString();
        http.ok(agent, "auth", "init", "--endpoints=127.0.0.1:" + agent, "--directory=" + passwords);
        environment.putAll(Map.of(
                "CONSUL_HTTP_ADDR", "127.0.0.1:" + ports.get(3),
                "CONSUL_HTTP_SSL", "true",
                "CONSUL_CACERT", certs + "/ca.crt",
                "CONSUL_CLIENT_CERT", certs + "/agent.crt",
                "CONSUL_CLIENT_KEY", certs + "/agent.key",
                "CONSUL_TLS_SERVER_NAME", "other.dc1.consul"));
        String[] root = {"--user=root", "--password-file=" + passwords + "/root.password"};
        assertContains(run(1, root), "TLS");
        environment.put("CONSUL_TLS_SERVER_NAME", "server.dc1.consul");
        assertContains(run(1, root), "use a management token");
        environment.put(
                "CONSUL_HTTP_TOKEN_FILE",
                Files.writeString(directory.resolve("token"), "\uFEFF" + TOKEN + "\r\n")
                        .toString());
        assertContains(run(1, "--dry-run"), "give a token");
        assertContains(run(1), "give a token");
        String output = run(0, root);
        assertContains(output, "keys: 1 copied", "ACL tokens");
        assertFalse(output.contains(TOKEN), output);
    }

    @Test
    void refusesSwappedOrSilentAddresses() throws IOException {
        assertContains(run(1), "Consul at 127.0.0.1:" + consul + " does not respond");
        startConsul();
        assertContains(run(1, "--from=127.0.0.1:" + agent), "is an agent of Rollcall");
        assertContains(run(1, "--endpoints=127.0.0.1:" + consul), "is no agent of Rollcall");
        assertContains(run(2, "--from=unix:///run/consul.sock"), "HOST:PORT");
    }

    @Test
    void theProbeOfANodeRunsForItsServices() throws IOException {
        startConsul();
        ok(
                consul,
                "PUT /v1/catalog/register {'Node':'db1','Address':'127.0.0.9','Service':{'Service':'db','Port':1},"
                        + "'Check':{'Name':'ping','Status':'passing','Definition':{'TCP':'127.0.0.9:1','Interval':'10s'}}}");
        assertContains(run(0), "checks that a voter runs", "db1/db/ping");
        Await.until(
                "the probe has failed",
                () -> ok(agent, "GET /v1/health/state/critical").contains("ping"));
        assertEquals("[]", ok(agent, "GET /v1/health/service/db?passing"));
        assertContains(run(0), "services: 0 copied, 1 unchanged");
    }
}
