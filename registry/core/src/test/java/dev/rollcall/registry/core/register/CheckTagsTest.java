package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckSummary;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An instance has the tag of a check only while that check passes. */
class CheckTagsTest {
    private static final String PRIMARY = "passing [pg, primary]";
    private static final String STANDBY = "passing [pg]";

    private final ManualCluster cluster;
    private final Agent reader;
    private Agent owner;

    CheckTagsTest(@TempDir Path directory) throws IOException {
        cluster = new ManualCluster(directory);
        owner = cluster.start("owner");
        reader = cluster.start("reader");
        register(db("d1").check(role().build()));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ServiceDefinition.Builder db(String id) {
        return ServiceDefinition.named("db")
                .id(id)
                .address(id)
                .port("sql", 5432)
                .tag("pg");
    }

    private static CheckDefinition.Builder role() {
        return CheckDefinition.of(CheckAction.Http.get("http://127.0.0.1:8008/primary"))
                .tag("primary");
    }

    private void register(ServiceDefinition.Builder service) {
        owner.get(agent -> agent.services.registrar().register(service.build(), false, ""));
        cluster.advance(ofSeconds(1));
    }

    /** Returns the instances after one more probe. */
    private String after(Outcome outcome) {
        cluster.tagOutcome = outcome;
        cluster.advance(ofSeconds(2).plusMillis(200));
        return reader.table.all().snapshot().service("db").instances().stream()
                .map(one -> one.status().text() + " " + one.tags())
                .collect(Collectors.joining("; "));
    }

    @Test
    void eachResultDecidesTheTagAndNothingElse() {
        InstanceDetails details = cluster.stored("db", "d1").details();
        assertEquals(
                List.of(new CheckSummary("service:d1", "d1:5432", "tcp", Status.PASSING, "connected")),
                details.checks());
        for (Outcome failure : List.of(Outcome.FAIL, Outcome.REFUSED, Outcome.WARN)) {
            assertEquals(PRIMARY, after(Outcome.PASS));
            assertEquals(STANDBY, after(failure));
        }
        long revision = cluster.store.revision();
        cluster.advance(ofMinutes(2));
        assertEquals(List.of(), cluster.changesAfter(revision));
        assertEquals(details, cluster.stored("db", "d1").details());
    }

    @Test
    void newOrChangedCheckHasToPassFirst() {
        cluster.tagOutcome = Outcome.INCONCLUSIVE;
        register(db("d1").check(role().tag("sync").build()).check(role().build()));
        assertEquals(PRIMARY, after(Outcome.INCONCLUSIVE));
        register(db("d1").check(CheckDefinition.tcp("d1:1").tag("primary").build()));
        assertEquals(STANDBY, after(Outcome.INCONCLUSIVE));
    }

    @Test
    void allChecksOfATagHaveToPass() {
        register(db("d1").check(role().build())
                .check(CheckDefinition.of(new CheckAction.Ttl(ofSeconds(4)))
                        .tag("primary")
                        .build()));
        assertEquals(STANDBY, after(Outcome.PASS));
        owner.get(agent -> agent.services.checks().report("db", "d1", "service:d1:tag:2", Status.PASSING, ""));
        assertEquals(PRIMARY, after(Outcome.PASS));
        assertEquals(STANDBY, after(Outcome.PASS));
    }

    @Test
    void restartAndHandoverKeepTheTagUntilTheFirstResult() throws IOException {
        cluster.tagOutcome = Outcome.INCONCLUSIVE;
        owner = cluster.restart(owner, "owner", ofSeconds(1));
        assertEquals(PRIMARY, after(Outcome.INCONCLUSIVE));
        owner.get(agent -> agent.services.handover().announce(ofSeconds(60)));
        owner.get(agent -> agent.services.stop());
        owner = cluster.restart(owner, "owner", ofSeconds(1));
        assertEquals(PRIMARY, after(Outcome.INCONCLUSIVE));
        assertEquals(STANDBY, after(Outcome.FAIL));
    }

    @Test
    void successorOfADeregisteredInstanceDoesNotTakeTheTagOfItsRecord() {
        register(db("d2"));
        cluster.store.down(true);
        after(Outcome.FAIL);
        cluster.tagOutcome = Outcome.INCONCLUSIVE;
        owner.services.registrar().deregister("db", "d1", "");
        register(db("d1").check(role().build()));
        cluster.advance(ofSeconds(11));
        cluster.store.down(false);
        cluster.advance(ofSeconds(10));
        assertEquals(List.of("pg"), cluster.stored("db", "d1").tags());
    }

    @Test
    void lostTagDoesNotWaitForOtherChecksAfterARestart() throws IOException {
        cluster.probeResult = new CheckResult(Outcome.INCONCLUSIVE, "slow");
        owner = cluster.restart(owner, "owner", ofSeconds(1));
        assertEquals("starting [pg]", after(Outcome.FAIL));
    }

    @Test
    void overridesAndWriteBacksNeitherSetNorRemoveIt() {
        owner.get(agent ->
                agent.services.registrar().register(db("d1").tag("primary").build(), true, ""));
        assertEquals(STANDBY, after(Outcome.FAIL));
        override(List.of("blue", "Primary"));
        assertEquals("passing [blue]", after(Outcome.FAIL));
        override(List.of());
        assertEquals("passing [primary]", after(Outcome.PASS));
        override(IntStream.range(0, 1_024).mapToObj(String::valueOf).toList());
        assertEquals(PRIMARY, after(Outcome.PASS));
    }

    private void override(List<String> tags) {
        InstanceOverride.Origin origin = new InstanceOverride.Origin("", "", "", cluster.now(), null);
        InstanceOverride set = new InstanceOverride(Map.of(InstanceOverride.Part.TAGS, origin), 0, tags);
        reader.get(agent ->
                agent.requests.override("db", "d1", new OverrideChange(set, Set.of(), "", ""), cluster.writer));
    }

    @Test
    void recordWithALostTagLeavesAFullStore() {
        cluster.store.full(true);
        assertEquals("", after(Outcome.FAIL));
        cluster.store.full(false);
        cluster.advance(ofSeconds(10));
        assertEquals(STANDBY, after(Outcome.FAIL));
    }

    @Test
    void suspectsLackIt() {
        register(db("d2").check(role().build()));
        register(db("d3"));
        owner.pause();
        cluster.store.leases().forEach(cluster.store::expire);
        assertEquals("suspect [pg]; suspect [pg]; suspect [pg]", after(Outcome.PASS));
    }

    @Test
    void externalInstanceHasItOnlyWhileItIsChecked() {
        owner.get(agent -> agent.services.registrar().deregister("db", "d1", ""));
        ExternalService service = new ExternalService(
                db("x").withoutPortCheck().check(role().build()).build(), "rds", "", "");
        reader.get(agent -> agent.external.register("db", "x", earlier -> service, cluster.writer));
        assertEquals(STANDBY, after(Outcome.PASS));
        owner.checker.start(new KeyValue.Compare("absent", 0));
        assertEquals(PRIMARY, after(Outcome.PASS));
        owner.pause();
        reader.checker.start(new KeyValue.Compare("absent", 0));
        assertEquals(PRIMARY, after(Outcome.INCONCLUSIVE));
        assertEquals(
                List.of("pg", "primary"),
                service.instanceAfter(cluster.stored("db", "x")).tags());
        cluster.store.put(service.key(), "{}");
        assertEquals(STANDBY, after(Outcome.PASS));
    }
}
