package dev.rollcall.agent.testing.it.consul;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.SharedVoter;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A session without a TTL lasts as long as a handover, and has its usual lease afterwards. */
class SessionHandoverIT {
    private final Callers callers = new Callers(null);
    private final int voter = SharedVoter.port();

    @Test
    void keepsItsLocks(@TempDir Path directory) {
        int port = TestCluster.ports(1).get(0);
        try (AgentProcess agent = new AgentProcess(
                "c1",
                directory,
                List.of(
                        "--name=holder",
                        "--join=127.0.0.1:" + voter,
                        "--data-dir=" + directory.resolve("data"),
                        "--listen-client-urls=http://127.0.0.1:" + port))) {
            agent.start();
            new AgentMonitor(port).awaitReady();
            String id = new JsonObject(send(port, "PUT /v1/session/create {\"Behavior\":\"delete\"}")).getString("ID");
            assertEquals("true", send(port, "PUT /v1/kv/handed?acquire=" + id + " value"));
            List<String> keys =
                    List.of("sessions/" + id, "kv/handed", "kv-info/handed", "kv-lock/handed", "kv-lock-delay/handed");

            callers.ok(port, "handover", "--for=10m", "--endpoints=127.0.0.1:" + port);
            assertEquals(0, agent.terminate());
            keys.forEach(key -> assertTrue(ttlOf(key) > 400, key));

            agent.start();
            Await.until(
                    "the leases are short again",
                    () -> keys.stream().map(this::ttlOf).toList().equals(List.of(30, 30, 30, 30, 45)));
            assertTrue(send(voter, "GET /v1/kv/handed").contains(id));
            assertEquals("value", send(voter, "GET /v1/kv/handed?raw"));
            send(voter, "PUT /v1/session/destroy/" + id);
            assertEquals("", send(voter, "GET /v1/kv/handed"));
        }
    }

    @Test
    void warnsOfSessionsThatTheNextRunMayNotRenew(@TempDir Path directory) {
        try (AgentProcess secured = AgentProcess.singleVoter("n1", directory).withArguments("--bcrypt-cost=4")) {
            secured.start();
            int store = secured.clientPort();
            new AgentMonitor(store).awaitReady();
            String atStore = "--endpoints=127.0.0.1:" + store;
            String passwords = "--directory=" + directory.resolve("auth");
            callers.ok(store, "auth", "init", passwords, atStore);
            callers.ok(store, "auth", "grant-service", "web", passwords, atStore);
            String token = callers.ok(store, "token", "create", "root", passwords, atStore);
            int port = TestCluster.ports(1).get(0);
            try (AgentProcess agent = new AgentProcess(
                    "c1",
                    directory,
                    List.of(
                            "--name=holder",
                            "--join=127.0.0.1:" + store,
                            "--agent-user=web",
                            "--agent-password-file=" + directory.resolve("auth/web.password"),
                            "--data-dir=" + directory.resolve("data"),
                            "--listen-client-urls=http://127.0.0.1:" + port))) {
                agent.start();
                new AgentMonitor(port).awaitReady();
                Who root = new Who("127.0.0.1", "agent", token);
                String[] handover = {"handover", "--endpoints=127.0.0.1:" + port};
                callers.send(root, port, "PUT /v1/session/create {\"TTL\":\"60s\"}");
                assertFalse(callers.ok(port, handover).contains("session"));

                String id = new JsonObject(callers.send(root, port, "PUT /v1/session/create")
                                .body())
                        .getString("ID");
                for (String text : List.of(callers.ok(port, handover), agent.log())) {
                    assertTrue(text.contains(id) && text.contains("write consul/"), text);
                }
                String grant = "{'name':'%s','perm':{'permType':'%s'," + Callers.range("consul/") + "}}";
                callers.etcd(root, store, "auth/role/add", "{'name':'locks'}");
                callers.etcd(root, store, "auth/user/grant", "{'user':'web','role':'locks'}");
                callers.etcd(root, store, "auth/role/grant", grant.formatted("locks", "READ"));
                assertTrue(callers.ok(port, handover).contains(id));
                callers.etcd(root, store, "auth/role/grant", grant.formatted("locks", "READWRITE"));
                assertFalse(callers.ok(port, handover).contains("session"));

                callers.etcd(root, store, "auth/role/delete", "{'role':'locks'}");
                int logged = agent.log().length();
                assertEquals(0, agent.terminate());
                assertTrue(agent.log().substring(logged).contains("write consul/"), agent::log);
            }
        }
    }

    private int ttlOf(String key) {
        String lease = callers.etcd(Who.LOCAL, voter, "kv/range", "{'key':<consul/" + key + ">}")
                .getJsonArray("kvs")
                .getJsonObject(0)
                .getString("lease");
        return Integer.parseInt(callers.etcd(Who.LOCAL, voter, "lease/timetolive", "{'ID':'" + lease + "'}")
                .getString("grantedTTL"));
    }

    private String send(int port, String request) {
        return callers.send(Who.LOCAL, port, request).body().strip();
    }
}
