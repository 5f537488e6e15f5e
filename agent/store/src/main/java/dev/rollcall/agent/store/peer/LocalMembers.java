package dev.rollcall.agent.store.peer;

import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** This member's view of the member list, for peer connections. Any thread. */
public interface LocalMembers {
    /** Whether the member with this id was removed. */
    boolean wasRemoved(long member);

    /** Whether no member has published its name yet, which each does as soon as the cluster has a quorum. */
    boolean isFounding();

    /** Peer URLs of this member; empty if they are not known yet. */
    List<HttpUrl> ownUrls();

    /**
     * The data directory that each peer had at its first handshake, also with an earlier process. A member that returns with
     * another directory has lost its log and its vote, and must not count as the same member.
     */
    Map<Long, UUID> boundDirectories();

    /** Stores the directory of a peer durably. Called on worker threads, may block. */
    void bind(long member, UUID directory);

    /** Description of the cluster for a joining member. Fails with a reason for the operator. */
    Future<ClusterInfo> clusterInfo();
}
