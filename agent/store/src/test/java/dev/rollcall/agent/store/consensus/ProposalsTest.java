package dev.rollcall.agent.store.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.IdleMemberInfo;
import dev.rollcall.agent.store.peer.PeerCalls;
import dev.rollcall.agent.store.peer.message.Forward;
import dev.rollcall.agent.store.peer.message.ForwardRefusal;
import dev.rollcall.agent.store.peer.message.FrameType;
import dev.rollcall.agent.store.port.TestRuntime;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A command is given to one leader at a time, and proposed again only if it certainly was not applied. */
class ProposalsTest {
    private static final long SELF = 1;
    private static final long OTHER = 2;
    private static final long MAX_BYTES = 1_000;

    /** Forwarded commands, in order. */
    private final List<Forward> forwards = new ArrayList<>();

    private final List<ForwardRefusal> refusals = new ArrayList<>();
    private final List<Command> proposed = new ArrayList<>();
    private SoftState soft = new SoftState(3, OTHER, Role.FOLLOWER);
    private ProposeResult result = ProposeResult.ACCEPTED;
    private ProposalResult changeResult = ProposalResult.ACCEPTED;
    private boolean reachable = true;
    private long backlog;

    private final RaftPort raft = new RaftPort() {
        @Override
        public long commitIndex() {
            return 0;
        }

        @Override
        public void post(Runnable task) {
            task.run();
        }

        @Override
        public SoftState softState() {
            return soft;
        }

        @Override
        public ProposeResult propose(byte[] command) {
            if (soft.role() != Role.LEADER) {
                return ProposeResult.NOT_LEADER;
            }
            if (result == ProposeResult.ACCEPTED) {
                proposed.add(Command.decode(command));
            }
            return result;
        }

        @Override
        public ProposalResult proposeChange(Command command) {
            if (changeResult.kind() == ProposalResult.Kind.ACCEPTED) {
                proposed.add(command);
            }
            return changeResult;
        }

        @Override
        public void readIndex(long id) {
            throw new AssertionError("unexpected read");
        }
    };

    private final PeerCalls calls = (to, type, payload) -> {
        if (reachable && type == FrameType.FORWARD) {
            forwards.add(Forward.decode(Buffer.buffer(payload)));
        } else if (reachable) {
            refusals.add(ForwardRefusal.decode(Buffer.buffer(payload)));
        }
        return reachable;
    };

    private final ResponseMemory responseMemory = new ResponseMemory(1_000, 1_500);
    private final Proposals proposals =
            new Proposals(TestRuntime.REAL, SELF, 7_000, MAX_BYTES, raft, calls, new TestInfo(), responseMemory);

    private Future<CommandResult> propose() {
        return proposals.propose(CommandKind.PUT, new byte[] {1}, 0);
    }

    private void changeLeader(long term, long leader) {
        soft = new SoftState(term, leader, leader == SELF ? Role.LEADER : Role.FOLLOWER);
        proposals.leadership(soft);
    }

    private CommandResult apply(long requestId, long origin) {
        assertTrue(responseMemory.take(100, 0));
        CommandResult outcome = new CommandResult(
                CommandKind.PUT,
                9,
                soft.term(),
                requestId,
                origin,
                5,
                PutResponse.getDefaultInstance(),
                null,
                100,
                null);
        CompletionBatch responses = new CompletionBatch();
        proposals.completed(outcome, responses);
        responses.flush();
        return outcome;
    }

    private void tick(long afterSeconds) {
        proposals.onTimer(System.nanoTime() + TimeUnit.SECONDS.toNanos(afterSeconds));
        proposals.beforeFlush();
    }

    private static EtcdException failure(Future<CommandResult> future) {
        return (EtcdException) future.cause();
    }

    @Test
    void followerForwardsOnceAndCompletesOnApply() {
        Future<CommandResult> put = propose();
        tick(1);
        assertEquals(1, forwards.size());
        assertEquals(3, forwards.get(0).term());
        assertFalse(put.isComplete());
        CommandResult outcome = apply(forwards.get(0).command().requestId(), SELF);
        assertSame(outcome, put.result());
        assertEquals(0, proposals.pending());
    }

