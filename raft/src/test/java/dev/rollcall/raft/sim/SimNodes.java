package dev.rollcall.raft.sim;

import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.driver.DirectoryId;
import dev.rollcall.raft.driver.HandshakeIdentity;
import dev.rollcall.raft.testcluster.RaftConfigBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All nodes, members or not. Limits the loss of disks, so that a majority of every membership that may still be used
 * keeps its data.
 */
final class SimNodes {
    /** Shortest tick of any simulated clock. */
    static final long TICK_MICROS_MIN = 4_000;

    private final Simulation simulation;
    private final SplittableRandom random;
    private final Membership bootstrap;
    private final boolean small;
    private final boolean acceptsRemoved;
    private final List<SimNode> nodes = new ArrayList<>();
    private final @Nullable SimNode[] byId = new SimNode[ObservedState.IDS_MAX];

    private final TreeMap<Long, DirectoryId> directories = new TreeMap<>();
    private long lost;
    private long wipedId;
    private long lastId;
    private long lastDirectory = 1_000;

    SimNodes(Simulation simulation, SplittableRandom random, Membership bootstrap) {
        this.simulation = simulation;
        this.random = random;
        this.bootstrap = bootstrap;
        // Half of the runs use limits so low that they are reached.
        this.small = random.nextBoolean();
        this.acceptsRemoved = random.nextBoolean();
        for (long id : bootstrap.members()) {
            put(id, bootstrap);
            lastId = id;
        }
    }

    List<SimNode> all() {
        return nodes;
    }

    @Nullable
    SimNode find(long id) {
        return byId[(int) id];
    }

    /** Starts a node with an empty disk and a new ID. Returns null if there are too many. */
    @Nullable
    SimNode join() {
        if (lastId + 1 >= ObservedState.IDS_MAX || nodes.size() >= 12) {
            return null;
        }
        simulation.coverage().count(Counter.JOINERS);
        SimNode joined = put(++lastId, random.nextBoolean() ? bootstrap : Membership.EMPTY);
        joined.start();
        return joined;
    }

    private SimNode put(long id, Membership membership) {
        SimNode node = new SimNode(settings(id), membership, ++lastDirectory, simulation, random.split());
        nodes.removeIf(n -> n.id() == id);
        nodes.add(node);
        byId[(int) id] = node;
        return node;
    }

    private RaftConfig settings(long id) {
        RaftConfig config = RaftConfig.defaults(id).withTicks(2, 10, 20);
        if (small) {
            config = RaftConfigBuilder.withFlow(config, 600, 4, 4_000).withMemory(20_000, 2_000, 1_500);
        }
        return new RaftConfigBuilder(config).maxPendingReads(small ? 16 : 1_000).build();
    }

    /**
     * Whether this is the directory with which any member first saw this ID. New members learn the bindings from the
     * others; otherwise they could accept a wiped node under its old ID.
     */
    boolean isOriginalDirectory(HandshakeIdentity identity) {
        return directories
                .computeIfAbsent(identity.member(), id -> identity.directory())
                .equals(identity.directory());
    }

    /** Whether any member has seen this ID. If not, a node with this ID is accepted whatever its directory. */
    boolean isKnown(long id) {
        return directories.containsKey(id);
    }

    /** Whether members continue to accept messages from removed members, as if they did not know of the removal. */
    boolean acceptsRemoved() {
        return acceptsRemoved;
    }

    boolean isLost(long id) {
        return (lost >>> id & 1) == 1;
    }

    /** Whether every membership that may still be used keeps a majority without these nodes. */
    boolean canLose(long mask) {
        long without = lost | mask;
        for (Membership possible : simulation.truth().possibleMemberships(oldestInForce())) {
            if (!Quorums.holds(possible, id -> (without >>> id & 1) == 0 && find(id) != null)) {
                return false;
            }
        }
        return true;
    }

    /** Whether the node belongs to a membership that may still be used. */
    boolean mayBeNeeded(long id) {
        for (Membership possible : simulation.truth().possibleMemberships(oldestInForce())) {
            if (possible.contains(id)) {
                return true;
            }
        }
        return false;
    }

    /** Whether a majority of this membership is intact. */
    boolean isIntact(Membership membership) {
        return Quorums.holds(membership, id -> !isLost(id) && find(id) != null);
    }

    /** Returns the lowest applied index of all intact voters. Older memberships are no longer in effect. */
    private long oldestInForce() {
        long oldest = Long.MAX_VALUE;
        for (long id : simulation.truth().membership().voters()) {
            SimNode node = find(id);
            if (node != null && !isLost(id) && node.stateFile().applied() > 0) {
                oldest = Math.min(oldest, node.stateFile().applied());
            }
        }
        return oldest == Long.MAX_VALUE ? 0 : oldest;
    }

    /** Marks a node's disk as permanently lost. */
    void lose(SimNode node) {
        lost |= 1L << node.id();
    }

    /**
     * Wipes the disk of a node, and starts a new node with the same ID and an unknown directory. There is only one such
     * node at a time, because two could form a cluster of their own.
     */
    void wipe(SimNode node) {
        node.crash();
        lose(node);
        if (wipedId == 0 || find(wipedId) == null) {
            wipedId = node.id();
            put(node.id(), bootstrap.voters().size() > 1 ? bootstrap : Membership.EMPTY);
        } else {
            remove(node);
        }
    }

    /** Deletes a node. */
    void remove(SimNode node) {
        node.crash();
        nodes.remove(node);
        byId[(int) node.id()] = null;
    }
}
