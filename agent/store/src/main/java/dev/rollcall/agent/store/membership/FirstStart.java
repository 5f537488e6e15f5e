package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.peer.ClusterInfo;
import dev.rollcall.agent.store.peer.ClusterInfoRequest;
import dev.rollcall.agent.store.peer.PeerKind;
import dev.rollcall.agent.store.peer.PeerTls;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides what a voter without data does, by asking the peers in {@code --initial-cluster} for their clusters.
 *
 * <p>It founds no cluster while one of them belongs to another, because the new voters alone could be a quorum. If that cluster
 * is the one that the flags mean, a voter with {@code --voters} joins it: the list has grown, or the voter has lost its disk.
 *
 * <p>A peer that is down must not prevent a founding, but it may be a single voter that restarts with the longer list. With
 * {@code --voters}, the others therefore give the peer with the lowest name some time. Nor must a founder with a wrong
 * certificate prevent it, or a process that never says what it is.
 */
public final class FirstStart {
    private static final Logger log = LoggerFactory.getLogger(FirstStart.class);
    private static final Duration RETRY = Duration.ofMillis(500);
    static final Duration FIRST_PEER_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration UNKNOWN_PEER_TIMEOUT = Duration.ofSeconds(60);

    /** What the voter does next. */
    public sealed interface Decision {}

    /** Start as the flags say. */
    record Proceed() implements Decision {}

    /**
     * Ask the peers again.
     *
     * @param limited whether this wait ends by itself; only such time counts towards a timeout
     */
    record Wait(String reason, boolean limited) implements Decision {
        static Wait unlimited(String reason) {
            return new Wait(reason, false);
        }

        static Wait upTo(Duration timeout, String reason) {
            return new Wait("up to " + timeout.toSeconds() + " s " + reason, true);
        }
    }

    /**
     * Join as a new member, like an agent with {@code --role auto}.
     *
     * @param endpoints client URLs of the members
     * @param voteMissing whether the cluster lacks the vote of this agent, which is then not ready until it votes
     */
    public record Join(List<String> endpoints, boolean voteMissing) implements Decision {}

    private final MemberConfig config;
    private final Map<HttpUrl, ClusterInfo> clusters;
    private final Map<HttpUrl, IOException> failures;
    private final long ownId;

    /** Takes the result of one request to each peer. */
    FirstStart(MemberConfig config, Map<HttpUrl, ClusterInfo> clusters, Map<HttpUrl, IOException> failures) {
        this.config = config;
        this.clusters = clusters;
        this.failures = failures;
        this.ownId = InitialCluster.of(config).identity().clusterId();
    }

    /**
     * Blocks until the agent may start.
     *
     * @throws StartException if it would found a cluster beside that of a listed peer, or in place of its own
     */
    public static Decision await(MemberConfig config) {
        if (config.automatic() || DataDirectory.isUsed(config.dataDir())) {
            return new Proceed();
        }
        if (config.bootstrap().forceNewCluster()) {
            throw new StartException("--force-new-cluster continues with the data of a member, but "
                    + config.dataDir().toAbsolutePath() + " has none: correct --data-dir, or restore a backup");
        }
        LastStart last = new LastStart(config, System.getenv());
        last.refuseOtherDirectory();
        boolean existing = config.bootstrap().existing();
        boolean asks = config.bootstrap().initialCluster().size() > 1 && (!existing || LostDisk.isReplaceable(config));
        Decision decision = asks ? askUntilDecided(config) : new Proceed();
        if (decision instanceof Proceed && !existing) {
            last.refuseSecondFounding();
        }
        return decision;
    }

    private static Decision askUntilDecided(MemberConfig config) {
        long startNanos = System.nanoTime();
        String reported = "";
        while (true) {
            Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
            Decision decision = ask(config).decide(waited);
            if (!(decision instanceof Wait wait)) {
                return decision;
            }
            if (!wait.reason().equals(reported)) {
                reported = wait.reason();
                log.info("{} has no data and waits {}", config.name(), reported);
            }
            if (!wait.limited()) {
                startNanos = System.nanoTime();
            }
            LockSupport.parkNanos(RETRY.toNanos());
            if (config.peerTls() != null) {
                config.peerTls().refresh();
            }
        }
    }

