package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.sim.Simulation.SECOND;

import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.apply.StateHash;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Looks into the members: after each start, about once a second, and at the end. */
final class Audit {
    private static final RangeRequest ALL_KEYS = RangeRequest.newBuilder()
            .setKey(bytes("\0"))
            .setRangeEnd(bytes("\0"))
            .build();

    private final Simulation world;
    private final Map<Long, Integer> hashes = new HashMap<>();

    Audit(Simulation world) {
        this.world = world;
    }

    void repeat() {
        world.hosts.stream().filter(SimHost::isUp).forEach(host -> checkState(host.member));
        world.timeline.after(world.random.nextLong(2 * SECOND), this::repeat);
    }

    static RangeResponse allKeys(ReplicatedState state) {
        return state.kv().range(ALL_KEYS, ResponseSizeCheck.UNBOUNDED).body().build();
    }

    void checkState(SimMember member) {
        ReplicatedState state = member.state;
        CommittedHistory.Position position = world.history.at(state.applied());
        RangeResponse keys = allKeys(state);
        RangeResponse expected = world.history.model.range(ALL_KEYS, position.revision());
        var found = new CommittedHistory.Position(
                state.appliedTerm(),
                state.kv().revision(),
                state.kv().compactRevision(),
                state.leases().ids());
        world.journal.check(
                world.secure || (found.equals(position) && keys.equals(expected)),
                () -> "(23) at entry " + state.applied() + ", " + member.host + " has " + found + " "
                        + Journal.text(keys) + " instead of " + position + " " + Journal.text(expected));
        world.enrolled.checkKeys(member, keys);
        int hash = StateHash.of(state);
        Integer other = hashes.put(state.applied(), hash);
        world.journal.countIf(other != null, Seen.COMPARED_STATES);
        world.journal.check(
                other == null || other == hash,
                () -> "(24) at entry " + state.applied() + ", the state of " + member.host
                        + " differs from that of another process");
    }

    /** Call it when the clients have been gone for longer than any TTL. */
    void checkAtRest() {
        Set<Long> leases = world.history.model.leaseGrants.keySet();
        world.journal.check(leases.isEmpty(), () -> "(27) the leases " + leases + " do not expire");
        for (SimHost host : world.hosts) {
            SimMember member = host.member;
            world.journal.check(
                    member.state.applied() == world.history.lastIndex(),
                    () -> "(30) " + host + " stays at entry " + member.state.applied() + " of "
                            + world.history.lastIndex());
            world.journal.check(member.held().isEmpty(), () -> "(19) " + host + " still holds " + member.held());
            checkState(member);
        }
    }
}
