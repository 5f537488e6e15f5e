package dev.rollcall.raft.sim;

import dev.rollcall.raft.core.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * (30) Recovery after the faults have ended: first for a part of the cluster that forms a quorum, while the other nodes
 * are down, partitioned or have a stuck disk; then for all nodes. The cluster must elect a leader, serve reads and
 * writes, converge to one state, and then stay idle.
 */
final class RecoveryPhase {
    private static final long SECOND = 1_000_000;

    private enum Exclusion {
        DOWN,
        ISOLATED,
        DEAF,
        MUTE,
        STUCK
    }

    private static final long STRAGGLERS_MICROS = 1_200_000;

    private final Simulation simulation;
    private final SplittableRandom random;
    private long repairedAt;

    RecoveryPhase(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
    }

    void recoverQuorum() {
        List<SimNode> recovered = new ArrayList<>();
        List<SimNode> excluded = new ArrayList<>();
        long mask = 0;
        for (SimNode node : simulation.nodes()) {
            long with = mask | 1L << node.id();
            if (!simulation.machines().isLost(node.id())
                    && random.nextBoolean()
                    && simulation.machines().canLose(with)) {
                mask = with;
                excluded.add(node);
            } else {
                recovered.add(node);
            }
        }
        repair(recovered);
        for (SimNode node : excluded) {
            simulation.coverage().count(Counter.EXCLUDED_MEMBERS);
            exclude(node);
        }
        transferToExcluded(excluded);
        checkService(recovered, excluded);
        checkIdle(recovered);
    }

    void recoverAll() {
        List<SimNode> all = List.copyOf(simulation.nodes());
        repair(all);
        checkService(all, List.of());
        checkIdle(all);
        long offers = simulation.coverage().of(Counter.SNAPSHOTS_OFFERED);
        checkTransfer();
        checkIdle(all);
        Check.that(
                offers == simulation.coverage().of(Counter.SNAPSHOTS_OFFERED),
                "(30) snapshots are offered although all members are up to date");
    }

    private void repair(List<SimNode> recovered) {
        simulation.trace().record(0, "repaired", recovered.size(), recovered.size());
        repairedAt = simulation.timeline().now();
        simulation.network().endFaults();
        for (SimNode node : recovered) {
            node.disk().failNext(false);
            node.disk().stuck(false);
            node.disk().slowness(0);
            node.snapshots().unreliable(false);
            node.start();
            node.slowApply(false);
            node.tickEvery(9_000L + random.nextInt(2_000));
            node.pause(false);
        }
    }

    private void exclude(SimNode node) {
        Exclusion how = Exclusion.values()[random.nextInt(Exclusion.values().length)];
        simulation.trace().record(node.id(), "left out", how, how.name().hashCode());
        node.pause(false);
        switch (how) {
            case DOWN -> node.crash();
            case STUCK -> node.disk().stuck(true);
            default -> {
                for (SimNode other : simulation.nodes()) {
                    if (how != Exclusion.MUTE) {
                        simulation.network().cut(other.id(), node.id());
                    }
                    if (how != Exclusion.DEAF) {
                        simulation.network().cut(node.id(), other.id());
                    }
                }
            }
        }
    }

    /** Requests a leadership transfer to a node that is unavailable. */
    private void transferToExcluded(List<SimNode> excluded) {
        if (!excluded.isEmpty()) {
            long target = excluded.get(random.nextInt(excluded.size())).id();
            for (SimNode node : simulation.nodes()) {
                if (node.leads()) {
                    node.input("transfer", target, d -> d.transferLeadership(target));
                }
            }
        }
    }

    private void checkService(List<SimNode> recovered, List<SimNode> excluded) {
        Clients clients = simulation.clients();
        clients.idle(false);
        clients.readsOnly(true);
        long reads = clients.readsCompleted();
        await("elect a leader and serve reads", () -> clients.readsCompleted() > reads + 2);
        clients.readsOnly(false);
        long writes = clients.writesCompleted();
        await(
                "serve writes",
                () -> clients.writesCompleted() > writes + 5
                        && recovered.stream().anyMatch(SimNode::leads)
                        && excluded.stream().noneMatch(SimNode::leads));
        clients.idle(true);
        await("converge to one state", () -> allAgree(recovered));
    }

