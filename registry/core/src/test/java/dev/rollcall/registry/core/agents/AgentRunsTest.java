package dev.rollcall.registry.core.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.NodeState;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The list of agents, the nodes and the metrics agree on which agents are alive. */
class AgentRunsTest {
    private final Vertx vertx = Vertx.vertx();
    private final ManualLoop clock = new ManualLoop(vertx, 1_000_000_000_000L);
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx, () -> clock::run);
    private final JsonArray members = new JsonArray();
    private final NodeList nodes = new NodeList(
            clock,
            store,
            new ServerList(() -> Future.succeededFuture(members), clock::nanoTime),
            () -> new Nodes.Host("self", "", Nodes.Agent.ALIVE, NodeState.NONE, 0),
            () -> false,
            1 << 20);

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    private static JsonObject record(AgentIdentity run) {
        return JsonObject.of(
                "id", run.id(), "started", Instant.ofEpochMilli(run.epoch()).toString(), "instances", 0);
    }

    private <T> T get(Future<T> read) {
        clock.advance(Duration.ofMillis(1));
        return Await.value(read);
    }

    private Map<String, Boolean> aliveNodes() {
        Map<String, Boolean> alive = new TreeMap<>();
        get(nodes.read()).byName().forEach((name, host) -> alive.put(name, host.agent() == Nodes.Agent.ALIVE));
        alive.remove("self");
        return alive;
    }

    private Map<String, Boolean> aliveAgents() {
        Map<String, Boolean> alive = new TreeMap<>();
        get(new AgentList(store, clock::currentTimeMillis, 1 << 20).read(null, false))
                .entries()
                .forEach(entry -> alive.put(entry.agent().id(), entry.alive()));
        return alive;
    }

    @Test
    void readersAgreeAfterRandomStartsHandoversCrashesAndStops() {
        SplittableRandom random = new SplittableRandom(Long.getLong("test.seed", 1));
        VanishedAgents metrics = new VanishedAgents(clock, store, 1 << 20);
        metrics.start();
        for (int step = 0; step < 300; step++) {
            AgentIdentity run = new AgentIdentity("a" + random.nextInt(4), 1 + random.nextInt(2));
            String key = AgentRecord.key("", run);
            switch (random.nextInt(4)) {
                case 0 -> {
                    store.put(key, record(run).encode());
                    store.put(key + AgentRecord.ALIVE, random.nextBoolean() ? AgentRecord.HANDED_OVER : "");
                }
                case 1 -> store.delete(key, key + AgentRecord.ALIVE);
                default -> store.delete(key + AgentRecord.ALIVE);
            }
            clock.advance(Duration.ofMinutes(7));

            Map<String, Boolean> agents = aliveAgents();
            assertEquals(agents, aliveNodes());
            assertEquals(Collections.frequency(agents.values(), true), metrics.alive());
            assertEquals(Collections.frequency(agents.values(), false), metrics.vanished());
        }
    }

    @Test
    void runThatIsNoLongerListedDoesNotFailTheNodeOfAMember() {
        AgentIdentity run = new AgentIdentity("voter", 1);
        store.put(
                AgentRecord.key("", run),
                record(run).put("vanished", Instant.EPOCH.toString()).encode());
        members.add(JsonObject.of("name", "voter", "peerUrls", JsonArray.of("http://10.0.0.1:2380"), "term", 1));

        assertEquals(Map.of(), aliveAgents());
        assertEquals(Map.of("voter", true), aliveNodes());
    }

    @Test
    void countsItsRealMemoryAfterChurn() {
        VanishedAgents agents = new VanishedAgents(clock, store, 1 << 20);
        agents.start();
        RetainedHeap heap = new RetainedHeap(agents, InMemoryKeyValue.class, ManualLoop.class);
        for (int i = 0; i < 3_000; i++) {
            AgentIdentity run = new AgentIdentity("a" + i, 1);
            String key = AgentRecord.key("", run);
            store.put(key, record(run).encode());
            store.put(key + AgentRecord.ALIVE, "");
            if (i % 3 != 0) {
                store.delete(key, key + AgentRecord.ALIVE);
            }
            clock.advance(Duration.ofMillis(1));
        }
        clock.advance(Duration.ofMinutes(1));
        assertEquals(1_000, agents.alive());
        heap.assertWithin(agents.heapBytes());
    }
}
