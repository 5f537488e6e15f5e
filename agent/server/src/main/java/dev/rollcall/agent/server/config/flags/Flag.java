package dev.rollcall.agent.server.config.flags;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * All flags of an agent. The parser, the help text and {@code docs/reference/flags.md} are generated from this table. The name of a
 * constant is the name of its flag: {@code DATA_DIR} is {@code --data-dir}.
 */
public enum Flag {
    NAME(
            Section.AGENT,
            "NAME",
            "default",
            "Name of this member. Also the agent's ID, which defaults to the host name."),
    CONFIG_FILE(
            Section.AGENT,
            "FILE",
            "",
            "Configuration file in etcd's YAML format. Flags and variables apply beside it."),
    ROLE(
            Section.AGENT,
            "voter|client|auto",
            "client with --join, else voter",
            "voter: stores the data and votes in elections. client: forwards requests to members. auto: a client that"
                    + " becomes a voter when the cluster needs one; needs --join and --data-dir.",
            Trait.OURS),
    INIT(
            Section.AGENT,
            "true|false",
            "false",
            "Found a secure cluster with this host as its first voter, unless the data directory has it already.",
            Trait.OURS,
            Trait.SWITCH),
    JOIN(
            Section.AGENT,
            "INVITATION|HOST:PORT,..",
            "",
            "The line that 'rollcall invite' has printed, or members (or etcd servers) that a client agent connects to. It discovers"
                    + " the other members.",
            Trait.OURS),
    JOIN_FILE(
            Section.AGENT,
            "FILE",
            "",
            "File with an invitation, which the list of processes then does not show.",
            Trait.OURS),
    JOIN_KUBERNETES(
            Section.AGENT,
            "NAMESPACE/NAME",
            "",
            "Join by the ServiceAccount of this pod. Names the ConfigMap in which the voters publish their authority.",
            Trait.OURS),
    KUBERNETES_CREDENTIALS(
            Section.AGENT,
            "DIR",
            "/var/run/secrets/rollcall",
            "Directory with the pod's token for the voters, and api-token and ca.crt for the API server.",
            Trait.OURS),
    SERVICE_ACCOUNTS_FILE(
            Section.AGENT,
            "FILE",
            "",
            "Makes this pod a voter, and says which ServiceAccounts may join, with which services. Changes need no restart.",
            Trait.OURS),
    LISTEN_CLIENT_URLS(
            Section.AGENT,
            "URL,..",
            "http://localhost:2379",
            "URLs to listen on for gRPC and HTTP clients; unix:///path for a unix socket, unixs:///path for one with"
                    + " TLS."),
    ADVERTISE_CLIENT_URLS(
            Section.AGENT,
            "URL,..",
            "the listen URLs; for 0.0.0.0 this host's address",
            "Client URLs of this agent that are published to the cluster."),
    LISTEN_CLIENT_HTTP_URLS(
            Section.AGENT,
            "URL,..",
            "the listen URLs",
            "URLs to listen on for HTTP. If set, --listen-client-urls serve gRPC only."),
    LISTEN_METRICS_URLS(
            Section.AGENT,
            "URL,..",
            "",
            "Additional URLs to listen on that serve only /metrics, /health, /livez and /readyz."),
    DATA_DIR(
            Section.AGENT,
            "DIR",
            "<name>.rollcall",
            "Data directory. With --init or an invitation, the default is in ~/.local/state/rollcall. Another client agent creates it only when it has services or lists to save."),
    HOST_WHITELIST(
            Section.AGENT,
            "HOST,..",
            "",
            "Additional public DNS names accepted in the Host header of HTTP requests; * for any."),
    GRPC_REFLECTION(
            Section.AGENT,
            "true|false",
            "false",
            "Serve gRPC reflection, so that tools such as grpcurl can list and call the services.",
            Trait.OURS,
            Trait.SWITCH),
    UI_WRITES(
            Section.AGENT,
            "true|false",
            "false",
            "Let the web page at /ui change keys. Users need the same permissions as with any other client.",
            Trait.OURS,
            Trait.SWITCH),
    CATALOG(
            Section.AGENT,
            "on|off",
            "on",
            "Allow filtered queries (?filter=). The first one builds an index in memory.",
            Trait.OURS),
    HOLD_SERVICES(
            Section.AGENT,
            "NAME,..",
            "",
            "Services that a client agent holds in memory even if it holds only those in use.",
            Trait.OURS),
    HOLD_USED_ONLY(
            Section.AGENT,
            "true|false",
            "false",
            "Let a client agent hold only the services in use, also while the whole registry fits into its memory.",
            Trait.OURS,
            Trait.SWITCH),
    DATACENTER(
            Section.AGENT,
            "NAME",
            "dc1",
            "Site of this agent. A voter gives a cluster without a name this one. In a cluster with another name, the agent registers nothing.",
            Trait.OURS),
    ZONE(
            Section.AGENT,
            "ZONE",
            "--service-zone",
            "Zone of this agent, and the default zone of its services.",
            Trait.OURS),
    NODE_META(
            Section.AGENT,
            "K:V",
            "",
            "Metadata entry of this host, in Consul's API and DNS.",
            Trait.OURS,
            Trait.REPEATED),
    PROTECTION(
            Section.AGENT,
            "on|off|always",
            "on",
            "Keep the instances of a service that loses most of them at once, and probe unconfirmed endpoints. With always, also keep the last ones of a small service.",
            Trait.OURS),

