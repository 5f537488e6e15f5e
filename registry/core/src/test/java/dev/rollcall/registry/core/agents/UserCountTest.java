package dev.rollcall.registry.core.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceUsers;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UserCountTest {
    private final Vertx vertx = Vertx.vertx();
    private final ManualLoop clock = new ManualLoop(vertx, 1_000_000_000_000L);
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx, () -> clock::run);

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void electedAgentCountsTheUsersOfALargeClusterAfterEachChange() {
        new VanishedAgents(clock, store, Long.MAX_VALUE).start();
        IntStream.range(0, ServiceUsers.FEW).forEach(this::addAgent);
        clock.advance(Duration.ofMinutes(1));
        assertNull(store.get(ServiceUsers.KEY));

        IntStream.range(ServiceUsers.FEW, 1_000).forEach(this::addAgent);
        clock.advance(Duration.ofMinutes(1));
        ServiceUsers users = ServiceUsers.decode(Objects.requireNonNull(store.get(ServiceUsers.KEY)));
        assertEquals(1_000, users.of("login", 1_000));
        assertEquals(ServiceUsers.FEW, users.of("team-7", 1_000));
        assertEquals(5_000, users.of("team-7", 5_000), "the count lacks most agents");

        addAgent(1_000);
        long revision = store.revision();
        clock.advance(Duration.ofMinutes(1));
        int listings = store.listings();
        clock.advance(Duration.ofMinutes(10));
        assertEquals(revision, store.revision());
        assertEquals(listings, store.listings());
    }

    private void addAgent(int number) {
        AgentIdentity run = new AgentIdentity("agent-" + number, 1);
        JsonObject record = JsonObject.of("id", run.id(), "started", "2027-01-01T00:00:00Z", "instances", 0)
                .put("uses", JsonArray.of("login", "team-" + number / 10));
        store.put(AgentRecord.key("", run), record.encode());
        store.put(AgentRecord.key("", run) + AgentRecord.ALIVE, "");
    }
}
