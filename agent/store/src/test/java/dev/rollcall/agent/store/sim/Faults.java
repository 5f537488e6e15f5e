package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.sim.Simulation.SECOND;

import dev.rollcall.storage.api.AlarmRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;

/** Starts faults at random, each for a limited time. A seed uses only some kinds, so that the frequent ones do not hide the others. */
final class Faults {
    private final Simulation world;
    private final List<ObjLongConsumer<SimHost>> kinds = new ArrayList<>(List.of(
            this::crash,
            this::crashAll,
            this::crashRepeatedly,
            this::pause,
            this::stall,
            this::isolate,
            this::cutLinks,
            this::degradeNetwork,
            this::degradeDisk,
            this::fillDisk));
    private final long maxPause;

    Faults(Simulation world) {
        this.world = world;
        this.maxPause = world.anyOf(List.of(SECOND / 2, 2 * SECOND, 2 * SECOND, 4 * SECOND));
        for (int unused = world.random.nextInt(kinds.size() - 1); unused > 0; unused--) {
            kinds.remove(world.random.nextInt(kinds.size()));
        }
    }

    /** All faults have ended at this time. */
    void runUntil(long end) {
        world.timeline.after(world.random.nextLong(maxPause), () -> {
            long left = end - world.timeline.now();
            if (left > 0) {
                long longest = world.anyOf(List.of(SECOND / 10, SECOND, SECOND, 3 * SECOND, 3 * SECOND, 12 * SECOND));
                world.anyOf(kinds)
                        .accept(
                                world.oneIn(2) ? world.leaderOrAny() : world.anyOf(world.hosts),
                                Math.min(left, world.random.nextLong(longest)));
                runUntil(end);
            }
        });
    }

    /** Notes a fault, and returns its end. */
    private long begin(Object who, String what, long micros) {
        long until = world.timeline.now() + micros;
        world.journal.major(who, what + " until " + Journal.time(until));
        return until;
    }

    private void crash(SimHost host, long micros) {
        host.crash();
        world.timeline.after(micros, host::start);
    }

    private void crashAll(SimHost first, long micros) {
        crash(first, micros / 10);
        if (world.oneIn(3)) {
            world.hosts.forEach(host -> crash(host, world.random.nextLong(1 + micros / 10)));
        }
    }

    /** With a stalled leader, responses to one process reach the next. */
    private void crashRepeatedly(SimHost host, long micros) {
        stallThread(world.leaderOrAny(), "apply", micros);
        for (long at = 0; at < micros; at += world.random.nextLong(SECOND)) {
            world.timeline.after(at, () -> crash(host, 0));
        }
    }

    private void pause(SimHost host, long micros) {
        begin(host, "is paused", micros);
        host.member.runtime.pause(micros);
    }

    private void stall(SimHost host, long micros) {
        stallThread(host, world.anyOf(List.of("apply", "apply", "raft", "loop-1", "worker-1")), micros);
    }

    private void stallThread(SimHost host, String thread, long micros) {
        begin(host, "has a stalled thread " + thread, micros);
        host.member.runtime.stall(thread, micros);
    }

    private void isolate(SimHost host, long micros) {
        boolean loses = world.oneIn(2);
        boolean sends = world.oneIn(4);
        boolean receives = !sends && world.oneIn(3);
        String direction = sends ? "incoming" : receives ? "outgoing" : "all";
        long until = begin(host, "has " + direction + " frames " + (loses ? "lost" : "held"), micros);
        for (SimHost other : world.hosts) {
            if (!sends) {
                world.network.cut(host, other, until, loses);
            }
            if (!receives) {
                world.network.cut(other, host, until, loses);
            }
        }
    }

    private void cutLinks(SimHost host, long micros) {
        for (SimHost other : world.hosts) {
            if (other.id != host.id && world.oneIn(2)) {
                cut(host, other, micros);
                if (world.oneIn(2)) {
                    cut(other, host, micros);
                }
            }
        }
    }

    private void cut(SimHost from, SimHost to, long micros) {
        boolean loses = world.oneIn(2);
        world.network.cut(
                from, to, begin(from, "has its frames to " + to + (loses ? " lost" : " held"), micros), loses);
    }

    private void degradeNetwork(SimHost host, long micros) {
        if (!world.oneIn(3)) {
            long until = begin(host, "has incoming frames delayed", micros);
            world.hosts.forEach(other -> world.network.slow(other, host, until));
        } else {
            world.network.lossyUntil = begin("network", "loses frames", micros);
        }
    }

    private void degradeDisk(SimHost host, long micros) {
        if (world.oneIn(2)) {
            host.slowUntil = begin(host, "has a slow disk", micros);
        } else {
            host.stuckUntil = begin(host, "has a stuck disk", micros);
        }
    }

    /** The member refuses additions, and raises the alarm. If its reserve is used up too, its writers wait for space. */
    private void fillDisk(SimHost host, long micros) {
        boolean reserve = world.oneIn(2);
        host.fullUntil = begin(host, "has a full disk" + (reserve ? "" : " and no reserve"), micros / 2);
        host.stuckUntil = reserve ? host.stuckUntil : host.fullUntil;
        var unused = host.member.proposals.proposeNoSpace(AlarmRequest.AlarmAction.ACTIVATE, host.id);
    }
}
