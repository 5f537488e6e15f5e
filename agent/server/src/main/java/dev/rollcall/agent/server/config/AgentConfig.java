package dev.rollcall.agent.server.config;

import dev.rollcall.agent.adapters.dns.DnsConfig;
import dev.rollcall.agent.discovery.access.AccessPolicy;
import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.agent.server.backup.BackupConfig;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberConfig.AutoCompaction;
import dev.rollcall.agent.store.port.MemberConfig.Bootstrap;
import dev.rollcall.agent.store.port.MemberConfig.Snapshots;
import dev.rollcall.agent.store.port.MemberConfig.Timing;
import dev.rollcall.agent.store.port.MemberConfig.Voters;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.WatchedFile;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.UserNames;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The complete, validated and immutable configuration of an agent.
 *
 * @param identity role and names
 * @param storage data directory, snapshots and compaction
 * @param listen addresses of the client port and other listeners
 * @param tls certificates
 * @param cluster how the agent finds its cluster, and the settings of a member
 * @param limits request, connection and storage limits
 * @param discovery registered services, queries and DNS
 * @param auth authentication of clients
 * @param log destinations and format of the log, and what is logged at startup
 * @param files files other than certificates that can change while the agent runs
 * @param enrolled null unless the agent is in a cluster that {@code --init} has founded
 */
