package dev.rollcall.registry.core.register.external;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.agents.ExternalNode;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.history.History;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.register.ManualCluster;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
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
                        .check(check.build())
                        .build(),
                "rds",
                "",
                "");
    }

    private Future<ServiceInstance> register(Agent at, ExternalService service) {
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
    void storedDefinitionThatWouldBeRefusedIsCriticalUntilItIsReplaced() throws IOException {
        Agent agent = cluster.start("first");
        ServiceDefinition valid = ServiceDefinition.named("db")
                .id("d1")
                .address("10.0.0.9")
                .port(5432)
                .withoutPortCheck()
                .build();
        ExternalService usable = new ExternalService(valid, "rds", "", "");
        assertEquals(Status.PASSING, Await.value(register(agent, usable)).status());
        String wildcard = usable.encode().replace("10.0.0.9", "0.0.0.0");
        cluster.store.put(usable.key(), wildcard);

        elect("second");
        cluster.advance(ofSeconds(3));

        assertEquals(Status.CRITICAL, status());
        String reason = cluster.stored("db", "d1").details().reason();
        assertTrue(reason.contains("wildcard address 0.0.0.0"), reason);
        assertEquals(
                wildcard,
                Await.value(agent.call(at -> at.external.find("db", "d1")))
                        .orElseThrow()
                        .encode());

        Await.value(register(agent, usable));
        cluster.advance(ofSeconds(3));
        assertEquals(Status.PASSING, status());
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
    void standInKeepsTheOverrideFromATermThatItHasMissed() throws IOException {
        Agent standIn = cluster.start("stand-in");
        standIn.checker.start(new KeyValue.Compare(ELECTION, 0));
        register(standIn, tagged("db", "d1", 0));
        probesFind(Outcome.PASS);
        standIn.pause();
        Agent elected = elect("elected");
        InstanceOverride drain = InstanceOverride.drain(new InstanceOverride.Origin("", "", "", cluster.now(), null));
        elected.get(agent ->
                agent.requests.override("db", "d1", new OverrideChange(drain, Set.of(), "", ""), cluster.writer));
        elected.pause();
        cluster.store.delete(ELECTION);
        long drained = cluster.store.revision();
        standIn.resume();
        cluster.advance(ofSeconds(10));
        assertEquals(Status.DRAINING, status());
        assertEquals(List.of(), cluster.changesAfter(drained));
    }

    @Test
    void changedRegistrationKeepsAnOpenRequest() throws IOException {
        Agent checker = elect("checker");
        Agent other = cluster.start("other");
        register(other, tagged("db", "d1", 0));
        probesFind(Outcome.PASS);
        checker.pause();
        InstanceOverride drain = InstanceOverride.drain(new InstanceOverride.Origin("", "", "", cluster.now(), null));
        Future<ServiceInstance> request =
                other.requests.override("db", "d1", new OverrideChange(drain, Set.of(), "", ""), cluster.writer);
        cluster.advance(ofSeconds(1));
        register(other, tagged("db", "d1", 1));
        checker.resume();
        assertEquals(Status.DRAINING, other.get(any -> request).status());
        assertEquals(List.of("t0"), cluster.stored("db", "d1").tags());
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

    private static ExternalService tagged(String service, String id, int tags) {
        ServiceDefinition.Builder definition = ServiceDefinition.named(service)
                .id(id)
                .address("10.0.0.8")
                .port(80)
                .check(CheckDefinition.tcp("10.0.0.8:80").build());
        IntStream.range(0, tags).forEach(tag -> definition.tag("t" + tag));
        return new ExternalService(definition.build(), "rds", "", "");
    }

    private ExternalChecker check(Agent agent, long maxBytes) {
        ExternalChecker checker = new ExternalChecker(agent.services.external(), agent.external, maxBytes);
        checker.start(new KeyValue.Compare(ELECTION, 0));
        cluster.advance(ofSeconds(5));
        return checker;
    }

    private void probesFind(Outcome outcome) {
        cluster.probeResult = new CheckResult(outcome, "output");
        cluster.advance(ofSeconds(15));
    }

    @Test
    void definitionBeyondTheLimitOfTheCheckerIsRefusedForTheLargestServiceOnly() throws IOException {
        Agent agent = cluster.start("checker");
        ExternalChecker checker = check(agent, 4 << 20);
        for (int i = 0; i < 14; i++) {
            Await.value(register(agent, tagged("big", "b" + i, 1_000)));
        }
        assertInstanceOf(
                InvalidServiceException.class,
                register(agent, tagged("big", "more", 1_000)).cause());
        assertEquals(0, checker.leftOut());

        Await.value(register(agent, tagged("db", "d1", 1_000)));
        probesFind(Outcome.PASS);
        assertEquals(Status.PASSING, status());
        assertEquals(1, checker.leftOut());
    }

    @Test
    void uncheckedInstanceSaysSoAndIsCheckedWhenThereIsSpace() throws IOException {
        Agent agent = cluster.start("checker");
        register(agent, tagged("db", "d0", 1_000));
        register(agent, tagged("db", "d1", 1_000));
        check(agent, 1 << 20).stop();
        ExternalChecker smaller = check(agent, 400_000);
        assertEquals(Status.WARNING, status());
        assertEquals(
                ExternalServices.UNCHECKED, cluster.stored("db", "d1").details().reason());

        agent.get(any -> any.external.deregister("db", "d0", "", cluster.writer));
        probesFind(Outcome.PASS);
        assertEquals(Status.PASSING, status());
        assertEquals("", cluster.stored("db", "d1").details().reason());
        assertEquals(0, smaller.leftOut());
    }

    @Test
    void recordOfAnInvalidDefinitionSaysSoAndLeavesWithIt() throws IOException {
        register(elect("checker"), tagged("db", "d1", 0));
        probesFind(Outcome.PASS);
        cluster.store.put("rollcall/external/db/d1", "{");
        cluster.advance(ofSeconds(1));
        assertEquals(Status.WARNING, status());

        cluster.store.delete("rollcall/external/db/d1");
        cluster.advance(ofSeconds(1));
        assertEquals(List.of(), cluster.store.keys("rollcall/"));
    }

    @Test
    void userWithAPrefixCannotTakeAllInstances() throws IOException {
        Agent agent = cluster.start("any");
        for (int i = 0; i < ExternalService.MAX; i++) {
            cluster.store.put(
                    ExternalService.key("a-" + i, "x"), tagged("a-" + i, "x", 0).encode());
        }
        assertInstanceOf(
                InvalidServiceException.class,
                register(agent, tagged("a-more", "x", 0)).cause());
        for (String id : List.of("d1", "d2", "d3")) {
            Await.value(register(agent, tagged("db", id, 0)));
        }
        assertEquals(
                3,
                agent.get(any -> any.external.matching(one -> true)).stream()
                        .filter(one -> one.service().equals("db"))
                        .count());
    }

    @Test
    void failedNodeReachesItsServicesThoughAnotherOneCannotBeChanged() throws IOException {
        Agent agent = cluster.start(
                "any", ServiceDefinition.named("a").id("x").port(1).build());
        cluster.store.put(ExternalService.key("a", "x"), tagged("a", "x", 0).encode());
        register(agent, tagged("db", "d1", 0));
        NodeState down =
                NodeState.NONE.withChecks(List.of(new NodeState.Check("ping", "", "", Status.CRITICAL, "", "")));
        cluster.store.put(ExternalNode.key("rds"), new ExternalNode("rds", "", down).encode());

        agent.call(any -> new ExternalNodes(any.loop, cluster.store, any.external)
                .copyToServices("rds", service -> cluster.writer));
        assertEquals(Status.CRITICAL, status());
    }

    @Test
    void deletedInstanceDoesNotReturnWithTheInitialStatusOfItsCheck() throws IOException {
        register(cluster.start("any"), db(CheckDefinition.tcp("10.0.0.9:5432").initialStatus(Status.PASSING)));
        cluster.store.delete("rollcall/instances/db/d1", "rollcall/endpoints/db/d1");
        long deleted = cluster.store.revision();
        cluster.probeResult = new CheckResult(Outcome.REFUSED, "refused");
        elect("next");
        cluster.advance(ofSeconds(10));
        assertEquals(Status.CRITICAL, status());
        assertEquals(
                List.of(),
                cluster.changesAfter(deleted).stream()
                        .filter(keys -> keys.contains("endpoints"))
                        .toList());
    }

    @Test
    void instanceThatWasDeletedAsDeadReturnsAsCriticalUnderAnotherChecker() throws IOException {
        Agent first = elect("first");
        register(first, tagged("db", "d1", 0));
        probesFind(Outcome.PASS);
        cluster.store.full(true);
        probesFind(Outcome.FAIL);
        first.pause();
        cluster.store.full(false);

        elect("second");
        probesFind(Outcome.FAIL);
        assertEquals(Status.CRITICAL, status());
    }

    @Test
    void deregistrationWorksOnAFullStore() throws IOException {
        Agent agent = cluster.start("any");
        register(agent, tagged("db", "d1", 0));
        cluster.store.full(true);
        agent.get(any -> any.external.deregister("db", "d1", "", cluster.writer));
        assertEquals(List.of(), cluster.store.keys("rollcall/"));
    }

    private History candidate(String name, BooleanSupplier member) throws IOException {
        Agent agent = cluster.start(name);
        History history = new History(agent.loop, cluster.store, name, true, agent.table.all());
        history.preferMembers(member, () -> Future.succeededFuture(true));
        history.electAlsoIf(agent.external::exist);
        history.whileRecorder(agent.checker::start, agent.checker::stop);
        history.start();
        return history;
    }

    @Test
    void agentWithoutAStoreLeavesTheChecksToAVoter() throws IOException {
        register(cluster.start("any"), tagged("db", "d1", 0));
        AtomicBoolean promoted = new AtomicBoolean();
        History auto = candidate("auto", promoted::get);
        cluster.advance(ofSeconds(3));
        assertFalse(auto.isRecorder());
        cluster.advance(ofSeconds(4));
        assertTrue(auto.isRecorder(), "no voter stands");

        History voter = candidate("voter", () -> !promoted.get());
        cluster.advance(ofSeconds(10));
        assertTrue(voter.isRecorder());
        promoted.set(true);
        cluster.advance(ofSeconds(10));
        assertTrue(auto.isRecorder());
    }

    @Test
    void definitionWithoutAnyRecordStartsTheElection() throws IOException {
        cluster.store.put(ExternalService.key("db", "d1"), tagged("db", "d1", 0).encode());
        candidate("voter", () -> true);
        probesFind(Outcome.PASS);
        assertEquals(Status.PASSING, status());
    }

    @Test
    void targetWithoutAHostGetsTheAddressOfTheService() {
        for (String form :
                List.of("%s:80", "%s:80/a.B", "tcp://%s:80", "tls://%s:80", "grpcs://%s:80/a", "HTTP://%s:80/a:1")) {
            assertEquals(form.formatted("db"), ExternalService.targetAt("db", form.formatted("")));
            assertEquals(form.formatted("[fd00::1]"), ExternalService.targetAt("fd00::1", form.formatted("")));
            assertEquals(form.formatted("[::1]"), ExternalService.targetAt("db", form.formatted("[::1]")));
        }
        assertThrows(InvalidServiceException.class, () -> ExternalService.targetAt("", ":80"));
    }

    @Test
    void voterThatStartsOnAFullStoreRemovesDeadInstancesWithoutSuspects() throws IOException {
        Agent reader = cluster.start("reader");
        for (int i = 0; i < 5; i++) {
            register(reader, tagged("db", "d" + i, 0));
        }
        check(reader, 1 << 20).stop();
        cluster.store.full(true);
        History voter = candidate("voter", () -> true);
        probesFind(Outcome.PASS);
        assertEquals(5, cluster.store.keys("rollcall/endpoints/").size());

        probesFind(Outcome.FAIL);
        assertEquals(List.of(), cluster.store.keys("rollcall/endpoints/"));
        assertEquals(List.of(), reader.external.listed().toList());

        cluster.store.full(false);
        probesFind(Outcome.PASS);
        assertTrue(voter.isRecorder());
        assertEquals(Status.PASSING, status());
    }
}
