package dev.rollcall.agent.store;

import dev.rollcall.agent.store.apply.AppliedProgress;
import dev.rollcall.agent.store.apply.ApplyLoop;
import dev.rollcall.agent.store.autopilot.Autopilot;
import dev.rollcall.agent.store.consensus.ChangeChecks;
import dev.rollcall.agent.store.consensus.Consensus;
import dev.rollcall.agent.store.consensus.Fatal;
import dev.rollcall.agent.store.consensus.LateHeartbeats;
import dev.rollcall.agent.store.consensus.LeadershipTransfer;
import dev.rollcall.agent.store.consensus.LinearizableReads;
import dev.rollcall.agent.store.consensus.MemberChanges;
import dev.rollcall.agent.store.consensus.Proposals;
import dev.rollcall.agent.store.consensus.ResponseMemory;
import dev.rollcall.agent.store.disk.LocalStateSnapshots;
import dev.rollcall.agent.store.disk.LogTruncation;
import dev.rollcall.agent.store.disk.NoSpaceAlarm;
import dev.rollcall.agent.store.disk.QuotaRecovery;
import dev.rollcall.agent.store.disk.SnapshotInstaller;
import dev.rollcall.agent.store.lease.EphemeralHosts;
import dev.rollcall.agent.store.lease.LeaderLeases;
import dev.rollcall.agent.store.lease.LeaseRouter;
import dev.rollcall.agent.store.membership.LocalMemberTable;
import dev.rollcall.agent.store.membership.MemberAddress;
import dev.rollcall.agent.store.membership.MemberFiles;
import dev.rollcall.agent.store.membership.MemberPublisher;
import dev.rollcall.agent.store.membership.MemberRemoval;
import dev.rollcall.agent.store.membership.ReplacedAddresses;
import dev.rollcall.agent.store.membership.StartupProgress;
import dev.rollcall.agent.store.membership.StoreIdentity;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.peer.PeerIdentity;
import dev.rollcall.agent.store.peer.PeerTls;
import dev.rollcall.agent.store.peer.Peers;
import dev.rollcall.agent.store.port.LeaderMover;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.store.port.RevisionNotifier;
import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.agent.store.port.VertxRuntime;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.StateMeta;
import dev.rollcall.storage.sqlite.DiskSpace;
import dev.rollcall.storage.sqlite.ProgressFile;
import dev.rollcall.storage.sqlite.SnapshotCounts;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import dev.rollcall.storage.sqlite.SqliteState;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster member that holds the store. Connects its files, threads and peer connections. An instance is started and stopped once.
 *
 * <pre>
 *  event loops ── Proposals, LinearizableReads, LeaseRouter ──> raft thread ──> log writer ──┐
 *       ▲                                             │  ▲  └──> peers           │ persisted
 *       │                                   committed │  └───────────────────────┘
 *       └──────────── responses, watch events ── apply thread ──> state writer (behind the log)
 * </pre>
 */
public final class Member {
    private static final Logger log = LoggerFactory.getLogger(Member.class);
    private static final HeapShares HEAP = HeapShares.ofThisProcess();
    /** Size limit of a batch of committed entries for the apply thread. */
    private static final long APPLY_BYTES = 8L << 20;
    /** A peer counts towards the quorum of a membership change after this time of connection, as in etcd. */
    private static final long HEALTHY_AFTER_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Vertx vertx;
    private final MemberConfig config;
    private final MemberFiles files;
    private final Consensus consensus;
    private final LeaderLeases leases;
    private final SqliteSnapshots snapshots;
    private final SnapshotInstaller installer;
    /** Shares of the heap, adjusted to {@code --max-request-bytes}. */
    private final HeapShares heap;

    private final ResponseMemory responseMemory =
            new ResponseMemory(HEAP.writeResponseBytes(), HEAP.readResponseBytes());
    private final ApplyLoop applyLoop;
    private final LinearizableReads reads;
    private final LateHeartbeats heartbeats;
    private final Proposals proposals;
    private final LeaseRouter leaseRouter;
    private final LeadershipTransfer leadershipTransfer;
    private final LocalMemberTable table;
    private final MemberAddress address;
    private final MemberRemoval removal;
    private final Peers peers;
    private final LocalMemberInfo info;
    private final AppliedProgress progress;
    private final NoSpaceAlarm spaceAlarm;
    private final QuotaRecovery quotaRecovery;
    private final Autopilot autopilot;
    private final EphemeralHosts ephemeralHosts;
    private final MemberPublisher publisher;
    private final Fatal fatal;
    private final MemberEvents events;
    private final StartupProgress recovery;

