package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessCrashTest {
    private static final CheckDefinition.Builder HEARTBEAT = CheckDefinition.of(
                    new CheckAction.Ttl(ofSeconds(10), true))
            .id("beat")
            .deregisterAfter(ofSeconds(60))
            .initialStatus(Status.PASSING);

    private final ManualCluster cluster;
    private final Agent agent;
    private int disconnects;

    ProcessCrashTest(@TempDir Path directory) throws IOException {
        cluster = new ManualCluster(directory);
        agent = cluster.start("a");
        register(web(80).check(HEARTBEAT.build()));
        probesFind(Outcome.REFUSED);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ServiceDefinition.Builder web(int port) {
        return ServiceDefinition.named("web").id("w").port(port);
    }

    private void register(ServiceDefinition.Builder definition) {
        agent.get(own -> own.services.registrar().register(definition.build(), false, ""));
    }

    private void probesFind(Outcome outcome) {
        cluster.probeResult = new CheckResult(outcome, "probed");
    }

    private Future<Runnable> tryConnect() {
        return agent.call(own -> own.services.checks().connect("web", "w", () -> disconnects++));
    }

    /** Connects while the port accepts connections. */
    private Runnable connect() {
        CheckResult later = cluster.probeResult;
        probesFind(Outcome.PASS);
        Runnable closed = Await.value(tryConnect());
        cluster.advance(ofMillis(100));
        cluster.probeResult = later;
        return closed;
    }

    private Status statusAfter(Duration time) {
        cluster.advance(time);
        return cluster.stored("web", "w").status();
    }

    private String reason() {
        return cluster.stored("web", "w").details().reason();
    }

    @Test
    void crashLastsUntilANewProcessReports() {
        connect().run();
        assertEquals(Status.CRITICAL, statusAfter(ofMillis(200)));
        assertTrue(reason().startsWith("the process has ended"), reason());

        probesFind(Outcome.PASS);
        register(web(80).check(HEARTBEAT.build()));
        assertEquals(Status.CRITICAL, statusAfter(ofSeconds(3)));
        agent.get(own -> own.services.checks().report("web", "w", "beat", Status.CRITICAL, "warming up"));
        assertTrue(reason().endsWith("warming up"), reason());
        agent.get(own -> own.services.checks().report("web", "w", "beat", Status.PASSING, ""));
        assertEquals(Status.PASSING, statusAfter(ofSeconds(3)));
    }

    @Test
    void keepsItsReasonWithAuthenticationAndDeregistersAfterTwoTtls() {
        agent.services.setAgentUser("agents");
        connect().run();
        assertEquals(Status.CRITICAL, statusAfter(ofSeconds(19)));
        assertTrue(reason().startsWith("the process has ended"), reason());
        cluster.advance(ofSeconds(2));
        assertNull(cluster.store.get("rollcall/instances/web/w"));
    }

    @Test
    void findsAListenerThatClosesAfterTheConnectionAndRecoversByProbes() {
        probesFind(Outcome.PASS);
        register(web(80).check(CheckDefinition.tcp("db:1").fall(100).build()));
        connect().run();
        assertEquals(Status.PASSING, statusAfter(ofSeconds(1)));
        probesFind(Outcome.REFUSED);
        assertEquals(Status.CRITICAL, statusAfter(ofMillis(300)));
        probesFind(Outcome.PASS);
        assertEquals(Status.PASSING, statusAfter(ofSeconds(5)));
    }

    @Test
    void restartedProcessIsListedAsFastAsANewOne() {
        var web = web(80).check(CheckDefinition.of(CheckAction.parse("http://:80/"))
                .interval(ofSeconds(30))
                .build());
        probesFind(Outcome.PASS);
        agent.get(own -> own.services.registrar().deregister("web", "w", ""));
        register(web);
        for (Runnable announce : List.<Runnable>of(() -> register(web), this::tryConnect)) {
            Runnable closed = connect();
            assertEquals(Status.PASSING, statusAfter(ofSeconds(1)));
            probesFind(Outcome.REFUSED);
            closed.run();
            assertEquals(Status.CRITICAL, statusAfter(ofSeconds(1)));
            probesFind(Outcome.FAIL);
            announce.run();
            assertEquals(Status.CRITICAL, statusAfter(ofSeconds(3)));
            probesFind(Outcome.PASS);
            assertEquals(Status.PASSING, statusAfter(ofSeconds(1)));
        }
    }

    @Test
    void repeatedRegistrationOfTheSameProcessChangesNothing() {
        var web = web(80).check(CheckDefinition.of(CheckAction.parse("http://:80/"))
                .interval(ofSeconds(30))
                .build());
        probesFind(Outcome.PASS);
        agent.get(own -> own.services.registrar().deregister("web", "w", ""));
        register(web);
        assertEquals(Status.PASSING, statusAfter(ofSeconds(1)));
        probesFind(Outcome.FAIL);
        assertEquals(Status.CRITICAL, statusAfter(ofSeconds(95)));
        probesFind(Outcome.PASS);
        for (int second = 0; second < 45; second += 5) {
            register(web);
            assertEquals(Status.CRITICAL, statusAfter(ofSeconds(5)), "it needs two passes");
        }
        assertEquals(Status.PASSING, statusAfter(ofSeconds(15)));
    }

    @Test
    void processThatDoesNotListenYetHasTimeToConnectAgain() {
        Await.value(tryConnect()).run();
        assertEquals(Status.PASSING, statusAfter(ofSeconds(1)));
        Runnable closed = Await.value(tryConnect());
        assertEquals(Status.PASSING, statusAfter(ofSeconds(3)));
        closed.run();
        assertEquals(Status.CRITICAL, statusAfter(ofSeconds(2)));
    }

    @Test
    void crashCountsAtOnceIfThePortOpensAfterTheConnection() {
        Runnable closed = Await.value(tryConnect());
        cluster.advance(ofSeconds(3));
        probesFind(Outcome.PASS);
        cluster.advance(ofMillis(300));
        probesFind(Outcome.REFUSED);
        closed.run();
        assertEquals(Status.CRITICAL, statusAfter(ofMillis(100)));
    }

    @Test
    void crashCountsAtOnceIfTheAgentLearnsItsAddressAfterTheConnection() {
        agent.services.setHostAddress(null, "");
        probesFind(Outcome.PASS);
        Runnable closed = connect();
        agent.services.setHostAddress("10.0.0.1", "");
        cluster.advance(ofMillis(100));
        probesFind(Outcome.REFUSED);
        closed.run();
        assertEquals(Status.CRITICAL, statusAfter(ofMillis(100)));
    }

    @Test
    void timeoutsAreNoCrashAndTheProbesEnd() {
        probesFind(Outcome.FAIL);
        connect().run();
        assertEquals(Status.PASSING, statusAfter(ofSeconds(3)));
        probesFind(Outcome.REFUSED);
        assertEquals(Status.PASSING, statusAfter(ofSeconds(3)));
    }

    @Test
    void onlyTheEndOfTheNewestConnectionIsProbed() {
        connect().run();
        connect();
        Runnable replaced = connect();
        Runnable newest = connect();
        replaced.run();
        assertEquals(Status.PASSING, statusAfter(ofSeconds(3)));
        assertEquals(4, agent.probes, "one for each connection");
        newest.run();
        assertEquals(Status.CRITICAL, statusAfter(ofMillis(200)));
    }

    @Test
    void refusalOfAnEarlierPortDoesNotCount() {
        connect().run();
        register(web(81).check(HEARTBEAT.build()));
        assertEquals(Status.PASSING, statusAfter(ofSeconds(3)));
    }

    @Test
    void handoverClosesConnectionsAndKeepsTheStatus() {
        Runnable closed = connect();
        agent.get(own -> own.services.handover().announceRestart());
        agent.get(own -> own.services.stop());
        assertEquals(1, disconnects);
        closed.run();
        assertEquals(Status.PASSING, statusAfter(ofSeconds(3)));
        assertRefused("the agent stops");
    }

    @Test
    void refusesTooManyConnectionsAndAnInstanceWithoutChecks() {
        for (int i = 0; i < InstanceProcess.MAX_CONNECTIONS; i++) {
            connect();
        }
        assertRefused("connections already");
        register(web(80).withoutPortCheck());
        assertRefused("needs a port and a health check");
    }

    private void assertRefused(String text) {
        String refusal = Await.failure(tryConnect()).toString();
        assertTrue(refusal.contains(text), refusal);
    }
}
