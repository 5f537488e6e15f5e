package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.TestCluster;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A request is obeyed whole or refused, and what is read can be written back. */
@SuppressWarnings("NullAway.Init")
class WholeRequestsIT {
    private static final Callers CALLERS = new Callers(null);

    /** The changes of the APIs that have one route for all their paths. */
    private static final List<String> BEHIND_ONE_ROUTE = List.of(
            "POST /v3/kv/put",
            "POST /v3beta/kv/deleterange",
            "POST /v3/kv/txn",
            "POST /v3/lease/revoke",
            "POST /v3/lock/unlock",
            "POST /v3/auth/enable",
            "POST /eureka/apps/X",
            "PUT /eureka/apps/X/x",
            "DELETE /eureka/apps/X/x",
            "PUT /eureka/apps/X/x/status",
            "DELETE /eureka/apps/X/x/status",
            "POST /eureka/peerreplication/batch");

    private static AgentProcess agent;

    @BeforeAll
    static void start(@TempDir Path directory) {
        agent = AgentProcess.singleVoter("n1", directory);
        agent.start();
        new AgentMonitor(agent.clientPort()).awaitReady();
    }

    @AfterAll
    static void stop() {
        agent.close();
    }

    @Test
    void everyChangeRefusesAnUnknownParameterAndACondition() {
        List<String> changes = Stream.concat(ok("GET /debug/routes").lines(), BEHIND_ONE_ROUTE.stream())
                // A DNS query only reads.
                .filter(route -> !route.matches("(GET|HEAD|\\*) .*|POST /dns-query"))
                .map(route -> route.replaceAll(":\\w+|\\*", "x"))
                .toList();
        assertTrue(changes.contains("POST /v1/agent/drain"), changes::toString);
        List<String> obeyed = new ArrayList<>();
        for (String change : changes) {
            if (!isRefused(send(change + "?dry-run=true"), "dry-run")) {
                obeyed.add(change + "?dry-run=true");
            }
            if (!isRefused(send(change, "If-Match", "\"1\""), "If-Match")) {
                obeyed.add(change + " with If-Match");
            }
        }
        assertEquals("", String.join("\n", obeyed));
    }

    @Test
    void aChangeWithAPartThatWouldBeDroppedChangesNothing() {
        String instance = "/v1/services/web/instances/a";
        ok("PUT " + instance + " {'port':1,'tags':['blue'],'checks':[]}");
        ok("PUT /v1/services/web/split {'split':{'blue':10}}");
        refused("POST /v1/agent/drain?service=other", "service");
        refused("POST /v1/agent/drain?wait=true&wait=false", "repeated");
        refused("POST /v1/agent/drain {'service':'other','service':'web'}", "twice");
        refused("POST /v1/agent/drain {'undo':true,'untilRestart':true}", "untilRestart");
        refused("DELETE " + instance + " {'ifStatus':'critical'}", "no body");
        refused("DELETE /v1/services/web/split {'split':{'green':0}}", "no body");
        refused("POST /v1/agent/reload {'a':1}", "no body");
        for (String header : List.of("If-None-Match", "If-Unmodified-Since")) {
            assertTrue(isRefused(send("PUT " + instance + " {'port':2}", header, "*"), header));
        }
        String state = ok("GET /v1/services/web?all=true");
        assertTrue(state.contains("\"blue\":10") && state.contains("\"port\":1,") && state.contains("passing"), state);
        ok("DELETE " + instance + " {}");
    }

    @Test
    void aReadRefusesWhatLooksLikeACondition() {
        refused("GET /v1/services/db?tags=primary", "write tag");
        refused("GET /v1/services/db?meta.role=primary", "write meta");
        refused("GET /v1/services/db?search=primary", "search");
        refused("GET /v1/services/db?dc=west", "dc");
        refused("GET /v1/services/db?site=west", "west");
        refused("GET /v1/services?site=west", "west");
        refused("GET /v1/instances?service=db", "service");
        refused("GET /v1/instances?filter=port==1&filter=port==2", "repeated");
        refused("GET /v1/history?snice=1h", "write since");
        refused("GET /v1/external?services=db", "write service");
        refused("GET /v1/prometheus/targets?services=db", "services");
        refused("GET /livez?verbose&listed=30s", "listed");
        assertTrue(isRefused(send("GET /v1/services?tag=a", "Accept", "text/event-stream"), "single services"));
        for (String path : List.of("services/db?", "services?", "history?", "instances/search?tag=a&", "agents?")) {
            ok("GET /v1/" + path + "_=1&nonce=2&time=3&cb");
        }
    }

    @Test
    void etcdsGatewayRefusesAMisspeltFieldAndKeepsOthers() {
        ok("POST /v3/kv/put {'key':'YQ==','value':'YQ==','php-etcd-client':1}");
        refused("POST /v3/kv/deleterange {'key':'YQ==','dry_run':true}", "dry_run");
        refused("POST /v3/kv/put {'key':'YQ==','leas':7}", "write lease");
        String delete = "'success':[{'request_delete_range':{'key':'YQ=='}}]}";
        refused("POST /v3/kv/txn {'compares':[{'key':'YQ==','version':9}]," + delete, "write compare");
        refused("POST /v3/kv/txn {'compare':[{'key':'YQ==','result':'greater','version':1}]," + delete, "greater");
        refused("POST /v3/kv/range?limit=1 {'key':'YQ=='}", "limit");
        assertTrue(ok("POST /v3/kv/range?_=1 {'key':'YQ=='}").contains("\"value\":\"YQ==\""));
    }