    @Test
    void retriesMembershipChangeUntilAccepted() {
        changeLeader(4, SELF);
        changeResult = ProposalResult.RETRY;
        Future<CommandResult> add = proposals.propose(CommandKind.MEMBER_ADD, new byte[] {1}, 0);
        tick(1);
        assertTrue(proposed.isEmpty());
        assertFalse(add.isComplete());
        changeResult = ProposalResult.ACCEPTED;
        tick(1);
        tick(1);
        assertEquals(1, proposed.size());
        assertSame(apply(proposed.get(0).requestId(), SELF), add.result());
    }

    @Test
    void returnsLeadersRefusalOfMembershipChange() {
        changeLeader(4, SELF);
        changeResult = ProposalResult.refused(EtcdError.UNHEALTHY.exception());
        Future<CommandResult> here = proposals.propose(CommandKind.MEMBER_REMOVE, new byte[] {1}, 0);
        tick(0);
        assertEquals(EtcdError.UNHEALTHY.text(), failure(here).text());

        Command other =
                new Command(CommandKind.MEMBER_REMOVE, 77, OTHER, 0, 0, "", ByteString.copyFrom(new byte[] {1}));
        proposals.forwarded(OTHER, new Forward(4, other));
        assertEquals(List.of(ForwardRefusal.of(77, 4, EtcdError.UNHEALTHY.exception())), refusals);
        changeLeader(5, OTHER);
        Future<CommandResult> there = proposals.propose(CommandKind.MEMBER_REMOVE, new byte[] {1}, 0);
        proposals.refused(ForwardRefusal.of(forwards.get(0).command().requestId(), 5, EtcdError.UNHEALTHY.exception()));
        tick(0);
        assertEquals(EtcdError.UNHEALTHY.text(), failure(there).text());
    }

    @Test
    void releasesResponseMemoryOnCompletion() {
        long[] atHandOver = new long[1];
        propose().onSuccess(outcome -> atHandOver[0] = responseMemory.takenBytes());
        apply(forwards.get(0).command().requestId(), SELF);
        assertEquals(100, atHandOver[0]);
        assertEquals(0, responseMemory.takenBytes());
        apply(forwards.get(0).command().requestId(), SELF); // already completed
        apply(forwards.get(0).command().requestId(), OTHER);
        assertEquals(0, responseMemory.takenBytes());
    }

    @Test
    void limitsResponseMemory() {
        assertTrue(responseMemory.take(1_000, 0));
        assertFalse(responseMemory.take(1, 0));
        assertEquals(1_000, responseMemory.takenBytes());
        responseMemory.giveBack(1);
        assertTrue(responseMemory.take(1, 0));
    }

    @Test
    void allowsOneLargeResponseIfThereIsNoOther() {
        assertTrue(responseMemory.take(900, 0));
        assertTrue(responseMemory.take(600, 900));
        assertFalse(responseMemory.take(1, 1_500));
        responseMemory.giveBack(1_500);
        assertTrue(responseMemory.take(1, 0));
        assertFalse(responseMemory.take(1_100, 0));
    }

    @Test
    void ignoresOutcomesOfOtherMembers() {
        Future<CommandResult> put = propose();
        apply(forwards.get(0).command().requestId(), OTHER);
        assertFalse(put.isComplete());
    }

    @Test
    void waitsForLeader() {
        changeLeader(4, 0);
        propose();
        tick(1);
        assertTrue(forwards.isEmpty());
        changeLeader(5, OTHER);
        assertEquals(5, forwards.get(0).term());
    }

    @Test
    void retriesFailedSend() {
        reachable = false;
        propose();
        reachable = true;
        tick(1);
        assertEquals(1, forwards.size());
    }

