package dev.rollcall.agent.store.port;

import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.WatchedFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The validated and immutable configuration of a member.
 *
 * @param name member name
 * @param automatic whether the agent has {@code --role auto}, so that the leader decides whether it is a member
 * @param dataDir directory of the store
 * @param peerTls certificates for connections between members; null if no URL is https
 * @param peerAddresses whether a connecting member's address has to match its certificate
 * @param strictReconfigCheck reject membership changes that would cost the cluster its quorum
 */
public record MemberConfig(
        String name,
        boolean automatic,
        Path dataDir,
        Urls urls,
        @Nullable TlsCredentials peerTls,
        boolean peerAddresses,
        Bootstrap bootstrap,
        boolean strictReconfigCheck,
        Voters voters,
        Timing timing,
        Snapshots snapshots,
        Limits limits) {
    /** Upper bound of {@link Limits#maxRequestBytes}: a command has to fit into one peer message. */
    public static final int LARGEST_REQUEST_BYTES = 127 << 20;

    /**
     * Addresses of this member.
     *
     * @param listenPeers addresses that the peer port listens on; empty for this member's peer URLs in the cluster
     * @param listenClients addresses that the client port listens on
     * @param advertiseClients client URLs published to other hosts; empty to derive them from {@code listenClients}
     * @param encryptsPeers whether http in this member's stored peer URLs becomes https
     */
    public record Urls(
            List<HttpUrl> listenPeers,
            List<HttpUrl> listenClients,
            List<HttpUrl> advertiseClients,
            boolean encryptsPeers) {
        public Urls(List<HttpUrl> listenPeers, List<HttpUrl> listenClients, List<HttpUrl> advertiseClients) {
            this(listenPeers, listenClients, advertiseClients, false);
        }
    }

    /**
     * Limits of requests and of the store.
     *
     * @param quotaBackendBytes size of the state file; {@link Long#MAX_VALUE} if there is no quota
     * @param requestTimeout timeout of a request without a deadline
     */
    public record Limits(int maxRequestBytes, int maxLearners, long quotaBackendBytes, Duration requestTimeout) {}

    /**
     * How clients log in. Authentication is enabled in the store, by {@code etcdctl auth enable}.
     *
     * @param jwt settings of JSON Web Tokens; null for simple tokens
     * @param tokenTtl how long a simple token is valid after its last use
     * @param bcryptCost cost of hashing a password, as the logarithm of the number of rounds
     */
    public record Auth(@Nullable Jwt jwt, Duration tokenTtl, int bcryptCost) {
        /** etcd's defaults. */
        public static final Auth DEFAULT = new Auth(null, Duration.ofMinutes(5), 10);
    }

    /**
     * How a member creates or joins its cluster.
     *
     * @param initialAdvertisePeerUrls peer URLs of this member, used at the first start only
     * @param initialCluster peer URLs by member name, in the order given; used at the first start only, and empty at a later
     *     start that omits the flag
     * @param existing {@code --initial-cluster-state existing}: this member joins a running cluster
     * @param token distinguishes clusters that have the same URLs
     * @param forceNewCluster turn this member into a single-member cluster after a permanent loss of quorum
     */
    public record Bootstrap(
            List<HttpUrl> initialAdvertisePeerUrls,
            Map<String, List<HttpUrl>> initialCluster,
            boolean existing,
            String token,
            boolean forceNewCluster) {
        /** The peer URLs in {@link #initialCluster} of all members but this one. */
        public List<HttpUrl> peerUrlsWithout(String name) {
            return initialCluster.entrySet().stream()
                    .filter(member -> !member.getKey().equals(name))
                    .flatMap(member -> member.getValue().stream())
                    .toList();
        }

        /** The same settings for a new member of a running cluster. */
        public Bootstrap joining(List<HttpUrl> peerUrls, Map<String, List<HttpUrl>> members) {
            return new Bootstrap(peerUrls, Map.copyOf(members), true, token, false);
        }

        /** The same settings for a new cluster with these members. */
        public Bootstrap creating(Map<String, List<HttpUrl>> members) {
            return new Bootstrap(initialAdvertisePeerUrls, Map.copyOf(members), false, token, false);
        }
    }

    /**
     * Timing of heartbeats and elections.
     *
     * @param heartbeatMs milliseconds between a leader's heartbeats
     * @param electionMs minimum election timeout in milliseconds
     */
    public record Timing(int heartbeatMs, int electionMs) {}

    /**
     * How the leader replaces voters.
     *
     * @param count number of voters that it keeps; 0 if only clients change the membership
     * @param replaceDeadAfter time after which an unreachable voter is replaced, in whole seconds
     */
    public record Voters(int count, Duration replaceDeadAfter) {}

    /**
     * Log retention and snapshot transfer rate of a member.
     *
     * @param count log entries between two checkpoints of the state file; entries before a checkpoint can be truncated
     * @param catchUpEntries entries kept after a checkpoint for slow followers
     * @param bytesPerSecond maximum rate at which a leader sends snapshots, shared by all receivers
     */
    public record Snapshots(int count, int catchUpEntries, long bytesPerSecond) {}

    /**
     * Automatic compaction.
     *
     * @param mode whether {@link #retention} or {@link #revisions} applies
     * @param retention {@code PERIODIC}: how long a revision is kept
     * @param revisions {@code REVISION}: how many revisions are kept
     */
    public record AutoCompaction(Mode mode, Duration retention, long revisions) {
        /** What decides which revisions are compacted. */
        public enum Mode {
            OFF,
            PERIODIC,
            REVISION
        }
    }

    /**
     * Settings of JSON Web Tokens.
     *
     * @param method signature algorithm, for example {@code RS256}
     * @param publicKey PEM file that verifies tokens; null if it follows from the private key
     * @param privateKey PEM file that signs tokens, or the secret of an HMAC; null on a member that only verifies
     * @param ttl how long a token is valid
     */
    public record Jwt(
            String method,
            @Nullable WatchedFile<byte[]> publicKey,
            @Nullable WatchedFile<byte[]> privateKey,
            Duration ttl) {}
}
