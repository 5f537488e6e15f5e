package dev.rollcall.registry.core.agents;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.agents.Nodes.Agent;
import dev.rollcall.registry.core.agents.Nodes.Host;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.NodeState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class StoredHostsTest {
    private final StoredHosts hosts = new StoredHosts(10_000);
    private long revision;

    private Change change(String key, String value, boolean deleted) {
        return new Change(new Pair(AgentRecord.PREFIX + "-/" + key, value, 1, ++revision, 0), deleted);
    }

    private Change stored(String id, int start, int instances) {
        AgentRecord agent = new AgentRecord(
                id,
                "10.0.0." + start,
                "client",
                "",
                "",
                Instant.ofEpochSecond(start),
                List.of(),
                instances,
                List.of(),
                false,
                null,
                NodeState.NONE,
                List.of(),
                "",
                "",
                AgentTrust.NONE);
        return change(id + "/" + start, agent.encode(), false);
    }

    private Change lease(String id, int start, boolean expired) {
        return change(id + "/" + start + AgentRecord.ALIVE, "", expired);
    }

    private Map<String, Host> byName() {
        Map<String, Host> byName = new TreeMap<>();
        hosts.addTo(byName, 0, name -> false);
        return byName;
    }

    @Test
    void changeOfTheServicesOfAnAgentIsNoChangeOfItsHost() {
        assertTrue(hosts.apply(List.of(stored("a", 1, 0), lease("a", 1, false))));
        Map<String, Host> before = byName();
        assertFalse(hosts.apply(List.of(stored("a", 1, 7), lease("a", 1, false))));
        assertEquals(before, byName());
    }

    @Test
    void runThatIsAliveCountsAndElseTheLastOne() {
        hosts.apply(List.of(stored("a", 1, 0), lease("a", 1, false), stored("a", 2, 0)));
        assertEquals("10.0.0.1", Objects.requireNonNull(byName().get("a")).address());
        assertTrue(hosts.apply(List.of(lease("a", 1, true))));
        Host last = Objects.requireNonNull(byName().get("a"));
        assertEquals(List.of("10.0.0.2", Agent.VANISHED), List.of(last.address(), last.agent()));
    }

    @Test
    void hostsBeyondTheLimitAreLeftOutWhileTheOthersStillChange() {
        for (int i = 0; i < 100; i++) {
            hosts.apply(List.of(stored("a" + i, 1, 0), lease("a" + i, 1, false)));
        }
        assertTrue(hosts.isFull());
        assertTrue(byName().size() < 100);
        hosts.apply(List.of(lease("a0", 1, true)));
        assertEquals(Agent.VANISHED, Objects.requireNonNull(byName().get("a0")).agent());
    }

    @Test
    void largestUserGivesWayAndFreedSpaceIsNoticed() {
        for (int i = 0; i < 100; i++) {
            hosts.apply(List.of(stored("a" + i, 1, 0)));
        }
        Pair other = new Pair(
                AgentRecord.prefixOf("db") + "host/1",
                stored("host", 1, 0).pair().value(),
                1,
                ++revision,
                0);
        hosts.apply(List.of(new Change(other, false)));
        assertTrue(byName().containsKey("host"));
        assertFalse(hosts.hasSpaceAgain());

        hosts.apply(List.of(change("a0/1", "", true)));
        assertTrue(hosts.hasSpaceAgain());
    }
}