    @Test
    void doesNotRetryOnLeaderChangeAlone() {
        propose();
        changeLeader(4, OTHER);
        tick(1);
        assertEquals(1, forwards.size());
    }

    @Test
    void retriesAfterEntryOfLaterTermIsApplied() {
        Future<CommandResult> put = propose();
        changeLeader(4, SELF);
        proposals.termApplied(4);
        assertEquals(1, proposed.size());
        assertEquals(forwards.get(0).command().requestId(), proposed.get(0).requestId());
        assertEquals(4, proposed.get(0).term());
        proposals.termApplied(4);
        assertEquals(1, proposed.size());
        apply(proposed.get(0).requestId(), SELF);
        assertTrue(put.succeeded());
    }

    @Test
    void doesNotRetryAfterSnapshot() {
        long beganNanos = System.nanoTime();
        Future<CommandResult> given = propose();
        proposals.restored();
        changeLeader(4, SELF);
        proposals.termApplied(4);
        assertEquals(List.of(), proposed, "the snapshot may contain the command");
        proposals.onTimer(beganNanos + TimeUnit.SECONDS.toNanos(6));
        proposals.beforeFlush();
        assertFalse(given.isComplete());
        tick(8);
        assertEquals(EtcdError.TIMEOUT_LEADER_FAIL.text(), failure(given).text());
    }

    @Test
    void completesCommandsAppliedAfterSnapshot() {
        Future<CommandResult> given = propose();
        proposals.restored();
        apply(forwards.get(0).command().requestId(), SELF);
        assertTrue(given.succeeded());
    }

    @Test
    void retriesRefusedCommandAfterSnapshot() {
        propose();
        long id = forwards.get(0).command().requestId();
        proposals.restored();
        proposals.refused(ForwardRefusal.of(id, 3, null));
        changeLeader(4, OTHER);
        assertEquals(2, forwards.size());
        changeLeader(5, OTHER);
        proposals.termApplied(5);
        assertEquals(3, forwards.size());
    }

    @Test
    void sendsRefusedCommandToNextLeader() {
        propose();
        long id = forwards.get(0).command().requestId();
        changeLeader(4, OTHER);
        proposals.refused(ForwardRefusal.of(id, 3, null));
        tick(1);
        assertEquals(2, forwards.size());
        assertEquals(4, forwards.get(1).term());
    }

    @Test
    void ignoresRefusalOfEarlierAttempt() {
        propose();
        long id = forwards.get(0).command().requestId();
        changeLeader(4, OTHER);
        proposals.termApplied(4);
        assertEquals(2, forwards.size());
        proposals.refused(ForwardRefusal.of(id, 3, null));
        tick(1);
        assertEquals(2, forwards.size());
    }