    DNS_LISTEN(
            Section.DNS,
            "HOST:PORT,..",
            "",
            "Addresses to listen on for DNS over UDP and TCP, e.g. 0.0.0.0:8600. DNS over HTTP is always available on"
                    + " the client port.",
            Trait.OURS),
    DNS_DOMAIN(
            Section.DNS,
            "DOMAIN",
            "rollcall",
            "Domain of all service names. Use consul for names that are compatible with Consul.",
            Trait.OURS),
    DNS_TTL(
            Section.DNS,
            "TIME",
            "0s",
            "TTL of DNS records; at least 5s while the agent is disconnected from all members.",
            Trait.OURS),
    DNS_BALANCE(
            Section.DNS,
            "RULE",
            "round-robin",
            "Which endpoint is first in a response: round-robin, weight, or zone for weights with a preference for --zone.",
            Trait.OURS),
    DNS_RECURSOR(
            Section.DNS,
            "IP:PORT,..",
            "",
            "Name servers for names outside --dns-domain; without it, such queries are refused. Default port: 53.",
            Trait.OURS),
    DNS_FALLBACK(
            Section.DNS,
            "IP:PORT,..",
            "",
            "Name servers for names inside --dns-domain that are unknown here, such as the Consul that you move from.",
            Trait.OURS),

