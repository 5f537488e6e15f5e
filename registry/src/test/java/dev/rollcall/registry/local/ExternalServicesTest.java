package dev.rollcall.registry.local;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.check.CheckResult;
import dev.rollcall.registry.check.CheckResult.Outcome;
import dev.rollcall.registry.fixture.Await;
import dev.rollcall.registry.local.ManualCluster.Agent;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Services without an agent, and the agent that checks them. */
class ExternalServicesTest {
    private static final String ELECTION = "elected";

    private final ManualCluster cluster;

    ExternalServicesTest(@TempDir Path directory) {
        cluster = new ManualCluster(directory);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static ExternalService db(CheckDefinition.Builder check) {
        return new ExternalService(
                ServiceDefinition.named("db")
                        .id("d1")
                        .address("10.0.0.9")
                        .port(5432)
                        .check(check)
                        .build(),
                "rds",
                "",
                "");
    }

    private Future<Instance> register(Agent at, ExternalService service) {
        return at.call(
                agent -> agent.external.register(service.service(), service.id(), earlier -> service, cluster.writer));
    }

    private Agent elect(String name) throws IOException {
        Agent agent = cluster.start(name);
        cluster.store.put(ELECTION, name);
        agent.checker.start(new KeyValue.Compare(ELECTION, cluster.store.revision()));
        return agent;
    }

    private Status status() {
        return cluster.stored("db", "d1").status();
    }

    @Test
    void takeoverWritesNothingAndAReplacedCheckerCannotWrite() throws IOException {
        Agent first = elect("first");
        assertEquals(
                Status.STARTING,
                Await.value(register(first, db(CheckDefinition.tcp("10.0.0.9:5432"))))
                        .status());
        cluster.advance(ofSeconds(3));
        assertEquals(Status.PASSING, status());
        assertEquals(List.of(), cluster.store.leases());

        first.pause();
        cluster.advance(ofMinutes(1));
        // One timeout is below the threshold of the check.
        cluster.probeResult = new CheckResult(Outcome.FAIL, "timeout");
        Agent second = elect("second");
        long before = cluster.store.revision();
        cluster.advance(ofSeconds(1));
        cluster.probeResult = new CheckResult(Outcome.PASS, "connected");
        cluster.advance(ofSeconds(10));
        assertTrue(second.probes > 3);
        assertEquals(List.of(), cluster.changesAfter(before));

        second.pause();
        first.resume();
        cluster.probeResult = new CheckResult(Outcome.REFUSED, "refused");
        cluster.advance(ofSeconds(10));
        assertEquals(List.of(), cluster.changesAfter(before));

        second.resume();
        cluster.advance(ofSeconds(3));
        assertEquals(Status.CRITICAL, status());
        assertEquals(List.of(), cluster.store.keys("rollcall/endpoints/"));

        second.pause();
        elect("third");
        cluster.advance(ofSeconds(10));
        assertEquals(Status.CRITICAL, status());
    }

    @Test
    void overrideOutlastsTakeoverAndRedefinition() throws IOException {
        Agent first = elect("first");
        register(first, db(CheckDefinition.tcp("10.0.0.9:5432")));
        InstanceOverride drain = InstanceOverride.drain(new InstanceOverride.Origin(
                "backup", "", "first", cluster.now(), cluster.now().plus(ofMinutes(2))));
        first.get(agent ->
                agent.requests.override("db", "d1", new OverrideChange(drain, Set.of(), "", ""), cluster.writer));
        first.pause();

        Agent second = elect("second");
        register(second, db(CheckDefinition.tcp("10.0.0.9:5433")));
        cluster.advance(ofMinutes(1));
        assertEquals(drain, cluster.stored("db", "d1").details().override());
        assertEquals(Status.DRAINING, status());
        cluster.advance(ofMinutes(1));
        assertEquals(Status.PASSING, status());
    }

    @Test
    void fixedStatusChangesWithTheDefinitionOnly() throws IOException {
        Agent checker = elect("checker");
        for (Status status : List.of(Status.CRITICAL, Status.PASSING, Status.WARNING)) {
            register(
                    checker, db(CheckDefinition.of(ExternalService.FIXED_STATUS).initialStatus(status)));
            assertEquals(status, status());
            checker.pause();
            checker = elect("next");
            cluster.advance(ofMinutes(2));
            assertEquals(status, status());
        }
    }

    @Test
    void deregistrationDrainsFirstAndNeedsNoChecker() throws IOException {
        Agent agent = cluster.start("any");
        register(agent, db(CheckDefinition.of(ExternalService.FIXED_STATUS).initialStatus(Status.PASSING)));
        long before = cluster.store.revision();
        agent.get(any -> any.external.deregister("db", "d1", "", cluster.writer));
        assertEquals(
                List.of(
                        "-rollcall/endpoints/db/d1 -rollcall/external/db/d1 =rollcall/instances/db/d1",
                        "-rollcall/instances/db/d1"),
                cluster.changesAfter(before));
    }

    @Test
    void checkerRepairsTheRecordAndRemovesItWithItsDefinition() throws IOException {
        Agent checker = elect("checker");
        register(checker, db(CheckDefinition.tcp("10.0.0.9:5432")));
        cluster.store.put("rollcall/external/db/junk", "{");
        cluster.advance(ofSeconds(3));
        cluster.store.delete("rollcall/instances/db/d1");
        cluster.advance(ofSeconds(1));
        assertEquals(Status.PASSING, status());
        assertEquals(1, checker.checker.leftOut());

        cluster.store.delete("rollcall/external/db/d1", "rollcall/external/db/junk");
        cluster.advance(ofSeconds(1));
        assertEquals(List.of(), cluster.store.keys("rollcall/"));
        assertEquals(0, checker.checker.leftOut());
    }

    @Test
    void nextCheckerRemovesARecordWithoutADefinition() throws IOException {
        register(cluster.start("any"), db(CheckDefinition.tcp("10.0.0.9:5432")));
        cluster.store.delete("rollcall/external/db/d1");
        elect("checker");
        cluster.advance(ofSeconds(1));
        assertEquals(List.of(), cluster.store.keys("rollcall/"));
    }

    @Test
    void instanceOfAnAgentIsNotReplaced() throws IOException {
        Agent owner = cluster.start(
                "rds", ServiceDefinition.named("db").id("d1").port(1).build());
        Throwable refusal =
                register(owner, db(CheckDefinition.tcp("10.0.0.9:5432"))).cause();
        assertEquals(
                RequestFailedException.Kind.CONFLICT,
                assertInstanceOf(RequestFailedException.class, refusal).kind());
        assertEquals(List.of(), cluster.store.keys("rollcall/external/"));
    }

    @Test
    void checksThatNeedAHostOrASecretAreRefused() {
        for (CheckAction action : List.of(
                new CheckAction.Command(List.of("true")),
                new CheckAction.Ttl(ofMinutes(1)),
                CheckAction.parse("http://db/health?key=SECRET"),
                CheckAction.parse("http://user:SECRET@db/health"))) {
            String message = assertThrows(InvalidServiceException.class, () -> db(CheckDefinition.of(action)))
                    .getMessage();
            assertFalse(String.valueOf(message).contains("SECRET"), message);
        }
    }
}
