package dev.rollcall.agent.server;

import dev.rollcall.agent.server.backup.BackupConfig;
import dev.rollcall.agent.server.backup.Backups;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.flags.OpenListeners;
import dev.rollcall.agent.server.identity.PodJoins;
import dev.rollcall.agent.server.log.ProcessLog;
import dev.rollcall.agent.store.EtcdMetrics;
import dev.rollcall.agent.store.Member;
import dev.rollcall.agent.store.apply.AutoCompactor;
import dev.rollcall.agent.store.consensus.Fatal;
import dev.rollcall.agent.store.consensus.LeaderStability;
import dev.rollcall.agent.store.etcd.MemberBackend;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.etcd.serving.MemberComponents;
import dev.rollcall.agent.store.etcd.serving.OpenStreams;
import dev.rollcall.agent.store.etcd.serving.StoreViews;
import dev.rollcall.agent.store.membership.LastStart;
import dev.rollcall.agent.store.membership.ReplacedAddresses;
import dev.rollcall.agent.store.membership.StartupProgress;
import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.metrics.RequestDurations;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.storeclient.concurrency.ConcurrencyBackend;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.registry.platform.heap.HeapPool.Part;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.heap.PauseLimit;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.auth.TrustState;
import dev.rollcall.storage.member.MemberRow;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The role of an agent with its own store: a voter or learner of the cluster. */
final class VoterRole implements AgentRole {
    private static final Logger log = LoggerFactory.getLogger(VoterRole.class);
    private static final HeapShares HEAP = HeapShares.ofThisProcess();

    /** Election timeouts without a leader after which streams that require one end. Source: etcd, {@code maxNoLeaderCnt}. */
    private static final long LEADERLESS_ELECTIONS = 3;

    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Vertx vertx;
    private final AgentConfig config;
    private final Member member;
    private final MemberBackend backend;
    private final Backend withLocks;
    private final AutoCompactor compactor;
    private final @Nullable Backups backups;
    private final LeaderStability stability = new LeaderStability(() -> member().lateHeartbeats());
    private volatile long sampleTimer = -1;
    private volatile long leaderSinceNanos = System.nanoTime();
    private volatile boolean excluded;

    /**
     * Recovers the data on disk, which can take minutes.
     *
     * @param exitRemoved ends the process with the given reason, because this member was removed from the cluster
     * @param recovery receives the progress
     */
    VoterRole(
            Vertx vertx,
            AgentConfig config,
            ReplacedAddresses addresses,
            Metrics metrics,
            Consumer<String> exitRemoved,
            StartupProgress recovery) {
        requireHeapFor(config.limits().maxRequestBytes());
        this.vertx = vertx;
        this.config = config;
        this.member = new Member(
                vertx,
                config.member(),
                addresses,
                Fatal.halt(() -> ProcessLog.halt(1)),
                events(metrics, exitRemoved),
                recovery);
        requireSameTrust();
        new LastStart(config.member(), System.getenv()).save();
        config.tls()
                .all()
                .forEach(tls ->
                        tls.followRevocations(key -> trust().revocations().containsKey(key)));
        this.backend = new MemberBackend(
                vertx,
                new MemberComponents(
                        StoreViews.of(member.state()),
                        member.proposer(),
                        member.readIndex(),
                        member.leaseClock(),
                        member.committedLog(),
                        member.leaderMover(),
                        member.copies(),
                        member.info(),
                        new RequestDurations(metrics)),
                limits(config.limits(), config.cluster().timing().electionMs()),
                config.auth().clients());
        this.withLocks = new ConcurrencyBackend(vertx, PodJoins.of(vertx, config, backend));
        var compaction = config.storage().autoCompaction();
        this.compactor =
                new AutoCompactor(compaction, member.state().kv(), member.info(), member.proposer(), System::nanoTime);
        BackupConfig backup = config.storage().backups();
        this.backups =
                backup == null ? null : new Backups(backup, config.identity().name(), member, metrics);
        EtcdMetrics etcd = new EtcdMetrics(metrics);
        etcd.register(member);
        OpenStreams open = backend.openStreams();
        etcd.watches(open.watchStreams::sum, open.watchers::sum, backend::slowWatchers, open.events::sum);
        LimitMetrics limits = new LimitMetrics(metrics);
        limits.member(member);
        limits.snapshots(member.snapshotCounts());
        limits.backend(backend);
        HeapPool pool = HeapPool.ofThisProcess();
        pool.add(Part.INDEX, StoreViews.of(member.state())::indexBytes);
        pool.add(Part.STREAMS, open::reservedBytes);
        PauseLimit.ofThisProcess().setElectionTimeout(config.cluster().timing().electionMs());
        metrics.gauge("rollcall_recent_elections", stability::recentElections)
                .help("Elections of a leader that this member has seen in the last 10 minutes.");
        metrics.gauge("rollcall_recent_leader_stalls", stability::recentStalls)
                .help(
                        "Times in the last 10 minutes that this member, as the leader, sent no heartbeat for two intervals.");
        metrics.gauge("rollcall_heap_pool_free_bytes", pool::freeBytes)
                .help("Memory that the lasting data of this member may still take.");
    }

    private TrustState trust() {
        return member.state().auth().state().trust();
    }

    /** Refuses a start whose flags would weaken what the store has. */
    private void requireSameTrust() {
        AgentConfig.Enrolled enrolled = config.enrolled();
        Path data = config.storage().dataDir();
        if (enrolled == null
                && trust().voters().stream()
                        .anyMatch(voter ->
                                voter.getName().equals(config.identity().name()) || isAlone())) {
            throw new StartException("the store in " + data + " is that of a secure cluster: start with --init");
        }
        MemberRow own = member.ownRow();
        for (String url : own == null || enrolled != null ? List.<String>of() : own.peerUrls()) {
            if (config.cluster().listenPeerUrls().isEmpty()
                    && !config.listen().insecure()
                    && OpenListeners.isOpen(HttpUrl.of(url))) {
                throw new StartException(OpenListeners.refusal(HttpUrl.of(url)));
            }
        }
    }