    LISTEN_PEER_URLS(
            Section.VOTER,
            "URL,..",
            "the addresses of this member's peer URLs",
            "URLs to listen on for peer traffic. Needed behind NAT."),
    INITIAL_ADVERTISE_PEER_URLS(
            Section.VOTER,
            "URL,..",
            "as in --initial-cluster, else http://localhost:2380",
            "Peer URLs of this member that are published to the cluster. First start only."),
    INITIAL_CLUSTER(
            Section.VOTER, "NAME=URL,..", "this member alone", "All voters and their peer URLs. First start only."),
    INITIAL_CLUSTER_STATE(
            Section.VOTER,
            "new|existing",
            "new",
            "existing: join a running cluster to which this member was added. First start only."),
    INITIAL_CLUSTER_TOKEN(
            Section.VOTER,
            "TOKEN",
            "etcd-cluster",
            "Token that distinguishes clusters with the same URLs. First start only."),
    DISCOVERY_ENDPOINTS(
            Section.VOTER,
            "URL,..",
            "",
            "An etcd or Rollcall cluster in which the voters of a new cluster find each other, instead of --initial-cluster."
                    + " First start only."),
    DISCOVERY_TOKEN(
            Section.VOTER,
            "TOKEN",
            "",
            "Name of the new cluster there. The key /_etcd/registry/TOKEN/_config/size holds its number of voters."),
    DISCOVERY_CACERT(
            Section.VOTER,
            "FILE",
            "the system's",
            "CA certificates that the servers in --discovery-endpoints are verified with."),
    DISCOVERY_CERT(Section.VOTER, "FILE", "", "Client certificate for --discovery-endpoints."),
    DISCOVERY_KEY(Section.VOTER, "FILE", "", "Private key of --discovery-cert."),
    DISCOVERY_INSECURE_TRANSPORT(
            Section.VOTER,
            "true|false",
            "true",
            "Use no TLS for --discovery-endpoints without a scheme, unless a certificate is given.",
            Trait.SWITCH),
    DISCOVERY_INSECURE_SKIP_TLS_VERIFY(
            Section.VOTER,
            "true|false",
            "false",
            "Accept any certificate of --discovery-endpoints. For tests only.",
            Trait.SWITCH),
    DISCOVERY_USER(Section.VOTER, "NAME[:PASSWORD]", "", "User for --discovery-endpoints."),
    DISCOVERY_PASSWORD(
            Section.VOTER,
            "PASSWORD",
            "",
            "Password of --discovery-user. Other users of this host can read flags, so prefer the variable."),
    FORCE_NEW_CLUSTER(
            Section.VOTER,
            "true|false",
            "false",
            "Disaster recovery: start as a single-member cluster with the existing data and remove all other members."
                    + " Use it for one start.",
            Trait.SWITCH),
    STRICT_RECONFIG_CHECK(
            Section.VOTER,
            "true|false",
            "true",
            "Reject membership changes that would cause a loss of quorum. The leader's setting applies.",
            Trait.SWITCH),
    VOTERS(
            Section.VOTER,
            "N",
            "0 with --initial-cluster, else 3",
            "Number of voters that the leader keeps, with agents in --role auto; 0 disables it. An odd number. The"
                    + " leader's setting applies.",
            Trait.OURS),
    REPLACE_DEAD_AFTER(
            Section.VOTER,
            "TIME",
            "10m",
            "Time after which --voters replaces an unreachable voter; at least 3s. An election restarts it.",
            Trait.OURS),
    HEARTBEAT_INTERVAL(Section.VOTER, "MS", "100", "Time between a leader's heartbeats, in milliseconds."),
    ELECTION_TIMEOUT(
            Section.VOTER,
            "MS",
            "1000",
            "Election timeout in milliseconds; at least 5 heartbeat intervals, at most 50000."),
    QUOTA_BACKEND_BYTES(
            Section.VOTER,
            "BYTES",
            "0",
            "Size of the state file that raises the NOSPACE alarm. 0: 2 GiB; negative: no quota."),
    SNAPSHOT_COUNT(
            Section.VOTER,
            "N",
            "10000",
            "Log entries between two checkpoints of the state file. A checkpoint allows the log to be truncated."),
    SNAPSHOT_CATCHUP_ENTRIES(
            Section.VOTER, "N", "10000", "Log entries kept after a checkpoint for slow followers; at most 512 MiB."),
    SNAPSHOT_BYTES_PER_SECOND(
            Section.VOTER,
            "BYTES",
            "67108864",
            "Maximum rate at which the leader sends snapshots to followers.",
            Trait.OURS),
    AUTO_COMPACTION_MODE(
            Section.VOTER,
            "periodic|revision",
            "periodic",
            "Whether --auto-compaction-retention is a time or a number of revisions."),
    AUTO_COMPACTION_RETENTION(
            Section.VOTER,
            "TIME|COUNT",
            "1h",
            "History to keep. A number without a unit means hours in periodic mode; 0 disables compaction."),

