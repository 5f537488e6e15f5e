package dev.rollcall.registry.core.history;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.election.RecorderElection.Delay;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.history.RecordingSession.Limits;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.OnDemand;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The events of links, of rules and of services that fail over. */
class SiteHistoryTest {
    private static final String RULE =
            "{\"split\":{},\"failover\":{\"to\":[\"west\"],\"returnAfterSeconds\":0},\"changed\":\"failover\"}";
    private static final String OPTIONS = "--to west --below 1 --return-after 0s";

    private final Vertx vertx = Vertx.vertx();
    private final EventLoop loop = new VertxEventLoop(vertx);
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final EndpointTable table = Tables.unprotected(vertx, store);

    @BeforeEach
    void startTable() {
        table.sites().configure("dc1", 64 << 20, new OnDemand(() -> false, false, Set.of(), null));
        table.start();
        Await.value(table.status().ready());
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void recordsEachPhaseOfALinkOnceAcrossRecorders() {
        History first = start();
        store.put(SiteDirectory.NAME_KEY, "east");
        store.put(SiteDirectory.NAME_KEY, "east");
        link(LinkState.Phase.CONNECTING, "");
        link(LinkState.Phase.UP, "");
        link(LinkState.Phase.LOST, "no route");
        awaitEvents(InstanceChange.SITES, 4);
        Await.value(first.stop());
        link(LinkState.Phase.LOST, "refused");
        link(LinkState.Phase.EXPIRED, "refused");
        store.delete(SiteDirectory.LINKS + "west");
        store.put(SiteDirectory.DEFAULTS_KEY, RULE);
        start();
        assertEquals(
                List.of(
                        "failover: the default rule is " + OPTIONS,
                        "site: the link to west is removed",
                        "site: the link to west is expired: refused",
                        "site: the link to west is lost: no route",
                        "site: the link to west is up",
                        "site: the link to west is added",
                        "site: this site is named east"),
                awaitEvents(InstanceChange.SITES, 7));
    }

    @Test
    void recordsAFailoverAndItsEndOnceAcrossRecorders() {
        History first = start();
        link(LinkState.Phase.UP, "");
        copy("web");
        store.put(ServiceRules.key("web"), RULE);
        awaitEvents("web", 2);
        Await.value(first.stop());
        start();
        copy("db");
        store.put(ServiceRules.key("db"), RULE);
        awaitEvents("db", 2);
        Records.put(store, "web", "local");
        awaitEvents("web", 4);
        store.put(ServiceRules.key("web"), "{\"split\":{},\"changed\":\"failover\"}");
        store.delete(ServiceRules.key("web"));
        store.put(ServiceRules.key("web"), RULE.replace("\"failover\"}", "\"split\"}"));
        assertEquals(
                List.of(
                        "split: the split has ended",
                        "failover: the rule is removed",
                        "failover: no longer fails over",
                        "registered: ",
                        "failover: fails over to west",
                        "failover: the rule is " + OPTIONS),
                awaitEvents("web", 6));
    }

    @Test
    void recordsTheRuleThatKeepsFailingInstances() {
        start();
        store.put(ServiceRules.key("web"), "{\"split\":{},\"protectBelow\":50,\"changed\":\"protect\"}");
        store.put(ServiceRules.key("web"), "{\"split\":{},\"changed\":\"protect\"}");
        store.delete(ServiceRules.key("web"));
        assertEquals(
                List.of("protect: the rule is removed", "protect: the rule is --below 50%"), awaitEvents("web", 2));
    }

    @Test
    void failoverBeyondTheLimitWaitsForRoom() {
        for (int i = 1; i < ActiveFailovers.MAX_KEYS; i++) {
            copy("s" + i);
            store.put(ActiveFailovers.PREFIX + "s" + i, "west");
        }
        copy("x");
        copy("y");
        link(LinkState.Phase.UP, "");
        store.put(SiteDirectory.DEFAULTS_KEY, RULE);
        Await.until("all fail over", () -> table.all().snapshot().withFailover().size() > ActiveFailovers.MAX_KEYS);
        start();
        awaitEvents("x", 1);
        assertEquals(List.of(), events("y"));
        Records.put(store, "x", "local");
        assertEquals(List.of("failover: fails over to west"), awaitEvents("y", 1));
    }

    @ParameterizedTest
    @CsvSource({
        "CONFIRMED, deregistered, passing",
        "SPLIT, deregistered, passing",
        "FAILOVER, changed, draining",
        "SITE, changed, draining",
        "PROTECT, changed, draining"
    })
    void storesAnEventAsItsTypeAndReadsItFromAFlag(EventType type, String storedType, String storedStatus) {
        HistoryEvent event = HistoryEvent.of(
                1, 2, false, new InstanceChange(3, "web", "", "", type, Status.PASSING, "", "why", "", "", ""));
        assertEquals(type.text(), event.encode().getString("event"));
        assertEquals(event, HistoryEvent.decode(event.encode()));
        assertEquals(
                event,
                HistoryEvent.decode(event.encode()
                        .put("event", storedType)
                        .put("status", storedStatus)
                        .put(type.text(), true)));
    }

    private History start() {
        AtomicLong begin = new AtomicLong(store.revision());
        History history =
                new History(loop, store, "a", new Delay(0, 5), new Limits(100, 60_000), () -> begin.getAndSet(0));
        ActiveFailovers failovers = new ActiveFailovers(new TimedStore(loop, store), table.all());
        history.whileRecorder(failovers::start, failovers::stop);
        history.start();
        return history;
    }

    private void link(LinkState.Phase phase, String problem) {
        store.put(
                SiteDirectory.LINKS + "west",
                new LinkState(phase, 0, problem, List.of()).encode().encode());
    }

    private void copy(String service) {
        ServiceInstance instance = ServiceInstance.builder(service, "w", new AgentIdentity("x", 1))
                .address("127.0.0.1", 80)
                .status(Status.PASSING)
                .build();
        store.put(SiteCopy.prefix("west") + service + "/w", SiteCopy.encode(instance));
    }

    private List<String> awaitEvents(String service, int count) {
        Await.until(service + " has " + count + " events", () -> events(service).size() >= count);
        return events(service);
    }

    private List<String> events(String service) {
        var query = new HistoryReader.Query(service, null, 0, Long.MAX_VALUE, Long.MAX_VALUE, 100);
        return Await.value(new HistoryReader(loop, store).read(query)).events().stream()
                .map(event ->
                        event.change().type().text() + ": " + event.change().reason())
                .toList();
    }
}
