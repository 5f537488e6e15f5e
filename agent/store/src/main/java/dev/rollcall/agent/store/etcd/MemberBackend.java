package dev.rollcall.agent.store.etcd;

import dev.rollcall.agent.store.etcd.auth.AccessService;
import dev.rollcall.agent.store.etcd.auth.AuthService;
import dev.rollcall.agent.store.etcd.auth.Authentication;
import dev.rollcall.agent.store.etcd.auth.Enrollments;
import dev.rollcall.agent.store.etcd.auth.TrustService;
import dev.rollcall.agent.store.etcd.cluster.ClusterService;
import dev.rollcall.agent.store.etcd.kv.KvService;
import dev.rollcall.agent.store.etcd.kv.RangeStream;
import dev.rollcall.agent.store.etcd.lease.KeepAliveStream;
import dev.rollcall.agent.store.etcd.lease.LeaseService;
import dev.rollcall.agent.store.etcd.maintenance.MaintenanceService;
import dev.rollcall.agent.store.etcd.maintenance.SnapshotStream;
import dev.rollcall.agent.store.etcd.serving.Access;
import dev.rollcall.agent.store.etcd.serving.AdmissionStream;
import dev.rollcall.agent.store.etcd.serving.Admissions;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.etcd.serving.LargeResponses;
import dev.rollcall.agent.store.etcd.serving.LeaderMonitor;
import dev.rollcall.agent.store.etcd.serving.MemberComponents;
import dev.rollcall.agent.store.etcd.serving.OpenStreams;
import dev.rollcall.agent.store.etcd.serving.Quota;
import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.agent.store.etcd.serving.ResponseHeaders;
import dev.rollcall.agent.store.etcd.serving.ServedStream;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.etcd.serving.Writes;
import dev.rollcall.agent.store.etcd.watch.AgentNotice;
import dev.rollcall.agent.store.etcd.watch.FollowStream;
import dev.rollcall.agent.store.etcd.watch.WatchHub;
import dev.rollcall.agent.store.etcd.watch.WatchStream;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.store.port.VertxRuntime;
import dev.rollcall.agent.transport.agents.DigestLeaseRequest;
import dev.rollcall.agent.transport.agents.ReadRangesRequest;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Failures;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.DowngradeRequest;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.IdentifyRequest;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.MemberAddRequest;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.api.MoveLeaderRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RenewRequest;
import dev.rollcall.storage.api.StatusRequest;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Serves etcd v3 calls on a member that holds the store. Any member accepts any call; requests that need the leader are
 * forwarded behind the member's interfaces.
 *
 * <p>Each event loop has its own watchers, so that threads share no watch state. A stream stays on the event loop that
 * opened it.
 */
public final class MemberBackend implements Backend, AutoCloseable {
    /** Equal to the number of connections to the state file that read values. */
    private static final int READ_THREADS = 4;
    /** Limit of running and queued hashes of the whole store. They run one at a time, and wait as long as their callers. */
    private static final int HASHES_MAX = 100;

    private record EventLoopState(
            Executor loop, WatchHub watches, LeaderMonitor leaderLoss, Set<ServedStream> streams) {
        /** Ends all streams with an error after which clients open them again. Any thread. */
        void endStreams() {
            try {
                loop.execute(() -> List.copyOf(streams).forEach(stream -> stream.end(EtcdError.STOPPED.exception())));
            } catch (RejectedExecutionException terminated) {
                // The connections of the streams have ended with their event loop.
            }
        }
    }

    private final MemberComponents parts;
    private final SharedComponents shared;
    private final KvService kv;
    private final LeaseService leases;
    private final ClusterService cluster;
    private final MaintenanceService maintenance;
    private final Authentication authentication;
    private final AuthService auth;
    private final AccessService identities;
    private final Enrollments enrollments;
    private final TrustService trust;
    private final Map<Object, EventLoopState> loops = new ConcurrentHashMap<>();
    private final ReadWorkers hashWorkers;
    private final Runnable unsubscribe;
    private volatile boolean closed;

    public MemberBackend(Vertx vertx, MemberComponents parts, EtcdLimits limits, MemberConfig.Auth authOptions) {
        this(new VertxRuntime(vertx), parts, limits, authOptions);
    }

