package dev.rollcall.agent.server.join;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.membership.ClusterIdentity;
import dev.rollcall.agent.storeclient.AgentCalls;
import dev.rollcall.agent.transport.agents.StoreDescription;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.api.AuthStatusResponse;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** What one endpoint reports about its store. Needs no quorum. */
record StoreView(StoreEndpoint endpoint, StatusResponse status, StoreDescription store) {
    private static final CallContext CONTEXT = CallContext.internal(false, 2_000);

    static Future<StoreView> query(StoreEndpoint endpoint, Backend backend) {
        Future<byte[]> status = backend.unary(EtcdMethod.STATUS, new byte[0], CONTEXT);
        Future<StoreDescription> store = new AgentCalls(backend).describeStore(CONTEXT);
        return Future.all(status, store)
                .compose(both -> Requests.parseResponse(StatusResponse.parser(), status.result()))
                .map(parsed -> new StoreView(endpoint, parsed, store.result()));
    }

    /**
     * Asks whether a store has or has had users. Only a store with disabled authentication needs a quorum for that.
     *
     * @param anonymous a connection to the store, without the credentials of this agent
     */
    static Future<Boolean> knowsUsers(Backend anonymous) {
        RangeRequest read = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("rollcall"))
                .setSerializable(true)
                .build();
        return anonymous
                .unary(EtcdMethod.RANGE, read.toByteArray(), CONTEXT)
                .compose(allowed -> anonymous
                        .unary(EtcdMethod.AUTH_STATUS, new byte[0], CONTEXT)
                        .compose(response -> Requests.parseResponse(AuthStatusResponse.parser(), response))
                        .map(auth -> auth.getAuthRevision() > 1)
                        .otherwise(StoreErrors::isDenied))
                .recover(cause ->
                        StoreErrors.isDenied(cause) ? Future.succeededFuture(true) : Future.failedFuture(cause));
    }

    List<Member> members() {
        return store.getMembersList();
    }

    StoreView withMembers(List<Member> members) {
        return new StoreView(
                endpoint,
                status,
                store.toBuilder().clearMembers().addAllMembers(members).build());
    }

    long clusterId() {
        return status.getHeader().getClusterId();
    }

    /** Returns 0 for etcd. */
    long storeId() {
        return store.getStoreId();
    }

    long memberId() {
        return status.getHeader().getMemberId();
    }

    long revision() {
        return status.getHeader().getRevision();
    }

    boolean hasLeader() {
        return status.getLeader() != 0;
    }

    /** Whether no key was ever written. */
    boolean isEmpty() {
        return revision() <= 1;
    }

    Set<Long> memberIds() {
        return members().stream().map(Member::getID).collect(Collectors.toSet());
    }

    /** Whether this store began empty, and is not that of an earlier view. A store that does not tell its origin counts while it is empty. */
    boolean isNewSince(StoreView earlier) {
        return beganEmpty() && !continues(earlier);
    }

    /** Whether this store is not the result of a restore. */
    boolean beganEmpty() {
        return store.getFounded() || isEmpty();
    }

    /** Whether a store that is founded again would look the same, and a later view of this one may not. */
    boolean isAnonymous() {
        return storeId() == 0 && beganEmpty();
    }

    /** Whether both belong to one cluster. Without the ids of the stores, the members decide. */
    boolean isSameCluster(StoreView other) {
        if (clusterId() != other.clusterId()) {
            return false;
        }
        if (storeId() != 0 && other.storeId() != 0) {
            return storeId() == other.storeId();
        }
        if (memberIds().equals(other.memberIds())) {
            return true;
        }
        // One common member proves nothing: a founder that starts again without its data has its first id.
        return memberIds().stream().filter(other.memberIds()::contains).count() > 1
                || (memberIds().contains(other.memberId()) && other.memberIds().contains(memberId()));
    }

    /** Whether this is certainly the store of an earlier view, and has not started again from nothing. */
    boolean continues(StoreView earlier) {
        // A founded store has no id until all its founders have met.
        return ((storeId() != 0 || store.getFounded()) && earlier.storeId() != 0)
                ? storeId() == earlier.storeId()
                : isSameCluster(earlier) && revision() >= earlier.revision();
    }

    /**
     * Whether this cluster was founded with the flags that the other one has outgrown: it has the initial members of their
     * common cluster id. So has the result of {@code --force-new-cluster} or of etcd's restore, which replaces a cluster
     * without a leader. The first has a higher term, and the second has no store id.
     */
    boolean repeatsFoundingOf(StoreView other) {
        return clusterId() == other.clusterId()
                && !isSameCluster(other)
                && hasInitialMembers()
                && !other.hasInitialMembers()
                && (other.hasLeader() || (storeId() != 0 && status.getRaftTerm() <= other.status.getRaftTerm()));
    }

    private boolean hasInitialMembers() {
        return ClusterIdentity.clusterId(memberIds()) == clusterId();
    }

    /** The view of a store that no longer responds. */
    StoreView withoutLeader() {
        return new StoreView(endpoint, status.toBuilder().setLeader(0).build(), store);
    }

    @Override
    public String toString() {
        return endpoint + " (cluster " + Long.toHexString(clusterId()) + ", "
                + members().size() + (members().size() == 1 ? " member" : " members") + ", revision " + revision()
                + ")";
    }
}