    /**
     * Opens and recovers the member's files. Starts no threads.
     *
     * @param recovery receives the progress of this constructor and of {@link #start}
     * @throws RuntimeException if the directory cannot be used, with a one-line message for the operator
     */
    public Member(
            Vertx vertx,
            MemberConfig config,
            ReplacedAddresses addresses,
            Fatal fatal,
            MemberEvents events,
            StartupProgress recovery) {
        this.vertx = vertx;
        this.config = config;
        this.heap = HEAP.withRequestBytes(config.limits().maxRequestBytes());
        this.fatal = fatal;
        this.events = events;
        this.recovery = recovery;
        this.files = MemberFiles.open(config, addresses, recovery);
        long self = files.identity().memberId();
        long timeoutMs = config.limits().requestTimeout().toMillis();
        ReplicatedState state = files.state();
        MemberRuntime runtime = new VertxRuntime(vertx);
        this.consensus = new Consensus(runtime, fatal, events);
        consensus.adaptTo(config.timing().heartbeatMs());
        this.heartbeats = new LateHeartbeats(config.timing().heartbeatMs());
        this.leases = new LeaderLeases(state.lessor(), this::expire);
        this.address = new MemberAddress(config, state.members(), self, files.addresses());
        this.table = new LocalMemberTable(files, address, this::readIndex);
        this.removal = new MemberRemoval(vertx, self, files.log(), events);
        long rate = config.snapshots().bytesPerSecond();
        this.snapshots = new SqliteSnapshots(
                files.directory(), files.log(), files::file, state::applied, MemberFiles.stateLimits(), rate);
        this.installer = new SnapshotInstaller(files, snapshots, flushed(), fatal);
        this.applyLoop = new ApplyLoop(
                runtime, state, installer, consensus, leases, responseMemory, this::membersChanged, events, fatal);
        this.info = new LocalMemberInfo(
                files,
                new StoreIdentity(files, config.bootstrap().token()),
                consensus,
                applyLoop,
                snapshots,
                config.limits().quotaBackendBytes(),
                this::plannedChange);
        this.progress = new AppliedProgress(ProgressFile.open(files.directory()), info);
        PeerIdentity identity =
                new PeerIdentity(info.clusterId(), self, files.directory().directoryId());
        PeerTls tls = new PeerTls(config.peerTls(), config.peerAddresses(), this::knownPeerUrls);
        PeerInbox inbox = new PeerInbox(consensus, this::proposer, this::leaseClock, () -> removal, events);
        this.peers = new Peers(vertx, identity, tls, table, inbox, Peers.HANDSHAKE_TIMEOUT_MS);
        this.reads = new LinearizableReads(runtime, timeoutMs, consensus, applyLoop);
        this.proposals =
                new Proposals(runtime, self, timeoutMs, heap.commandBytes(), consensus, peers, info, responseMemory);
        this.leaseRouter = new LeaseRouter(runtime, timeoutMs, consensus, peers, reads, leases);
        leases.onNotices(notices -> leaseRouter.announce(
                notices,
                table.peerUrls().keySet().stream()
                        .filter(member -> member != self)
                        .toList()));
        this.leadershipTransfer = new LeadershipTransfer(runtime, self, timeoutMs, consensus, state.members());
        this.autopilot = new Autopilot(vertx, config, consensus::status, state, proposals::changeMembers);
        this.ephemeralHosts = new EphemeralHosts(runtime, info, state.auth(), proposals);
        this.publisher = new MemberPublisher(vertx, address, peers, reads, proposals);
        this.spaceAlarm = new NoSpaceAlarm(vertx, files.directory().space(), state.alarms(), self, proposals);
        this.quotaRecovery = new QuotaRecovery(
                info, state.alarms(), state::indexBytes, config.limits().maxRequestBytes(), copies(), proposals);
        ChangeChecks checks = new ChangeChecks(
                self,
                state.members(),
                config.strictReconfigCheck(),
                config.limits().maxLearners(),
                peer -> peers.isConnectedFor(peer, 0),
                peer -> peers.isConnectedFor(peer, HEALTHY_AFTER_NANOS));
        LogTruncation truncation = new LogTruncation(config.snapshots(), files, consensus, snapshots);
        consensus.connect(
                new Consensus.Parts(driver(self), peers, applyLoop, reads, new MemberChanges(checks, events)),
                List.of(proposals, leaseRouter, leadershipTransfer, heartbeats, truncation));
    }

    /** Includes those of the flags: a member that was removed asks for the cluster's state before it rejoins. */
    private Stream<HttpUrl> knownPeerUrls() {
        return Stream.concat(table.peerUrls().values().stream(), config.bootstrap().initialCluster().values().stream())
                .flatMap(List::stream);
    }

    /** Runs on the apply thread. */
    private void membersChanged() {
        peers.members(table.peerUrls());
        if (table.wasRemoved(info.memberId())) {
            removal.removed("found in its own log");
        }
    }

    private String plannedChange() {
        return autopilot.plan();
    }

