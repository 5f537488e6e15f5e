package dev.rollcall.agent.store.etcd.cluster;

import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.store.etcd.serving.Writes;
import dev.rollcall.agent.transport.agents.StoreDescription;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberAddRequest;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.member.MemberTable;
import io.vertx.core.Future;
import java.util.List;

/**
 * The Cluster service. Any member accepts a change. The leader checks it against the health of the cluster, the state
 * machine against the member list.
 */
public final class ClusterService {

    private final SharedComponents shared;
    private final AgentCount agents;
    private final MemberTable members;

    public ClusterService(SharedComponents shared) {
        this.shared = shared;
        this.agents = new AgentCount(shared);
        this.members = shared.store().members();
    }

    /**
     * Adds a member with a random id. An id computed from the URLs would be reused when a member is removed and added
     * again.
     */
    public Future<byte[]> add(MemberAddRequest request, CallContext context) {
        Member member = Member.newBuilder()
                .setID(newId())
                .addAllPeerURLs(peerUrls(request.getPeerURLsList()))
                .setIsLearner(request.getIsLearner())
                .build();
        return shared.writes().change(CommandKind.MEMBER_ADD, member.toByteArray(), context);
    }

    private long newId() {
        long id = shared.runtime().random().nextLong();
        return id == 0 || members.get(id) != null || members.wasRemoved(id) ? newId() : id;
    }

    public Future<byte[]> remove(MemberRemoveRequest request, CallContext context) {
        return shared.writes().change(CommandKind.MEMBER_REMOVE, request.toByteArray(), context);
    }

    public Future<byte[]> promote(MemberPromoteRequest request, CallContext context) {
        return shared.writes().change(CommandKind.MEMBER_PROMOTE, request.toByteArray(), context);
    }

    public Future<byte[]> update(MemberUpdateRequest request, CallContext context) {
        MemberUpdateRequest checked = MemberUpdateRequest.newBuilder()
                .setID(request.getID())
                .addAllPeerURLs(peerUrls(request.getPeerURLsList()))
                .build();
        return shared.writes().change(CommandKind.MEMBER_UPDATE, checked.toByteArray(), context);
    }

    public Future<byte[]> list(MemberListRequest request, CallContext context) {
        return request.getLinearizable()
                ? shared.awaitReadIndex(context).map(now -> members())
                : Future.succeededFuture(members());
    }

    private byte[] members() {
        MemberListResponse.Builder list = MemberListResponse.newBuilder().addAllMembers(members.messages());
        return shared.headers().response(Writes.NO_REVISION, list.build());
    }

    public byte[] describeStore(CallContext context) {
        var description = StoreDescription.newBuilder().addAllMembers(members.messages());
        return description
                .setStoreId(shared.member().info().storeId())
                .setFounded(shared.member().info().isFounded())
                .setAgents(agents.among(description.getMembersCount()))
                .setCaller(context.remote())
                .build()
                .toByteArray();
    }

    /** The API has one error for all invalid URLs. */
    private static List<String> peerUrls(List<String> texts) {
        List<String> urls = HttpUrl.ofPeer(texts);
        if (urls.isEmpty()) {
            throw EtcdError.MEMBER_BAD_URLS.exception();
        }
        return urls;
    }
}