    @Test
    void limitsSizeOfPendingCommands() {
        Future<CommandResult> first = proposals.propose(CommandKind.PUT, new byte[(int) MAX_BYTES * 3 / 4], 0);
        while (proposals.pendingBytes() < MAX_BYTES) {
            proposals.propose(CommandKind.PUT, new byte[5], 0);
        }
        int sent = forwards.size();
        Future<CommandResult> tooMany = proposals.propose(CommandKind.PUT, new byte[5], 0);
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), failure(tooMany).text());
        apply(forwards.get(0).command().requestId(), SELF);
        assertTrue(first.succeeded());
        assertEquals(MAX_BYTES / 4, proposals.pendingBytes());
        proposals.propose(CommandKind.PUT, new byte[5], 0);
        assertEquals(sent + 1, forwards.size());
    }

    @Test
    void reservesSpaceForSmallCommands() {
        proposals.propose(CommandKind.PUT, new byte[(int) MAX_BYTES * 3 / 4], 0);
        Future<CommandResult> large = proposals.propose(CommandKind.PUT, new byte[(int) MAX_BYTES / 10], 0);
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), failure(large).text());
        assertFalse(propose().isComplete());
        assertEquals(2, forwards.size());
    }

    @Test
    void limitsNumberOfPendingCommands() {
        for (int i = 0; i < Proposals.MAX_WAITING; i++) {
            assertFalse(proposals.propose(CommandKind.PUT, new byte[0], 0).isComplete());
        }
        Future<CommandResult> more = proposals.propose(CommandKind.PUT, new byte[0], 0);
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), failure(more).text());
        assertEquals(Proposals.MAX_WAITING, proposals.pending());
        apply(forwards.get(0).command().requestId(), SELF);
        assertFalse(proposals.propose(CommandKind.PUT, new byte[0], 0).isComplete());
    }

    @Test
    void refusesCommandsAboveApplyGap() {
        backlog = Proposals.MAX_APPLY_GAP;
        propose();
        assertEquals(1, forwards.size());
        backlog = Proposals.MAX_APPLY_GAP + 1;
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), failure(propose()).text());
        assertEquals(1, forwards.size());
    }

    @Test
    void failsCommandRefusedByOverloadedLeader() {
        Future<CommandResult> put = propose();
        proposals.refused(
                ForwardRefusal.of(forwards.get(0).command().requestId(), 3, EtcdError.TOO_MANY_REQUESTS.exception()));
        tick(1);
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), failure(put).text());
    }

    @Test
    void timesOutWithoutResponse() {
        Future<CommandResult> put = propose();
        tick(8);
        assertEquals(EtcdError.TIMEOUT.text(), failure(put).text());
        Future<CommandResult> other = propose();
        changeLeader(4, 0);
        tick(8);
        assertEquals(EtcdError.TIMEOUT_LEADER_FAIL.text(), failure(other).text());
        assertEquals(2, proposals.failures());
    }

    @Test
    void leaderAcceptsForwardsOfItsTermOnly() {
        changeLeader(4, SELF);
        Command command = new Command(CommandKind.PUT, 77, OTHER, 0, 4, "", ByteString.EMPTY);
        proposals.forwarded(OTHER, new Forward(4, command));
        assertEquals(1, proposed.size());
        proposals.forwarded(OTHER, new Forward(3, command));
        assertEquals(1, proposed.size());
        assertEquals(List.of(ForwardRefusal.of(77, 3, null)), refusals);
        result = ProposeResult.OVERLOADED;
        proposals.forwarded(OTHER, new Forward(4, command));
        assertEquals(ForwardRefusal.of(77, 4, EtcdError.TOO_MANY_REQUESTS.exception()), refusals.get(1));
    }

    @Test
    void waitsDuringLeadershipTransfer() {
        changeLeader(4, SELF);
        result = ProposeResult.TRANSFERRING;
        propose();
        assertTrue(proposed.isEmpty());
        result = ProposeResult.ACCEPTED;
        tick(1);
        assertEquals(1, proposed.size());
    }

    @Test
    void proposesLeaseExpiryOnlyAsLeaderOfTerm() {
        assertFalse(proposals.proposeAsLeader(CommandKind.LEASE_EXPIRE, new byte[0], 3));
        changeLeader(4, SELF);
        assertFalse(proposals.proposeAsLeader(CommandKind.LEASE_EXPIRE, new byte[0], 3));
        assertTrue(proposals.proposeAsLeader(CommandKind.LEASE_EXPIRE, new byte[0], 4));
    }

    @Test
    void stopFailsPendingCommands() {
        Future<CommandResult> sent = propose();
        reachable = false;
        Future<CommandResult> unsent = propose();
        proposals.stop();
        assertEquals(EtcdError.TIMEOUT.text(), failure(sent).text());
        assertEquals(EtcdError.STOPPED.text(), failure(unsent).text());
        assertEquals(EtcdError.STOPPED.text(), failure(propose()).text());
    }

    /** A member with {@link #backlog} unapplied entries. */
    private final class TestInfo extends IdleMemberInfo {
        @Override
        public long memberId() {
            return SELF;
        }

        @Override
        public long commitIndex() {
            return backlog;
        }
    }
}