    BACKUP_DIR(
            Section.VOTER,
            "DIR",
            "",
            "Directory in which this member saves verified backups of the store. Without it, none are made.",
            Trait.OURS),
    BACKUP_INTERVAL(Section.VOTER, "TIME", "1h", "Time between two backups; at least 1s.", Trait.OURS),
    BACKUP_KEEP(Section.VOTER, "N", "30", "Number of backups to keep, 1 to 10000. Older ones are deleted.", Trait.OURS),
    INSECURE(
            Section.TLS,
            "true|false",
            "false",
            "Let other hosts connect without TLS, and change everything while authentication is disabled. Only for a trusted network.",
            Trait.OURS,
            Trait.SWITCH),
    CERTIFICATE_TTL(
            Section.TLS,
            "TIME",
            "720h",
            "With --init: the life of the cluster's certificates, which are renewed after half of it. 'rollcall certs rotate --ttl'"
                    + " changes it later.",
            Trait.OURS),
    CERTS_DIR(
            Section.TLS,
            "DIR",
            "",
            "Directory that 'rollcall certs init' created: the default of all certificate files below. Clients and"
                    + " members then need a certificate; those of clients are not valid for members. The default client"
                    + " URL is then https://localhost:2379.",
            Trait.OURS),
    CERT_FILE(
            Section.TLS,
            "FILE",
            "",
            "Certificate of the client port in PEM, followed by intermediate certificates. For https:// URLs."),
    KEY_FILE(Section.TLS, "FILE", "", "Private key of --cert-file."),
    TRUSTED_CA_FILE(
            Section.TLS,
            "FILE",
            "",
            "CA certificates that client certificates are verified with. If set, clients need a certificate."),
    CLIENT_CERT_AUTH(
            Section.TLS,
            "",
            "false",
            "Clients need a certificate of --trusted-ca-file. With authentication, its common name is the name of the user.",
            Trait.SWITCH),
    CLIENT_CERT_ALLOWED_CN(
            Section.TLS, "NAME,..", "", "Common names of client certificates that are accepted.", Trait.OURS),
    CLIENT_CERT_ALLOWED_HOSTNAME(
            Section.TLS,
            "HOST,..",
            "",
            "Client certificates have to be valid for one of these host names or IP addresses."),
    CLIENT_CRL_FILE(Section.TLS, "FILE", "", "Revocation list for client certificates, in PEM or DER."),
    CLIENT_CERT_FILE(Section.TLS, "FILE", "--cert-file", "Certificate for connections to the client port of members."),
    CLIENT_KEY_FILE(Section.TLS, "FILE", "--key-file", "Private key of --client-cert-file."),
    JOIN_CA_FILE(
            Section.TLS,
            "FILE",
            "the system's CA certificates",
            "CA certificates that the members in --join are verified with.",
            Trait.OURS),
    AUTO_TLS(
            Section.TLS,
            "",
            "false",
            "Serve TLS with a certificate that the agent creates at each start and that clients cannot verify.",
            Trait.SWITCH),
    PEER_CERT_FILE(
            Section.TLS,
            "FILE",
            "",
            "Certificate of the peer port, also used to connect to other members. For https:// URLs.",
            Trait.VOTER),
    PEER_KEY_FILE(Section.TLS, "FILE", "", "Private key of --peer-cert-file.", Trait.VOTER),
    PEER_TRUSTED_CA_FILE(
            Section.TLS,
            "FILE",
            "the system's CA certificates",
            "CA certificates that other members are verified with. If set, connecting members need a certificate.",
            Trait.VOTER),
    PEER_CLIENT_CERT_AUTH(
            Section.TLS,
            "",
            "false",
            "Connecting members need a certificate of --peer-trusted-ca-file.",
            Trait.VOTER,
            Trait.SWITCH),
    PEER_CERT_ALLOWED_CN(
            Section.TLS, "NAME,..", "", "Common names of members' certificates that are accepted.", Trait.VOTER),
    PEER_CERT_ALLOWED_HOSTNAME(
            Section.TLS,
            "HOST,..",
            "",
            "Members' certificates have to be valid for one of these host names or IP addresses.",
            Trait.VOTER),
    PEER_CRL_FILE(Section.TLS, "FILE", "", "Revocation list for members' certificates, in PEM or DER.", Trait.VOTER),
    PEER_CLIENT_CERT_FILE(
            Section.TLS, "FILE", "--peer-cert-file", "Certificate for connections to other members.", Trait.VOTER),
    PEER_CLIENT_KEY_FILE(
            Section.TLS, "FILE", "--peer-key-file", "Private key of --peer-client-cert-file.", Trait.VOTER),
    PEER_SKIP_CLIENT_SAN_VERIFICATION(
            Section.TLS,
            "",
            "false",
            "Do not compare the address of a connecting member with the names in its certificate.",
            Trait.VOTER,
            Trait.SWITCH),
    PEER_AUTO_TLS(
            Section.TLS,
            "",
            "false",
            "Encrypt peer traffic with a certificate that the agent creates at each start. Members are not verified.",
            Trait.VOTER,
            Trait.SWITCH),
    SELF_SIGNED_CERT_VALIDITY(
            Section.TLS,
            "YEARS",
            "1",
            "Validity of the certificates of --auto-tls and --peer-auto-tls. A running agent replaces them in time."),
    CIPHER_SUITES(
            Section.TLS, "NAME,..", "OpenSSL's", "Cipher suites of TLS 1.2. Those of TLS 1.3 are always available."),
    TLS_MIN_VERSION(Section.TLS, "TLS1.2|TLS1.3", "TLS1.2", "Minimum version of TLS."),
    TLS_MAX_VERSION(Section.TLS, "TLS1.2|TLS1.3", "TLS1.3", "Maximum version of TLS."),