    public MemberBackend(
            MemberRuntime runtime, MemberComponents parts, EtcdLimits limits, MemberConfig.Auth authOptions) {
        this.parts = parts;
        long waitMs = limits.requestTimeoutMs();
        ReadWorkers reads = new ReadWorkers(
                runtime, "reads", READ_THREADS, limits.pendingReads(), waitMs, limits.readResponseBytes());
        this.hashWorkers = new ReadWorkers(runtime, "hashes", 1, HASHES_MAX, Long.MAX_VALUE, 0);
        this.authentication = new Authentication(runtime, parts, authOptions, limits, this::authChanged);
        Access access = authentication.access();
        ResponseHeaders headers = new ResponseHeaders(parts.info());
        LargeResponses responses = new LargeResponses(runtime, reads, limits, LargeResponses.STALL_MS);
        Writes writes = new Writes(runtime, parts, access, headers, limits, responses);
        Quota quota = new Quota(parts.info(), parts.store(), parts.proposer(), access);
        OpenStreams streams = new OpenStreams(limits.streamBytes());
        Admissions admissions = new Admissions(runtime, parts.leaseClock());
        this.shared = new SharedComponents(
                runtime, parts, limits, headers, access, writes, quota, reads, responses, streams, admissions);
        this.kv = new KvService(shared);
        this.leases = new LeaseService(shared);
        this.cluster = new ClusterService(shared);
        this.maintenance = new MaintenanceService(shared, hashWorkers);
        this.auth = authentication.service(shared);
        this.identities = new AccessService(shared, auth);
        this.enrollments = new Enrollments(shared);
        this.trust = new TrustService(shared);
        this.unsubscribe = parts.committedLog().onPublished(this::published);
        parts.leaseClock().onNotices(this::noticesReceived);
    }

    private void noticesReceived(Map<Long, Boolean> missingByLease) {
        for (boolean missing : Set.copyOf(missingByLease.values())) {
            AgentNotice notice =
                    AgentNotice.of(missing, missingByLease, parts.store().leases());
            loops.values().forEach(loop -> loop.watches().send(notice));
        }
    }

    /** Runs on the apply thread. */
    private void published() {
        loops.values().forEach(loop -> loop.watches().wake());
    }

    /** Runs on the apply thread. */
    private void authChanged() {
        loops.values().forEach(loop -> loop.watches().authChanged());
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        shared.admissions().called(context);
        Future<byte[]> response;
        try {
            checkServing(context.requireLeader());
            response = authentication.isBehind(context)
                    ? shared.awaitReadIndex(context).compose(now -> call(method, request, context))
                    : call(method, request, context);
        } catch (RuntimeException e) {
            return Future.failedFuture(Failures.asEtcd(e));
        }
        return response.recover(
                failure -> Future.failedFuture(shared.responses().errorOf(method, context, failure)));
    }

    /** Checks calls that require a role or a login, and no permission for keys. Source: etcd, {@code v3rpc/maintenance.go}. */
    private void checkAccess(EtcdMethod method, CallContext context) {
        switch (method) {
            case COMPACT,
                    MEMBER_ADD,
                    MEMBER_REMOVE,
                    MEMBER_UPDATE,
                    MEMBER_PROMOTE,
                    MOVE_LEADER,
                    DEFRAGMENT,
                    HASH,
                    HASH_KV,
                    DOWNGRADE,
                    SNAPSHOT -> shared.access().requireRoot(context);
            case STATUS, MEMBER_LIST, DESCRIBE_STORE, ADMIT -> shared.access().requireUser(context);
            default -> {
                // The services check calls that depend on keys.
            }
        }
    }

    private void checkServing(boolean requireLeader) {
        if (closed || parts.store().members().wasRemoved(parts.info().memberId())) {
            throw EtcdError.STOPPED.exception();
        }
        if (requireLeader && parts.info().soft().leader() == 0) {
            throw EtcdError.NO_LEADER.exception();
        }
    }

