package dev.rollcall.registry.core.register;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An agent with the datacenter staging. */
class SiteGuardTest {
    private static final Duration WHILE = Duration.ofSeconds(20);
    private static final String PREFIX = "rollcall/instances/web/";
    private final ManualCluster cluster;

    SiteGuardTest(@TempDir Path directory) {
        cluster = new ManualCluster(directory);
        cluster.datacenter = "staging";
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ServiceDefinition web(String id) {
        return ServiceDefinition.named("web").id(id).port(80).build();
    }

    private long name(String site) {
        cluster.store.put(SiteDirectory.NAME_KEY, site);
        long revision = cluster.store.revision();
        cluster.advance(WHILE);
        return revision;
    }

    private List<String> statusesAfter(long revision, String id) {
        return cluster.store.commits().stream()
                .filter(commit -> commit.revision() > revision)
                .flatMap(commit -> commit.changes().stream())
                .filter(change -> change.pair().key().equals(PREFIX + id))
                .map(change -> change.deleted()
                        ? "deleted"
                        : new JsonObject(change.pair().value()).getString("status"))
                .toList();
    }

    @Test
    void onlyTheFirstVoterNamesTheCluster() throws IOException {
        Agent first = cluster.start("a");
        cluster.datacenter = "prod";
        Agent second = cluster.start("b");
        cluster.advance(WHILE);
        first.services.site().nameCluster(cluster.store);
        second.services.site().nameCluster(cluster.store);
        cluster.advance(WHILE);

        assertEquals("staging", second.table.directory().name());
        assertNull(first.services.site().refusal());
        assertNotNull(second.services.site().refusal());
    }

    @Test
    void writesNothingAfterStartingDuringAnOutage() throws IOException {
        long named = name("prod");
        cluster.store.down(true);
        Agent agent = cluster.start("a", web("a"));
        agent.get(own -> own.services.registrar().register(web("b"), false, ""));
        cluster.store.down(false);
        cluster.advance(WHILE);
        assertEquals(
                2,
                agent.get(own -> own.services.instances().list()).stream()
                        .filter(one -> String.valueOf(one.refusal()).contains("is the site prod"))
                        .count());
        assertInstanceOf(
                RegistrationRefusedException.class,
                agent.call(own -> own.services.registrar().register(web("c"), false, ""))
                        .cause());
        agent.get(own -> own.services.modes().drain(null, ""));
        agent.get(own -> own.services.stop());
        assertEquals(List.of(), cluster.changesAfter(named));
    }

    @Test
    void instancesDrainAndReturnAfterRestartAndRenaming() throws IOException {
        Agent agent = cluster.start("a", web("a"), web("b"));
        agent.get(own -> own.services.registrar().register(web("c"), false, ""));
        cluster.advance(WHILE);
        long named = name("prod");
        assertEquals(List.of(), agent.table.all().snapshot().service("web").instances());
        agent = cluster.restart(agent, "a", WHILE, web("a"), web("b"));
        for (String id : List.of("a", "b", "c")) {
            assertEquals(List.of("draining", "deleted"), statusesAfter(named, id));
        }
        name("staging");
        assertEquals(3, agent.table.all().snapshot().service("web").endpoints().size());
        assertNull(agent.services.site().refusal());
        agent.get(own -> own.services.instances().list()).forEach(one -> assertNull(one.refusal()));
    }

    @Test
    void leavesTheInstanceOfNamesakeWithoutTheFlagAlone() throws IOException {
        name("prod");
        cluster.datacenter = "";
        cluster.start("a", web("a"));
        long registered = cluster.store.revision();
        cluster.datacenter = "staging";
        cluster.start("a", web("a"));
        cluster.advance(WHILE);
        assertEquals(Status.PASSING, cluster.stored("web", "a").status());
        assertEquals(List.of(), cluster.changesAfter(registered));
    }

    @Test
    void drainsWhatItWasHanded() throws IOException {
        Agent agent = cluster.start("a", web("a"));
        agent.get(own -> own.services.handover().announce(Duration.ofHours(1)));
        agent.get(own -> own.services.stop());
        name("prod");
        assertTrue(cluster.stored("web", "a").isEndpoint());
        cluster.restart(agent, "a", WHILE, web("a"));
        assertEquals(Status.DRAINING, cluster.stored("web", "a").status());
    }

    @Test
    void leavesFullStore() throws IOException {
        cluster.start("a", web("a"));
        cluster.store.put(SiteDirectory.NAME_KEY, "prod");
        cluster.store.full(true);
        cluster.advance(WHILE);
        assertEquals(List.of(), cluster.store.keys(PREFIX));
    }
}
