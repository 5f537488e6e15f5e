package dev.rollcall.registry.core.register;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.agents.AgentList;
import dev.rollcall.registry.core.agents.VanishedAgents;
import dev.rollcall.registry.core.register.ManualCluster.Agent;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The list of agents. */
class PresenceTest {
    private static final ServiceDefinition WEB =
            ServiceDefinition.named("web").port(80).build();

    private final ManualCluster cluster;

    PresenceTest(@TempDir Path directory) {
        cluster = new ManualCluster(directory);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Agent present(Agent agent) {
        agent.presence.start();
        cluster.advance(ofSeconds(1));
        return agent;
    }

    private List<String> list(Agent at, @Nullable String service) {
        return at
                .get(agent -> new AgentList(cluster.store, agent.loop::currentTimeMillis, 1 << 20).read(service, false))
                .entries()
                .stream()
                .map(entry -> entry.agent().id()
                        + (entry.alive() ? "" : " vanished")
                        + entry.agent().services())
                .toList();
    }

    private void crash(Agent agent, String name) {
        agent.pause();
        String alive = cluster.store.keys("rollcall/agents/-/" + name + "/").get(1);
        cluster.store.expire(Objects.requireNonNull(cluster.store.pair(alive)).lease());
        cluster.advance(ofSeconds(3));
    }

    @Test
    void agentAtRestWritesNothingAndNeedsNoFurtherLease() throws IOException {
        present(cluster.start("web", WEB));
        long before = cluster.store.revision();
        cluster.advance(ofMinutes(20));
        assertEquals(List.of(), cluster.changesAfter(before));
        assertEquals(1, cluster.store.leases().size());
    }

    @Test
    void onlyChangeOfTrustIsWritten() throws IOException {
        Agent agent = present(cluster.start("web", WEB));
        List<String> ids = List.of("0123abcd:0123456789abcdef");
        AgentTrust trust = new AgentTrust(false, false, false, ids, List.of(), List.of(), ids, Instant.EPOCH);
        agent.presence.setTrust(trust);
        cluster.advance(ofSeconds(5));
        AgentList.Listing stored =
                agent.get(at -> new AgentList(cluster.store, at.loop::currentTimeMillis, 1 << 20).read(null, false));
        assertEquals(trust, stored.entries().get(0).agent().trust());

        long before = cluster.store.revision();
        agent.presence.setTrust(trust);
        cluster.advance(ofMinutes(1));
        assertEquals(List.of(), cluster.changesAfter(before));
    }

    @Test
    void crashedAgentStaysForAnHourAndAStoppedOneLeaves() throws IOException {
        Agent elected = present(cluster.start("a"));
        Agent crashing = present(cluster.start("b", WEB));
        Agent stopping = present(cluster.start("c"));
        assertEquals(List.of("a[]", "b[web]", "c[]"), list(elected, null));

        stopping.get(agent -> agent.presence.stop());
        crash(crashing, "b");
        VanishedAgents agents = new VanishedAgents(elected.loop, cluster.store, 1 << 20);
        agents.start();
        cluster.store.put("rollcall/agents/junk", "[");
        cluster.advance(ofMinutes(59));
        assertEquals(List.of("a[]", "b vanished[web]"), list(elected, null));
        assertEquals(List.of(1, 1), List.of(agents.alive(), agents.vanished()));

        cluster.advance(ofMinutes(3));
        assertEquals(List.of("a[]"), list(elected, null));
        assertEquals(2, cluster.store.keys("rollcall/agents/").size());
        assertEquals(0, agents.vanished());
    }

    @Test
    void agentThatReturnsIsListedOnce() throws IOException {
        Agent elected = cluster.start("a");
        VanishedAgents agents = new VanishedAgents(elected.loop, cluster.store, 1 << 20);
        agents.start();
        Agent agent = present(cluster.start("b"));
        crash(agent, "b");
        agent.resume();
        cluster.advance(ofSeconds(10));
        assertEquals(List.of("b[]"), list(elected, null));

        crash(agent, "b");
        present(cluster.restart(agent, "b", ofSeconds(1), WEB));
        assertEquals(List.of("b[web]"), list(elected, null));
        cluster.advance(ofSeconds(3));
        assertEquals(2, cluster.store.keys("rollcall/agents/").size());
    }

    @Test
    void consumersAreTheAgentsWithLookupsInTheLastHourOrASubscriber() throws IOException {
        Agent owner = present(cluster.start("owner", WEB));
        present(cluster.start("asking")).get(agent -> agent.table.find("web"));
        present(cluster.start("following"))
                .get(agent -> Future.succeededFuture(agent.table.subscribe("web", (view, reset) -> {})));
        owner.get(agent -> agent.table.inspect("web"));
        owner.get(agent -> agent.table.find("unknown"));
        cluster.advance(ofSeconds(3));
        assertEquals(List.of("asking[]", "following[]"), list(owner, "web"));
        assertEquals(List.of(), list(owner, "unknown"));

        cluster.advance(ofMinutes(70));
        assertEquals(List.of("following[]"), list(owner, "web"));
    }
}
