package dev.rollcall.raft.scenario;

import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.RaftInvariantException;
import dev.rollcall.raft.testcluster.RaftConfigBuilder;
import dev.rollcall.raft.testcluster.ScriptedRandom;
import dev.rollcall.raft.testcluster.TestCluster;
import dev.rollcall.raft.testcluster.TestMember;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Executes the commands of one scenario. An action prints each member whose state has changed, and each completed read.
 * A query prints its result.
 */
final class ScenarioRunner {
    private final Map<Long, ScriptedRandom> draws = new TreeMap<>();
    private final Map<Long, String> lastStatus = new TreeMap<>();
    private final Map<Long, String> lastMembership = new TreeMap<>();
    private final TreeSet<String> printedReads = new TreeSet<>();
    private final Map<String, List<Message>> kept = new TreeMap<>();
    private final MessageText messages = new MessageText();
    private SafetyChecks agreement = new SafetyChecks();
    private @Nullable TestCluster cluster;

    /** Executes a command and returns its output. */
    List<String> run(String command) {
        CommandArguments words = new CommandArguments(command);
        if (words.name().equals("cluster")) {
            createCluster(words);
            words.requireAllRead();
            return List.of();
        }
        List<String> view = new StatusCommands(cluster(), messages).show(words);
        if (view != null) {
            words.requireAllRead();
            return view;
        }
        List<String> printed = new ArrayList<>();
        try {
            printed.addAll(execute(words));
            cluster().finishWork();
        } catch (RaftInvariantException e) {
            printed.add("invariant violation");
        }
        agreement.check(cluster());
        printed.addAll(changes());
        return printed;
    }

    private List<String> execute(CommandArguments words) {
        List<String> printed = new MemberCommands(cluster(), draws).execute(words);
        if (printed == null) {
            printed = new NetworkCommands(cluster(), messages, kept).execute(words);
        }
        if (printed == null) {
            throw new IllegalArgumentException("unknown command " + words.name());
        }
        words.requireAllRead();
        return printed;
    }

    private void createCluster(CommandArguments words) {
        TreeSet<Long> voters = new TreeSet<>();
        for (String id : words.from(0)) {
            voters.add(Long.parseLong(id));
        }
        Membership membership = new Membership(voters, words.idSetting("leaving"), words.idSetting("learners"));
        cluster = new TestCluster(
                membership, c -> configured(c, words), id -> draws.computeIfAbsent(id, ScriptedRandom::new));
        agreement = new SafetyChecks();
        lastStatus.clear();
        lastMembership.clear();
        printedReads.clear();
        changes();
    }

    private static RaftConfig configured(RaftConfig c, CommandArguments words) {
        int heartbeat = (int) words.setting("heartbeat", 1);
        int election = (int) words.setting("election", 10);
        return new RaftConfigBuilder(c.withTicks(heartbeat, election, 2 * election))
                .maxAppendBytes((int) words.setting("append-bytes", c.maxAppendBytes()))
                .maxInflightMessages((int) words.setting("inflight", c.maxInflightMessages()))
                .maxInflightBytes(words.setting("inflight-bytes", c.maxInflightBytes()))
                .maxUncommittedBytes(words.setting("uncommitted-bytes", c.maxUncommittedBytes()))
                .maxTailBytes(words.setting("tail-bytes", c.maxTailBytes()))
                .maxApplyBytes(words.setting("apply-bytes", c.maxApplyBytes()))
                .maxUndurableBytes(words.setting("undurable-bytes", c.maxUndurableBytes()))
                .maxPendingReads((int) words.setting("pending-reads", c.maxPendingReads()))
                .build();
    }

    private List<String> changes() {
        List<String> lines = new ArrayList<>();
        for (TestMember member : cluster().members()) {
            String status = StateText.status(member);
            if (!status.equals(lastStatus.put(member.id(), status))) {
                lines.add(status);
            }
            if (member.isDown()) {
                continue;
            }
            String members = StateText.membership(member);
            String before = lastMembership.put(member.id(), members);
            if (before != null && !members.equals(before)) {
                lines.add(members);
            }
        }
        for (TestMember member : cluster().members()) {
            member.readResults().forEach((id, index) -> {
                String line = member.id() + " read " + id + (index == 0 ? " failed" : " may be served at " + index);
                if (printedReads.add(line)) {
                    lines.add(line);
                }
            });
        }
        return lines;
    }

    private TestCluster cluster() {
        if (cluster == null) {
            throw new IllegalArgumentException("the scenario must start with the command cluster");
        }
        return cluster;
    }
}
