package dev.rollcall.agent.adapters.consul.http.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import io.vertx.ext.consul.BlockingQueryOptions;
import io.vertx.ext.consul.ConsulClient;
import io.vertx.ext.consul.ConsulClientOptions;
import io.vertx.ext.consul.KeyValue;
import io.vertx.ext.consul.KeyValueOptions;
import io.vertx.ext.consul.Session;
import io.vertx.ext.consul.SessionBehavior;
import io.vertx.ext.consul.SessionOptions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Uses the API with the Consul client of Vert.x. */
class VertxConsulClientTest {
    private final KvFixture agent = new KvFixture();
    private final ConsulClient client = ConsulClient.create(
            agent.vertx, new ConsulClientOptions().setHost("127.0.0.1").setPort(agent.server.actualPort()));

    @AfterEach
    void close() {
        client.close();
        agent.close();
    }

    @Test
    void readsAndWritesKeys() {
        assertTrue(Await.value(client.putValueWithOptions("app/a", "1", new KeyValueOptions().setFlags(7))));
        assertTrue(Await.value(client.putValue("app/b", "é")));
        KeyValue first = Await.value(client.getValue("app/a"));
        assertEquals("1", first.getValue());
        assertEquals(7, first.getFlags());
        assertEquals("é", Await.value(client.getValues("app/")).getList().get(1).getValue());
        assertEquals(List.of("app/a", "app/b"), Await.value(client.getKeys("app/")));
        assertFalse(Await.value(client.getValue("none")).isPresent());
        KeyValueOptions unchanged = new KeyValueOptions().setCasIndex(first.getModifyIndex());
        assertTrue(Await.value(client.putValueWithOptions("app/a", "2", unchanged)));
        assertFalse(Await.value(client.putValueWithOptions("app/a", "3", unchanged)));
        Await.value(client.deleteValues("app/"));
        assertFalse(Await.value(client.getValues("app/")).isPresent());
    }

    @Test
    void locksAKeyWithASession() {
        String id = Await.value(client.createSessionWithOptions(new SessionOptions()
                .setName("leader")
                .setTtl(10)
                .setLockDelay(1)
                .setBehavior(SessionBehavior.DELETE)));
        Session session = Await.value(client.infoSession(id));
        assertEquals(id, session.getId());
        assertEquals(KvFixture.NODE, session.getNode());
        assertEquals(id, Await.value(client.renewSession(id)).getId());
        assertTrue(
                Await.value(client.putValueWithOptions("leader", "me", new KeyValueOptions().setAcquireSession(id))));
        KeyValue held = Await.value(client.getValue("leader"));
        assertEquals(id, held.getSession());
        Future<KeyValue> change = client.getValueWithOptions(
                "leader",
                new BlockingQueryOptions()
                        .setWait("60s")
                        .setIndex(Await.value(client.getValues("leader")).getIndex()));
        Await.until("a waiting query", () -> agent.blockingQueries.waiting() == 1);
        Await.value(client.destroySession(id));
        assertFalse(Await.value(change).isPresent());
        assertTrue(Await.value(client.listSessions()).getList().isEmpty());
    }
}
