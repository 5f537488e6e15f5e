package dev.rollcall.registry.core.register;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusWeights;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The steps of a warm-up at the agent that writes the record. Each takes 10 s. */
class WarmUpTest {
    private final ManualCluster cluster;
    private Agent agent;

    WarmUpTest(@TempDir Path directory) throws IOException {
        cluster = new ManualCluster(directory);
        agent = cluster.start("a");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ServiceDefinition.Builder web() {
        return ServiceDefinition.named("web")
                .id("w")
                .address("10.0.0.9")
                .port(80)
                .warmUp(ofSeconds(50));
    }

    private void register(ServiceDefinition.Builder definition) {
        agent.get(own -> own.services.registrar().register(definition.build(), false, ""));
        cluster.advance(ofSeconds(1));
    }

    /** Returns the current weight, and that after each further step. */
    private List<Integer> weights(int steps) {
        List<Integer> weights = new ArrayList<>(List.of(weight()));
        while (weights.size() <= steps) {
            cluster.advance(ofSeconds(10));
            weights.add(weight());
        }
        return weights;
    }

    private int weight() {
        var stored = cluster.stored("web", "w");
        return stored.isEndpoint() ? stored.effectiveWeight() : 0;
    }

    private void probesFind(Outcome outcome, int seconds) {
        cluster.probeResult = new CheckResult(outcome, "probed");
        cluster.advance(ofSeconds(seconds));
    }

    private void expireLeases() {
        cluster.store.leases().forEach(cluster.store::expire);
    }

    @Test
    void beginsWithTheTrafficAndAfterEachRecovery() {
        probesFind(Outcome.REFUSED, 0);
        register(web());
        assertEquals(List.of(0, 0, 0), weights(2));
        probesFind(Outcome.PASS, 2);
        long before = cluster.store.revision();
        assertEquals(List.of(10, 30, 50, 70, 90, 100, 100), weights(6));
        assertEquals(5, cluster.changesAfter(before).size());

        probesFind(Outcome.REFUSED, 3);
        probesFind(Outcome.PASS, 5);
        assertEquals(List.of(10, 30), weights(1));
    }

    @Test
    void scalesTheWeightInEffect() {
        register(web().attributes(all -> all.withWeights(new StatusWeights(1, 3))));
        probesFind(Outcome.WARN, 2);
        assertEquals(30, weight());
        probesFind(Outcome.PASS, 2);
        var origin = new InstanceOverride.Origin("", "", "a", cluster.now(), null);
        var set = new InstanceOverride(Map.of(InstanceOverride.Part.WEIGHT, origin), 1_000, List.of());
        agent.get(own -> own.services.modes().override("web", "w", new OverrideChange(set, Set.of(), "", "")));
        assertEquals(List.of(100, 300), weights(1));
    }

    @Test
    void drainPausesItAndALaterDefinitionDoesNotBeginIt() {
        register(web());
        assertEquals(List.of(10, 30), weights(1));
        agent.get(own -> own.services.modes().drain("web", ""));
        cluster.advance(ofSeconds(60));
        agent.get(own -> own.services.modes().undrain("web", ""));
        cluster.advance(ofSeconds(1));
        assertEquals(List.of(30, 50), weights(1));

        register(web().warmUp(Duration.ZERO));
        assertEquals(100, weight());
        register(web());
        assertEquals(100, weight());
    }

    @Test
    void continuesAfterEachKindOfRestart() throws IOException {
        ServiceDefinition web = web().build();
        agent = cluster.restart(agent, "a", Duration.ZERO, web);
        assertEquals(List.of(10, 30), weights(1));

        agent.get(own -> own.services.stop());
        agent = cluster.restart(agent, "a", ofSeconds(60), web);
        assertEquals(List.of(30, 50), weights(1));

        agent.pause();
        expireLeases();
        agent = cluster.restart(agent, "a", ofSeconds(60), web);
        assertEquals(List.of(50, 70), weights(1));

        agent.get(own -> own.services.handover().announceRestart());
        agent.get(own -> own.services.stop());
        agent = cluster.restart(agent, "a", ofSeconds(60), web);
        assertEquals(List.of(70, 90), weights(1));

        agent.pause();
        agent = cluster.start("a", web);
        assertEquals(List.of(90, 100), weights(1), "without its files");

        agent.pause();
        expireLeases();
        agent = cluster.restart(agent, "a", ofSeconds(60), web);
        assertEquals(100, weight());
    }

    @Test
    void ttlThatEndsWhileTheAgentIsStoppedIsNoFailure() throws IOException {
        register(web().check(CheckDefinition.of(new CheckAction.Ttl(ofSeconds(30)))
                .id("beat")
                .initialStatus(Status.PASSING)
                .build()));
        assertEquals(List.of(10, 30, 50), weights(2));
        assertEquals(50, weightAfterRestartAndReport(ofSeconds(5)));
        assertEquals(10, weightAfterRestartAndReport(ofSeconds(35)), "the service has missed another TTL");
    }

    private int weightAfterRestartAndReport(Duration delay) throws IOException {
        agent.pause();
        expireLeases();
        agent = cluster.restart(agent, "a", ofSeconds(60));
        cluster.advance(delay);
        assertEquals(0, weight());
        agent.get(own -> own.services.checks().report("web", "w", "beat", Status.PASSING, ""));
        cluster.advance(ofSeconds(2));
        return weight();
    }

    @Test
    void externalServiceContinuesWithAnotherDefinitionAndChecker() throws IOException {
        elect();
        registerExternal(web());
        assertEquals(List.of(10, 30), weights(1));
        registerExternal(web().tag("new"));
        assertEquals(List.of(30, 50), weights(1));
        agent.pause();
        agent = cluster.start("b");
        elect();
        cluster.advance(ofSeconds(1));
        assertEquals(List.of(50, 70, 90, 100), weights(3));
        registerExternal(web().address("10.0.0.8"));
        assertEquals(List.of(10, 30), weights(1));
    }

    private void elect() {
        cluster.store.put("elected", "");
        agent.checker.start(new KeyValue.Compare("elected", cluster.store.revision()));
    }

    private void registerExternal(ServiceDefinition.Builder definition) {
        var service = new ExternalService(definition.withoutPortCheck().build(), "rds", "", "");
        agent.get(own -> own.external.register("web", "w", earlier -> service, cluster.writer));
        cluster.advance(ofSeconds(1));
    }
}
