package dev.rollcall.agent.member.membership;

import dev.rollcall.agent.member.api.MemberConfig;
import dev.rollcall.agent.member.api.StartException;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.MemberIdentity;
import java.util.List;

/**
 * A new cluster that is created from a saved snapshot. Its ids are computed from the flags and the snapshot: all
 * members restored from the same file agree on them, and they differ from the ids of the original cluster.
 *
 * @param identity cluster id and this member's id
 * @param members all initial members, voters
 */
public record RestoredCluster(MemberIdentity identity, List<MemberRow> members) {
    /**
     * @param name name of this member
     * @param snapshotHash hash of the snapshot file
     * @param revisionBump part of the ids, because members with different revisions must not form one cluster
     * @throws StartException if {@code --initial-cluster} does not contain this member, or has the same peer URLs twice
     */
    public static RestoredCluster of(
            String name, MemberConfig.Bootstrap bootstrap, long snapshotHash, long revisionBump) {
        String token = bootstrap.token() + "\n" + Long.toHexString(snapshotHash)
                + (revisionBump == 0 ? "" : "+" + revisionBump);
        InitialCluster cluster = InitialCluster.of(name, bootstrap, token);
        return new RestoredCluster(cluster.identity(), cluster.members());
    }
}
