package dev.rollcall.agent.store.sim;

import dev.rollcall.raft.sim.DurableLog;
import dev.rollcall.storage.apply.MemoryStateFile;

/** A machine with the files of one member, and its latest process. */
final class SimHost {
    final long id;
    final DurableLog log = new DurableLog();

    /** The state file to which the durable log belongs. */
    SimStateFile stateFile = new SimStateFile(new MemoryStateFile());

    long slowUntil;
    long stuckUntil;
    long fullUntil;
    SimMember member;

    private final Simulation world;
    private final String name;

    /** Starts a member with an empty disk. */
    SimHost(Simulation world, long id, String name) {
        this.world = world;
        this.id = id;
        this.name = name;
        this.member = new SimMember(world, this);
    }

    boolean isUp() {
        return !member.runtime.isKilled();
    }

    void start() {
        if (!isUp() && world.hosts.contains(this)) {
            world.journal.major(
                    this,
                    "starts with entry " + stateFile.written.meta().applied() + " in its state file and "
                            + log.lastIndex() + " in its log");
            member = new SimMember(world, this);
            world.audit.checkState(member);
        }
    }

    /** Loses power: of the writes that are not synced, only some of the first remain. */
    void crash() {
        if (isUp()) {
            world.journal.major(this, "crashes");
            member.runtime.kill();
            member.disk.crash();
            stateFile = stateFile.afterCrash(world);
            world.network.processEnded(this);
        }
    }

    /** Returns the duration of a disk operation that begins now. */
    long diskMicros() {
        long now = world.timeline.now();
        return Math.max(0, stuckUntil - now) + 100 + world.random.nextInt(now < slowUntil ? 300_000 : 2_000);
    }

    @Override
    public String toString() {
        return name;
    }
}