    /** Asks all peers at once, because each can take seconds. */
    private static FirstStart ask(MemberConfig config) {
        PeerTls tls = new PeerTls(config.peerTls(), config.peerAddresses());
        Map<HttpUrl, ClusterInfo> clusters = new ConcurrentSkipListMap<>(Comparator.comparing(HttpUrl::toString));
        Map<HttpUrl, IOException> failures = new ConcurrentSkipListMap<>(Comparator.comparing(HttpUrl::toString));
        long ownId = InitialCluster.of(config).identity().clusterId();
        Executor threads = task -> new Thread(task, "first-start").start();
        List<CompletableFuture<Void>> requests = new ArrayList<>();
        for (HttpUrl url : config.bootstrap().peerUrlsWithout(config.name())) {
            Runnable request = () -> {
                try {
                    clusters.put(url, request(url, tls, ownId));
                } catch (IOException e) {
                    failures.put(url, e);
                }
            };
            requests.add(CompletableFuture.runAsync(request, threads));
        }
        requests.forEach(CompletableFuture::join);
        return new FirstStart(config, clusters, failures);
    }

    /** Connects twice before a peer counts as down, because one lost packet or a pause exceeds the timeout. */
    private static ClusterInfo request(HttpUrl url, PeerTls tls, long ownId) throws IOException {
        try {
            return ClusterInfoRequest.send(url, tls, ownId);
        } catch (ConnectException e) {
            return ClusterInfoRequest.send(url, tls, ownId);
        }
    }

    Decision decide(Duration waited) {
        ClusterInfo meant = clusters.values().stream()
                .filter(this::isMeant)
                .max(Comparator.comparing(ClusterInfo::confirmed).thenComparing(this::hasLostThisMember))
                .orElse(null);
        boolean existing = config.bootstrap().existing();
        if (meant != null && LostDisk.isReplaceable(config)) {
            if (hasLostThisMember(meant)) {
                return join(meant, true);
            }
            if (meant.clusterId() != ownId && !(existing && hasListedMembers(meant))) {
                // A voter that was removed leaves an even number. An additional one has to be ready before it votes,
                // because
                // a rolling update waits for that before it gives the members the larger --voters.
                long voters = meant.members().stream()
                        .filter(row -> row.role().votes())
                        .count();
                return meant.confirmed() ? join(meant, voters % 2 == 0) : waitForQuorum(meant);
            }
        }
        if (existing) {
            return clusters.isEmpty()
                    ? Wait.unlimited("for a member of its cluster: " + describeFailures()
                            + "; if no member has data, start all with --initial-cluster-state new")
                    : new Proceed();
        }
        boolean founded = clusters.values().stream().anyMatch(each -> each.clusterId() == ownId && each.confirmed());
        return founded ? new Proceed() : decideFounding(waited);
    }

    private Decision decideFounding(Duration waited) {
        clusters.forEach((url, cluster) -> {
            if (cluster.clusterId() != ownId) {
                throw new StartException(
                        "not founding a second cluster: the peer " + url + " belongs to " + describe(cluster)
                                + ". To join it, run 'rollcall member add " + config.name() + " --learner --peer-urls "
                                + String.join(",", ownUrls()) + "' there, and start with the flags that it prints,"
                                + " which include --initial-cluster-state existing. To found a new"
                                + " cluster, give all voters the same --initial-cluster and --initial-cluster-token and an empty"
                                + " --data-dir, or take that peer off the list. To restore one, restore the snapshot on every voter");
            }
        });
        String advice = describeFailures() + "; correct its URL, the certificates or the cause in its log";
        if (isAnyPeer(PeerKind.MEMBER)) {
            return Wait.unlimited("for a peer that has a cluster already: " + advice + ", or stop it");
        }
        if (isAnyPeer(PeerKind.UNKNOWN) && waited.compareTo(UNKNOWN_PEER_TIMEOUT) < 0) {
            return Wait.upTo(UNKNOWN_PEER_TIMEOUT, "for a peer that runs and may belong to another cluster: " + advice);
        }
        Map<String, List<HttpUrl>> listed = config.bootstrap().initialCluster();
        var first = Collections.min(listed.entrySet(), Map.Entry.comparingByKey());
        if (LostDisk.isReplaceable(config)
                && failures.keySet().containsAll(first.getValue())
                && first.getValue().stream().noneMatch(url -> isPeer(url, PeerKind.FOUNDER))
                && waited.compareTo(FIRST_PEER_TIMEOUT) < 0) {
            return Wait.upTo(FIRST_PEER_TIMEOUT, "for " + first.getKey() + ", which may have a cluster already");
        }
        if (isAnyPeer(PeerKind.FOUNDER) || isAnyPeer(PeerKind.UNKNOWN)) {
            log.warn("founding a cluster without a peer that runs: {}", advice);
        } else if (!failures.isEmpty()) {
            log.info("founding a cluster without a response from {}", describeFailures());
        }
        return new Proceed();
    }

