package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Changes of an instance and reads of its checks at an agent that does not own it. */
class InstanceRequestsTest {
    private static final String KEY = "rollcall/instances/web/w1";
    private static final ServiceDefinition WEB =
            ServiceDefinition.named("web").id("w1").port(80).tag("own").build();

    private final ManualCluster cluster;

    InstanceRequestsTest(@TempDir Path directory) {
        cluster = new ManualCluster(directory);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private InstanceOverride set(Part part, @Nullable Duration lasting) {
        Instant now = cluster.now();
        return new InstanceOverride(
                Map.of(
                        part,
                        new InstanceOverride.Origin(
                                "because", "ann", "other", now, lasting == null ? null : now.plus(lasting))),
                7,
                List.of("set"));
    }

    private Function<Agent, Future<ServiceInstance>> override(InstanceOverride set, Part... ended) {
        return agent -> agent.requests.override(
                "web", "w1", new OverrideChange(set, Set.of(ended), "done", "ann"), cluster.writer);
    }

    private ServiceInstance web() {
        return cluster.stored("web", "w1");
    }

    @Test
    void eachPartOutlastsARestartAndEndsByItself() throws IOException {
        Agent owner = cluster.start("owner", WEB);
        Agent other = cluster.start("other");
        assertEquals(7, other.get(override(set(Part.WEIGHT, null))).weight());
        assertEquals(
                List.of("set"),
                other.get(override(set(Part.TAGS, ofMinutes(10)))).tags());
        assertEquals(
                Status.DRAINING,
                other.get(override(set(Part.DRAIN, ofMinutes(5)))).status());
        assertNull(cluster.store.get("rollcall/endpoints/web/w1"));

        cluster.store.expire(cluster.store.leases().get(0));
        owner = cluster.restart(owner, "owner", ofMinutes(1), WEB);
        assertEquals(Status.DRAINING, web().status());
        assertEquals("because", web().details().reason());
        assertEquals("ann", web().details().override().leading().user());

        cluster.advance(ofMinutes(4));
        assertEquals(Status.PASSING, web().status());
        assertEquals(List.of("set"), web().tags());

        cluster.restart(owner, "owner", ofMinutes(6), WEB);
        assertEquals(List.of("own"), web().tags());
        assertEquals(7, web().weight());
        assertEquals(
                100, other.get(override(InstanceOverride.NONE, Part.values())).weight());
        assertFalse(String.valueOf(cluster.store.get(KEY)).matches(".*(request|override).*"));
    }

    @Test
    void drainLastsForItsDurationWhateverTheClockOfTheSenderShows() throws IOException {
        cluster.start("owner", WEB);
        Agent other = cluster.start("other");
        for (int hours : List.of(-2, 2)) {
            Instant sent = cluster.now().plus(Duration.ofHours(hours));
            other.get(override(InstanceOverride.drain(
                    new InstanceOverride.Origin("", "", "other", sent, sent.plus(ofMinutes(3))))));
            cluster.advance(ofMinutes(2));
            assertEquals(Status.DRAINING, web().status());
            cluster.advance(ofMinutes(2));
            assertEquals(Status.PASSING, web().status());
        }
    }

    @Test
    void drainThatEndsWhileTheAgentIsDownDoesNotReturn() throws IOException {
        Agent owner = cluster.start("owner", WEB);
        owner.get(override(set(Part.DRAIN, ofMinutes(1))));
        cluster.restart(owner, "owner", ofMinutes(2), WEB);
        assertEquals(Status.PASSING, web().status());
    }

    @Test
    void drainIsTheMaintenanceModeAndItsEndAlsoEndsALocalDrain() throws IOException {
        Agent owner = cluster.start("owner", WEB);
        Agent other = cluster.start("other");
        other.get(override(set(Part.DRAIN, null)));
        assertEquals(
                "because",
                owner.get(agent -> agent.services.instances().list()).get(0).maintenance());
        owner.get(agent -> agent.services.modes().setMaintenance("web", "w1", false, "", ""));
        assertEquals(Status.PASSING, web().status());

        owner.get(agent -> agent.services.modes().setMaintenance("web", "w1", true, "disk", ""));
        owner.get(agent -> agent.services.modes().drain("web", ""));
        assertEquals("disk", web().details().override().maintenance());
        assertEquals(
                Status.PASSING,
                other.get(override(InstanceOverride.NONE, Part.DRAIN)).status());
        assertEquals("done", web().details().reason());
    }

    @Test
    void ownerKeepsTheReasonForEndingBothKindsOfDrain() throws IOException {
        Agent owner = cluster.start("owner", WEB);
        owner.get(override(set(Part.DRAIN, null)));
        owner.get(agent -> agent.services.modes().drain("web", ""));
        owner.get(override(InstanceOverride.NONE, Part.DRAIN));
        assertEquals("done", web().details().reason());
    }

    @Test
    void everyAgentWaitsForTheDrainDelayOfTheOwner() throws IOException {
        Agent other = cluster.start("other");
        cluster.drainDelay = ofSeconds(20);
        Agent owner = cluster.start("owner", WEB);
        OverrideChange drain = new OverrideChange(set(Part.DRAIN, null), Set.of(), "", "");

        for (Agent asked : List.of(other, owner)) {
            Instant start = cluster.now();
            asked.get(agent -> agent.requests.overrideAndWait("web", "w1", drain, cluster.writer));
            assertEquals(20, Duration.between(start, cluster.now()).toSeconds());
        }
    }

    @Test
    void overrideEndsWithTheInstance() throws IOException {
        Agent owner = cluster.start("owner");
        owner.get(agent -> agent.services.registrar().register(WEB, false, ""));
        cluster.advance(ofSeconds(1));
        cluster.start("other").get(override(set(Part.DRAIN, null)));
        owner.get(agent -> agent.services.registrar().deregister("web", "w1", ""));
        owner.get(agent -> agent.services.registrar().register(WEB, false, ""));
        cluster.restart(owner, "owner", ofSeconds(1));
        assertEquals(Status.PASSING, web().status());
    }

    @Test
    void requestThatHasTimedOutIsNeverApplied() throws IOException {
        Agent owner = cluster.start("owner", WEB);
        Agent other = cluster.start("other");
        owner.pause();
        String error =
                String.valueOf(other.call(override(set(Part.DRAIN, null))).cause());
        assertTrue(error.contains("owner of web/w1 does not respond, and nothing was changed"), error);

        owner.resume();
        cluster.advance(ofSeconds(5));
        assertEquals(Status.PASSING, web().status());
        assertNull(owner.get(agent -> agent.services.instances().list()).get(0).maintenance());
    }

    @Test
    void concurrentRequestsAllTakeEffectAlsoIfResponsesAreLost() throws IOException {
        Agent owner = cluster.start("owner", WEB);
        Agent first = cluster.start("first");
        Agent second = cluster.start("second");
        owner.pause();
        Future<ServiceInstance> weight = first.get(
                agent -> Future.succeededFuture(override(set(Part.WEIGHT, null)).apply(agent)));
        cluster.advance(ofSeconds(1));
        Future<ServiceInstance> tags = second.get(
                agent -> Future.succeededFuture(override(set(Part.TAGS, null)).apply(agent)));
        cluster.store.losingResponses(true);
        owner.resume();
        cluster.advance(Duration.ofMillis(100));
        cluster.store.losingResponses(false);
        cluster.advance(ofSeconds(5));
        assertEquals(7, Await.value(weight).weight());
        assertEquals(List.of("set"), Await.value(tags).tags());
        assertEquals(7, web().weight());
    }

    @Test
    void outputsAreCurrentAndNeverReadableInTheStore() throws IOException {
        cluster.start("owner", WEB);
        Agent other = cluster.start("other");
        cluster.probeResult = new CheckResult(Outcome.PASS, "output-4711");
        cluster.advance(ofSeconds(3));
        String before = cluster.store.get(KEY);

        JsonArray checks = other.get(agent -> agent.requests.checks("web", "w1", cluster.writer));
        assertEquals("output-4711", checks.getJsonObject(0).getString("output"));
        assertFalse(cluster.store.commits().toString().contains("output-4711"));
        cluster.advance(ofSeconds(1));
        assertEquals(before, cluster.store.get(KEY));
    }

    @Test
    void ownerOverwritesARequestThatIsNotValid() throws IOException {
        cluster.start("owner", WEB);
        String before = String.valueOf(cluster.store.get(KEY));
        for (String junk : List.of(
                "7", "{}", "{\"id\":\"x\",\"end\":[],\"user\":\"\",\"publicKey\":\"?\"}", "{\"id\":1,\"set\":[]}")) {
            cluster.store.put(KEY, before.replaceFirst("\\{", "{\"request\":" + junk + ","));
            cluster.advance(ofSeconds(1));
            assertEquals(before, cluster.store.get(KEY), junk);
        }
    }

    @Test
    void reconfigurationTouchesOnlyWhatHasChanged() throws IOException {
        ServiceDefinition same = ServiceDefinition.named("same").port(1).build();
        Agent owner = cluster.start(
                "owner",
                WEB,
                same,
                ServiceDefinition.named("old").id("o1").port(2).build());
        owner.get(override(set(Part.WEIGHT, null)));
        long before = cluster.store.revision();

        ReloadResult done = owner.get(agent -> agent.services
                .registrar()
                .reconfigure(List.of(
                        ServiceDefinition.named("web")
                                .id("w1")
                                .port(80)
                                .tag("v2")
                                .build(),
                        same,
                        ServiceDefinition.named("new").port(3).build())));
        cluster.advance(ofSeconds(3));
        assertEquals(new ReloadResult(List.of("new/new-10-0-0-5-3"), List.of("web/w1"), List.of("old/o1")), done);
        assertEquals(List.of("v2"), web().tags());
        assertEquals(7, web().weight());
        assertEquals(3, cluster.store.keys("rollcall/endpoints/").size());
        assertFalse(cluster.changesAfter(before).toString().matches(".*(/same/|-rollcall/endpoints/web).*"));
    }
}
