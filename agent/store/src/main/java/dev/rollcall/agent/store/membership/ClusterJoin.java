package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.peer.ClusterInfo;
import dev.rollcall.agent.store.peer.ClusterInfoRequest;
import dev.rollcall.agent.store.peer.PeerTls;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins an existing cluster with an empty data directory: asks the other members in {@code --initial-cluster} for the
 * cluster's id, its members and this member's id.
 */
final class ClusterJoin {
    private static final Logger log = LoggerFactory.getLogger(ClusterJoin.class);
    private static final long RETRY_MS = 500;

    /**
     * Result of joining.
     *
     * @param self this member's entry in the member list
     * @param cluster the cluster
     */
    record Result(MemberRow self, ClusterInfo cluster) {}

    private final String name;
    private final PeerTls tls;
    private final List<String> ownUrls;
    private final Map<String, List<String>> initialCluster = new TreeMap<>();
    private final List<HttpUrl> others;

    ClusterJoin(MemberConfig config) {
        this.name = config.name();
        this.tls = new PeerTls(config.peerTls(), config.peerAddresses());
        this.others = config.bootstrap().peerUrlsWithout(name);
        config.bootstrap().initialCluster().forEach((member, urls) -> initialCluster.put(member, HttpUrl.sorted(urls)));
        List<String> own = initialCluster.get(name);
        if (own == null) {
            throw new StartException("--initial-cluster does not contain this member, --name " + name);
        }
        if (others.isEmpty()) {
            throw new StartException("--initial-cluster-state existing needs the other members in --initial-cluster, as"
                    + " member add prints it; it contains only " + name);
        }
        this.ownUrls = own;
    }

    /**
     * Asks the other members in turn until one of them has this member in its list. Blocks.
     *
     * @throws StartException if the cluster and the flags do not match
     */
    Result await() {
        String lastFailures = "";
        while (true) {
            List<String> failures = new ArrayList<>();
            for (HttpUrl url : others) {
                try {
                    Result result = find(ClusterInfoRequest.send(url, tls));
                    if (result != null) {
                        return result;
                    }
                    failures.add(url + " does not list this member yet and has no quorum to confirm that");
                } catch (IOException e) {
                    failures.add(url + ": " + e.getMessage());
                }
            }
            String now = String.join("; ", failures);
            if (!now.equals(lastFailures)) {
                lastFailures = now;
                log.info("joining: waiting for a member of the cluster: {}", now);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
        }
    }

    /**
     * Finds this member in the cluster's member list.
     *
     * @return null if it is missing but the list is not confirmed by a quorum
     * @throws StartException if it is missing, has run before, or the flags list other members
     */
    @Nullable
    Result find(ClusterInfo cluster) {
        MemberRow self = findByUrls(cluster.members(), ownUrls);
        if (self == null && !cluster.confirmed()) {
            return null;
        }
        String clusterText = "cluster " + Long.toHexString(cluster.clusterId());
        if (self == null) {
            throw new StartException(
                    clusterText + " has no member with the peer URLs " + ownUrls + ": add it first with member add");
        }
        if (self.started() || cluster.directories().containsKey(self.id())) {
            throw new StartException(
                    "member " + Long.toHexString(self.id()) + " of " + clusterText + " with the peer URLs " + ownUrls
                            + " has run before, with another data directory: remove and add this member");
        }
        compare(cluster.members(), clusterText);
        return new Result(self, cluster);
    }

    /** Checks that the flags list exactly the members of the cluster. Otherwise they are meant for another one. */
    private void compare(List<MemberRow> members, String clusterText) {
        initialCluster.forEach((member, urls) -> {
            MemberRow row = findByUrls(members, urls);
            if (row == null) {
                throw new StartException("--initial-cluster has " + member + " at " + urls + ", which " + clusterText
                        + " does not have: its members are " + describe(members));
            }
            if (row.started() && !row.name().equals(member)) {
                throw new StartException("--initial-cluster has the name " + member + " for the member at " + urls
                        + ", but its name in " + clusterText + " is " + row.name());
            }
        });
        for (MemberRow row : members) {
            if (initialCluster.values().stream().noneMatch(urls -> HttpUrl.same(row.peerUrls(), urls))) {
                throw new StartException(clusterText + " has a member at " + row.peerUrls()
                        + " that is missing in --initial-cluster: its members are " + describe(members));
            }
        }
    }

    private static @Nullable MemberRow findByUrls(List<MemberRow> members, List<String> urls) {
        return members.stream()
                .filter(row -> HttpUrl.same(row.peerUrls(), urls))
                .findFirst()
                .orElse(null);
    }

    static String describe(List<MemberRow> members) {
        List<String> all = new ArrayList<>();
        members.forEach(row -> all.add((row.started() ? row.name() : "(not started)") + "=" + row.peerUrls()));
        return String.join(", ", all);
    }
}
