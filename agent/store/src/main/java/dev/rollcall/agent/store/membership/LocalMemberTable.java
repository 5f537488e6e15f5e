package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.consensus.LinearizableReads;
import dev.rollcall.agent.store.peer.ClusterInfo;
import dev.rollcall.agent.store.peer.LocalMembers;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The members table, as peer connections and joining members need it. Any thread. */
public record LocalMemberTable(MemberFiles files, MemberAddress address, Supplier<LinearizableReads> reads)
        implements LocalMembers {
    /**
     * Timeout for the quorum that confirms the list for a joining member. The cluster may have no quorum until that
     * member runs.
     */
    private static final long QUORUM_WAIT_MS = 1_000;

    private MemberTable members() {
        return files.state().members();
    }

    @Override
    public boolean wasRemoved(long member) {
        return members().wasRemoved(member);
    }

    @Override
    public boolean isFounding() {
        return members().rows().stream().noneMatch(MemberRow::started);
    }

    @Override
    public Map<Long, UUID> boundDirectories() {
        return files.log().boundDirectories();
    }

    @Override
    public void bind(long member, UUID directory) {
        files.log().bind(member, directory);
    }

    @Override
    public List<HttpUrl> ownUrls() {
        return address.peerUrls();
    }

    /** Peer URLs of every member, including this one. */
    public Map<Long, List<HttpUrl>> peerUrls() {
        return members().rows().stream().collect(Collectors.toMap(MemberRow::id, LocalMemberTable::urls));
    }

    private static List<HttpUrl> urls(MemberRow member) {
        return member.peerUrls().stream().map(HttpUrl::of).toList();
    }

    @Override
    public Future<ClusterInfo> clusterInfo() {
        if (files.log().initialMembers().isEmpty()) {
            return Future.failedFuture("this member does not know the initial members of the log, ask another one");
        }
        return reads.get()
                .await(QUORUM_WAIT_MS)
                .transform((done, failure) -> Future.succeededFuture(new ClusterInfo(
                        files.identity().clusterId(),
                        failure == null,
                        files.log().initialMembers(),
                        members().rows(),
                        files.directories())));
    }
}
