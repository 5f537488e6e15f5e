package dev.rollcall.agent.peer;

import dev.rollcall.agent.base.HttpUrl;
import io.vertx.core.Future;
import java.util.List;

/** This member's view of the member list, for peer connections. Any thread. */
public interface LocalMembers {
    /** Whether the member with this id was removed. */
    boolean wasRemoved(long member);

    /** Peer URLs of this member; empty if they are not known yet. */
    List<HttpUrl> ownUrls();

    /** Description of the cluster for a joining member. Fails with a reason for the operator. */
    Future<ClusterInfo> clusterInfo();
}
