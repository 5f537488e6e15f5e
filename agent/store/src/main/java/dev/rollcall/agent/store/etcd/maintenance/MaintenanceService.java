package dev.rollcall.agent.store.etcd.maintenance;

import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.agent.store.etcd.serving.ResponseHeaders;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.etcd.serving.StoreViews;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.DefragmentResponse;
import dev.rollcall.storage.api.DowngradeInfo;
import dev.rollcall.storage.api.DowngradeRequest;
import dev.rollcall.storage.api.DowngradeResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.HashKVResponse;
import dev.rollcall.storage.api.HashResponse;
import dev.rollcall.storage.api.MoveLeaderRequest;
import dev.rollcall.storage.api.MoveLeaderResponse;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.mvcc.HashResult;
import dev.rollcall.storage.row.AlarmRow;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The Maintenance service. */
public final class MaintenanceService {
    /** Limit of alarms for requests of clients. Members can always raise their own. */
    static final int ALARMS_MAX = 1_000;

    /** Compact revision in the response of HashKV if the store was never compacted. */
    private static final long NEVER_COMPACTED = -1;
    /** CRC-32C of the name of etcd's bucket, "key". */
    private static final int EMPTY_STORE_HASH = 1_084_519_789;

    /** A version, with or without its patch level. */
    private static final Pattern VERSION = Pattern.compile("(\\d+\\.\\d+)(\\.\\d+([-+][0-9A-Za-z.+-]+)?)?");

    static final String NO_DOWNGRADE =
            "rollcall: the data files cannot be downgraded, because etcd cannot read them: copy the keys to an etcd"
                    + " cluster with 'rollcall export etcd'";

    private final SharedComponents shared;
    private final StoreViews store;
    private final ResponseHeaders headers;
    private final MemberInfo info;
    private final ReadWorkers hashes;
    /** Hashes that have not started, by the requested revision. */
    private final Map<Long, QueuedHash> queuedHashes = new ConcurrentHashMap<>();

    /** @param callers the number of calls that still wait */
    private record QueuedHash(Promise<HashResult> result, AtomicInteger callers) {}

    public MaintenanceService(SharedComponents shared, ReadWorkers hashes) {
        this.shared = shared;
        this.store = shared.store();
        this.headers = shared.headers();
        this.info = shared.member().info();
        this.hashes = hashes;
    }

    /** Whether this member is a learner, which refuses most calls. */
    public boolean isLearner() {
        MemberRow self = store.members().get(info.memberId());
        return self != null && self.role() == MemberRole.LEARNER;
    }

    public Future<byte[]> status(StatusRequest request, CallContext context) {
        if (request.getRequireRoot()) {
            shared.access().requireRoot(context);
        }
        SoftState soft = info.soft();
        // Read the applied index before the commit index, so that it never appears to be higher.
        long applied = info.appliedIndex();
        StatusResponse.Builder status = StatusResponse.newBuilder()
                .setVersion(Version.ETCD_SERVER)
                .setStorageVersion(Version.STORAGE)
                .setDbSizeInUse(info.dbSizeInUseBytes())
                .setDbSize(info.dbSizeBytes())
                .setDbSizeQuota(info.dbSizeQuotaBytes())
                .setLeader(soft.leader())
                .setRaftTerm(soft.term())
                .setRaftAppliedIndex(applied)
                .setRaftIndex(info.commitIndex())
                .setIsLearner(isLearner())
                .setRootChecked(request.getRequireRoot())
                .setPlannedChange(info.plannedChange())
                .setDowngradeInfo(DowngradeInfo.getDefaultInstance());
        if (soft.leader() == 0) {
            status.addErrors(EtcdError.NO_LEADER.text());
        }
        for (AlarmRow alarm : store.alarms().rows()) {
            status.addErrors(text(alarm));
        }
        return Future.succeededFuture(headers.response(store.kv().revision(), status.build()));
    }

    private static String text(AlarmRow alarm) {
        AlarmType type = AlarmType.forNumber(alarm.type());
        return "memberID:" + Long.toUnsignedString(alarm.memberId()) + " alarm:" + (type == null ? alarm.type() : type);
    }

    public Future<byte[]> alarm(byte[] body, CallContext context) {
        AlarmRequest request = Requests.parse(AlarmRequest.parser(), body);
        if (request.getAction() != AlarmRequest.AlarmAction.GET) {
            shared.access().requireRoot(context);
            if (request.getAction() == AlarmRequest.AlarmAction.ACTIVATE
                    && store.alarms().rows().size() >= ALARMS_MAX) {
                throw EtcdError.TOO_MANY_REQUESTS.exception();
            }
            return shared.writes().write(CommandKind.ALARM, body, context);
        }
        shared.access().requireUser(context);
        return Future.succeededFuture(shared.response(store.alarms().get(request)));
    }

