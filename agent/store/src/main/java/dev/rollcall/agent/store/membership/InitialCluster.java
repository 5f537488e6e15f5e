package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.MemberIdentity;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The cluster that the flags of a first start describe. Every voter computes the same one.
 *
 * @param identity cluster id and this member's id
 * @param members all initial members, voters
 */
public record InitialCluster(MemberIdentity identity, List<MemberRow> members) {

    /**
     * Evaluates {@code --initial-cluster} and the flags that belong to it.
     *
     * @throws StartException if this member is missing, or two members have the same peer URLs
     */
    static InitialCluster of(MemberConfig config) {
        MemberConfig.Bootstrap bootstrap = config.bootstrap();
        return of(config.name(), bootstrap, bootstrap.token());
    }

    /**
     * A new cluster that is created from a saved snapshot. Its ids are computed from the flags and the snapshot: all
     * members restored from the same file agree on them, and they differ from the ids of the original cluster.
     *
     * @param name name of this member
     * @param snapshotHash hash of the snapshot file
     * @param revisionBump part of the ids, because members with different revisions must not form one cluster
     * @throws StartException if {@code --initial-cluster} does not contain this member, or has the same peer URLs twice
     */
    public static InitialCluster restored(
            String name, MemberConfig.Bootstrap bootstrap, long snapshotHash, long revisionBump) {
        String token = bootstrap.token() + "\n" + Long.toHexString(snapshotHash)
                + (revisionBump == 0 ? "" : "+" + revisionBump);
        return of(name, bootstrap, token);
    }

    /** Like {@link #of(MemberConfig)}, with another token. */
    private static InitialCluster of(String name, MemberConfig.Bootstrap bootstrap, String token) {
        List<MemberRow> members = new ArrayList<>();
        Set<Long> ids = new HashSet<>();
        long self = 0;
        for (var entry : bootstrap.initialCluster().entrySet()) {
            List<String> urls = HttpUrl.sorted(entry.getValue());
            long id = ClusterIdentity.memberId(urls, token);
            if (!ids.add(id)) {
                throw new StartException("--initial-cluster has the peer URLs " + urls + " twice");
            }
            if (entry.getKey().equals(name)) {
                self = id;
            }
            members.add(new MemberRow(id, "", MemberRole.VOTER, urls, List.of()));
        }
        if (self == 0) {
            throw new StartException("--initial-cluster does not contain this member, --name " + name);
        }
        return new InitialCluster(new MemberIdentity(ClusterIdentity.clusterId(ids), self), members);
    }
}