public record AgentConfig(
        Identity identity,
        Storage storage,
        Listen listen,
        Tls tls,
        Cluster cluster,
        Limits limits,
        Discovery discovery,
        Auth auth,
        Log log,
        List<WatchedFile<?>> files,
        @Nullable Enrolled enrolled) {

    /** The same configuration with other settings for the first start of a member. */
    public AgentConfig withBootstrap(Bootstrap bootstrap) {
        return with(identity, cluster.with(cluster.join(), bootstrap));
    }

    /**
     * The same configuration with {@code --role auto} instead of {@code --initial-cluster}.
     *
     * @param endpoints client URLs of members
     */
    public AgentConfig joining(List<String> endpoints) {
        Bootstrap bootstrap = cluster.bootstrap();
        return with(
                new Identity(ConfiguredRole.AUTO, identity.name(), identity.agentId(), identity.hostName()),
                cluster.with(endpoints, bootstrap.joining(bootstrap.initialAdvertisePeerUrls(), Map.of())));
    }

    /** The part that a member needs. */
    public MemberConfig member() {
        return new MemberConfig(
                identity.name(),
                identity.role() != ConfiguredRole.VOTER,
                storage.dataDir(),
                new MemberConfig.Urls(
                        cluster.listenPeerUrls(),
                        listen.clientUrls(),
                        listen.advertiseClientUrls(),
                        enrolled != null && !listen.insecure()),
                tls.peers(),
                tls.peerAddresses(),
                cluster.bootstrap(),
                cluster.strictReconfigCheck(),
                cluster.voters(),
                cluster.timing(),
                storage.snapshots(),
                limits.member());
    }

    /** The host names that HTTP requests may have, see {@code HostHeaderFilter}. */
    public List<String> hostNames() {
        List<String> names = new ArrayList<>(listen.hostWhitelist());
        names.add(identity.hostName());
        names.add(identity.hostName().split("\\.", 2)[0]);
        listen.advertiseClientUrls().forEach(url -> names.add(url.host()));
        cluster.bootstrap().initialAdvertisePeerUrls().forEach(url -> names.add(url.host()));
        return names;
    }

    private AgentConfig with(Identity otherIdentity, Cluster otherCluster) {
        return new AgentConfig(
                otherIdentity, storage, listen, tls, otherCluster, limits, discovery, auth, log, files, enrolled);
    }

    /** The user of this host and its programs; null unless it is {@link #enrolled}. */
    public @Nullable String hostUser() {
        return enrolled == null ? null : UserNames.HOST + enrolled.name();
    }

    /** The user of this agent's own calls; null if it has none, or is a voter without {@code --agent-user}. */
    public @Nullable String agentUser() {
        Credentials user = auth.agent();
        return user != null ? user.user() : identity.role() == ConfiguredRole.CLIENT ? hostUser() : null;
    }

    /**
     * The identity of an agent, and how it gets one.
     *
     * @param name under which the host is enrolled. It is that of the agent, except in a pod
     * @param founds whether {@code --init} is set or implied
     * @param moves whether this voter of a running cluster still has {@code --insecure} or certificates of an outside authority
     * @param certificateSeconds of a new cluster; 0 for the default
     * @param invitation null for none
     * @param further addresses of voters that {@code --join} adds
     * @param nameGiven whether {@code --name} is set
     * @param kubernetes null unless this agent joins by its ServiceAccount
     */
    public record Enrolled(
            OwnIdentity identity,
            String name,
            boolean founds,
            boolean moves,
            long certificateSeconds,
            @Nullable InvitationText invitation,
            List<StoreEndpoint> further,
            boolean nameGiven,
            @Nullable KubernetesConfig kubernetes,
            Reload reload) {
        /** Loads the configuration again, when joining has completed the identity. */
        public interface Reload {
            /** @param founds whether to add {@code --init} */
            AgentConfig load(boolean founds) throws ConfigException;
        }

        /** Omits the invitation. */
        @Override
        public String toString() {
            return identity.directory().toString();
        }
    }

    /**
     * Role and names of an agent.
     *
     * @param role voter, client or automatic
     * @param name member name; {@code default} if not set, as in etcd
     * @param agentId ID that this agent writes into its registrations: the member name if set, else the host name
     * @param hostName name of this machine
     */
    public record Identity(ConfiguredRole role, String name, String agentId, String hostName) {}

    /**
     * Settings of the data on disk.
     *
     * @param dataDir directory of the store, and of the services that registered themselves; a client creates it for those
     * @param snapshots log retention and snapshot transfer rate
     * @param autoCompaction automatic compaction of old revisions
     * @param backups null for none
     */
    public record Storage(
            Path dataDir,
            Snapshots snapshots,
            AutoCompaction autoCompaction,
            @Nullable BackupConfig backups) {}

    /**
     * Listeners and host names.
     *
     * @param clientUrls addresses that the client port listens on
     * @param clientSockets unix sockets that the client port also listens on
     * @param advertiseClientUrls client URLs published to other hosts; empty if the port listens on a wildcard address and
     *     the flag is not set
     * @param httpUrls addresses of a separate HTTP listener; empty if the client port serves HTTP
     * @param metricsUrls addresses of additional listeners for metrics and health only
     * @param hostWhitelist additional host names accepted in the HTTP Host header; {@code *} for any
     * @param reflection whether gRPC reflection is served
     * @param uiWrites whether the web page offers to change keys
     * @param insecure whether other hosts may connect without TLS, and without credentials while authentication is disabled
     */
    public record Listen(
            List<HttpUrl> clientUrls,
            List<UnixSocketUrl> clientSockets,
            List<HttpUrl> advertiseClientUrls,
            List<HttpUrl> httpUrls,
            List<HttpUrl> metricsUrls,
            Set<String> hostWhitelist,
            boolean reflection,
            boolean uiWrites,
            boolean insecure) {
        public Listen {
            clientUrls = List.copyOf(clientUrls);
            clientSockets = List.copyOf(clientSockets);
            advertiseClientUrls = List.copyOf(advertiseClientUrls);
            httpUrls = List.copyOf(httpUrls);
            metricsUrls = List.copyOf(metricsUrls);
            hostWhitelist = Set.copyOf(hostWhitelist);
        }
    }

    /**
     * Certificates by use.
     *
     * @param clients for accepted connections of clients; null if no URL is https
     * @param userNames whether the common name of a client certificate is the name of a user
     * @param members for connections to the client port of members; null for the defaults of the system
     * @param peers for connections between members; null if no URL is https
     * @param peerAddresses whether a connecting member's address has to match its certificate
     */
    public record Tls(
            @Nullable TlsCredentials clients,
            boolean userNames,
            @Nullable TlsCredentials members,
            @Nullable TlsCredentials peers,
            boolean peerAddresses) {
        /** Returns whom the certificate of a client stands for; null for no one. */
        public @Nullable String clientName(SSLSession session) {
            return clients == null ? null : clients.clientName(session, userNames);
        }

        /** All certificates. */
        public List<TlsCredentials> all() {
            return Stream.of(clients, members, peers)
                    .flatMap(Stream::ofNullable)
                    .toList();
        }
    }

    /**
     * Settings of service discovery.
     *
     * @param services services that this agent registers
     * @param source reads them again
     * @param drainDelay time to wait after draining an instance, so that clients stop using it
     * @param pidFile file for scripts that drain with a signal; null for none
     * @param catalog whether filtered queries are enabled
     * @param datacenter the site that this agent belongs to; empty if none was given
     * @param zone zone of this agent; empty for none
     * @param protection whether endpoint lists are protected against mass loss
     * @param scriptChecks whether services that register themselves may have command checks
     * @param dns settings of the DNS server
     * @param node metadata and checks of this host
     */
    public record Discovery(
            List<ServiceDefinition> services,
            ServiceSource source,
            Duration drainDelay,
            @Nullable Path pidFile,
            String statusNote,
            boolean catalog,
            String datacenter,
            String zone,
            Protection protection,
            boolean scriptChecks,
            DnsConfig dns,
            Set<String> heldServices,
            boolean holdUsedOnly,
            NodeSettings node) {
        public Discovery {
            heldServices = Set.copyOf(heldServices);
            services = List.copyOf(services);
        }
    }

    /**
     * Authentication.
     *
     * @param clients how the clients of a member log in
     * @param agent user that registers the services of this agent; null for none
     * @param reader user of DNS and of Consul's keys without a token; null for none
     * @param anonymous where callers without credentials act as {@code agent}
     * @param readPermission whether lookups need read permission
     */
    public record Auth(
            MemberConfig.Auth clients,
            @Nullable Credentials agent,
            @Nullable Credentials reader,
            AccessPolicy.Hosts anonymous,
            boolean readPermission) {}

    /**
     * Name and password of a user. Its text does not contain the password.
     *
     * @param passwords returns the current password
     * @param source the flag that provides the password
     */
    public record Credentials(String user, Supplier<String> passwords, String source) {
        /** The current password. */
        public String password() {
            return passwords.get();
        }

        @Override
        public String toString() {
            return user;
        }
    }

    /**
     * Log settings.
     *
     * @param outputs destinations: {@code stderr}, {@code stdout} and files
     * @param format format of log lines
     * @param level minimum level of log lines
     * @param warnings configuration warnings to log at startup, one line each
     * @param notes like {@code warnings}, but they need no action
     * @param flags the flags that were set, one line each, without secrets
     */
    public record Log(
            List<String> outputs,
            LogFormat format,
            LogLevel level,
            List<String> warnings,
            List<String> notes,
            String flags) {
        public Log {
            warnings = List.copyOf(warnings);
            notes = List.copyOf(notes);
            outputs = List.copyOf(outputs);
        }
    }

    /**
     * Cluster settings. A client agent uses only {@code join}; the others have their defaults.
     *
     * @param join {@code host:port} or https URLs of the members that an agent without a store connects to; empty on a voter
     * @param listenPeerUrls addresses that the peer port listens on; empty for this member's peer URLs in the cluster
     * @param bootstrap how the member creates or joins its cluster
     * @param discovery where a new cluster finds its members; null if {@code bootstrap} has them
     * @param strictReconfigCheck reject membership changes that would cost the cluster its quorum
     * @param voters how the leader replaces voters
     * @param timing heartbeat interval and election timeout
     */
    public record Cluster(
            List<String> join,
            List<HttpUrl> listenPeerUrls,
            Bootstrap bootstrap,
            @Nullable DiscoveryService discovery,
            boolean strictReconfigCheck,
            Voters voters,
            Timing timing) {
        public Cluster {
            join = List.copyOf(join);
        }

        /** The same settings with another way to find the cluster. */
        public Cluster with(List<String> endpoints, Bootstrap other) {
            return new Cluster(endpoints, listenPeerUrls, other, null, strictReconfigCheck, voters, timing);
        }
    }

    /**
     * An etcd cluster in which the members of a new cluster find each other.
     *
     * @param endpoints its client URLs
     * @param token name of the new cluster
     * @param tls certificates for https URLs; null for the defaults of the system
     * @param user user to log in as; null for none
     */
    public record DiscoveryService(
            List<String> endpoints,
            String token,
            @Nullable TlsCredentials tls,
            @Nullable Credentials user) {
        public DiscoveryService {
            endpoints = List.copyOf(endpoints);
        }
    }

    /**
     * Request, connection and storage limits.
     *
     * @param maxTxnOps operations in one transaction
     * @param connection streams and keepalive settings of one gRPC connection
     * @param member limits of requests and of the store; the size of a request also applies to a client agent
     * @param watchProgressNotifyInterval time between progress notifications of an idle watch
     */
    public record Limits(
            int maxTxnOps,
            ConnectionLimits connection,
            MemberConfig.Limits member,
            Duration watchProgressNotifyInterval) {
        /** Size of one request. */
        public int maxRequestBytes() {
            return member.maxRequestBytes();
        }
    }
}
