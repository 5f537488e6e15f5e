package dev.rollcall.agent.adapters.consul.http.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.agent.adapters.consul.http.kv.KvFixture.Response;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the API on a real etcd, as of a client agent; skipped if etcd is not installed. */
class RealEtcdKvIT {
    @Test
    void locksAreReleasedByEtcd(@TempDir Path directory) throws Exception {
        try (RealEtcd etcd = RealEtcd.assume(directory);
                KvFixture agent = new KvFixture("127.0.0.1:" + etcd.port())) {
            Await.until(
                    "etcd is ready",
                    () -> agent.put("/v1/kv/lock?flags=7", "free").status() == 200);
            String first = agent.session("{\"TTL\":\"10s\",\"LockDelay\":\"0s\"}");
            String second = agent.session("{\"TTL\":\"60s\",\"Behavior\":\"delete\"}");
            assertEquals(
                    "true",
                    agent.put("/v1/kv/lock?flags=7&acquire=" + first, "held").text());
            assertEquals("false", agent.put("/v1/kv/lock?acquire=" + second, "").text());
            Response held = agent.get("/v1/kv/lock");
            assertEquals(first, held.entry().getString("Session"));

            // No agent takes part in the end of the session.
            Future<Response> released = agent.getLater("/v1/kv/lock?wait=60s&index=" + held.index());
            long lease = Await.value(agent.store.get("consul/sessions/" + first))
                    .orElseThrow()
                    .getLease();
            Await.value(agent.store.revoke(lease));
            assertNull(Await.value(released).entry().getString("Session"));
            assertEquals("held", agent.get("/v1/kv/lock?raw").text());
            assertEquals(
                    "true",
                    agent.put("/v1/kv/lock?flags=7&acquire=" + second, "next").text());
            assertEquals(2, agent.get("/v1/kv/lock?recurse").entry().getInteger("LockIndex"));

            assertEquals(
                    "true", agent.put("/v1/kv/lock?flags=7", "still locked").text());
            agent.put("/v1/session/destroy/" + second, "");
            assertEquals(404, agent.get("/v1/kv/lock").status());

            // Deletions free a lock, but do not end a lock-delay.
            String third = agent.session("{\"TTL\":\"60s\"}");
            for (String deletion : List.of("/v1/kv/held", "/v1/kv/?recurse", "/v1/kv/lock")) {
                assertEquals(
                        "true", agent.put("/v1/kv/held?acquire=" + third, "").text());
                assertEquals("true", agent.delete(deletion).text());
                assertEquals(
                        "false", agent.put("/v1/kv/lock?acquire=" + third, "").text());
            }
        }
    }
}