    private Future<byte[]> call(EtcdMethod method, byte[] body, CallContext context) {
        checkAccess(method, context);
        if (method == EtcdMethod.STATUS) {
            return maintenance.status(Requests.parse(StatusRequest.parser(), body), context);
        }
        if (method == EtcdMethod.IDENTIFY) {
            return identities.identify(Requests.parse(IdentifyRequest.parser(), body), context);
        }

        if (method == EtcdMethod.RANGE) {
            RangeRequest range = Requests.parse(RangeRequest.parser(), body);
            if (!range.getSerializable()) {
                checkNotLearner();
            }
            return kv.range(range, context);
        }
        if (method == EtcdMethod.READ_RANGES) {
            ReadRangesRequest read = Requests.parse(ReadRangesRequest.parser(), body);
            if (!read.getRangesList().stream().allMatch(RangeRequest::getSerializable)) {
                checkNotLearner();
            }
            return kv.readRanges(read, context);
        }
        checkNotLearner();
        return switch (method) {
            case PUT -> kv.put(body, context);
            case DELETE_RANGE -> kv.deleteRange(body, context);
            case TXN -> kv.txn(body, context);
            case COMPACT -> kv.compact(body, context);
            case LEASE_GRANT -> leases.grant(Requests.parse(LeaseGrantRequest.parser(), body), context);
            case LEASE_REVOKE -> leases.revoke(body, context);
            case LEASE_TIME_TO_LIVE ->
                leases.timeToLive(Requests.parse(LeaseTimeToLiveRequest.parser(), body), context);
            case DIGEST_LEASE -> leases.digest(Requests.parse(DigestLeaseRequest.parser(), body), context);
            case DESCRIBE_STORE -> Future.succeededFuture(cluster.describeStore(context));
            case LEASE_LEASES -> leases.leases(context);
            case MEMBER_ADD -> cluster.add(Requests.parse(MemberAddRequest.parser(), body), context);
            case MEMBER_REMOVE -> cluster.remove(Requests.parse(MemberRemoveRequest.parser(), body), context);
            case MEMBER_UPDATE -> cluster.update(Requests.parse(MemberUpdateRequest.parser(), body), context);
            case MEMBER_PROMOTE -> cluster.promote(Requests.parse(MemberPromoteRequest.parser(), body), context);
            case MEMBER_LIST -> cluster.list(Requests.parse(MemberListRequest.parser(), body), context);
            case MOVE_LEADER -> maintenance.moveLeader(Requests.parse(MoveLeaderRequest.parser(), body), context);
            case ALARM -> maintenance.alarm(body, context);
            case GRANT_LIST -> identities.listGrants(context);
            case TOKEN_CREATE -> identities.createToken(body, context);
            case TOKEN_LIST -> identities.listTokens(body, context);
            case TOKEN_REVOKE -> identities.revokeToken(body, context);
            case FOUND -> enrollments.found(Requests.parse(EnrollRequest.parser(), body), context);
            case ENROLL -> enrollments.enroll(Requests.parse(EnrollRequest.parser(), body), context);
            case RENEW -> enrollments.renew(Requests.parse(RenewRequest.parser(), body), context);
            case INVITE, REVOKE, ROTATE, DESCRIBE, AUDIT -> trust.call(method, body, context);
            case DEFRAGMENT -> maintenance.defragment();
            case HASH -> maintenance.hash(context);
            case DOWNGRADE -> maintenance.downgrade(Requests.parse(DowngradeRequest.parser(), body));
            case HASH_KV -> maintenance.hashKv(Requests.parse(HashKVRequest.parser(), body), context);
            case RANGE_STREAM, WATCH, FOLLOW, LEASE_KEEP_ALIVE, KEEP_LEASES, ADMIT, SNAPSHOT ->
                throw new IllegalArgumentException(method + " is not a unary call");
            default -> auth.call(method, body, context);
        };
    }

    private void checkNotLearner() {
        if (maintenance.isLearner()) {
            throw EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception();
        }
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        return open(method, context, sink, authentication.isBehind(context));
    }