    private boolean isAnyPeer(PeerKind kind) {
        return failures.keySet().stream().anyMatch(url -> isPeer(url, kind));
    }

    private boolean isPeer(HttpUrl url, PeerKind kind) {
        return failures.get(url) instanceof ClusterInfoRequest.RefusedException refused && refused.kind() == kind;
    }

    private Decision join(ClusterInfo cluster, boolean voteMissing) {
        List<String> endpoints = cluster.members().stream()
                .filter(row -> !isThis(row))
                .flatMap(row -> row.clientUrls().stream())
                .distinct()
                .toList();
        if (endpoints.isEmpty()) {
            return waitForQuorum(cluster);
        }
        log.warn(
                "{} has no data, but its cluster is running: joining as a new member, through {}; it becomes a voter if the"
                        + " members run with --voters {}",
                config.name(),
                endpoints,
                config.voters().count());
        return new Join(endpoints, voteMissing);
    }

    private static Wait waitForQuorum(ClusterInfo cluster) {
        return Wait.unlimited(
                "for a quorum of " + describe(cluster) + ": start or restore those; to found a new cluster, give all"
                        + " voters the same --initial-cluster and --initial-cluster-token and an empty --data-dir");
    }

    /** Whether the flags mean this cluster. Its id differs from theirs if it has grown or was restored. */
    private boolean isMeant(ClusterInfo cluster) {
        return cluster.clusterId() == ownId
                || areListed(cluster.firstMembers())
                || areListed(cluster.members())
                || cluster.members().stream()
                        .anyMatch(row ->
                                config.bootstrap().existing() ? isThis(row) : HttpUrl.same(row.peerUrls(), ownUrls()));
    }

    private boolean areListed(List<MemberRow> rows) {
        List<List<String>> listed = config.bootstrap().initialCluster().values().stream()
                .map(HttpUrl::sorted)
                .toList();
        return rows.stream().allMatch(row -> listed.stream().anyMatch(urls -> HttpUrl.same(row.peerUrls(), urls)));
    }

    /** Whether the flags are those that {@code member add} has printed. */
    private boolean hasListedMembers(ClusterInfo cluster) {
        return areListed(cluster.members())
                && cluster.members().size()
                        == config.bootstrap().initialCluster().size();
    }

    /** Whether this member has run before with another directory, or was a founder and has been removed. */
    private boolean hasLostThisMember(ClusterInfo cluster) {
        List<MemberRow> known = cluster.members().stream().filter(this::isThis).toList();
        return known.isEmpty()
                ? cluster.clusterId() == ownId
                : known.stream()
                        .anyMatch(row -> row.started() || cluster.directories().containsKey(row.id()));
    }

    private boolean isThis(MemberRow row) {
        return row.name().equals(config.name()) || HttpUrl.same(row.peerUrls(), ownUrls());
    }

    private List<String> ownUrls() {
        return HttpUrl.sorted(config.bootstrap().initialCluster().getOrDefault(config.name(), List.of()));
    }

    private static String describe(ClusterInfo cluster) {
        return "cluster " + Long.toHexString(cluster.clusterId()) + " with the members "
                + ClusterJoin.describe(cluster.members());
    }

    private String describeFailures() {
        return failures.entrySet().stream()
                .map(failure -> failure.getKey() + " (" + failure.getValue().getMessage() + ")")
                .collect(Collectors.joining(", "));
    }
}