    private void checkIdle(List<SimNode> recovered) {
        // Messages sent before the recovery, such as TimeoutNow, may still be in flight.
        simulation.timeline().runUntil(Math.max(simulation.timeline().now(), repairedAt + STRAGGLERS_MICROS));
        // A leader that has just been removed still has to hand over.
        await(
                "become idle with one leader",
                () -> allAgree(recovered)
                        && simulation
                                .truth()
                                .membership()
                                .voters()
                                .contains(leaderOf(recovered).id()));
        SimNode leader = leaderOf(recovered);
        long term = leader.softState().term();
        long sent = simulation.network().sent();
        simulation.timeline().runUntil(simulation.timeline().now() + 2 * SECOND);
        Check.that(
                leader.leads() && leader.softState().term() == term,
                "(30) leader %s of term %s was replaced without a fault",
                leader.id(),
                term);
        for (SimNode node : membersOf(recovered)) {
            Check.that(
                    node.softState().term() == term,
                    "(30) node %s is in term %s without a fault, but node %s is leader of term %s",
                    node.id(),
                    node.softState().term(),
                    leader.id(),
                    term);
        }
        // Allows for a heartbeat and its response per follower every 20 ms, and for the requests of excluded nodes.
        long nodes = simulation.nodes().size();
        long maxMessages = 480 * nodes + 240 * nodes * nodes;
        long messages = simulation.network().sent() - sent;
        Check.that(messages < maxMessages, "(30) %s messages sent while idle", messages);
    }

    /** Leadership is transferred on request, within one term. */
    private void checkTransfer() {
        SimNode leader = leaderOf(simulation.nodes());
        long term = leader.softState().term();
        for (long id : simulation.truth().membership().voters()) {
            SimNode target = simulation.find(id);
            if (target != null && target != leader && !simulation.machines().isLost(id)) {
                leader.input("transfer", id, d -> d.transferLeadership(id));
                await("transfer leadership", target::leads);
                Check.that(
                        target.softState().term() == term + 1,
                        "(30) a leadership transfer changed the term from %s to %s",
                        term,
                        target.softState().term());
                simulation.coverage().count(Counter.TRANSFERS_DONE);
                return;
            }
        }
    }

    private List<SimNode> membersOf(List<SimNode> recovered) {
        Membership membership = simulation.truth().membership();
        List<SimNode> members = new ArrayList<>();
        for (SimNode node : recovered) {
            if (membership.contains(node.id()) && !simulation.machines().isLost(node.id())) {
                members.add(node);
            }
        }
        return members;
    }

    private boolean allAgree(List<SimNode> recovered) {
        long committed = simulation.invariants().committed();
        if (simulation.truth().membership().isJoint() || recovered.stream().noneMatch(SimNode::leads)) {
            return false;
        }
        for (SimNode node : membersOf(recovered)) {
            if (!node.up()
                    || node.applied() != committed
                    || node.status().lastIndex() != committed
                    || node.softState().leader() == 0) {
                return false;
            }
        }
        return true;
    }

    private static SimNode leaderOf(List<SimNode> recovered) {
        SimNode leader = null;
        for (SimNode node : recovered) {
            if (node.leads()
                    && (leader == null
                            || node.softState().term() > leader.softState().term())) {
                leader = node;
            }
        }
        if (leader == null) {
            throw new IllegalStateException("(30) no leader without a fault");
        }
        return leader;
    }

    private void await(String what, BooleanSupplier done) {
        long end = simulation.timeline().now() + 8 * SECOND;
        while (!done.getAsBoolean()) {
            Check.that(simulation.timeline().now() < end, "(30) the recovered cluster did not %s within 8 s", what);
            simulation.timeline().runUntil(simulation.timeline().now() + 10_000);
        }
    }
}
