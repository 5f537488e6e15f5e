package dev.rollcall.agent.member.membership;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.member.api.MemberConfig;
import dev.rollcall.agent.member.api.StartException;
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
record InitialCluster(MemberIdentity identity, List<MemberRow> members) {

    /**
     * Evaluates {@code --initial-cluster} and the flags that belong to it.
     *
     * @throws StartException if this member is missing, or two members have the same peer URLs
     */
    static InitialCluster of(MemberConfig config) {
        MemberConfig.Bootstrap bootstrap = config.bootstrap();
        return of(config.name(), bootstrap, bootstrap.token());
    }

    /** Like {@link #of(MemberConfig)}, with another token. */
    static InitialCluster of(String name, MemberConfig.Bootstrap bootstrap, String token) {
        List<MemberRow> members = new ArrayList<>();
        Set<Long> ids = new HashSet<>();
        long self = 0;
        for (var entry : bootstrap.initialCluster().entrySet()) {
            List<String> urls =
                    entry.getValue().stream().map(HttpUrl::toString).sorted().toList();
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