    /** etcd hashes its whole database file. Here it is the hash of all keys and their history, so that members agree. */
    public Future<byte[]> hash(CallContext context) {
        return hashAt(0, context)
                .map(hash -> headers.response(
                        hash.revision(),
                        HashResponse.newBuilder().setHash(nonZero(hash)).build()));
    }

    public Future<byte[]> hashKv(HashKVRequest request, CallContext context) {
        return hashAt(request.getRevision(), context).map(hash -> {
            HashKVResponse.Builder response = HashKVResponse.newBuilder()
                    .setHash(nonZero(hash))
                    .setCompactRevision(hash.compactRevision() == 0 ? NEVER_COMPACTED : hash.compactRevision())
                    .setHashRevision(hash.hashRevision());
            return headers.response(hash.revision(), response.build());
        });
    }

    /** An empty store has the hash that it has in etcd. JSON clients would not see a zero. */
    private static int nonZero(HashResult hash) {
        return hash.hash() ^ EMPTY_STORE_HASH;
    }

    /** Reads the whole store, so calls that wait for a hash of the same revision share its result. */
    private Future<HashResult> hashAt(long revision, CallContext context) {
        QueuedHash own = new QueuedHash(Promise.promise(), new AtomicInteger(1));
        QueuedHash queued = queuedHashes.merge(revision, own, (earlier, unused) -> {
            earlier.callers().incrementAndGet();
            return earlier;
        });
        context.cancellation().onEnd(queued.callers()::decrementAndGet);
        if (queued.equals(own)) {
            hash(revision, own);
        }
        Executor loop = shared.runtime().loop();
        Promise<HashResult> onLoop = Promise.promise();
        queued.result().future().onComplete(result -> loop.execute(() -> onLoop.handle(result)));
        return onLoop.future();
    }

    private void hash(long revision, QueuedHash queued) {
        hashes.run(growth -> {
                    queuedHashes.remove(revision, queued);
                    if (queued.callers().get() == 0) {
                        throw EtcdError.CANCELED.exception();
                    }
                    long began = shared.runtime().nanoTime();
                    HashResult hash = store.kv().hashKv(revision);
                    shared.member().requestTimes().hash(shared.runtime().nanoTime() - began);
                    return hash;
                })
                .onComplete(hash -> {
                    queuedHashes.remove(revision, queued); // if it was refused, it did not start
                    queued.result().handle(hash);
                });
    }

    /** Defragments this member's state file. The response has no header, as in etcd. */
    public Future<byte[]> defragment() {
        Future<Void> done = shared.member().copies().defragment();
        return done.map(DefragmentResponse.getDefaultInstance().toByteArray());
    }

    /**
     * Checks the version as etcd does, but refuses every downgrade: etcd prepares its database for the release before, which
     * cannot read the files of this store. There is never a downgrade to cancel, which succeeds as in etcd.
     */
    public Future<byte[]> downgrade(DowngradeRequest request) {
        if (request.getAction() == DowngradeRequest.DowngradeAction.UNRECOGNIZED) {
            throw EtcdError.UNKNOWN_METHOD.exception();
        }
        if (request.getAction() != DowngradeRequest.DowngradeAction.CANCEL) {
            Matcher target = VERSION.matcher(request.getVersion());
            if (!target.matches()) {
                throw EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT.exception();
            }
            if (!target.group(1).equals(Version.ETCD_BEFORE)) {
                throw EtcdError.INVALID_DOWNGRADE_TARGET_VERSION.exception();
            }
            throw new EtcdException(GrpcStatus.FAILED_PRECONDITION, NO_DOWNGRADE);
        }
        String version = Version.ETCD_CLUSTER.substring(0, Version.ETCD_CLUSTER.lastIndexOf('.'));
        return Future.succeededFuture(shared.response(
                DowngradeResponse.newBuilder().setVersion(version).build()));
    }

    /** Transfers leadership. The response has no header, as in etcd. */
    public Future<byte[]> moveLeader(MoveLeaderRequest request, CallContext context) {
        Future<Void> moved = shared.member().leaderMover().moveLeader(request.getTargetID(), shared.timeoutMs(context));
        return moved.map(MoveLeaderResponse.getDefaultInstance().toByteArray());
    }
}
