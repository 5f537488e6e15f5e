package dev.rollcall.registry.core.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.agents.ExternalNode;
import dev.rollcall.registry.core.election.RecorderElection.Delay;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.history.RecordingSession.Limits;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The events for records that a client of the store deletes, with three voters that all see it. */
class DeletionsTest {
    private static final String SPLIT = "{\"split\":{\"v2\":10}}";
    private static final String SPLIT_DELETED = "web/: the rules were deleted from the store: split v2=10";

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final HistoryReader reader = new HistoryReader(new VertxEventLoop(vertx), store);

    @BeforeEach
    void startVoters() {
        for (String name : List.of("a", "b", "c")) {
            EventLoop loop = new VertxEventLoop(vertx);
            History history = new History(loop, store, name, new Delay(0, 50), new Limits(100, 60_000), () -> 0);
            history.start();
            new Deletions(new TimedStore(loop, store), () -> true, history::offer).start();
        }
        Records.put(store, "web", "w1");
        Await.until("the history has begun", () -> store.get(Position.KEY) != null);
        store.put(ServiceRules.key("web"), SPLIT);
        store.put(SiteDirectory.IN_USE_KEY, "true");
        store.put(SiteLink.DEFINITIONS + "west", "secret");
        store.put(SiteDirectory.LINKS + "west", "{}");
        store.put(ExternalNode.key("mainframe"), "{}");
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void thousandsOfDeletionsHideNoOtherKind() {
        for (int i = 0; i < 2_000; i++) {
            store.put(ExternalService.key("db", "i" + i), "{}");
        }
        store.delete(store.keys("rollcall").toArray(String[]::new));
        List<String> events = awaitEvents(Deletions.MAX_RECORDED + 4);
        assertEquals(Deletions.MAX_RECORDED + 4, events.size(), events::toString);
        assertTrue(events.stream().anyMatch(event -> event.contains("1950 more external services")), events::toString);
        List<String> others = List.of(
                SPLIT_DELETED,
                "db/i0: the definition was deleted from the store",
                "_sites/west: the link to west was deleted from the store",
                "_sites/mainframe: the external node was deleted from the store");
        assertTrue(events.containsAll(others), events::toString);
    }

    @Test
    void deletionsOfCommandsAreNoEvents() {
        store.delete(SiteLink.DEFINITIONS + "west", SiteDirectory.LINKS + "west");
        store.delete(ExternalNode.key("mainframe"));
        store.put(ServiceRules.key("db"), "{\"split\":{}}");
        store.delete(ServiceRules.key("db"));
        store.delete(ServiceRules.key("web"));
        awaitEvents(1);
        // The next period begins when all of the first one is reported.
        store.put(SiteLink.DEFINITIONS + "south", "secret");
        store.put(SiteDirectory.LINKS + "south", "{}");
        store.delete(SiteLink.DEFINITIONS + "south");
        assertEquals(
                List.of("_sites/south: the link to south was deleted from the store", SPLIT_DELETED), awaitEvents(2));
    }

    @Test
    void compactionLeavesTheNames() {
        synchronized (store) {
            store.delete(ServiceRules.key("web"));
            store.compact();
        }
        assertEquals(Set.of("web/: the rules were deleted from the store"), Set.copyOf(awaitEvents(1)));
    }

    private List<String> awaitEvents(int count) {
        Await.until(count + " deletions are recorded", () -> events().size() >= count);
        return events();
    }

    private List<String> events() {
        var query = new HistoryReader.Query(null, null, 0, Long.MAX_VALUE, Long.MAX_VALUE, 1_000);
        return Await.value(reader.read(query)).events().stream()
                .map(HistoryEvent::change)
                .filter(change -> change.reason().contains("deleted from the store"))
                .map(change -> change.service() + "/" + change.instance() + ": " + change.reason())
                .toList();
    }
}