    @Override
    public boolean isEnrolled(String fingerprint) {
        return trust().enrollments().containsKey(fingerprint);
    }

    @Override
    public @Nullable String foundingObstacle() {
        List<String> older = member.state().members().rows().stream()
                .filter(row -> row.id() != member.info().memberId()
                        && !member.peers().understands(row.id(), CommandKind.FOUND))
                .map(row -> nameOf(row.id()))
                .toList();
        return trust().hasAuthority() || older.isEmpty()
                ? null
                : String.join(" and ", older) + " must run with this version of Rollcall first";
    }

    /** Whether the cluster has no other member. */
    boolean isAlone() {
        return member.state().members().rows().size() <= 1;
    }

    private static void requireHeapFor(int maxRequestBytes) {
        if (maxRequestBytes > HEAP.requestBytes()) {
            throw new StartException(
                    "--max-request-bytes " + maxRequestBytes + " is too large for this heap (-Xmx), which allows "
                            + HEAP.requestBytes() + ": reduce it or increase the heap");
        }
    }

    private MemberEvents events(Metrics metrics, Consumer<String> exitRemoved) {
        return new MemberEvents(metrics, this::isLeader) {
            @Override
            public void leaderChanged(SoftState now) {
                super.leaderChanged(now);
                leaderSinceNanos = System.nanoTime();
                stability.leaderChanged(now);
                if (now.leader() == 0) {
                    log.debug("no leader in term {}", now.term());
                } else {
                    log.info("{} in term {}", describe(now.leader()), now.term());
                }
            }

            @Override
            public void excluded() {
                excluded = true;
                backend.close();
            }

            @Override
            public void mustLeave(String reason) {
                exitRemoved.accept(reason);
            }
        };
    }

    private boolean isLeader() {
        return member.info().soft().role() == Role.LEADER;
    }

    private String describe(long leader) {
        return leader == member.info().memberId() ? "this member is the leader" : nameOf(leader) + " is the leader";
    }

    private String nameOf(long id) {
        MemberRow row = member.state().members().get(id);
        return "member " + (row == null || row.name().isEmpty() ? Long.toHexString(id) : row.name());
    }

    /** Whether this member votes. Before, it refuses most calls. */
    boolean isVoter() {
        MemberRow self = member.ownRow();
        return !excluded && self != null && self.role().votes();
    }

    private static EtcdLimits limits(AgentConfig.Limits limits, int electionMs) {
        EtcdLimits defaults = EtcdLimits.DEFAULT;
        return new EtcdLimits(
                limits.maxTxnOps(),
                limits.maxRequestBytes(),
                limits.member().requestTimeout().toMillis(),
                defaults.applyBacklogEntries(),
                defaults.pendingReads(),
                HEAP.readResponseBytes(),
                defaults.pendingResponses(),
                HEAP.streamBytes(),
                LEADERLESS_ELECTIONS * electionMs,
                new EtcdLimits.Watch(
                        limits.watchProgressNotifyInterval().toMillis(),
                        limits.maxRequestBytes() + (512 << 10),
                        defaults.watch().stepRevisions(),
                        defaults.watch().watchersPerStream()));
    }

    @Override
    public boolean holdsStore() {
        return true;
    }

    @Override
    public void transferLeadership() {
        member.transferLeadership();
    }

    @Override
    public boolean isPublished() {
        MemberRow self = member.ownRow();
        return self != null && self.started();
    }

    @Override
    public Boolean requiresAuthentication() {
        return member.state().auth().state().enabled();
    }

    Member member() {
        return member;
    }

    @Override
    public Backend backend() {
        return withLocks;
    }

    @Override
    public Future<Long> dataAgeMs() {
        OptionalLong ageMs = member.dataAgeMs();
        return ageMs.isPresent()
                ? Future.succeededFuture(ageMs.getAsLong())
                : Future.failedFuture("this member has never followed a leader");
    }

    @Override
    public Future<Void> start() {
        return member.start().onSuccess(v -> {
            compactor.start(vertx);
            sampleTimer = vertx.setPeriodic(LeaderStability.SAMPLE_MS, id -> stability.sample());
            if (backups != null) {
                backups.start();
            }
        });
    }

    @Override
    public void stop() {
        if (backups != null) {
            backups.stop();
        }
        compactor.stop(vertx);
        vertx.cancelTimer(sampleTimer);
        backend.close();
        member.stop();
        HeapPool.ofThisProcess().remove(Part.INDEX);
        PauseLimit.ofThisProcess().clearElectionTimeout();
    }

    @Override
    public @Nullable String arriving() {
        return member.info().arriving();
    }

    /** Only a leader is in constant contact with all members, and only some time after its election. */
    @Override
    public Map<String, String> missingMembers() {
        boolean expectsAll = isLeader() && System.nanoTime() - leaderSinceNanos > SILENCE_NANOS;
        Map<String, String> missing = new HashMap<>();
        member.peers()
                .missing(expectsAll ? SILENCE_NANOS : Long.MAX_VALUE)
                .forEach((id, reason) -> missing.put(nameOf(id), reason));
        return missing;
    }

    @Override
    public String storeAdvice() {
        return member.isLearner()
                ? "this member is a learner: promote it with 'rollcall member promote', using a voter as endpoint"
                : "check that a majority of the voters is running and connected";
    }

    @Override
    public void followAddress(Consumer<@Nullable String> listener) {
        new AddressWatch(config, member, listener).start(vertx);
    }
}
