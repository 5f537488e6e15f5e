package dev.rollcall.raft.driver;

import dev.rollcall.raft.core.ChangeResult;
import dev.rollcall.raft.core.ConfigEntry;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.MembershipChange;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.core.Raft;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.RaftInvariantException;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Ready;
import dev.rollcall.raft.core.RecoveredLog;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Connects the consensus core to its ports: log, transport, state machine and snapshots. Inputs only change the core's
 * state; {@link #flush} executes the resulting actions. So all inputs of a batch share one disk write, one append per
 * follower and one heartbeat round.
 *
 * <p>Not thread-safe: one thread makes all calls, including completions. If a method throws
 * {@link RaftInvariantException}, this member must stop.
 */
public final class RaftDriver {
    private final Raft raft;
    private final LogStore store;
    private final Transport transport;
    private final StateMachine machine;
    private final SnapshotSender sender;
    private final SnapshotReceiver receiver;

    /**
     * @param membership configuration in effect at index {@code applied}
     * @param log contents of the durable log
     * @param applied index up to which the state machine has applied the log; {@link StateMachine#apply} continues
     *     after it
     * @param random source of election timeouts and request IDs
     */
    public RaftDriver(
            RaftConfig config,
            Membership membership,
            RecoveredLog log,
            long applied,
            LogStore store,
            Transport transport,
            StateMachine machine,
            SnapshotStore snapshots,
            RandomGenerator random) {
        this.raft = new Raft(config, membership, log, applied, random);
        this.store = store;
        this.transport = transport;
        this.machine = machine;
        this.sender = new SnapshotSender(raft, config.id(), snapshots, config.electionTicksMin());
        this.receiver = new SnapshotReceiver(raft, config.id(), snapshots);
    }

    /** Advances time by 10 ms. Ticks missed during a pause must not be repeated: call this once. */
    public void tick() {
        raft.tick();
        sender.tick();
    }

    /** Handles a message from a peer. The caller has verified the sender's identity. */
    public void receive(Message message) {
        raft.receive(message);
        if (message.to() != raft.id()) {
            return;
        }
        if (message instanceof Message.SnapshotOffer offer) {
            receiver.handleOffer(offer);
        } else if (message instanceof Message.SnapshotChunk chunk) {
            receiver.handleChunk(chunk);
        } else if (message instanceof Message.SnapshotResponse response && raft.isForLeader(response)) {
            sender.handleResponse(response);
        }
    }

    /** Appends one entry for each command, all or none. */
    public ProposeResult propose(List<byte[]> commands) {
        return raft.propose(commands);
    }

    /**
     * Proposes a membership change as a {@code CONFIG} entry, whose data is a {@link ConfigEntry}. The caller puts it
     * into effect with {@link #configure}. The leader leaves a joint configuration automatically.
     *
     * @param context opaque bytes for the state machine, returned with the entry
     */
    public ChangeResult proposeChange(MembershipChange change, byte[] context) {
        return raft.change(change, context);
    }

    /**
     * Requests an index for a linearizable read: after it is applied, a read sees every write acknowledged before this
     * call. The result arrives at {@link StateMachine#readReady} or {@link StateMachine#readFailed}. Works on every
     * member.
     *
     * @param id chosen by the caller, unique among pending reads
     */
    public void readIndex(long id) {
        raft.readIndex(id);
    }

    /**
     * Starts a leadership transfer; ignored unless this member is the leader. Proposals are rejected until the transfer
     * succeeds or times out.
     *
     * @param target a voter, or 0 for the most up-to-date one
     */
    public void transferLeadership(long target) {
        raft.transferLeadership(target);
    }

    /** The process of a peer has ended: its connection was closed and a new one was refused. */
    public void peerGone(long id) {
        raft.peerGone(id);
    }

    /** This write and all before it are durable. */
    public void persisted(long seq) {
        raft.persisted(seq);
    }

    /** The state machine has applied all entries up to this index. */
    public void applied(long index) {
        raft.applied(index);
    }

    /** Result of {@link LogStore#load}; empty if the log was truncated there. */
    public void entriesLoaded(long first, List<Entry> entries) {
        raft.entriesLoaded(first, entries);
    }

    /** {@link SnapshotStore#prepare} has created this snapshot. */
    public void snapshotPrepared(SnapshotMeta copy) {
        sender.prepared(copy);
    }

    /** {@link SnapshotStore#prepare} has failed. It is called again later if the snapshot is still needed. */
    public void snapshotUnavailable() {
        sender.unavailable();
    }

    /** Result of {@link SnapshotStore#read}. */
    public void snapshotRead(long to, SnapshotMeta copy, long offset, byte[] bytes) {
        sender.read(to, copy, offset, bytes);
    }

    /** {@link SnapshotStore#write} has made the snapshot's bytes up to {@code through} durable. */
    public void snapshotWritten(SnapshotMeta snapshot, long through) {
        receiver.written(snapshot, through);
    }

    /** Result of {@link SnapshotStore#verify}. May also be false at any time, for a snapshot that cannot be stored. */
    public void snapshotVerified(SnapshotMeta snapshot, boolean good) {
        receiver.verified(snapshot, good);
    }

    /**
     * Highest index up to which the log may be truncated while followers are receiving a snapshot;
     * {@link Long#MAX_VALUE} if there is no limit.
     */
    public long truncatableThrough() {
        return sender.needsLogAbove();
    }

    /** The log on disk was truncated up to and including this index, which is applied. */
    public void truncatedThrough(long index) {
        raft.truncatedThrough(index);
    }

    /** Puts a configuration into effect. Must be called before {@link #applied} reports the entry that contains it. */
    public void configure(Membership now) {
        raft.configure(now);
    }

    /** Executes the actions that are due. Must be called after every batch of inputs. */
    public void flush() {
        sender.serve(raft.lagging(), raft.logBase());
        Ready ready = raft.takeReady();
        if (!ready.messages().isEmpty()) {
            transport.send(ready.messages());
        }
        LogWrite write = ready.write();
        if (write != null) {
            store.append(write);
        }
        for (Ready.Load load : ready.loads()) {
            store.load(load.first(), load.last(), load.maxBytes());
        }
        if (ready.softState() != null) {
            machine.leadershipChanged(ready.softState());
        }
        if (ready.restored() != null) {
            machine.restored(ready.restored());
        }
        if (!ready.committed().isEmpty()) {
            machine.apply(ready.committed());
        }
        for (Ready.Read read : ready.reads()) {
            if (read.index() == 0) {
                machine.readFailed(read.id());
            } else {
                machine.readReady(read.id(), read.index());
            }
        }
    }

    /** See {@link Raft#awaitsHeartbeat}. */
    public boolean awaitsHeartbeat() {
        return raft.awaitsHeartbeat();
    }

    /** Term, leader and role after the last input; they determine whether the next proposal is accepted. */
    public SoftState softState() {
        return raft.softState();
    }

    public RaftStatus status() {
        return raft.status();
    }
}
