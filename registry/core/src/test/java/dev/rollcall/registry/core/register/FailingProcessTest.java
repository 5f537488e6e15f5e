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
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailingProcessTest {
    private static final String OPEN = "critical, port open";
    private static final String CLOSED = "critical";
    private static final CheckDefinition.Builder HTTP = CheckDefinition.of(CheckAction.parse("http://:80/health"));
    private static final CheckDefinition.Builder DATABASE = CheckDefinition.tcp("db:5432");

    private final ManualCluster cluster;
    private Agent agent;

    FailingProcessTest(@TempDir Path directory) throws IOException {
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
        return stored.status().text() + (stored.liveness().portOpen() ? ", port open" : "");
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
        assertEquals(OPEN, after(ofMillis(100)));
        assertEquals(CLOSED, after(ofSeconds(5)));
        probesFind(Outcome.FAIL, Outcome.PASS);
        assertEquals(OPEN, after(ofSeconds(2)), "its accept queue was only full");
    }

    @Test
    void proxyThatDropsTheCheckIsNoOpenPort() {
        register(web(80, HTTP));
        failWithOpenPort();
        probesFind(Outcome.DROPPED, Outcome.PASS);
        assertEquals(CLOSED, after(ofSeconds(2)));
        probesFind(Outcome.FAIL, Outcome.PASS);
        assertEquals(OPEN, after(ofSeconds(2)));
    }

    @Test
    void withoutACheckOfThePortOnlyTheRuleMakesAWholeConnection() {
        register(web(80, DATABASE));
        cluster.proxyAccepts = true;
        failWithOpenPort();
        protect();
        assertEquals(CLOSED, after(ofSeconds(13)));
        cluster.proxyAccepts = false;
        assertEquals(OPEN, after(ofSeconds(2)));
    }

    @Test
    void serverThatSpeaksFirstLeavesWhenItDiesBehindAProxy() {
        protect();
        register(web(80, DATABASE));
        cluster.speaksFirst = true;
        failWithOpenPort();
        cluster.proxyAccepts = true;
        assertEquals(CLOSED, after(ofSeconds(7)), "it has died while it was kept");
        assertEquals(CLOSED, after(ofSeconds(60)));

        cluster.proxyAccepts = false;
        failWithOpenPort();
        probesFind(Outcome.PASS, Outcome.PASS);
        assertEquals("passing", after(ofSeconds(5)));
        cluster.proxyAccepts = true;
        probesFind(Outcome.FAIL, Outcome.PASS);
        assertEquals(CLOSED, after(ofSeconds(7)), "its death has made the check fail");
    }

    @Test
    void serverThatSpeaksFirstIsKeptWithFewerFailedLoginsThanMysqlAllows() {
        protect();
        register(web(80, DATABASE));
        cluster.speaksFirst = true;
        failWithOpenPort();
        assertEquals(OPEN, after(Duration.ofHours(1)));
        assertEquals(10, cluster.failedLogins);

        for (int failure = 0; failure < 100; failure++) {
            recoverAndFail();
        }
        assertEquals(80, cluster.failedLogins);
        assertEquals(CLOSED, after(ofSeconds(1)), "nothing tells it from a proxy any more");
    }

    @Test
    void noNumberOfEarlierFailuresHidesADeathBehindAProxy() {
        protect();
        cluster.speaksFirst = true;
        for (int earlier = 1; earlier < 100; earlier += 7) {
            cluster.proxyAccepts = false;
            probesFind(Outcome.PASS, Outcome.PASS);
            register(web(earlier, DATABASE));
            for (int failure = 0; failure < earlier; failure++) {
                recoverAndFail();
            }
            cluster.proxyAccepts = true;
            assertEquals(CLOSED, after(ofSeconds(10)), "after failure " + earlier);
        }
    }

    private void recoverAndFail() {
        probesFind(Outcome.PASS, Outcome.PASS);
        assertEquals("passing", after(ofSeconds(5)));
        probesFind(Outcome.FAIL, Outcome.PASS);
        after(ofSeconds(7));
    }

    private void protect() {
        cluster.store.put(
                ServiceRules.key("web"),
                ServiceRules.NONE.withProtectBelow(50, "").encode().encode());
    }

    @Test
    void keptInstanceStaysAsWarmAsItIs() {
        protect();
        register(web(80, HTTP).toBuilder().warmUp(ofSeconds(100)).build());
        after(ofSeconds(20));
        assertEquals(30, listedWeight());

        failWithOpenPort();
        after(ofSeconds(60));
        assertEquals(30, listedWeight());
        probesFind(Outcome.PASS, Outcome.PASS);
        assertEquals("passing", after(ofSeconds(3)));
        assertEquals(30, listedWeight());

        cluster.store.delete(ServiceRules.key("web"));
        failWithOpenPort();
        probesFind(Outcome.PASS, Outcome.PASS);
        after(ofSeconds(3));
        assertEquals(10, listedWeight(), "it has had no traffic");
    }

    private int listedWeight() {
        return agent.get(own -> own.table.find("web")).view().endpoints().get(0).effectiveWeight();
    }

    @Test
    void recordNamesOnlyWhatItsOwnPortSpeaks() {
        Map<String, PortProtocol> speaks = Map.of(
                "http://:80/health", PortProtocol.HTTP,
                "grpc://10.0.0.9:80", PortProtocol.HTTP,
                "https://localhost:80/", PortProtocol.TLS,
                "tls://:80", PortProtocol.TLS,
                "tcp://:80", PortProtocol.NONE,
                "tcp://:9200", PortProtocol.NONE,
                "tls://:9200", PortProtocol.UNKNOWN,
                "http://:9200/cluster", PortProtocol.UNKNOWN,
                "http://db:80/", PortProtocol.UNKNOWN);
        speaks.forEach((check, protocol) -> {
            register(web(80, CheckDefinition.of(CheckAction.parse(check))));
            assertEquals(protocol, cluster.stored("web", "w").liveness().speaks(), check);
        });
        register(web(80, CheckDefinition.of(new CheckAction.Ttl(Duration.ofSeconds(10)))));
        assertEquals(PortProtocol.UNKNOWN, cluster.stored("web", "w").liveness().speaks());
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
    void crashAndNewPortEndItAndADrainInterruptsIt() {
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
        assertEquals(OPEN, after(ofSeconds(1)));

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
