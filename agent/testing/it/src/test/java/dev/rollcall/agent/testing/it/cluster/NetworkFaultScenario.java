package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.ProxiedCluster;
import dev.rollcall.agent.testing.it.Writers;

/** A network fault scenario under load. Starts and ends with a stable cluster. */
final class NetworkFaultScenario implements AutoCloseable {
    private final ProxiedCluster cluster;
    private final String name;
    private final Writers writers;
    private final ClusterStability.StableState initial;

    /**
     * Starts the writers and waits for a leader.
     *
     * @param name unique name of the scenario
     */
    NetworkFaultScenario(ProxiedCluster cluster, String name) {
        this.cluster = cluster;
        this.name = name;
        this.writers = new Writers(cluster, name);
        this.initial = ClusterStability.awaitService(name + ", before", cluster, writers);
    }

    /** The leader at the start of the scenario. */
    int leader() {
        return initial.leader();
    }

    /** A member that was not the leader at the start. */
    int follower() {
        return other(1);
    }

    /** The {@code n}th member after the initial leader. */
    int other(int n) {
        return (leader() + n) % cluster.size();
    }

    /** Waits until the cluster is stable with the current links. */
    ClusterStability.StableState awaitStable() {
        return ClusterStability.await(name, cluster, writers);
    }

    /** Restores all links. Checks that all members serve requests and have equal state. */
    void healAndVerify() throws Exception {
        cluster.heal();
        ClusterStability.StableState after = ClusterStability.awaitBriefly(name + ", restored", cluster, writers);
        assertEquals(cluster.size(), after.served().size());
        writers.assertAcknowledgedWritesExist();
        System.out.println(name + ": " + writers);
    }

    @Override
    public void close() {
        cluster.resumeAll();
        cluster.heal();
        writers.close();
    }
}
