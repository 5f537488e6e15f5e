package dev.rollcall.raft.scenario;

import dev.rollcall.raft.core.HardState;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.MembershipChange;
import dev.rollcall.raft.sim.DurableLog;
import dev.rollcall.raft.testcluster.ScriptedRandom;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Scenario commands for members: time, clients, disks, crashes. */
final class MemberCommands {
    private final TestCluster cluster;
    private final Map<Long, ScriptedRandom> draws;

    MemberCommands(TestCluster cluster, Map<Long, ScriptedRandom> draws) {
        this.cluster = cluster;
        this.draws = draws;
    }

    /** Executes a command and returns its output, or null if the command is unknown here. */
    @Nullable
    List<String> execute(CommandArguments words) {
        switch (words.name()) {
            case "tick" -> tick(words);
            case "run" -> cluster.run(words.number(0, 1));
            case "elect" -> cluster.elect(words.number(0));
            case "timeout" -> timeout(words);
            case "propose" -> {
                return propose(words);
            }
            case "change" -> {
                return change(words);
            }
            case "flush" -> member(words).step(() -> {});
            case "read" -> member(words).read(words.number(1));
            case "transfer" -> {
                TestMember leader = member(words);
                leader.step(() -> leader.driver().transferLeadership(words.number(1, 0)));
            }
            case "peer-gone" -> {
                TestMember member = member(words);
                member.step(() -> member.driver().peerGone(words.number(1)));
            }
            case "configure" -> configure(words);
            case "given" -> given(words);
            case "disk" -> {
                return disk(member(words), words);
            }
            case "apply" -> {
                return hold(words.word(1), member(words)::holdApply, member(words)::releaseApply);
            }
            case "truncate" -> member(words).truncate(words.number(1));
            case "snapshots" -> {
                return hold(words.word(1), member(words)::holdSnapshots, member(words)::releaseSnapshots);
            }
            case "damage-snapshot" -> member(words).corruptNextSnapshot();
            case "wipe" -> member(words).restartWiped();
            case "crash" -> each(words, TestMember::crash);
            case "restart" -> each(words, TestMember::restart);
            case "join" -> cluster.join(words.number(0));
            case "pause" -> words.ids(0, allMembers()).forEach(cluster::pause);
            case "resume" -> words.ids(0, allMembers()).forEach(cluster::resume);
            default -> {
                return null;
            }
        }
        return List.of();
    }

    private void tick(CommandArguments words) {
        int times = words.number(1, 1);
        for (int i = 0; i < times; i++) {
            for (long id : words.ids(0, allMembers())) {
                cluster.member(id).tick(1);
            }
            cluster.finishWork();
        }
    }

    /** Takes effect with the next election timeout. */
    private void timeout(CommandArguments words) {
        ScriptedRandom random = draws.get(words.number(0));
        if (random == null) {
            throw new IllegalArgumentException("unknown member " + words.word(0));
        }
        random.setTimeoutOffset((int) words.number(1));
    }

    private List<String> propose(CommandArguments words) {
        List<String> commands = words.from(1).stream().map(EntryText::command).toList();
        return List.of(words.word(0) + " " + member(words).propose(commands.toArray(new String[0])));
    }

    private List<String> change(CommandArguments words) {
        MembershipChange change = MembershipChange.of(
                words.idSetting("add"),
                words.idSetting("learn"),
                words.idSetting("promote"),
                words.idSetting("remove"));
        return List.of(words.word(0) + " " + member(words).change(change).reason());
    }

    private void configure(CommandArguments words) {
        Membership now =
                new Membership(words.idSetting("voters"), words.idSetting("leaving"), words.idSetting("learners"));
        for (long id : words.ids(0, allMembers())) {
            cluster.member(id).step(() -> cluster.member(id).driver().configure(now));
        }
    }

    /** Restarts members with this state on disk. */
    private void given(CommandArguments words) {
        for (long id : words.ids(0, allMembers())) {
            DurableLog disk = new DurableLog();
            HardState hard =
                    new HardState(words.setting("term", 0), words.setting("vote", 0), words.setting("commit", 0));
            disk.write(new LogWrite(1, hard, EntryText.log(words.setting("log", ""), 1)));
            cluster.member(id).startFrom(disk);
        }
    }

    private static List<String> disk(TestMember member, CommandArguments words) {
        return switch (words.word(1)) {
            case "write" -> {
                require(member.writeNext(), "no pending write");
                yield List.of();
            }
            case "report" -> {
                require(member.reportNext(), "no unreported write");
                yield List.of();
            }
            case "sync" -> {
                require(member.writeNext(), "no pending write");
                require(member.reportNext(), "no unreported write");
                yield List.of();
            }
            case "repeat" -> {
                member.step(() -> member.driver().persisted(words.number(2)));
                yield List.of();
            }
            default -> hold(words.word(1), member::holdDisk, member::releaseDisk);
        };
    }

    private static List<String> hold(String word, Runnable hold, Runnable release) {
        switch (word) {
            case "hold" -> hold.run();
            case "release" -> release.run();
            default -> throw new IllegalArgumentException("expected hold or release, got " + word);
        }
        return List.of();
    }

    private void each(CommandArguments words, Consumer<TestMember> action) {
        for (long id : words.ids(0, allMembers())) {
            action.accept(cluster.member(id));
        }
    }

    private TestMember member(CommandArguments words) {
        return cluster.member(words.number(0));
    }

    private Set<Long> allMembers() {
        TreeSet<Long> ids = new TreeSet<>();
        cluster.members().forEach(m -> ids.add(m.id()));
        return ids;
    }

    private static void require(boolean done, String fallback) {
        if (!done) {
            throw new IllegalArgumentException(fallback);
        }
    }
}