    MAX_TXN_OPS(
            Section.LIMITS, "N", "128", "Maximum number of operations in each branch of a transaction.", Trait.VOTER),
    MAX_REQUEST_BYTES(
            Section.LIMITS,
            "BYTES",
            "1572864",
            "Maximum size of a client request. At most 127 MiB, and less than 1/16 of a voter's heap."),
    MAX_CONCURRENT_STREAMS(
            Section.LIMITS, "N", "20000", "Maximum number of concurrent gRPC streams per client connection."),
    GRPC_KEEPALIVE_MIN_TIME(
            Section.LIMITS,
            "TIME",
            "5s",
            "Minimum time between keepalive pings of a gRPC client with open calls. Clients that ping more often are"
                    + " disconnected."),
    GRPC_KEEPALIVE_INTERVAL(
            Section.LIMITS, "TIME", "2h", "Idle time after which the server pings an HTTP/2 client; 0 disables pings."),
    GRPC_KEEPALIVE_TIMEOUT(
            Section.LIMITS,
            "TIME",
            "20s",
            "Time to wait for the response to that ping before the connection is closed."),
    MAX_LEARNERS(
            Section.LIMITS,
            "N",
            "1",
            "Maximum number of learners in the cluster. The leader's setting applies.",
            Trait.VOTER),
    WATCH_PROGRESS_NOTIFY_INTERVAL(
            Section.LIMITS,
            "TIME",
            "10m",
            "Time between progress notifications of an idle watch; at least 100ms.",
            Trait.VOTER),

    SERVICE(Section.SERVICE, "NAME", "", "Name of a service to register. The flags below describe it.", Trait.APP) {
        @Override
        public String environment() {
            return "APP_NAME";
        }
    },
    SERVICE_PORT(
            Section.SERVICE,
            "[NAME=]PORT",
            "",
            "Port of the service. Clients get the one without a name, else the first one, unless they select a name.",
            Trait.APP,
            Trait.REPEATED),
    SERVICE_ID(
            Section.SERVICE, "ID", "<service>-<address>-<port>", "Instance ID, unique within the service.", Trait.APP),
    SERVICE_ADDRESS(
            Section.SERVICE,
            "HOST",
            "this host's address on the route to the members",
            "Address of the service. The default is updated when the host's address changes.",
            Trait.APP),
    SERVICE_WAN_ADDRESS(Section.SERVICE, "HOST[:PORT]", "", "Address of the service for other sites.", Trait.APP),
    SERVICE_TAG(Section.SERVICE, "TAG", "", "Tag of the instance.", Trait.APP, Trait.REPEATED) {
        @Override
        public String environment() {
            return "APP_TAGS";
        }
    },
    SERVICE_META(Section.SERVICE, "K=V", "", "Metadata entry of the instance.", Trait.APP, Trait.REPEATED),
    SERVICE_ZONE(Section.SERVICE, "ZONE", "--zone", "Zone of the instance.", Trait.APP),
    SERVICE_WEIGHT(Section.SERVICE, "N", "100", "Load-balancing weight, relative to the other instances.", Trait.APP),
    SERVICE_WARM_UP(
            Section.SERVICE,
            "TIME",
            "0s",
            "Time over which a new or recovered instance rises to its weight, at most 1h.",
            Trait.APP),
    CHECK(
            Section.SERVICE,
            "URL",
            "TCP on the port",
            "Health check: http://.., https://.., tcp://host:port, tls://host:port, grpc://host:port/service,"
                    + " grpcs://.., 'exec:PROGRAM ARGS', or ttl:30s if the service reports its status.",
            Trait.APP,
            Trait.REPEATED),
    CHECK_TAG(
            Section.SERVICE,
            "TAG=URL",
            "",
            "Check that sets a tag instead of the status. Each single result counts.",
            Trait.APP,
            Trait.REPEATED),
    CHECK_INTERVAL(Section.SERVICE, "TIME", "2s", "Time between checks; 1s for HTTP and gRPC.", Trait.APP),
    CHECK_TIMEOUT(
            Section.SERVICE,
            "TIME",
            "1s",
            "Time after which a check without a response fails; 10s for commands.",
            Trait.APP),
    CHECK_RISE(
            Section.SERVICE,
            "N",
            "2",
            "Consecutive successful checks before a critical instance becomes passing.",
            Trait.APP),
    CHECK_FALL(
            Section.SERVICE,
            "N",
            "3",
            "Consecutive failed checks before a passing instance becomes critical. Without this flag, one refused connection is"
                    + " enough.",
            Trait.APP),
    CHECK_CA_FILE(
            Section.SERVICE,
            "FILE",
            "the system's CA certificates",
            "PEM file of CA certificates that checks with TLS trust. Reloaded when it changes.",
            Trait.APP),
    CHECK_TLS_VERIFY(
            Section.SERVICE,
            "true|false",
            "true",
            "Verify the server certificate of checks with TLS.",
            Trait.APP,
            Trait.SWITCH),
    CHECK_HEADER(
            Section.SERVICE, "'NAME: VALUE'", "", "Header of the requests of HTTP checks.", Trait.APP, Trait.REPEATED),
    CHECK_STATUS(
            Section.SERVICE,
            "CODE,..",
            "200-299",
            "Status codes for which HTTP checks pass, e.g. 200,204. 429 is a warning unless listed.",
            Trait.APP),
    TTL(
            Section.SERVICE,
            "TIME",
            "10s",
            "Lease TTL: time after which the registration of a failed agent expires. Whole seconds, at least 2.",
            Trait.APP),
    SERVICES_FILE(
            Section.SERVICE,
            "FILE|DIR",
            "",
            "YAML file that lists the services to register, or a directory of such files. SIGHUP and 'rollcall reload'"
                    + " read them again.",
            Trait.OURS),
    CONFIG_DIR(
            Section.SERVICE,
            "DIR",
            "",
            "Directory with service and check definitions of Consul, in JSON or HCL. SIGHUP and 'rollcall reload' read"
                    + " them again.",
            Trait.OURS,
            Trait.REPEATED),
    ENABLE_SCRIPT_CHECKS(
            Section.SERVICE,
            "",
            "false",
            "Accept command checks from services that register themselves. Every caller on this host, and every"
                    + " user that may register a service, can then run programs as the agent's user.",
            Trait.OURS,
            Trait.SWITCH),
    DRAIN_DELAY(
            Section.SERVICE,
            "TIME",
            "3s",
            "Time to wait after draining an instance, so that clients stop using it before it stops.",
            Trait.OURS),
    STATUS_NOTE(Section.SERVICE, "TEXT", "", "Reason that the configured instances show while they pass.", Trait.OURS),
    PID_FILE(
            Section.SERVICE,
            "FILE",
            "",
            "File that holds the process ID while the agent runs. With it, SIGUSR1 drains the services until a restart.",
            Trait.OURS),

