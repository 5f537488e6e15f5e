package dev.rollcall.agent.testing.it.consul;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes in Consul's API and in DNS, across agents that are killed. */
class ConsulNodesIT {
    private static final int DNS = 3;

    @TempDir
    private Path directory;

    private final List<Integer> ports = TestCluster.ports(7);
    private final List<AgentProcess> agents = new ArrayList<>();
    private final Callers callers = new Callers(null);

    @AfterEach
    void stop() {
        agents.forEach(AgentProcess::close);
    }

    private AgentProcess start(int number, String... flags) {
        AgentProcess agent = new AgentProcess(
                        "a" + number,
                        directory,
                        List.of(
                                "--name=a" + number,
                                "--data-dir=" + directory.resolve("a" + number),
                                callers.listenUrls(ports.get(number)),
                                "--dns-listen=127.0.0.1:" + ports.get(DNS + number),
                                "--dns-domain=consul",
                                "--drain-delay=0s"))
                .withArguments(flags);
        agents.add(agent);
        agent.start();
        // A new member answers lookups before it has published its name, without which it is no node.
        callers.awaitStatus(200, Who.LOCAL, ports.get(number), "GET /readyz");
        return agent;
    }

    private String ok(int agent, String request) {
        HttpResponse<String> response = callers.send(Who.LOCAL, ports.get(agent), Callers.encoded(request));
        assertEquals(200, response.statusCode(), () -> request + ": " + response.body());
        return response.body();
    }

    private void awaitCritical(int agent, String... checks) {
        Await.until(
                "critical are " + List.of(checks),
                () -> new JsonArray(ok(agent, "GET /v1/health/state/critical"))
                        .stream()
                                .map(JsonObject.class::cast)
                                .map(check -> check.getString("Node") + " " + check.getString("CheckID"))
                                .toList()
                                .equals(List.of(checks)));
    }

    private String dig(int agent, String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("dig", "@127.0.0.1", "-p", "" + ports.get(DNS + agent), "+time=10"));
        command.addAll(List.of(arguments));
        return Program.run(0, command).strip();
    }

    @Test
    void nodeIsKnownToAllAgentsAndKeepsItsChecksAcrossAKill() throws Exception {
        start(0, "--initial-cluster=a0=http://127.0.0.1:" + ports.get(6));
        assertTrue(ok(0, "GET /v1/health/service/consul").contains("serfHealth"));
        assertEquals("", callers.ok(ports.get(0), "kv", "get", "--prefix", "rollcall"));
        String join = "--join=127.0.0.1:" + ports.get(0);
        AgentProcess owner = start(1, join, "--node-meta=rack:r1");
        start(2, join, "--hold-used-only");
        Await.until(
                "the node is listed",
                () -> ok(2, "GET /v1/catalog/nodes?node-meta=rack:r1").contains(Callers.REMOTE));
        ok(2, "PUT /v1/catalog/register {'Node':'db.example','Address':'db.example.org'}");
        for (int agent : List.of(0, 2)) {
            assertEquals(Callers.REMOTE, dig(agent, "+short", "A1.node.dc1.consul"));
            assertEquals("\"rack=r1\"", dig(agent, "+short", "a1.node.consul", "TXT"));
            assertEquals("db.example.org.", dig(agent, "+short", "db.example.node.consul"));
            assertEquals("127.0.0.1", dig(agent, "+short", "consul.service.consul"));
            assertEquals("127.0.0.22", dig(agent, "+short", "7f000016.addr.dc1.consul"));
            assertEquals("::1", dig(agent, "+short", "0".repeat(31) + "1.addr.consul", "AAAA"));
            assertTrue(dig(agent, "a9.node.consul").contains("NXDOMAIN"));
            assertTrue(dig(agent, "node.dc1.consul").contains("NOERROR"));
        }

        ok(0, "PUT /v1/agent/service/register {'Name':'consul','ID':'own','Address':'127.0.0.7'}");
        Await.until(
                "DNS has the member and the service",
                () -> dig(0, "+short", "consul.service.consul").lines().count() == 2);
        ok(0, "PUT /v1/agent/service/deregister/own");

        ok(1, "PUT /v1/agent/service/register {'Name':'web','Port':80}");
        ok(1, "PUT /v1/agent/check/register {'Name':'disk','TTL':'1h'}");
        ok(1, "PUT /v1/agent/check/register {'Name':'memory','TTL':'1h'}");
        ok(1, "PUT /v1/agent/check/pass/memory");
        awaitCritical(2, "a1 disk");
        assertEquals("", dig(0, "+short", "web.service.consul"));
        owner.kill();
        awaitCritical(2, "a1 serfHealth", "a1 disk");
        owner.start();
        awaitCritical(2, "a1 disk");
        callers.awaitStatus(200, Who.LOCAL, ports.get(1), "PUT /v1/agent/check/pass/disk");
        Await.until(
                "the service has traffic",
                () -> ok(0, "GET /v1/health/service/web?passing").contains("\"rack\":\"r1\""));
        agents.forEach(agent -> assertFalse(agent.log().contains(" ERROR "), agent::log));
    }

    @Test
    void agentShowsItsLogAndItsMetrics() throws Exception {
        start(0, "--initial-cluster=a0=http://127.0.0.1:" + ports.get(6));
        URI monitor = URI.create("http://127.0.0.1:" + ports.get(0) + "/v1/agent/monitor?logjson");
        try (Stream<String> lines = HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(monitor).build(), HttpResponse.BodyHandlers.ofLines())
                .body()) {
            ok(0, "PUT /v1/agent/service/register {'Name':'watched'}");
            assertTrue(lines.map(JsonObject::new)
                    .anyMatch(line -> line.getString("@message").contains("watched")));
        }
        assertTrue(ok(0, "GET /v1/agent/metrics").contains(".runtime.alloc_bytes"));
        assertTrue(ok(0, "GET /v1/agent/metrics?format=prometheus").contains("\netcd_server_has_leader "));
    }

    @Test
    void clientAgentsOfEtcdAreNodesWithoutServers() throws Exception {
        try (RealEtcd etcd = RealEtcd.assume(directory)) {
            start(0, "--join=127.0.0.1:" + etcd.port());
            start(1, "--join=127.0.0.1:" + etcd.port(), "--hold-used-only");
            ok(0, "PUT /v1/catalog/register {'Node':'rds','Address':'127.0.0.51','Service':{'Service':'db'}}");
            ok(0, "PUT /v1/catalog/register {'Node':'rds','Address':'127.0.0.52','Check':{'Name':'ping'}}");
            ok(0, "PUT /v1/agent/maintenance?enable=true");
            for (int agent : List.of(0, 1)) {
                awaitCritical(agent, "a0 _node_maintenance", "rds ping");
                assertEquals("127.0.0.52", dig(agent, "+short", "rds.node.consul"));
                assertEquals("{\"db\":[]}", ok(agent, "GET /v1/catalog/services"));
                assertTrue(ok(agent, "GET /v1/catalog/node/rds").contains("\"Service\":\"db\""));
            }
        }
    }
}
