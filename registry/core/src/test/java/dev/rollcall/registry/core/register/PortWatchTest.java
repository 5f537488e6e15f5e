package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Failure;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortWatchTest {
    private static final String OPEN = "critical, port open";
    private static final String CLOSED = "critical";
    private static final CheckDefinition.Builder HTTP = CheckDefinition.of(CheckAction.parse("http://:80/health"));
    private static final CheckDefinition.Builder DATABASE = CheckDefinition.tcp("db:5432");

    private final ManualCluster cluster;
    private Agent agent;

    PortWatchTest(@TempDir Path directory) throws IOException {
        cluster = new ManualCluster(directory);
        agent = cluster.start("a");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ServiceDefinition web(int port, CheckDefinition.Builder check) {
        return ServiceDefinition.named("web")
                .id("w")
                .address("10.0.0.9")
                .port(port)
                .check(check.build())
                .withoutPortCheck()
                .build();
    }

    private void register(ServiceDefinition definition) {
        agent.get(own -> own.services.registrar().register(definition, false, ""));
        cluster.advance(ofSeconds(1));
    }

    private void probesFind(Outcome ofCheck, Outcome ofPort) {
        cluster.probeResult = new CheckResult(ofCheck, "probed");
        cluster.portProbe = () -> Future.succeededFuture(new CheckResult(ofPort, "probed"));
    }

    private String after(Duration time) {
        cluster.advance(time);
        ServiceInstance stored = cluster.stored("web", "w");
        return stored.status().text() + (stored.details().failure() == Failure.PORT_OPEN ? ", port open" : "");
    }

    private void failWithOpenPort() {
        probesFind(Outcome.PASS, Outcome.PASS);
        assertEquals("passing", after(ofSeconds(5)));
        probesFind(Outcome.FAIL, Outcome.PASS);
        assertEquals(OPEN, after(ofSeconds(7)));
    }

    @Test
    void failedRequestMarksTheSameWriteAndThreeSilentProbesEndIt() {
        register(web(80, HTTP));
        Promise<CheckResult> slow = Promise.promise();
        probesFind(Outcome.FAIL, Outcome.FAIL);
        cluster.portProbe = slow::future;
        long before = cluster.store.revision();
        assertEquals(OPEN, after(ofSeconds(7)));
        assertEquals(1, cluster.changesAfter(before).size());

        probesFind(Outcome.FAIL, Outcome.FAIL);
        slow.complete(new CheckResult(Outcome.FAIL, "timeout"));
        assertEquals(OPEN, after(ofSeconds(3)));
        assertEquals(CLOSED, after(ofSeconds(2)));
    }

    @Test
    void otherFailureWaitsForOneProbe() {
        register(web(80, DATABASE));
        probesFind(Outcome.REFUSED, Outcome.PASS);
        cluster.portProbe = () ->
                Future.future(late -> agent.loop.after(10, () -> late.complete(new CheckResult(Outcome.PASS, ""))));
        long before = cluster.store.revision();
        assertEquals(OPEN, after(ofSeconds(5)));
        assertEquals(1, cluster.changesAfter(before).size());
    }

    @Test
    void slowProbeDoesNotHoldTheWriteBack() {
        register(web(80, DATABASE));
        Promise<CheckResult> slow = Promise.promise();
        probesFind(Outcome.REFUSED, Outcome.PASS);
        cluster.portProbe = slow::future;
        assertEquals(CLOSED, after(ofSeconds(2)));
        slow.complete(new CheckResult(Outcome.PASS, ""));
        assertEquals(OPEN, after(ofMillis(100)));
    }

    @Test
    void refusalEndsItUntilTheNextPass() {
        register(web(80, HTTP));
        failWithOpenPort();
        probesFind(Outcome.FAIL, Outcome.REFUSED);
        assertEquals(CLOSED, after(ofSeconds(2)));
        probesFind(Outcome.FAIL, Outcome.PASS);
        assertEquals(CLOSED, after(ofSeconds(10)));

        failWithOpenPort();
        probesFind(Outcome.REFUSED, Outcome.PASS);
        assertEquals(CLOSED, after(ofSeconds(2)), "the check has found the port closed");
    }

    @Test
    void refusalBelowTheThresholdCountsToo() {
        register(web(80, HTTP.build().toBuilder().refusedIsCritical(false)));
        probesFind(Outcome.REFUSED, Outcome.PASS);
        assertEquals("passing", after(ofSeconds(2)));
        probesFind(Outcome.FAIL, Outcome.PASS);
        assertEquals(CLOSED, after(ofSeconds(10)));
    }

    @Test
    void crashDrainAndNewPortEndIt() {
        register(web(80, DATABASE));
        failWithOpenPort();
        agent.get(own -> {
            own.loop.run(
                    () -> own.services.registrations().all().get(0).checks().crash());
            return Future.succeededFuture(true);
        });
        assertEquals(CLOSED, after(ofSeconds(5)));

        failWithOpenPort();
        agent.get(own -> own.services.modes().setAgentMaintenance(true, "", ""));
        assertEquals("draining", after(ofSeconds(1)));
        agent.get(own -> own.services.modes().setAgentMaintenance(false, "", ""));
        assertEquals(CLOSED, after(ofSeconds(5)));

        failWithOpenPort();
        register(web(81, DATABASE));
        assertEquals(CLOSED, after(ofSeconds(5)));
    }

    @Test
    void needsAPassAndAPort() {
        probesFind(Outcome.FAIL, Outcome.PASS);
        register(web(80, HTTP));
        assertEquals(CLOSED, after(ofSeconds(65)));

        agent.get(own -> own.services.registrar().deregister("web", "w", ""));
        register(web(80, HTTP.build().toBuilder().initialStatus(Status.PASSING)));
        assertEquals(CLOSED, after(ofSeconds(10)));

        register(web(0, HTTP));
        probesFind(Outcome.PASS, Outcome.PASS);
        assertEquals("passing", after(ofSeconds(5)));
        probesFind(Outcome.FAIL, Outcome.PASS);
        assertEquals(CLOSED, after(ofSeconds(10)));
    }

    @Test
    void outlastsAKillAndAHandover() throws IOException {
        agent = cluster.restart(agent, "a", Duration.ZERO, web(80, HTTP));
        failWithOpenPort();
        agent = cluster.restart(agent, "a", ofSeconds(2), web(80, HTTP));
        assertEquals(OPEN, after(ofSeconds(15)));

        agent.get(own -> own.services.handover().announceRestart());
        agent.get(own -> own.services.stop());
        assertEquals(OPEN, after(ofSeconds(1)));
        agent = cluster.restart(agent, "a", ofSeconds(20), web(80, HTTP));
        assertEquals(OPEN, after(ofSeconds(15)));
        probesFind(Outcome.FAIL, Outcome.REFUSED);
        assertEquals(CLOSED, after(ofSeconds(2)));
    }

    @Test
    void externalServiceKeepsItUntilItsNodeIsInMaintenance() throws IOException {
        elect();
        registerExternal(NodeState.NONE);
        failWithOpenPort();
        agent.pause();
        agent = cluster.start("b");
        elect();
        assertEquals(OPEN, after(ofSeconds(10)));

        var maintenance = new NodeState.Check(NodeState.MAINTENANCE, "", "", Status.CRITICAL, "", "");
        registerExternal(NodeState.NONE.withChecks(List.of(maintenance)));
        assertEquals(CLOSED, after(ofSeconds(1)));
    }

    private void elect() {
        cluster.store.put("elected", "");
        agent.checker.start(new KeyValue.Compare("elected", cluster.store.revision()));
    }

    private void registerExternal(NodeState node) {
        var service = new ExternalService(web(80, DATABASE), "rds", "", "", node);
        agent.get(own -> own.external.register("web", "w", earlier -> service, cluster.writer));
    }
}