    /** @param behind whether to catch up first, at most once: a client can send a token of any index */
    private StreamCall open(EtcdMethod method, CallContext context, StreamSink sink, boolean behind) {
        try {
            // etcd's clients give a stream up at NO_LEADER, and retry after other errors. etcd does not serve this
            // early.
            if (context.requireLeader() && parts.info().awaitsFirstLeader()) {
                throw new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: no leader since this member started");
            }
            // The followers of a crashed leader give it up at once, when its watchers arrive. Those of etcd still take
            // it for the leader then, and accept them.
            long graceMs = shared.limits().electionGraceMs();
            checkServing(context.requireLeader() && !parts.info().hadLeaderWithin(graceMs));
            if (method != EtcdMethod.SNAPSHOT) {
                checkNotLearner();
            }
            if (behind) {
                return new QueuedStream(
                        openStreams(), sink, shared.awaitReadIndex(context), () -> open(method, context, sink, false));
            }
            checkAccess(method, context);
        } catch (EtcdException e) {
            return refuse(sink, e);
        }
        return serve(method, context, sink);
    }

    private StreamCall serve(EtcdMethod method, CallContext context, StreamSink sink) {
        EventLoopState loop = loop();
        ServedStream stream = switch (method) {
            case WATCH -> new WatchStream(loop.watches(), shared, context, sink);
            case RANGE_STREAM -> new RangeStream(shared, context, sink);
            case FOLLOW -> new FollowStream(loop.watches(), shared, context, sink);
            case LEASE_KEEP_ALIVE -> KeepAliveStream.ofClient(shared, context, sink);
            case KEEP_LEASES -> KeepAliveStream.ofAgent(shared, context, sink);
            case ADMIT -> new AdmissionStream(shared.admissions(), context, sink);
            case SNAPSHOT -> new SnapshotStream(shared.runtime(), parts.copies(), sink);
            default -> throw new IllegalArgumentException(method + " is not a stream");
        };
        if (context.requireLeader()) {
            loop.leaderLoss().add(stream);
        }
        stream.trackIn(loop.streams());
        if (closed) { // since the check of the caller, when the state of this event loop may not have existed
            loop.endStreams();
        }
        return stream;
    }

    /** Ends the stream with an error, after the caller has received the returned object. */
    private StreamCall refuse(StreamSink sink, EtcdException error) {
        ServedStream stream = new ServedStream(sink) {
            @Override
            protected void receive(byte[] message) {
                // The error is already scheduled.
            }
        };
        shared.runtime().loop().execute(() -> stream.end(error));
        return stream;
    }

    /** State of the current event loop. The key is the thread, because one event loop has many contexts. */
    private EventLoopState loop() {
        Object thread = shared.runtime().eventLoopThread();
        if (thread == null) {
            throw new IllegalStateException("a stream must be opened on an event loop");
        }
        return loops.computeIfAbsent(thread, first -> {
            Executor loop = shared.runtime().loop();
            int step = shared.limits().watch().stepRevisions();
            WatchHub watches =
                    new WatchHub(shared.runtime(), loop, parts.store().kv(), shared.workers(), step);
            return new EventLoopState(loop, watches, new LeaderMonitor(shared), new LinkedHashSet<>());
        });
    }

    /** Open streams and their memory. */
    public OpenStreams openStreams() {
        return shared.openStreams();
    }

    /** The queue of agents that catch up. */
    public Admissions admissions() {
        return shared.admissions();
    }

    /** Authentication of clients. */
    public Authentication authentication() {
        return authentication;
    }

    /** Number of unsynced watchers. */
    public int slowWatchers() {
        return loops.values().stream()
                .mapToInt(loop -> loop.watches().unsyncedCount())
                .sum();
    }

    /** Number of running and queued heavy reads. */
    public int heavyReads() {
        return shared.workers().pending() + hashWorkers.pending();
    }

    /** Memory held by the responses of heavy reads. */
    public long heavyReadBytes() {
        return shared.workers().responseBytes();
    }

    /** Responses that are sent in parts. */
    public LargeResponses largeResponses() {
        return shared.responses();
    }

    /** Refuses further calls and ends all streams. Any thread; may be called again. */
    @Override
    public void close() {
        closed = true;
        kv.close();
        unsubscribe.run();
        loops.values().forEach(EventLoopState::endStreams);
    }
}
