package dev.rollcall.agent.member.membership;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.member.api.MemberConfig;
import dev.rollcall.agent.peer.ClusterInfo;
import dev.rollcall.agent.peer.ClusterInfoRequest;
import dev.rollcall.agent.peer.PeerTls;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a voter that starts with the flags of its first start after its disk was lost. Its votes and its log are lost too,
 * so it must not continue as the same member. It rejoins as a new one, like an agent with {@code --role auto}.
 */
public final class LostDisk {
    private static final Logger log = LoggerFactory.getLogger(LostDisk.class);

    private LostDisk() {}

    /** Whether the cluster may replace this member: {@code --voters} is set, and {@code --initial-cluster} names others. */
    public static boolean isReplaceable(MemberConfig config) {
        return !config.automatic()
                && config.voters().count() > 0
                && config.bootstrap().initialCluster().size() > 1;
    }

    /**
     * Returns client URLs to join through if another member says that this one has run before with another directory, or was
     * removed; otherwise none. Blocks for some seconds if no member responds.
     */
    public static List<String> check(MemberConfig config) {
        if (!isReplaceable(config) || DataDirectory.isUsed(config.dataDir())) {
            return List.of();
        }
        PeerTls tls = new PeerTls(config.peerTls(), config.peerAddresses());
        for (HttpUrl url : config.bootstrap().peerUrlsWithout(config.name())) {
            try {
                ClusterInfo cluster = ClusterInfoRequest.send(url, tls);
                if (!hasLostMember(config, cluster)) {
                    return List.of();
                }
                List<String> endpoints = endpoints(config, cluster);
                if (!endpoints.isEmpty()) {
                    log.warn(
                            "{} has no data, but its cluster is running: joining as a new member, through {}",
                            config.name(),
                            endpoints);
                    return endpoints;
                }
            } catch (IOException e) {
                log.debug("no description of the cluster from {}: {}", url, e.getMessage());
            }
        }
        return List.of();
    }

    /** Moves the files of a removed member away, so that the next start joins the cluster as a new one. */
    public static void prepareRejoin(MemberConfig config) {
        if (isReplaceable(config)) {
            DataDirectory.setAside(config.dataDir());
            log.warn(
                    "the next start joins the cluster as a new member; the files of the removed one are in {}/removed"
                            + " and can be deleted",
                    config.dataDir());
        }
    }

    static boolean hasLostMember(MemberConfig config, ClusterInfo cluster) {
        InitialCluster initial = InitialCluster.of(config);
        List<MemberRow> known =
                cluster.members().stream().filter(row -> isThis(config, row)).toList();
        if (known.isEmpty()) {
            return cluster.clusterId() == initial.identity().clusterId(); // removed, maybe by the leader
        }
        return known.stream()
                .anyMatch(row -> row.started() || cluster.directories().containsKey(row.id()));
    }

    private static boolean isThis(MemberConfig config, MemberRow row) {
        List<String> own = HttpUrl.sorted(config.bootstrap().initialCluster().getOrDefault(config.name(), List.of()));
        return row.name().equals(config.name()) || HttpUrl.same(row.peerUrls(), own);
    }

    private static List<String> endpoints(MemberConfig config, ClusterInfo cluster) {
        return cluster.members().stream()
                .filter(row -> !isThis(config, row))
                .flatMap(row -> row.clientUrls().stream())
                .distinct()
                .toList();
    }
}
