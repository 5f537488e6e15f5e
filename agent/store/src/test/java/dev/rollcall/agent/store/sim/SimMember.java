package dev.rollcall.agent.store.sim;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.rollcall.agent.store.IdleMemberInfo;
import dev.rollcall.agent.store.PeerInbox;
import dev.rollcall.agent.store.apply.ApplyLoop;
import dev.rollcall.agent.store.consensus.ChangeChecks;
import dev.rollcall.agent.store.consensus.Consensus;
import dev.rollcall.agent.store.consensus.Fatal;
import dev.rollcall.agent.store.consensus.LeadershipTransfer;
import dev.rollcall.agent.store.consensus.LinearizableReads;
import dev.rollcall.agent.store.consensus.MemberChanges;
import dev.rollcall.agent.store.consensus.Proposals;
import dev.rollcall.agent.store.consensus.ResponseMemory;
import dev.rollcall.agent.store.etcd.LimitsBuilder;
import dev.rollcall.agent.store.etcd.MemberBackend;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.etcd.serving.LargeResponses;
import dev.rollcall.agent.store.etcd.serving.MemberComponents;
import dev.rollcall.agent.store.etcd.serving.StoreViews;
import dev.rollcall.agent.store.lease.LeaderLeases;
import dev.rollcall.agent.store.lease.LeaseRouter;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.metrics.RequestDurations;
import dev.rollcall.agent.store.peer.PeerEvents;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.NoMemberEvents;
import dev.rollcall.agent.store.port.RequestTimes;
import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.apply.ReplicatedState;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/** One process of a member: the production classes, connected as in {@code Member}, on a simulated runtime, disk and network. */
final class SimMember {
    static final long TIMEOUT_MS = EtcdLimits.DEFAULT.requestTimeoutMs();

    private static final MemberEvents EVENTS = new NoMemberEvents();
    private static final RequestTimes TIMES = new RequestDurations(new Metrics());
    private static final StateSnapshots NO_COPIES = new StateSnapshots() {
        @Override
        public Future<Snapshot> save() {
            throw new UnsupportedOperationException("backups are not simulated");
        }

        @Override
        public Future<Void> defragment() {
            throw new UnsupportedOperationException("pages are not simulated");
        }
    };

    static {
        // Their lines would hide the history.
        for (Class<?> type : List.of(PeerInbox.class, LargeResponses.class)) {
            ((Logger) LoggerFactory.getLogger(type)).setLevel(Level.ERROR);
        }
    }

    final SimHost host;
    final SimRuntime runtime;
    final SimDisk disk;
    final ReplicatedState state;
    final Consensus consensus;
    final ApplyLoop applyLoop;
    final Proposals proposals;
    final MemberBackend backend;

    private final Simulation world;
    private final ResponseMemory responseMemory;
    private final LinearizableReads reads;
    private final LeaseRouter router;
    private final PeerInbox inbox;
    private final Executor peerLoop;

    /** Recovers from the files of the host, and starts. */
    SimMember(Simulation world, SimHost host) {
        this.world = world;
        this.host = host;
        runtime = new SimRuntime(world);
        peerLoop = runtime.anyLoop();
        disk = new SimDisk(world, this, host);
        state = disk.recover();
        if (state.members().isEmpty()) {
            state.bootstrap(world.founders);
        }
        Fatal fatal = (where, cause) -> {
            throw world.journal.fail(host + " has stopped, because " + where + " failed: " + cause, cause);
        };
        // The size of a signature varies, and must not decide anything.
        boolean small = world.oneIn(3) && !world.secure;
        SimNetwork.Port peers = world.network.new Port(host.id);
        MemberInfo info = new Info();
        responseMemory = new ResponseMemory(small ? 300 : 1 << 20, 0);
        consensus = new Consensus(runtime, fatal, EVENTS);
        consensus.adaptTo(world.heartbeatTicks * 10);
        LeaderLeases leases = new LeaderLeases(state.lessor(), this::expire);
        applyLoop = new ApplyLoop(runtime, state, disk, consensus, leases, responseMemory, () -> {}, EVENTS, fatal);
        reads = new LinearizableReads(runtime, TIMEOUT_MS, consensus, applyLoop);
        proposals = new Proposals(
                runtime, host.id, TIMEOUT_MS, small ? 2_000 : 1 << 20, consensus, peers, info, responseMemory);
        router = new LeaseRouter(runtime, TIMEOUT_MS, consensus, peers, reads, leases);
        LeadershipTransfer transfer = new LeadershipTransfer(runtime, host.id, TIMEOUT_MS, consensus, state.members());
        inbox = new PeerInbox(
                consensus,
                () -> proposals,
                () -> router,
                () -> {
                    throw new UnsupportedOperationException("handshakes are not simulated");
                },
                EVENTS);
        ChangeChecks checks = new ChangeChecks(host.id, state.members(), false, 1, peer -> true, peer -> true);
        consensus.connect(
                new Consensus.Parts(
                        driver(small), peers, new ObservedApplier(), reads, new MemberChanges(checks, EVENTS)),
                List.of(proposals, router, transfer, disk));
        MemberComponents parts = new MemberComponents(
                StoreViews.of(state),
                world.secure ? proposals : world.calls.marking(proposals),
                reads,
                router,
                applyLoop,
                transfer,
                NO_COPIES,
                info,
                TIMES);
        EtcdLimits.Watch watches =
                new EtcdLimits.Watch(100, small ? 64 : 1 << 20, world.anyOf(List.of(1, 4, 1_000)), 10);
        backend = new MemberBackend(
                runtime, parts, new LimitsBuilder().watch(watches).build(), MemberConfig.Auth.DEFAULT);
        disk.flushLater();
        applyLoop.start(proposals);
        consensus.start();
    }

