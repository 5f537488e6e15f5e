package dev.rollcall.agent.adapters.consul.http.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.AgentSessions;
import dev.rollcall.agent.adapters.consul.Session;
import dev.rollcall.agent.adapters.consul.Sessions;
import dev.rollcall.agent.adapters.consul.http.kv.KvFixture.Response;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.agents.ExternalNode;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SessionsTest {
    private static final String TTL = "{\"TTL\":\"10s\",\"LockDelay\":\"5s\"}";

    private final KvFixture agent = new KvFixture();

    @AfterEach
    void close() {
        agent.close();
    }

    private String acquire(String session, String value) {
        return agent.put("/v1/kv/lock?acquire=" + session, value).text();
    }

    private JsonObject lock() {
        return agent.get("/v1/kv/lock").entry();
    }

    @Test
    void describesSessionsAsConsulDoes() {
        String id = agent.session("{\"name\":\"deploy\",\"ttl\":\"15s\",\"LockDelay\":20}");
        JsonObject session = agent.get("/v1/session/info/" + id).entry();
        long index = session.getLong("CreateIndex");
        assertEquals(
                "{\"ID\":\"" + id + "\",\"Name\":\"deploy\",\"Node\":\"n1\",\"LockDelay\":20000000000,"
                        + "\"Behavior\":\"release\",\"TTL\":\"15s\",\"NodeChecks\":[\"serfHealth\"],\"ServiceChecks\":null,"
                        + "\"CreateIndex\":" + index + ",\"ModifyIndex\":" + index + "}",
                session.encode());
        assertEquals(JsonArray.of(session), agent.get("/v1/session/list").list());
        assertEquals(JsonArray.of(session), agent.get("/v1/session/node/n1").list());
        assertEquals("[]", agent.get("/v1/session/node/n2").text());
        assertEquals(
                JsonArray.of(session), agent.put("/v1/session/renew/" + id, "").list());
        assertEquals("true", agent.put("/v1/session/destroy/" + id, "").text());
        assertEquals("true", agent.put("/v1/session/destroy/" + id, "").text());
        assertEquals("[]", agent.get("/v1/session/info/" + id).text());
        assertEquals("[]", agent.get("/v1/session/list").text());
        Response renewed = agent.put("/v1/session/renew/" + id, "");
        assertEquals(404, renewed.status());
        assertEquals("Session id '" + id + "' not found", renewed.text());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"TTL\":\"9s\"}",
                "{\"TTL\":\"25h\"}",
                "{\"TTL\":\"soon\"}",
                "{\"TTL\":10}",
                "{\"Behavior\":\"keep\"}",
                "{\"LockDelay\":\"-1s\"}",
                "{\"LockDelay\":-1}",
                "{\"NodeChecks\":\"serfHealth\"}",
                "{\"Node\":\"n2\"}",
                "[]",
                "{"
            })
    void refusesInvalidSessions(String definition) {
        assertEquals(400, agent.put("/v1/session/create", definition).status());
        assertEquals("[]", agent.get("/v1/session/list").text());
    }

    @Test
    void onlyOneSessionHoldsALock() {
        String first = agent.session(TTL);
        String second = agent.session(TTL);
        assertEquals("true", acquire(first, "1"));
        assertEquals("true", acquire(first, "2"));
        assertEquals("false", acquire(second, "3"));
        assertEquals("false", agent.put("/v1/kv/lock?release=" + second, "3").text());
        JsonObject held = lock();
        assertEquals(first, held.getString("Session"));
        assertEquals(1, held.getInteger("LockIndex"));
        assertEquals("Mg==", held.getString("Value"));

        // A write without a session keeps the lock.
        agent.put("/v1/kv/lock?flags=7", "4");
        assertEquals(first, lock().getString("Session"));
        assertEquals(1, lock().getInteger("LockIndex"));

        assertEquals("true", agent.put("/v1/kv/lock?release=" + first, "5").text());
        assertNull(lock().getString("Session"));
        assertEquals("true", acquire(second, "6"));
        assertEquals(2, lock().getInteger("LockIndex"));
        assertEquals(second, lock().getString("Session"));
    }

    @Test
    void oneOfManyConcurrentSessionsGetsTheLock() {
        List<String> sessions = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            sessions.add(agent.session(TTL));
        }
        for (int round = 1; round <= 10; round++) {
            List<Future<Response>> attempts = sessions.stream()
                    .map(session -> agent.putLater("/v1/kv/lock?acquire=" + session, session))
                    .toList();
            List<String> results = attempts.stream()
                    .map(attempt -> Await.value(attempt).text())
                    .toList();
            assertEquals(1, results.stream().filter("true"::equals).count(), results.toString());
            String winner = sessions.get(results.indexOf("true"));
            assertEquals(winner, lock().getString("Session"));
            assertEquals(winner, agent.get("/v1/kv/lock?raw").text());
            assertEquals(round, lock().getInteger("LockIndex"));
            assertEquals("true", agent.put("/v1/kv/lock?release=" + winner, "").text());
        }
    }

    @Test
    void anExpiredSessionReleasesItsLockAfterTheLockDelay() {
        String first = agent.session(TTL);
        String second = agent.session("{\"TTL\":\"1h\"}");
        acquire(first, "value");
        agent.pass(18);
        assertEquals(200, agent.put("/v1/session/renew/" + first, "").status());
        agent.pass(18);
        Response held = agent.get("/v1/kv/lock");
        assertEquals(first, held.entry().getString("Session"));
        Future<Response> waiting = agent.getLater("/v1/kv/lock?wait=60s&index=" + held.index());
        Await.until("a waiting query", () -> agent.blockingQueries.waiting() == 1);
        agent.pass(3);
        assertNull(Await.value(waiting).entry().getString("Session"));
        assertEquals("value", agent.get("/v1/kv/lock?raw").text());
        assertEquals(500, agent.put("/v1/kv/lock?acquire=" + first, "").status());
        assertEquals("false", acquire(second, "next"));
        agent.pass(5);
        assertEquals("true", acquire(second, "next"));
        assertEquals(2, lock().getInteger("LockIndex"));
    }

    @Test
    void aDestroyedSessionReleasesItsLocksAfterTheLockDelay() {
        String first = agent.session("{\"TTL\":\"1h\",\"LockDelay\":\"5s\"}");
        String second = agent.session("{\"TTL\":\"1h\"}");
        for (int i = 0; i < 150; i++) {
            agent.put("/v1/kv/many/" + i + "?acquire=" + first, "x");
        }
        agent.put("/v1/session/destroy/" + first, "");
        assertEquals("false", agent.put("/v1/kv/many/149?acquire=" + second, "").text());
        agent.pass(6);
        for (int i = 0; i < 150; i++) {
            assertEquals(
                    "true",
                    agent.put("/v1/kv/many/" + i + "?acquire=" + second, "").text());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0s", "0.001s"})
    void aSessionWithoutLockDelayReleasesItsLocksAtOnce(String delay) {
        String first = agent.session("{\"TTL\":\"10s\",\"LockDelay\":\"" + delay + "\"}");
        String second = agent.session(TTL);
        acquire(first, "1");
        agent.put("/v1/session/destroy/" + first, "");
        assertEquals("true", acquire(second, "2"));
    }

    @Test
    void aSessionCanDeleteItsKeys() {
        String definition = "{\"TTL\":\"10s\",\"LockDelay\":\"0s\",\"Behavior\":\"delete\"}";
        String first = agent.session(definition);
        acquire(first, "1");
        agent.put("/v1/kv/lock?flags=9", "2");
        agent.put("/v1/kv/released?flags=9&acquire=" + first, "3");
        agent.put("/v1/kv/released?flags=9&release=" + first, "3");
        agent.pass(21);
        assertEquals(404, agent.get("/v1/kv/lock").status());
        assertEquals(9, agent.get("/v1/kv/released").entry().getInteger("Flags"));
        assertEquals(1, agent.get("/v1/kv/released").entry().getInteger("LockIndex"));
        assertEquals("true", acquire(agent.session(definition), "4"));
        assertEquals(1, lock().getInteger("LockIndex"));
        assertEquals(0, lock().getInteger("Flags"));
    }

    @Test
    void deletingAKeyReleasesItsLock() {
        acquire(agent.session(TTL), "1");
        agent.delete("/v1/kv/lock");
        String second = agent.session(TTL);
        assertEquals("true", acquire(second, "2"));
        assertEquals(second, lock().getString("Session"));
    }

    @Test
    void sessionsWithoutChecksAndTtlLiveUntilTheyAreDestroyed() {
        String endless = agent.session("{\"NodeChecks\":[]}");
        String ofAgent = agent.session("");
        acquire(endless, "1");
        agent.routes.close();
        agent.pass(100);
        assertEquals("[]", agent.get("/v1/session/info/" + ofAgent).text());
        assertEquals(endless, lock().getString("Session"));
        agent.put("/v1/session/destroy/" + endless, "");
        assertNull(lock().getString("Session"));
        assertEquals("false", acquire(agent.session(TTL), "2"));
    }

    @Test
    void aRestartedAgentRenewsItsSessions() {
        String session = agent.session("");
        agent.routes.close();
        agent.pass((int) Sessions.AGENT_TTL_SECONDS - 2);
        AgentSessions restarted = new AgentSessions(
                agent.vertx, List.of(agent.store), agent.table, agent.catalog(), agent.nodes, KvFixture.NODE);
        long lease = Await.value(agent.store.get("consul/sessions/" + session))
                .orElseThrow()
                .getLease();
        Await.until("a renewal", () -> Await.value(agent.member.remaining(lease)) > 5);
        restarted.close();
        assertNotEquals("[]", agent.get("/v1/session/info/" + session).text());
    }

    @Test
    void waitsForTheEndOfASession() {
        String session = agent.session(TTL);
        long index = agent.get("/v1/session/list").index();
        Future<Response> list = agent.getLater("/v1/session/list?index=" + index);
        Await.until("a waiting query", () -> agent.blockingQueries.waiting() == 1);
        agent.put("/v1/session/destroy/" + session, "");
        assertEquals("[]", Await.value(list).text());
        assertTrue(Await.value(list).index() > index);
    }

    @Test
    void aSessionLastsTwiceItsTtl() {
        String session = agent.session(TTL);
        acquire(session, "1");
        agent.pass(19);
        assertEquals(session, lock().getString("Session"));
        agent.pass(2);
        assertNull(lock().getString("Session"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v1/kv/lock", "/v1/kv/lock?cas=$INDEX", "/v1/kv/?recurse"})
    void deletingAKeyDoesNotEndItsLockDelay(String deletion) {
        String first = agent.session(TTL);
        String second = agent.session("{\"TTL\":\"1h\"}");
        acquire(first, "1");
        agent.put("/v1/kv/held?acquire=" + second, "1");
        agent.put("/v1/session/destroy/" + first, "");
        String index = String.valueOf(lock().getLong("ModifyIndex"));
        assertEquals("true", agent.delete(deletion.replace("$INDEX", index)).text());
        assertEquals("false", acquire(second, "2"));
        assertEquals("true", agent.put("/v1/kv/held?acquire=" + second, "2").text());
        agent.pass(6);
        assertEquals("true", acquire(second, "2"));
    }

    /** Patroni waits with the ModifyIndex of its leader key, which can be months old. */
    @Test
    void waitsForALockWhoseIndexIsCompacted() {
        String session = agent.session(TTL);
        acquire(session, "1");
        long index = lock().getLong("ModifyIndex");
        agent.put("/v1/kv/other", "1");
        agent.put("/v1/kv/other", "2");
        CompactionRequest compaction =
                CompactionRequest.newBuilder().setRevision(index + 2).build();
        Await.value(agent.store.call(EtcdMethod.COMPACT, compaction, CompactionResponse.parser()));
        assertEquals(index, agent.get("/v1/kv/lock?wait=200ms&index=" + index).index());
        Future<Response> waiting = agent.getLater("/v1/kv/lock?wait=60s&index=" + index);
        agent.put("/v1/session/destroy/" + session, "");
        assertNull(Await.value(waiting).entry().getString("Session"));
    }

    /** Writes the record of an instance with one check, {@code service:t}. */
    private void check(String node, Status status) {
        ServiceInstance instance = ServiceInstance.builder("t", node, new AgentIdentity(node, 1))
                .address("10.0.0.1", 80)
                .status(status)
                .details(InstanceDetails.NONE.withChecks(List.of(new CheckSummary("service:t", "", "ttl", status))))
                .build();
        String record = InstanceRecord.encode(instance).encode();
        long revision = Await.value(agent.store.put(InstanceRecord.instanceKey("t", node), record))
                .getHeader()
                .getRevision();
        Await.value(agent.table.barrier().awaitRevision(revision, 60_000));
    }

    private void awaitEnd(String session) {
        Await.until(
                "the session ends",
                () -> agent.get("/v1/session/info/" + session).text().equals("[]"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"Checks\":[\"service:t\"],\"TTL\":\"1h\"}",
                "{\"Checks\":[\"SERVICE:T\"],\"NodeChecks\":[\"serfHealth\"]}",
                "{\"NodeChecks\":[\"serfHealth\",\"service:t\"]}",
                "{\"NodeChecks\":[],\"ServiceChecks\":[{\"id\":\"service:t\",\"Namespace\":\"\"}]}"
            })
    void aSessionEndsWhenItsCheckFails(String definition) {
        check("n1", Status.PASSING);
        String session = agent.session(definition);
        check("n1", Status.WARNING);
        check("n2", Status.CRITICAL);
        assertEquals("true", acquire(session, "1"));
        check("n1", Status.CRITICAL);
        awaitEnd(session);
        assertNull(lock().getString("Session"));
        assertEquals("false", acquire(agent.session(TTL), "2"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'TLL':'10s'}",
                "{'Behaviour':'delete'}",
                "{'lock_delay':'1s'}",
                "{'Namespace':'staging'}",
                "{'ServiceChecks':[{'Name':'service:t'}]}",
                "{'ServiceChecks':[{'ID':'service:t','Namespace':'staging'}]}"
            })
    void refusesASessionThatWouldNotBeWhatItsClientMeans(String definition) {
        check("n1", Status.PASSING);
        assertEquals(
                400,
                agent.put("/v1/session/create", definition.replace('\'', '"')).status());
    }

    @Test
    void acceptsASessionThatAClientHasRead() {
        agent.session("{'ID':'a','Namespace':'default','Partition':'','CreateIndex':1,'ModifyIndex':1,'Comment':'a'}"
                .replace('\'', '"'));
    }

    @Test
    void aSessionEndsWhenItsCheckIsDeregistered() {
        check("n2", Status.PASSING);
        String session = agent.session("{\"Node\":\"n2\",\"TTL\":\"1h\",\"Checks\":[\"service:t\"]}");
        Await.value(agent.store.put(InstanceRecord.instanceKey("t", "n2"), "no instance"));
        awaitEnd(session);
    }

    @Test
    void aSessionOfAnExternalNodeEndsWhenACheckOfThatNodeFails() {
        String definition = "{\"Node\":\"rds\",\"NodeChecks\":[\"alive\"]}";
        nodeCheck(Status.PASSING);
        String session = agent.session(definition);
        JsonObject shown = agent.get("/v1/session/info/" + session).entry();
        assertEquals("rds", shown.getString("Node"));
        assertNull(shown.getValue("Agent"));
        nodeCheck(Status.CRITICAL);
        awaitEnd(session);
        assertEquals(
                "Check 'alive' is in critical state",
                agent.put("/v1/session/create", definition).text());
    }

    private void nodeCheck(Status status) {
        NodeState state = NodeState.NONE.withChecks(List.of(new NodeState.Check("alive", "", "", status, "", "")));
        Await.value(agent.store.put(ExternalNode.key("rds"), new ExternalNode("rds", "10.0.0.1", state).encode()));
    }

    @Test
    void refusesUnknownAndCriticalChecks() {
        String definition = "{\"Checks\":[\"service:t\"]}";
        check("n2", Status.PASSING);
        Response unknown = agent.put("/v1/session/create", definition);
        assertEquals(500, unknown.status());
        assertEquals("Missing check 'service:t' registration", unknown.text());
        check("n1", Status.CRITICAL);
        assertEquals(
                "Check 'service:t' is in critical state",
                agent.put("/v1/session/create", definition).text());
        assertEquals("[]", agent.get("/v1/session/list").text());
    }

    /** Stored form: release 7571685 stored {@code Checks} as {@code NodeChecks}. */
    @Test
    void observesTheChecksOfAStoredSessionThatItRenews() {
        check("n1", Status.PASSING);
        String record = """
                {"ID":"s","Name":"","Node":"n1","LockDelay":0,"Behavior":"release","TTL":"1h",
                 "NodeChecks":["service:t"],"ServiceChecks":null}""";
        Await.value(
                agent.store.grant(3600).compose(lease -> agent.store.put("consul/sessions/s", record, lease.getID())));
        assertEquals("1h", agent.put("/v1/session/renew/s", "").entry().getString("TTL"));
        check("n1", Status.CRITICAL);
        awaitEnd("s");
    }

    @Test
    void toleratesRecordsOfOtherPrograms() {
        Await.value(agent.store.put("consul/sessions/a", "{\"Node\":null,\"TTL\":null,\"Checks\":[null,{}]}"));
        Await.value(agent.store.put("consul/sessions/b", "null"));
        assertEquals("[]", agent.get("/v1/session/node/n1").text());
        assertEquals(200, agent.get("/v1/session/list").status());
    }

    @Test
    void aRestartedAgentEndsSessionsWhoseChecksDoNotReturn() {
        check("n1", Status.PASSING);
        String session = agent.session("{\"TTL\":\"1h\",\"Checks\":[\"service:t\"]}");
        agent.routes.close();
        check("n1", Status.STARTING);
        AgentSessions restarted = new AgentSessions(
                agent.vertx, List.of(agent.store), agent.table, agent.catalog(), agent.nodes, KvFixture.NODE);
        Await.until("the session ends", () -> {
            restarted.review();
            return agent.get("/v1/session/info/" + session).text().equals("[]");
        });
        restarted.close();
    }

    @Test
    void aCriticalCheckEndsAnAdoptedSessionAtOnce() {
        check("n1", Status.PASSING);
        String session = agent.session("{\"TTL\":\"1h\",\"Checks\":[\"service:t\"]}");
        agent.routes.close();
        check("n1", Status.CRITICAL);
        AgentSessions other =
                new AgentSessions(agent.vertx, List.of(agent.store), agent.table, agent.catalog(), agent.nodes, "n2");
        // Without its timer, so that no time of grace ends.
        other.close();
        other.adopt(Objects.requireNonNull(Session.decode(
                Await.value(agent.store.get("consul/sessions/" + session)).orElseThrow())));
        awaitEnd(session);
    }
}
