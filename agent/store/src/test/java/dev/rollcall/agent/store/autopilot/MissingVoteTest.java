package dev.rollcall.agent.store.autopilot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.storage.api.Member;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MissingVoteTest {
    private static final long RUNNING = 9;

    private static Member member(long id, String name, boolean learner) {
        return Member.newBuilder()
                .setID(id)
                .setName(name)
                .addPeerURLs("http://" + name + ":2380")
                .setIsLearner(learner)
                .build();
    }

    /** Asserts the result for a cluster with two other voters and these members. */
    private static void assertMissing(boolean expected, MissingVote vote, Member... more) {
        List<Member> all = Stream.concat(Stream.of(member(1, "n1", false), member(2, "n2", false)), Stream.of(more))
                .toList();
        assertEquals(expected, vote.reason(all, List.of("http://n3:2380")) != null);
    }

    private static MissingVote vote(boolean configuredVoter) {
        return new MissingVote("n3", 3, configuredVoter, Set.of(RUNNING));
    }

    @Test
    void isMissingWhileTheOldMemberIsReplaced() {
        MissingVote vote = vote(false);
        assertMissing(true, vote, member(3, "n3", false));
        assertMissing(true, vote);
        assertMissing(true, vote, member(RUNNING, "n3", true));
    }

    /** Otherwise the agent would never be ready. */
    @Test
    void isNotMissingWhenAnotherAgentHasTakenOver() {
        assertMissing(true, vote(true));
        assertMissing(false, vote(true), member(4, "n4", false));
    }

    @Test
    void isNotMissingForAgentThatNeverVoted() {
        assertMissing(false, vote(false));
        assertMissing(false, vote(false), member(RUNNING, "n3", true));
    }

    @Test
    void isNotMissingAfterRemovalOfRunningMember() {
        MissingVote vote = vote(false);
        assertMissing(true, vote, member(3, "n3", false));
        vote.removed();
        assertMissing(true, vote, member(RUNNING, "n3", false)); // the list of a member that is behind
        assertMissing(false, vote);
    }
}