    private RaftDriver driver(long self) {
        int election = Math.max(2, config.timing().electionMs() / 10);
        // Simultaneous pre-votes are resolved in a fixed order, so a small spread of election timeouts is enough.
        RaftConfig raft = RaftConfig.defaults(self)
                .withTicks(Math.max(1, config.timing().heartbeatMs() / 10), election, election + election / 2)
                .withMemory(space().pendingBytes(heap.uncommittedBytes()), HEAP.logCacheBytes(), APPLY_BYTES);
        var membership = files.state().members().membership();
        var committed = progress.committed(files.recovered());
        var applied = files.state().applied();
        var random = new SplittableRandom(UUID.randomUUID().getLeastSignificantBits());
        return new RaftDriver(
                raft, membership, committed, applied, files.log(), consensus, consensus, snapshots, random);
    }

    private void expire(byte[] body, long term) {
        applyLoop.proposeExpiry(body, term);
    }

    /** Starts all threads and listens for peers. Fails if the peer port is in use. */
    public Future<Void> start() {
        recovery.replaying(info);
        files.log().start(consensus);
        installer.start();
        snapshots.start(consensus.snapshots(), cause -> fatal.stop("the snapshots' thread", cause));
        applyLoop.start(proposals);
        files.peerPort().release();
        return publisher.listen().onSuccess(v -> {
            peers.members(table.peerUrls());
            consensus.start();
            publisher.start();
            spaceAlarm.start();
            quotaRecovery.start(vertx);
            autopilot.start();
            ephemeralHosts.start();
            progress.start(applyLoop, state());
        });
    }

    private SqliteState.Flushed flushed() {
        return new SqliteState.Flushed() {
            @Override
            public void flushed(StateMeta durableInFile) {
                applyLoop.flushed(durableInFile.applied());
            }

            @Override
            public void committed(long nanos, int rows) {
                events.stateCommitted(nanos);
            }
        };
    }

    public ReplicatedState state() {
        return files.state();
    }

    public Proposals proposer() {
        return proposals;
    }

    public LinearizableReads readIndex() {
        return reads;
    }

    public LeaseRouter leaseClock() {
        return leaseRouter;
    }

    public LeaderMover leaderMover() {
        return leadershipTransfer;
    }

    public RevisionNotifier committedLog() {
        return applyLoop;
    }

    /** Snapshots and defragmentation of the state file. */
    public StateSnapshots copies() {
        return new LocalStateSnapshots(vertx, snapshots, events);
    }

    public MemberInfo info() {
        return info;
    }

    /** The row of this member in the member table; null if there is none. */
    public @Nullable MemberRow ownRow() {
        return state().members().get(info.memberId());
    }

    public boolean isLearner() {
        MemberRow self = ownRow();
        return self != null && self.role() == MemberRole.LEARNER;
    }

    /** The URLs at which other hosts reach this member. */
    public MemberAddress address() {
        return address;
    }

    /** Milliseconds since this member last had every acknowledged write, empty if it never had. */
    public OptionalLong dataAgeMs() {
        return progress.ageMs();
    }

    /** Free space on the disk of the data directory. */
    public DiskSpace space() {
        return files.directory().space();
    }

    /** Whether the state file is being defragmented. */
    public boolean defragmenting() {
        return files.file().defragmenting();
    }

    /** Whether a received snapshot is being loaded to replace the state. */
    public boolean readingSnapshot() {
        return snapshots.isVerifying();
    }

    /** Counts of snapshot transfers. */
    public SnapshotCounts snapshotCounts() {
        return snapshots.counts();
    }

    /** Memory held by unsent responses to commands. */
    public long unsentResponseBytes() {
        return responseMemory.takenBytes();
    }

    /** Number of times this member sent its heartbeats late as leader. */
    public long lateHeartbeats() {
        return heartbeats.count();
    }

    /** Connections to the other members. */
    public Peers peers() {
        return peers;
    }

    /** Transfers leadership, stops all threads and closes the files. Blocks: do not call it on an event loop. */
    public void stop() {
        autopilot.stop();
        ephemeralHosts.stop();
        publisher.stop();
        spaceAlarm.stop();
        quotaRecovery.stop(vertx);
        progress.stop();
        transferLeadership();
        peers.close();
        consensus.stop();
        proposals.stop();
        reads.stop();
        leaseRouter.stop();
        leadershipTransfer.stop();
        applyLoop.stop();
        snapshots.close();
        installer.stop();
        files.close();
    }

    /** Makes another voter the leader if this member is. Blocks for at most an election timeout. */
    public void transferLeadership() {
        if (info.soft().role() != Role.LEADER
                || state().members().membership().voters().size() < 2) {
            return;
        }
        consensus.post(() -> consensus.driver().transferLeadership(0));
        long deadline = System.nanoTime()
                + TimeUnit.MILLISECONDS.toNanos(config.timing().electionMs());
        while (!hasOtherLeader() && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(Consensus.TICK_NANOS);
        }
        log.info(
                hasOtherLeader()
                        ? "leadership transferred"
                        : "leadership not transferred: no other member took over before the election timeout");
    }

    private boolean hasOtherLeader() {
        long leader = info.soft().leader();
        return leader != 0 && leader != info.memberId();
    }
}
