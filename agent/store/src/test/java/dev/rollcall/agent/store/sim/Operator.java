package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.sim.Simulation.SECOND;

import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.MemberAddRequest;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MoveLeaderRequest;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.member.MemberTable;
import dev.rollcall.storage.row.AlarmRow;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Replaces members, moves the leadership and disarms alarms, through the API. It starts and stops the hosts that the log names. */
final class Operator {
    private static final int MIN_VOTERS = 3;

    private final Simulation world;
    private final boolean changesMembers;
    private final Set<Long> started = new HashSet<>();
    private int urls;
    private long leaving;

    Operator(Simulation world) {
        this.world = world;
        this.changesMembers = world.oneIn(2);
    }

    void start() {
        world.founders.forEach(row -> startHost(row.id()));
        step();
    }

    private void startHost(long id) {
        if (started.add(id)) {
            world.hosts.add(new SimHost(world, id, "n" + started.size()));
            world.journal.major("n" + started.size(), "joins as member " + Long.toUnsignedString(id));
            world.journal.countIf(started.size() > world.founders.size(), Seen.MEMBERS_ADDED);
        }
    }

    private void step() {
        ReplicatedState newest = Collections.max(
                        world.hosts, Comparator.comparingLong(host -> host.member.state.applied()))
                .member
                .state;
        newest.members().rows().forEach(row -> startHost(row.id()));
        newest.members().removed().forEach(this::stopHost);
        newest.alarms().rows().forEach(this::disarm);
        if (changesMembers && world.hasFaults() && world.oneIn(4)) {
            change(newest.members());
        }
        world.timeline.after(world.random.nextLong(SECOND / 2), this::step);
    }

    private void stopHost(long id) {
        SimHost host = world.host(id);
        if (host != null) {
            world.timeline.after(SECOND, () -> {
                if (world.hosts.remove(host)) {
                    world.journal.major(host, "was removed");
                    world.journal.count(Seen.MEMBERS_REMOVED);
                    host.crash();
                }
            });
        }
    }

    private void disarm(AlarmRow alarm) {
        SimHost host = world.host(alarm.memberId());
        if (host == null || host.fullUntil <= world.timeline.now()) {
            call(
                    EtcdMethod.ALARM,
                    AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                            .setAlarm(AlarmType.NOSPACE)
                            .setMemberID(alarm.memberId()));
        }
    }

    private void change(MemberTable table) {
        Membership members = table.membership();
        long voter = world.anyOf(List.copyOf(members.voters()));
        if (world.oneIn(3)) {
            call(EtcdMethod.MOVE_LEADER, MoveLeaderRequest.newBuilder().setTargetID(voter));
        } else if (!members.learners().isEmpty()) {
            call(
                    EtcdMethod.MEMBER_PROMOTE,
                    MemberPromoteRequest.newBuilder().setID(Collections.min(members.learners())));
        } else if (members.voters().size() > MIN_VOTERS) {
            // A removal with an unknown outcome is repeated, so that two of them cannot leave too few voters.
            leaving = leaving == 0 || table.wasRemoved(leaving) ? voter : leaving;
            call(EtcdMethod.MEMBER_REMOVE, MemberRemoveRequest.newBuilder().setID(leaving));
        } else {
            call(
                    EtcdMethod.MEMBER_ADD,
                    MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs("http://added-" + ++urls + ":2380"));
        }
    }

    private void call(EtcdMethod method, Message.Builder request) {
        world.calls.start(
                "operator",
                world.oneIn(2) ? world.leaderOrAny() : world.anyOf(world.hosts),
                method,
                request.build(),
                call -> {});
    }
}
