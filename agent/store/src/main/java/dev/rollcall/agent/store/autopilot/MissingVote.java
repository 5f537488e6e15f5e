package dev.rollcall.agent.store.autopilot;

import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.Member;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the cluster lacks the vote of an agent that does not vote at this time. That is so from the restart of a
 * voter, with or without its data, until it votes again or the other voters are complete. Thread-safe.
 *
 * <p>Without the last condition, a pod whose vote another agent has taken would block the updates of its StatefulSet.
 */
public final class MissingVote {
    private final String name;
    private final int wanted;
    private final boolean configuredVoter;
    private final Set<Long> ownIds;
    private boolean wasVoter;

    /**
     * @param wanted number of voters that the cluster should have
     * @param configuredVoter whether the flags of the agent make it a voter
     * @param ownIds ids of the members that this process has started; changes over time
     */
    public MissingVote(String name, int wanted, boolean configuredVoter, Set<Long> ownIds) {
        this.name = name;
        this.wanted = wanted;
        this.configuredVoter = configuredVoter;
        this.ownIds = ownIds;
    }

    /** Whether the agent is known to have been a voter, so that its vote counts as missing without a member list. */
    public synchronized boolean isExpected() {
        return configuredVoter || wasVoter;
    }

    /** The member of the agent was removed although it has its data: the cluster does not wait for it. */
    public synchronized void removed() {
        wasVoter = false;
    }

    /** Returns why the vote is missing, for the operator; null if it is not. */
    public synchronized @Nullable String reason(List<Member> members, List<String> peerUrls) {
        List<Member> voters =
                members.stream().filter(row -> !row.getIsLearner()).toList();
        for (Member voter : voters) {
            if (voter.getName().equals(name) || HttpUrl.same(voter.getPeerURLsList(), peerUrls)) {
                wasVoter |= !ownIds.contains(voter.getID());
                return "the cluster counts this agent as voter " + Long.toHexString(voter.getID())
                        + ", which does not vote";
            }
        }
        return isExpected() && voters.size() < wanted
                ? "this agent is not a voter again yet, and the cluster has " + voters.size() + " of " + wanted
                : null;
    }
}
