package dev.rollcall.agent.store.etcd.lease;

import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.agent.store.etcd.serving.ResponseHeaders;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.etcd.serving.StoreViews;
import dev.rollcall.agent.store.port.LeaseClock;
import dev.rollcall.agent.store.port.OwnLeaseIds;
import dev.rollcall.agent.transport.agents.DigestLeaseRequest;
import dev.rollcall.agent.transport.agents.LeaseDigest;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseLeasesResponse;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.LeaseStatus;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.RequestChecks;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.RequestAccess;
import dev.rollcall.storage.lease.LeaseTable;
import dev.rollcall.storage.lease.LeaseView;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.row.LeaseRow;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** The Lease service. */
public final class LeaseService {
    /** Minimum TTL: one and a half election timeouts in whole seconds, so that a lease survives a leader election. */
    static final long TTL_MIN_SECONDS = 2;

    /** Longer lists are built by a worker, like large reads. */
    static final int LIST_INLINE_MAX = 1_000;

    private static final long UNKNOWN_TTL = -1;

    private final SharedComponents shared;
    private final StoreViews store;
    private final ResponseHeaders headers;

    public LeaseService(SharedComponents shared) {
        this.shared = shared;
        this.store = shared.store();
        this.headers = shared.headers();
    }

    public Future<byte[]> grant(LeaseGrantRequest request, CallContext context) {
        return shared.quota().admitLease(context, admitted -> propose(request, admitted));
    }

    private Future<byte[]> propose(LeaseGrantRequest request, CallContext context) {
        RequestChecks.leaseGrant(request);
        // Random ids and the minimum TTL are set here, because the log must contain the final values.
        byte[] grant = LeaseGrantRequest.newBuilder()
                .setID(request.getID() == 0 ? unusedId(context) : request.getID())
                .setTTL(Math.max(request.getTTL(), TTL_MIN_SECONDS))
                .build()
                .toByteArray();
        return shared.writes().write(CommandKind.LEASE_GRANT, grant, context);
    }

    private long unusedId(CallContext context) {
        long id;
        do {
            id = shared.runtime().random().nextLong() & Long.MAX_VALUE;
            id = context.isInternal() ? OwnLeaseIds.of(shared.member().info().memberId(), id) : id;
        } while (id == 0 || store.leases().contains(id));
        return id;
    }

    public Future<byte[]> revoke(byte[] body, CallContext context) {
        Requests.parse(LeaseRevokeRequest.parser(), body);
        return shared.writes().write(CommandKind.LEASE_REVOKE, body, context);
    }

    /**
     * Returns the remaining time of a lease and its keys. The time comes from the leader; the keys are read here, after
     * a ReadIndex round.
     */
    public Future<byte[]> timeToLive(LeaseTimeToLiveRequest request, CallContext context) {
        Consumer<RequestAccess> check = user -> {
            user.state().checkUser(user.principal());
            if (request.getKeys()) {
                user.checkLeaseRead(request.getID());
            }
        };
        return shared.awaitReadIndex(context)
                .compose(now -> shared.member().leaseClock().remaining(request.getID()))
                .compose(seconds -> shared.access().read(context, check, () -> remaining(request, seconds)));
    }

    public Future<byte[]> digest(DigestLeaseRequest request, CallContext context) {
        Consumer<RequestAccess> check = user -> user.state().checkUser(user.principal());
        return shared.awaitReadIndexOfMirror(context)
                .compose(now -> shared.access().read(context, check, () -> {
                    var digest = LeaseDigest.newBuilder()
                            .setStoreId(shared.member().info().storeId())
                            .setRevision(store.kv().revision())
                            .setDigest(store.leases().digest(request.getLease()));
                    return Future.succeededFuture(digest.build().toByteArray());
                }));
    }

    private Future<byte[]> remaining(LeaseTimeToLiveRequest request, long remainingSeconds) {
        long revision = store.kv().revision();
        LeaseTimeToLiveResponse.Builder response =
                LeaseTimeToLiveResponse.newBuilder().setID(request.getID());
        ResponseHeader header = headers.at(revision);
        LeaseRow lease =
                remainingSeconds == LeaseClock.UNKNOWN ? null : store.leases().get(request.getID());
        LeaseView view = request.getKeys() ? store.leases().view(request.getID()) : null;
        if (lease == null || (request.getKeys() && view == null)) {
            return Future.succeededFuture(ResponseHeaders.response(
                    header, response.setTTL(UNKNOWN_TTL).build()));
        }
        response.setTTL(remainingSeconds).setGrantedTTL(lease.ttlSeconds());
        List<byte[]> keys = view == null ? List.of() : view.keys();
        return buildList(keys.size(), growth -> {
            for (byte[] key : keys) {
                growth.add(key.length);
                response.addKeys(UnsafeByteOperations.unsafeWrap(key));
            }
            return ResponseHeaders.response(header, response.build());
        });
    }

    private Future<byte[]> buildList(int length, Function<ResponseSizeCheck, byte[]> response) {
        return length <= LIST_INLINE_MAX
                ? Future.succeededFuture(response.apply(ResponseSizeCheck.UNBOUNDED))
                : shared.workers().run(response);
    }

    /** Lists all leases, if the user may read the keys of all of them. */
    public Future<byte[]> leases(CallContext context) {
        Consumer<RequestAccess> check = user -> {
            user.state().checkUser(user.principal());
            if (!user.state().hasRole(user.principal(), AuthState.ROOT)) {
                store.leases().ids().forEach(user::checkLeaseRead);
            }
        };
        return shared.access().read(context, check, this::list);
    }

    private Future<byte[]> list() {
        long revision = store.kv().revision();
        LeaseTable leases = store.leases();
        return buildList(leases.size(), growth -> {
            LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder();
            for (long id : leases.idsByExpiry()) {
                growth.add(Long.BYTES);
                response.addLeases(LeaseStatus.newBuilder().setID(id));
            }
            return headers.response(revision, response.build());
        });
    }
}
