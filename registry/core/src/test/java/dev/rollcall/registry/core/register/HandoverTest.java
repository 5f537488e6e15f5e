package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An orderly restart after the announcement of a handover. */
class HandoverTest {
    private static final String KEY = "rollcall/instances/web/w";
    private static final ServiceDefinition WEB =
            ServiceDefinition.named("web").id("w").port(80).build();
    private static final CheckDefinition.Builder HEARTBEAT =
            CheckDefinition.of(new CheckAction.Ttl(ofSeconds(10))).id("beat").initialStatus(Status.PASSING);

    private final ManualCluster cluster;
    private Agent agent;
    private long announcedRevision;

    HandoverTest(@TempDir Path directory) throws IOException {
        cluster = new ManualCluster(directory);
        agent = cluster.start("a", WEB);
        agent.presence.start();
        cluster.advance(ofSeconds(1));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private void announce() {
        agent.get(own -> own.services.handover().announce(ofSeconds(60)));
        announcedRevision = cluster.store.revision();
    }

    /** Stops the agent, and lets all leases expire but that of the handover. */
    private void stop() {
        agent.get(own -> Future.join(own.presence.stop(), own.services.stop()));
        cluster.store.leases().stream()
                .filter(lease -> cluster.store.ttl(lease) != 60)
                .forEach(cluster.store::expire);
    }

    private void start(ServiceDefinition... configured) throws IOException {
        agent = cluster.restart(agent, "a", ofSeconds(30), configured);
    }

    /** Returns the statuses that a record has had since the announcement. */
    private List<String> statuses(String key) {
        return cluster.store.commits().stream()
                .filter(commit -> commit.revision() > announcedRevision)
                .flatMap(commit -> commit.changes().stream())
                .filter(change -> change.pair().key().equals(key))
                .map(change -> change.deleted()
                        ? "deleted"
                        : new JsonObject(change.pair().value()).getString("status"))
                .distinct()
                .toList();
    }

    private long lease() {
        return Objects.requireNonNull(cluster.store.pair(KEY)).lease();
    }

    @Test
    void nextStartTakesOverWithoutAGapAndItsOwnStopDrains() throws IOException {
        announce();
        stop();
        assertEquals(2, cluster.store.keys(AgentRecord.PREFIX).size(), "the agent has not vanished");
        start(WEB);
        assertEquals(List.of("passing"), statuses(KEY));
        assertEquals(List.of(lease()), cluster.store.leases());
        assertEquals(ServiceDefinition.DEFAULT_TTL_SECONDS, cluster.store.ttl(lease()));

        stop();
        assertEquals(List.of("passing", "draining", "deleted"), statuses(KEY));
    }

    @Test
    void withoutAStartAllKeysEndWithALeaseThatIsNeverRenewed() {
        announce();
        stop();
        cluster.advance(ofMinutes(2));
        assertEquals(0, cluster.store.renewals(lease()));
        cluster.store.expire(lease());
        assertEquals(List.of("passing", "deleted"), statuses(KEY));
        assertEquals(List.of(), cluster.store.keys(InstanceRecord.ENDPOINTS));
    }

    @Test
    void instancesThatExpireAtTheEndOfTheTimeAreNoSuspects() throws IOException {
        for (int port = 1; port <= 3; port++) {
            ServiceDefinition more =
                    ServiceDefinition.named("web").id("w" + port).port(port).build();
            agent.get(own -> own.services.registrar().register(more, false, ""));
        }
        Agent watching = cluster.start("watching");
        announce();
        stop();
        Agent listing = cluster.start("listing");
        cluster.store.expire(lease());
        cluster.advance(ofSeconds(1));
        assertEquals(List.of(), watching.table.all().snapshot().service("web").instances());
        assertEquals(List.of(), listing.table.all().snapshot().service("web").instances());
    }

    @Test
    void restartKeepsTheTimeOfAnAnnouncement() {
        announce();
        agent.get(own -> own.services.handover().announceRestart());
        stop();
        assertEquals(60, cluster.store.ttl(lease()));
    }

    @Test
    void restartOutlastsAShortFailureOfTheStore() {
        cluster.store.down(true);
        agent.loop.after(1_000, () -> cluster.store.down(false));
        agent.get(own -> own.services.handover().announceRestart());
        agent.get(own -> own.services.stop());
        assertEquals(180, cluster.store.ttl(lease()));
    }

    @Test
    void restartDrainsNothingIfTheStoreGrantsNoLease() throws IOException {
        announcedRevision = cluster.store.revision();
        cluster.store.down(true);
        agent.get(own -> own.services.handover().announceRestart());
        cluster.store.down(false);
        agent.get(own -> Future.join(own.presence.stop(), own.services.stop()));
        assertEquals(List.of(), cluster.changesAfter(announcedRevision));

        start(WEB);
        assertEquals(List.of("passing"), statuses(KEY));
    }

    @Test
    void stopAfterTheTimeDrains() {
        announce();
        cluster.advance(ofSeconds(61));
        stop();
        assertEquals(List.of("draining", "deleted"), statuses(KEY));
    }

    @Test
    void stopAfterACancellationDrains() {
        announce();
        agent.get(own -> own.services.handover().cancel());
        stop();
        assertEquals(List.of("draining", "deleted"), statuses(KEY));
    }

    @Test
    void ttlChecksOfInstanceAndNodeGetAWholeTtlAfterThePauseAndASlowStart() throws IOException {
        cluster.recovery = ofSeconds(15);
        ServiceDefinition app = ServiceDefinition.named("app")
                .id("a")
                .port(81)
                .check(HEARTBEAT.build())
                .build();
        agent.get(own -> own.services.registrar().register(app, false, ""));
        agent.get(own -> own.services.node().addCheck(HEARTBEAT.build()));
        agent.get(own -> own.services
                .node()
                .addCheck(CheckDefinition.tcp("db:1").id("db").build()));
        announce();
        stop();
        start(WEB);
        cluster.advance(ofSeconds(8));
        assertEquals(List.of("passing"), statuses("rollcall/instances/app/a"));
        cluster.advance(ofSeconds(2));
        assertEquals(List.of("passing", "critical"), statuses("rollcall/instances/app/a"));
    }

    @Test
    void probesContinueWithTheirStatusAlsoWithoutADataDirectory() throws IOException {
        announce();
        stop();
        cluster.probeResult = new CheckResult(Outcome.FAIL, "timeout");
        agent = cluster.start("a", WEB);
        assertEquals(List.of("passing"), statuses(KEY));
        cluster.advance(ofMinutes(1));
        assertEquals(List.of("passing", "critical"), statuses(KEY));

        announce();
        stop();
        start(WEB);
        assertEquals(List.of("critical"), statuses(KEY));
    }

    @Test
    void probesThatFailBeforeTheStoreRespondsCount() throws IOException {
        announce();
        stop();
        announcedRevision = cluster.store.revision();
        cluster.probeResult = new CheckResult(Outcome.FAIL, "timeout");
        cluster.store.down(true);
        start(WEB);
        cluster.advance(ofSeconds(15));
        cluster.store.down(false);
        cluster.advance(ofSeconds(10));
        assertEquals(List.of("critical"), statuses(KEY));
    }

    @Test
    void instanceThatTheNextStartLacksIsDeleted() throws IOException {
        announce();
        stop();
        start();
        assertEquals(List.of("passing", "deleted"), statuses(KEY));
    }

    @Test
    void lastingDrainStaysAndADrainUntilTheRestartEnds() throws IOException {
        agent.get(own -> own.services.modes().drainUntilRestart(null, true, ""));
        announce();
        stop();
        start(WEB);
        assertEquals(List.of("draining", "passing"), statuses(KEY));

        agent.get(own -> own.services.modes().drain(null, ""));
        agent.get(own -> own.services.modes().drainUntilRestart(null, false, ""));
        announce();
        stop();
        start(WEB);
        assertEquals(List.of("draining"), statuses(KEY));
    }

    @Test
    void announcementFailsIfTheStoreCouldNotKeepTheInstances() {
        cluster.store.full(true);
        Throwable refusal = agent.call(own -> own.services.handover().announce(ofSeconds(60)))
                .cause();
        assertTrue(String.valueOf(refusal).contains("database space exceeded"), String.valueOf(refusal));
    }
}