    private RaftDriver driver(boolean small) {
        int heartbeat = world.heartbeatTicks;
        RaftConfig config = RaftConfig.defaults(host.id).withTicks(heartbeat, 10 * heartbeat, 15 * heartbeat);
        return new RaftDriver(
                small ? config.withMemory(4_000, 2_000, 1_500) : config,
                state.members().membership(),
                host.log.recover(state.applied()),
                state.applied(),
                disk,
                consensus,
                consensus,
                new SimSnapshots(world, this, consensus.snapshots()),
                runtime.random());
    }

    private void expire(byte[] body, long term) {
        applyLoop.proposeExpiry(body, term);
    }

    void receive(Consumer<PeerEvents> frame) {
        peerLoop.execute(() -> frame.accept(inbox));
    }

    boolean leads() {
        return !runtime.isKilled() && consensus.status().softState().role() == Role.LEADER;
    }

    /** Returns what the member holds for its clients, without the amounts that are 0. */
    Map<String, Number> held() {
        Map<String, Number> held = new TreeMap<>();
        held.put("proposals", proposals.pending());
        held.put("bytes of proposals", proposals.pendingBytes());
        held.put("bytes of responses", responseMemory.takenBytes());
        held.put("linearizable reads", reads.pending());
        held.put("heavy reads", backend.heavyReads());
        held.put("bytes of heavy reads", backend.heavyReadBytes());
        held.put("lease requests", router.pending());
        held.put("watchers", backend.openStreams().watchers);
        held.put("slow watchers", backend.slowWatchers());
        held.put("bytes of streams", backend.openStreams().reservedBytes());
        held.put("timers", runtime.timers());
        held.put(
                "compacted revisions", state.kv().compactRevision() - state.kv().compactFinished());
        held.values().removeIf(amount -> amount.longValue() == 0);
        return held;
    }

    /** Shows the committed entries to the checks. */
    private final class ObservedApplier implements Consensus.Applier {
        @Override
        public void apply(List<Entry> committed) {
            committed.forEach(world.history::committed);
            applyLoop.apply(committed);
        }

        @Override
        public void leadership(SoftState now) {
            if (now.role() == Role.LEADER) {
                world.journal.major(host, "leads in term " + now.term());
            }
            applyLoop.leadership(now);
        }

        @Override
        public void restored(SnapshotMeta snapshot) {
            applyLoop.restored(snapshot);
        }

        @Override
        public void tick(boolean due) {
            applyLoop.tick(due);
        }
    }

    private final class Info extends IdleMemberInfo {
        @Override
        public long memberId() {
            return host.id;
        }

        @Override
        public SoftState soft() {
            runtime.preempt();
            return consensus.status().softState();
        }

        @Override
        public long commitIndex() {
            return Math.max(appliedIndex(), consensus.status().commit());
        }

        @Override
        public long appliedIndex() {
            return applyLoop.applied();
        }

        @Override
        public boolean keepsAudit() {
            return state.auth().state().trust().hasAuthority();
        }

        @Override
        public long dbSizeQuotaBytes() {
            return 0;
        }

        @Override
        public boolean shortOfSpace() {
            return world.timeline.now() < host.fullUntil;
        }
    }
}
