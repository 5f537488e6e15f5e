package dev.rollcall.registry.core.register;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An instance that must get no traffic leaves the lists although the store refuses its status. */
class FullStoreTest {
    private final ManualCluster cluster;
    private final Agent owner;
    private final Agent reader;

    FullStoreTest(@TempDir Path directory) throws IOException {
        cluster = new ManualCluster(directory);
        owner = cluster.start("owner");
        reader = cluster.start("reader");
        for (int port = 1; port <= 3; port++) {
            ServiceDefinition web = web("w" + port, port);
            owner.get(agent -> agent.services.registrar().register(web, false, ""));
        }
        assertEquals(List.of("w1 passing", "w2 passing", "w3 passing"), listed());
        cluster.store.full(true);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ServiceDefinition web(String id, int port) {
        return ServiceDefinition.named("web").id(id).port(port).build();
    }

    private List<String> listed() {
        cluster.advance(ofSeconds(20));
        return reader.table.all().snapshot().service("web").instances().stream()
                .map(instance -> instance.id() + " " + instance.status().text())
                .toList();
    }

    @Test
    void deadInstancesLeaveWithoutSuspectsAndReturnWithTheSpace() {
        cluster.probeResult = new CheckResult(Outcome.REFUSED, "refused");
        assertEquals(List.of(), listed());
        assertEquals(List.of(), cluster.store.keys(InstanceRecord.ENDPOINTS));

        cluster.store.full(false);
        assertEquals(List.of("w1 critical", "w2 critical", "w3 critical"), listed());
    }

    @Test
    void drainSucceeds() {
        owner.get(agent -> agent.services.modes().drainAndWait(null, ""));
        assertEquals(List.of(), listed());
    }

    @Test
    void drainOfOneInstanceSucceeds() {
        InstanceOverride drain = InstanceOverride.drain(new InstanceOverride.Origin("", "", "", cluster.now(), null));
        owner.get(agent ->
                agent.requests.override("web", "w1", new OverrideChange(drain, Set.of(), "", ""), cluster.writer));
        assertEquals(List.of("w2 passing", "w3 passing"), listed());
    }

    @Test
    void orderlyStopLeavesNoSuspects() {
        owner.get(agent -> agent.services.stop());
        assertEquals(List.of(), listed());
    }

    @Test
    void instanceThatHasMovedLeavesItsOldAddress() {
        owner.get(agent -> agent.services.registrar().register(web("w1", 81), false, ""));
        assertEquals(List.of("w2 passing", "w3 passing"), listed());
    }

    @Test
    void expiredInstancesAreStillProtected() {
        cluster.store.leases().forEach(cluster.store::expire);
        assertEquals(List.of("w1 suspect", "w2 suspect", "w3 suspect"), listed());
    }
}
