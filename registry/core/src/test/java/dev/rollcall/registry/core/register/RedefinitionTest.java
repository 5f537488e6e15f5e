package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an instance keeps, and what it must not keep, when its definition is replaced. */
class RedefinitionTest {
    private final ManualCluster cluster;
    private Agent agent;

    RedefinitionTest(@TempDir Path directory) throws IOException {
        cluster = new ManualCluster(directory);
        agent = cluster.start("a");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static CheckDefinition.Builder ttl(int minutes, Status initial) {
        return CheckDefinition.of(new CheckAction.Ttl(ofMinutes(minutes))).initialStatus(initial);
    }

    private static ServiceDefinition web(String id, CheckDefinition.Builder... checks) {
        ServiceDefinition.Builder web = ServiceDefinition.named("web").id(id).port(80);
        List.of(checks).forEach(check -> web.check(check.build()));
        return web.build();
    }

    private void register(ServiceDefinition definition) {
        agent.get(own -> own.services.registrar().register(definition, false, ""));
    }

    private void reload(ServiceDefinition... configured) {
        agent.get(own -> own.services.registrar().reconfigure(List.of(configured)));
    }

    private void restart(ServiceDefinition... configured) throws IOException {
        agent = cluster.restart(agent, "a", ofSeconds(1), configured);
    }

    private ServiceInstance stored() {
        cluster.advance(ofSeconds(1));
        return cluster.stored("web", "w");
    }

    private List<String> ids() {
        return agent.get(own -> own.services.instances().list()).stream()
                .map(local -> local.instance().id())
                .toList();
    }

    @Test
    void drainAndOverrideCarryOverToTheConfiguration() throws IOException {
        register(web("w"));
        InstanceOverride weight = new InstanceOverride(
                Map.of(Part.WEIGHT, new InstanceOverride.Origin("", "", "", cluster.now(), null)), 7, List.of());
        agent.get(own -> own.services.modes().override("web", "w", new OverrideChange(weight, Set.of(), "", "")));
        agent.get(own -> own.services.modes().drain("web", ""));

        reload(web("w"));
        assertEquals(Status.DRAINING, stored().status());
        restart(web("w"));
        assertEquals(Status.DRAINING, stored().status());
        assertEquals(7, stored().weight());
    }

    @Test
    void registrationThatAReloadHasReplacedDoesNotReturn() throws IOException {
        for (int i = 0; i < 3; i++) {
            register(web("w" + i));
        }
        reload(web("w0"), web("w1"));
        restart();
        assertFalse(ids().contains("w0") || ids().contains("w1"), ids()::toString);
    }

    @Test
    void registrationThatAStartHasReplacedDoesNotReturn() throws IOException {
        register(web("w"));
        restart(web("w"));
        restart();
        assertEquals(List.of(), ids());
    }

    @Test
    void anotherCheckStartsWithItsOwnStatus() {
        register(web("w", ttl(5, Status.PASSING).id("one")));
        register(web("w", ttl(5, Status.CRITICAL).id("two")));
        assertEquals(Status.CRITICAL, stored().status());
    }

    @Test
    void anotherCheckWithTheSameDefaultIdStartsWithItsOwnStatus() {
        register(web("w", ttl(5, Status.PASSING).name("one")));
        register(web("w", ttl(6, Status.CRITICAL).name("one")));
        assertEquals(Status.PASSING, stored().status());
        register(web("w", ttl(6, Status.CRITICAL).name("two")));
        assertEquals(Status.CRITICAL, stored().status());
    }

    @Test
    void checkKeepsItsStatusWhenItsNumberChanges() {
        reload(web("w", ttl(5, Status.PASSING), ttl(6, Status.PASSING)));
        agent.get(own -> own.services.checks().report("web", "w", "service:w:2", Status.CRITICAL, ""));
        reload(web("w", ttl(6, Status.PASSING)));
        assertEquals(Status.CRITICAL, stored().status());
    }

    /** The checks in Consul's files start as critical. */
    @Test
    void reloadThatAddsACheckKeepsTheTraffic() {
        reload(web("w", ttl(5, Status.PASSING)));
        reload(web("w", ttl(5, Status.PASSING), ttl(1, Status.CRITICAL)));
        assertEquals(Status.PASSING, stored().status());
        cluster.advance(ofMinutes(1));
        assertEquals(Status.CRITICAL, stored().status());
    }

    @Test
    void reloadThatAddsACheckOfTheNodeKeepsTheTraffic() {
        reload(web("w"));
        NodeSettings node = new NodeSettings(
                "", Map.of(), List.of(ttl(1, Status.CRITICAL).id("disk").build()));
        agent.get(own -> own.services.node().configure(node));
        assertEquals(Status.PASSING, stored().status());
    }

    @Test
    void failedSaveIsRepeated() throws IOException {
        register(web("w"));
        register(web("gone"));
        Path obstacle = Files.createDirectories(agent.files.resolve("services.json.next/obstacle"));
        agent.get(own -> own.services.modes().drain("web", ""));
        assertTrue(agent.call(own -> own.services.registrar().deregister("web", "gone", ""))
                .succeeded());
        assertTrue(
                agent.get(own -> Future.succeededFuture(own.services.registrar().saveProblem()))
                        .isPresent());
        cluster.advance(ofMinutes(5));
        Files.delete(obstacle);
        cluster.advance(ofSeconds(10));

        restart();
        assertEquals(List.of("w"), ids());
        assertEquals(Status.DRAINING, stored().status());
    }
}