    @Test
    void anExternalInstanceCanBeWrittenBack() {
        ok("""
                POST /v1/external {'service':'My_Db','id':'Main_1','address':'127.0.0.9','port':2,'ports':{'a':1,'b':2},\
                'zone':'z','weight':50,'warmUp':'1m','tags':['t'],'meta':{'k':'v'},'wanAddress':'127.0.0.8:3','checks':[\
                {'http':'https://127.0.0.9:1/up','method':'POST','body':'b','headers':{'X-A':'1'},'status':'200-204',\
                'tls-verify':false,'follow-redirects':true,'fall':3,'interval':'1500ms','name':'n','notes':'o'},\
                {'target':'grpc://127.0.0.9:1/s','tag':'primary'},{'tcp':'127.0.0.9:1','deregister-after':'1h'}]}""");
        JsonObject read = external("My_Db");
        String stored = storedDefinitions();
        ok("POST /v1/external " + read);
        assertEquals(stored, storedDefinitions());

        ok("DELETE /v1/external/My_Db/Main_1");
        read.remove("node");
        ok("POST /v1/external " + read);
        assertEquals(stored, storedDefinitions());
    }

    @Test
    void anInstanceOnANodeOfConsulKeepsWhatOnlyConsulCanExpress() {
        ok("""
                PUT /v1/catalog/register {'Node':'rds','Address':'127.0.0.9','Service':{'Service':'pg','Port':1},\
                'Check':{'Name':'set','ServiceID':'pg','Status':'passing'}}""");
        JsonObject read = external("pg");
        String stored = storedDefinitions();
        ok("POST /v1/external " + read);
        refused("POST /v1/external " + read.copy().put("port", 2), "catalog/register");
        read.remove("node");
        ok("POST /v1/external " + read);
        assertEquals(stored, storedDefinitions());
    }

    @Test
    void aRuleCanBeWrittenBack() {
        String service = "/v1/services/ruled";
        List<String> paths = List.of(service + "/split", service + "/protect", service + "/failover", "/v1/failover");
        for (int round = 0; round < 2; round++) {
            for (String path : paths) {
                String read = ok("GET " + path);
                assertEquals(read, ok("PUT " + path + " " + read));
            }
            ok("PUT " + service + "/split {'split':{'canary':10},'force':true}");
            ok("PUT " + service + "/protect {'below':50}");
            ok("PUT " + service + "/failover {'to':['west'],'below':2,'force':true}");
        }
        JsonObject split = new JsonObject(ok("GET " + paths.get(0)));
        refused("PUT /v1/services/other/split " + split, "another service");
        refused("PUT " + paths.get(0) + " " + split.copy().put("protectBelow", 70), "protectBelow");
        split.getJsonArray("parts").getJsonObject(0).put("percent", 20);
        refused("PUT " + paths.get(0) + " " + split, "parts");
    }

    @Test
    void commandsListTheRulesOfServicesWithoutInstances(@TempDir Path directory) {
        ok("PUT /v1/services/later/split {'split':{'canary':10},'force':true}");
        ok("PUT /v1/services/later/protect {'below':50}");
        ok("PUT /v1/services/later/failover {'to':['west'],'force':true}");
        for (String command : List.of("split", "protect", "failover")) {
            String output = run(command);
            assertTrue(output.contains("later"), output);
        }
        int port = TestCluster.ports(1).get(0);
        List<String> flags = List.of(
                "--name=used",
                "--data-dir=" + directory.resolve("used"),
                "--listen-client-urls=http://127.0.0.1:" + port,
                "--join=127.0.0.1:" + agent.clientPort(),
                "--hold-used-only");
        try (AgentProcess sidecar = new AgentProcess("used", directory, flags)) {
            sidecar.start();
            new AgentMonitor(port).awaitReady();
            assertTrue(
                    CALLERS.ok(port, "split", "--endpoints=127.0.0.1:" + port).contains("later"));
        }
        String doctor = run("doctor");
        assertTrue(doctor.contains("later has no instances"), doctor);
        assertFalse(ok("GET /v1/services").contains("later"));
    }

    private static JsonObject external(String service) {
        return new JsonObject(ok("GET /v1/external?service=" + service))
                .getJsonArray("instances")
                .getJsonObject(0);
    }

    private static String storedDefinitions() {
        return new JsonObject(ok(Callers.encoded(
                        "POST /v3/kv/range {'key':<rollcall/external/>,'range_end':<rollcall/external0>}")))
                .getJsonArray("kvs").stream()
                        .map(pair -> ((JsonObject) pair).getString("value"))
                        .toList()
                        .toString();
    }

    private static String run(String command) {
        return CALLERS.run(agent.clientPort(), command, "--endpoints=127.0.0.1:" + agent.clientPort())
                .output();
    }

    private static HttpResponse<String> send(String request, String... headers) {
        return CALLERS.send(Who.LOCAL, agent.clientPort(), request.replace('\'', '"'), headers);
    }

    private static String ok(String request) {
        HttpResponse<String> response = send(request);
        assertEquals(200, response.statusCode(), () -> request + ": " + response.body());
        return response.body();
    }

    private static boolean isRefused(HttpResponse<String> response, String reason) {
        return response.statusCode() == 400 && response.body().contains(reason);
    }

    private static void refused(String request, String reason) {
        HttpResponse<String> response = send(request);
        assertTrue(isRefused(response, reason), () -> request + ": " + response.statusCode() + " " + response.body());
    }
}