    AUTH_TOKEN(
            Section.AUTH,
            "simple|jwt,OPTION=..",
            "simple",
            "Type of the tokens of users. jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m for JSON Web Tokens.",
            Trait.VOTER),
    AUTH_TOKEN_TTL(
            Section.AUTH, "SECONDS", "300", "Time after which a simple token expires that is not used.", Trait.VOTER),
    BCRYPT_COST(
            Section.AUTH,
            "N",
            "10",
            "Cost of password hashes, 4 to 31. Each step doubles the time of a login.",
            Trait.VOTER),
    AGENT_USER(
            Section.AUTH,
            "NAME",
            "",
            "User of this agent while authentication is enabled; see 'rollcall auth grant-service'. Without it, a voter is the user rollcall-voter, as which no caller acts.",
            Trait.OURS),
    AGENT_PASSWORD_FILE(
            Section.AUTH,
            "FILE",
            "",
            "File whose first line is the password or a long-lived token of --agent-user. Reloaded when it changes.",
            Trait.OURS),
    READ_USER(
            Section.AUTH,
            "NAME",
            "",
            "User of requests without credentials: lookups of other hosts, Consul's keys, and DNS with --require-read-permission.",
            Trait.OURS),
    READ_PASSWORD_FILE(
            Section.AUTH,
            "FILE",
            "",
            "File whose first line is the password of --read-user. Reloaded when it changes.",
            Trait.OURS),
    ANONYMOUS_HOSTS(
            Section.AUTH,
            "local|all|none",
            "local",
            "Hosts whose callers may look up and act as --agent-user without credentials. local is loopback and unix sockets; others get status 401.",
            Trait.OURS),
    REQUIRE_READ_PERMISSION(
            Section.AUTH,
            "",
            "false",
            "Lookups show only the services that the caller may read, while authentication is enabled.",
            Trait.OURS,
            Trait.SWITCH),

