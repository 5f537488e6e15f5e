package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Registers instances through {@code /v1/services} at a voter and at a client agent. */
@SuppressWarnings("NullAway.Init")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RegistrationApiIT {
    private static final String PLAIN = " {'port':80,'checks':[]}";
    private static final String TTL = " {'port':80,'checks':[{'ttl':'1h'}]}";

    private static final String LONG = "l".repeat(62);

    private final Callers callers = new Callers(null);
    private final int client = TestCluster.ports(1).get(0);
    private AgentProcess n1;
    private AgentProcess c1;
    private int voter;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("services.yaml"),
                "services: [{name: Of_File, id: F.1, port: 80, checks: []}, {name: %s, port: 1}, {name: %<s, port: 2}]"
                        .formatted(LONG));
        Path consul = Files.writeString(directory.resolve("consul.hcl"), "service { name = \"hcl\" }");
        n1 = AgentProcess.singleVoter("n1", directory)
                .withArguments(
                        "--zone=eu",
                        "--services-file=" + file,
                        "--config-dir=" + consul,
                        "--service=Of_Flags",
                        "--service-id=G.1",
                        "--service-port=80",
                        "--check=ttl:1h");
        voter = n1.clientPort();
        c1 = new AgentProcess(
                "c1",
                directory,
                List.of(
                        "--name=c1",
                        "--join=127.0.0.1:" + voter,
                        "--hold-used-only",
                        "--service=" + LONG,
                        "--service-port=3",
                        "--data-dir=" + directory.resolve("c1"),
                        "--listen-client-urls=http://127.0.0.1:" + client));
        n1.start();
        c1.start();
        awaitText(voter, "GET /v1/services/hcl", "passing");
        awaitText(client, "GET /v1/services/hcl", "passing");
    }

    @AfterAll
    void stop() {
        c1.close();
        n1.close();
    }

    @Test
    void instanceKeepsItsStatusThroughChangesAndRestart() {
        String path = "/v1/services/Order_Service/instances/A.1";
        expect(200, "'status':'starting'", client, "PUT " + path + TTL);
        expect(200, "", client, "PUT " + path + "/checks/service:A.1");
        JsonObject record =
                new JsonObject(expect(200, "'status':'passing'", client, "PUT " + path + TTL.replace("80", "81")));
        String byLabels = "/v1/services/" + record.getString("service") + "/instances/" + record.getString("id");
        expect(200, "'name':'Order_Service','registeredId':'A.1'", client, "PUT " + byLabels + TTL);
        awaitText(voter, "GET /v1/agents", "'Order_Service'");

        c1.kill();
        c1.start();
        awaitText(client, "GET " + path + "/checks", "passing");
        awaitText(client, "GET /v1/services/hcl", "passing");

        expect(200, "", client, "PUT " + path + "/checks/service:A.1 {'status':'warning','output':'slow'}");
        awaitText(voter, "GET " + path + "/checks", "slow");
        expect(404, "has no check", client, "PUT " + path + "/checks/other");
        expect(404, "ask its agent", voter, "DELETE " + path);
        expect(200, "", client, "DELETE /v1/services/order_service/instances/a.1");
        expect(404, "", client, "DELETE " + path);
    }

    @Test
    void idOfAnotherOwnerIsRefusedAndNothingRemains() {
        expect(200, "", voter, "PUT /v1/services/taken/instances/own" + PLAIN);
        expect(
                200,
                "",
                voter,
                "POST /v1/external {'service':'taken','id':'ext','address':'127.0.0.1','port':80,'checks':[]}");
        for (String id : List.of("own", "ext")) {
            // An agent that gets no response from the store in time accepts the registration.
            Await.until(id + " is refused", () -> {
                String path = "/v1/services/taken/instances/" + id;
                send(client, "DELETE " + path);
                return send(client, "PUT " + path + TTL).statusCode() == 409;
            });
            expect(404, "", client, "DELETE /v1/services/taken/instances/" + id);
            awaitText(voter, "GET /v1/services/taken", "'id':'" + id + "'");
        }
    }

    @Test
    void idOfSeveralAgentsNeedsItsLabel() {
        String path = "/v1/services/twin/instances/";
        for (int port : List.of(voter, client)) {
            expect(200, "", port, "PUT " + path + "t?scope=agent" + PLAIN);
        }
        String label = Labels.ofInstance("t", "c1");
        awaitText(voter, "GET /v1/services/twin", label);
        awaitText(voter, "GET /v1/services/twin", Labels.ofInstance("t", "n1"));

        expect(409, label, voter, "POST " + path + "t/override {'drain':true}");
        expect(200, "draining", voter, "POST " + path + label + "/override {'drain':true}");
        expect(200, label, client, "DELETE " + path + "t");
    }

    @Test
    void defaultIdsThatAreCutStayDistinct() {
        String list = "GET /v1/services/" + LONG + "?all=true";
        Await.until(
                "three instances",
                () -> new JsonObject(send(voter, list).body())
                                .getJsonArray("instances")
                                .size()
                        == 3);
        expect(200, "'id':'" + LONG + "'", voter, list);
        for (Object instance : new JsonObject(send(voter, list).body()).getJsonArray("instances")) {
            String id = ((JsonObject) instance).getString("id");
            for (int port : List.of(voter, client)) {
                awaitText(port, "GET /v1/services/" + LONG + "/instances/" + id + "/checks", "tcp");
            }
        }
    }

    @Test
    void bothApisChangeTheSameInstance() {
        expect(200, "'zone':'eu'", voter, "PUT /v1/services/both/instances/b1" + TTL);
        expect(200, "", voter, "PUT /v1/agent/check/pass/service:b1");
        expect(200, "", voter, "PUT /v1/services/other/instances/b1" + PLAIN);
        expect(200, "", voter, "PUT /v1/agent/service/register {'Name':'both','ID':'b1','Port':81}");
        awaitText(voter, "GET /v1/services/both", "'port':81,'status':'passing','zone':'eu'");
        expect(409, "other/b1", voter, "PUT /v1/agent/service/deregister/b1");
        expect(200, "", voter, "DELETE /v1/services/other/instances/b1");
        expect(200, "", voter, "PUT /v1/agent/service/deregister/b1");

        expect(200, "", voter, "PUT /v1/agent/service/register {'Name':'both','ID':'b2','Check':{'TTL':'1h'}}");
        expect(200, "", voter, "PUT /v1/services/both/instances/b2/checks/service:b2");
        expect(200, Labels.ofInstance("b2", "n1"), voter, "PUT /v1/services/both/instances/b2" + TTL);
        expect(200, "", voter, "DELETE /v1/services/both/instances/b2");
        assertFalse(send(voter, "GET /v1/agent/services").body().contains("both"));
    }

    @Test
    void idOfTheAgentLeavesIdsOfOtherServices() {
        expect(200, "", voter, "PUT /v1/services/Left_1/instances/main" + TTL);
        expect(200, "", voter, "PUT /v1/services/right/instances/main?scope=agent" + TTL);
        expect(200, "", voter, "PUT /v1/agent/check/pass/service:main");
        expect(200, "starting", voter, "GET /v1/services/Left_1/instances/main/checks");
        expect(200, "'Left_1/main':", voter, "GET /v1/agent/services");
        expect(200, "'Left_1/service:main':", voter, "GET /v1/agent/checks");
        expect(200, "'Service':'right'", voter, "GET /v1/agent/service/main");
        expect(200, "'Service':'Left_1'", voter, "GET /v1/agent/service/Left_1/main");
        expect(200, "", voter, "PUT /v1/agent/service/deregister/main");
        expect(404, "", voter, "DELETE /v1/services/right/instances/main");
        expect(200, "", voter, "PUT /v1/agent/service/deregister/Left_1/main");
    }

    @Test
    void writingBackThroughConsulKeepsWhatItCannotShow() {
        expect(200, "", voter, "PUT /v1/services/back/instances/k1 {'port':1,'weight':33,'ttl':'30s'}");
        expect(200, "", voter, "PUT /v1/agent/service/register " + expect(200, "", voter, "GET /v1/agent/service/k1"));
        String record = expect(200, "'weight':33", voter, "DELETE /v1/services/back/instances/k1/override");
        assertEquals(30, new JsonObject(record).getInteger("ttl"));
        expect(200, "tcp", voter, "GET /v1/services/back/instances/k1/checks");
    }

    @Test
    void newCheckOfAnotherEndpointHasToPass() {
        expect(200, "passing", voter, "PUT /v1/services/moved/instances/m" + PLAIN);
        expect(200, "'status':'starting'", voter, "PUT /v1/services/moved/instances/m" + TTL.replace("80", "81"));
        expect(404, "service:m", voter, "PUT /v1/services/moved/instances/m/checks/other");
    }

    @Test
    void unusableAddressIsRefused() {
        for (String address : List.of("1::2::3", "0.0.0.0", "999.1.1.1", "a..b")) {
            expect(
                    400,
                    address,
                    voter,
                    "PUT /v1/services/odd/instances/o {'port':1,'checks':[],'address':'" + address + "'}");
        }
    }

    @Test
    void configuredServicesTakeReportsButNoChanges() {
        expect(400, "flags or services file", voter, "PUT /v1/services/Of_File/instances/F.1" + PLAIN);
        expect(400, "flags or services file", voter, "DELETE /v1/services/Of_File/instances/F.1");
        expect(200, "", voter, "PUT /v1/services/Of_Flags/instances/G.1/checks/service:G.1");
        expect(200, "'zone':'eu'", voter, "GET /v1/services/hcl");
    }

    @Test
    void instanceEndsWithItsHeartbeat() {
        String path = "/v1/services/beat/instances/h";
        send(voter, "PUT " + path + " {'port':80,'checks':[{'ttl':'1s','heartbeat':true,'initial-status':'passing'}]}");
        awaitText(voter, "GET " + path + "/checks", "there is no instance");
        Await.until("the log has the cause", () -> n1.log().contains("beat/h: deregistered, because"));
    }

    @Test
    void requestsAreCheckedLikeOtherChanges() {
        String put = "PUT /v1/services/form/instances/f";
        expect(
                200,
                "a=%&b",
                voter,
                put + " {'port':80,'tags':['a=%&b'],'checks':[]}",
                "Content-Type",
                "application/x-www-form-urlencoded");
        expect(403, "", voter, put + PLAIN, "Origin", "http://example.com");
        expect(400, "scope", voter, put + "?scope=x" + PLAIN);
        expect(400, "Content-Type: application/yaml", voter, put + " port: 80");
        expect(400, "--enable-script-checks", voter, put + " {'port':80,'checks':[{'command':['true']}]}");
        expect(400, "passing", voter, put + "/checks/c {'status':'draining'}");
    }

    private HttpResponse<String> send(int port, String request, String... headers) {
        return callers.send(Callers.Who.LOCAL, port, Callers.encoded(request), headers);
    }

    private String expect(int status, String text, int port, String request, String... headers) {
        HttpResponse<String> response = send(port, request, headers);
        assertEquals(status, response.statusCode(), response::body);
        assertTrue(response.body().contains(Callers.encoded(text)), response::body);
        return response.body();
    }

    private void awaitText(int port, String request, String text) {
        callers.awaitStatus(200, Callers.Who.LOCAL, port, "GET /v1/agent");
        Await.until(request + " has " + text, () -> send(port, request).body().contains(Callers.encoded(text)));
    }
}