    LOG_OUTPUTS(
            Section.LOGGING,
            "OUTPUT,..",
            "stderr",
            "Log destinations: stderr, stdout or file names. Files are appended to."),
    LOG_FORMAT(Section.LOGGING, "text|json", "text", "Format of log lines; json writes one object per line."),
    LOG_LEVEL(Section.LOGGING, "LEVEL", "info", "Minimum level of log lines: debug, info, warn or error.");

    /** Section of the help text. */
    public enum Section {
        AGENT("Agent"),
        DNS("DNS"),
        VOTER("Voter"),
        TLS("TLS"),
        LIMITS("Limits"),
        SERVICE("Service"),
        AUTH("Authentication"),
        LOGGING("Logging");

        private final String title;

        Section(String title) {
            this.title = title;
        }

        public String title() {
            return title;
        }
    }

    private enum Trait {
        /** Not an etcd flag: has no {@code ETCD_} variable. */
        OURS,
        /** An etcd flag that has no effect without a store. All flags of {@link Section#VOTER} have this trait. */
        VOTER,
        /** Describes the service of {@code --service}. Its variable starts with {@code ROLLCALL_APP_}. */
        APP,
        /** Can be repeated. */
        REPEATED,
        /** A boolean: means true without a value. */
        SWITCH
    }

    private static final Map<String, Flag> BY_NAME = byName();

    private final Section section;
    private final String flag;
    private final String placeholder;
    private final String defaultText;
    private final String meaning;
    private final boolean etcd;
    private final boolean voterOnly;
    private final boolean ofService;
    private final boolean repeated;
    private final boolean bool;

    Flag(Section section, String placeholder, String defaultText, String meaning, Trait... traits) {
        this.section = section;
        this.flag = name().toLowerCase(Locale.ROOT).replace('_', '-');
        this.placeholder = placeholder;
        this.defaultText = defaultText;
        this.meaning = meaning;
        List<Trait> given = List.of(traits);
        this.voterOnly = section == Section.VOTER || given.contains(Trait.VOTER);
        this.ofService = given.contains(Trait.APP);
        this.repeated = given.contains(Trait.REPEATED);
        this.bool = given.contains(Trait.SWITCH);
        this.etcd = !ofService && !given.contains(Trait.OURS);
    }

    private static Map<String, Flag> byName() {
        return Arrays.stream(values()).collect(Collectors.toMap(Flag::flag, flag -> flag));
    }

    /** The flag with this name, without dashes; null if there is none. */
    public static @Nullable Flag named(String name) {
        return BY_NAME.get(name);
    }

    /** The flag as it is written in a command line. */
    @Override
    public String toString() {
        return "--" + flag;
    }

    /** Name without dashes. */
    public String flag() {
        return flag;
    }

    /**
     * Name of the environment variable without {@code ROLLCALL_} or {@code ETCD_}. Service flags use {@code APP_*}, because
     * Kubernetes injects {@code ROLLCALL_SERVICE_PORT} and similar variables for a Service named rollcall.
     */
    public String environment() {
        String tail = flag.startsWith("service-") && ofService ? flag.substring("service-".length()) : flag;
        return (ofService ? "APP_" : "") + tail.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    public Section section() {
        return section;
    }

    /** Placeholder of the value in the help text. */
    public String placeholder() {
        return placeholder;
    }

    /** The default as shown in the help text; empty if there is none. */
    public String defaultText() {
        return defaultText;
    }

    /** Description for the help text, one or two sentences. */
    public String meaning() {
        return meaning;
    }

    /** Whether etcd has the flag too, so that {@code ETCD_*} is read as a fallback. */
    public boolean etcd() {
        return etcd;
    }

    /** Whether the flag has no effect without a store. */
    public boolean voterOnly() {
        return voterOnly;
    }

    /** Whether the flag describes the service of {@code --service}. */
    public boolean ofService() {
        return ofService;
    }

    /** Whether the flag can be repeated; its variable separates the values with commas. */
    public boolean repeated() {
        return repeated;
    }

    /** Whether the value is a comma-separated list, to which a repetition of the flag adds. */
    boolean list() {
        // These two determine the IDs of the cluster and its members, which have to be the same as with etcd's rules.
        return placeholder.endsWith(",..") && this != INITIAL_CLUSTER && this != INITIAL_ADVERTISE_PEER_URLS;
    }

    /** Whether the flag means {@code true} without a value. */
    boolean bool() {
        return bool;
    }
}
