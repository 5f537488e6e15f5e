package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.agent.server.backup.BackupConfig;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.config.LogFormat;
import dev.rollcall.agent.server.config.LogLevel;
import dev.rollcall.agent.server.config.UnixSocketUrl;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberConfig.AutoCompaction;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.HostName;
import dev.rollcall.agent.transport.server.ConnectionLimits;
import dev.rollcall.agent.transport.server.KeepaliveTimes;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.EnvFile;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.Values;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link AgentConfig} from command-line flags and environment variables. Flags take precedence over {@code
 * ROLLCALL_*}, and those over {@code ETCD_*}. A setting that cannot take effect is an error.
 */
public final class ConfigLoader {
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    private static final Duration MIN_PROGRESS_INTERVAL = Duration.ofMillis(100);

    private final Settings settings;
    private final Map<String, String> environment;
    private final List<String> warnings;
    private final List<String> notes = new ArrayList<>();

    private ConfigLoader(Settings settings, Map<String, String> environment) {
        this.settings = settings;
        this.environment = environment;
        this.warnings = new ArrayList<>(settings.warnings());
    }

    /**
     * Parses and validates the configuration.
     *
     * @param args flags, without the command
     * @param environment environment of the process
     * @throws ConfigException if the configuration is invalid; the process then exits with code 2
     */
    public static AgentConfig load(String[] args, Map<String, String> environment) throws ConfigException {
        return new ConfigLoader(Settings.read(List.of(args), environment), environment)
                .load(founds -> load(
                        founds
                                ? Stream.concat(Stream.of(args), Stream.of("--init"))
                                        .toArray(String[]::new)
                                : args,
                        environment));
    }

    /** Whether the environment sets any agent flag, so that a start without arguments runs an agent. */
    public static boolean hasAgentVariables(Map<String, String> environment) {
        return Settings.setsAnyFlag(EnvFile.variables(environment));
    }

    private AgentConfig load(AgentConfig.Enrolled.Reload again) throws ConfigException {
        String hostName = HostName.of(environment);
        AgentConfig.Enrolled enrolled = TrustFlags.read(settings, environment, hostName, again);
        List<String> join = settings.value(Flag.JOIN, List.of(), ConfigLoader::endpoints);
        ConfiguredRole role = role(!join.isEmpty());
        // etcd's default is the same for all members, but --role auto finds a member again by its name.
        String name = settings.value(Flag.NAME, role == ConfiguredRole.AUTO ? hostName : "default", ConfigLoader::name);
        Path dataDir = dataDir(name);
        Settings.Setting listenClient = settings.get(Flag.LISTEN_CLIENT_URLS);
        List<UnixSocketUrl> sockets = Settings.parse(listenClient, List.of(), UnixSocketUrl::parseAll);
        HttpUrl defaultUrl = new HttpUrl("localhost", 2379, settings.has(Flag.CERTS_DIR));
        List<HttpUrl> listen = Settings.parse(listenClient, List.of(defaultUrl), ConfigLoader::tcpUrls);
        List<HttpUrl> advertise = advertiseClientUrls(listen, sockets);
        List<HttpUrl> http = additionalListenUrls(Flag.LISTEN_CLIENT_HTTP_URLS, listen);
        List<HttpUrl> taken = Stream.concat(listen.stream(), http.stream()).toList();
        List<HttpUrl> metrics = additionalListenUrls(Flag.LISTEN_METRICS_URLS, taken);
        Set<String> hostWhitelist = settings.value(Flag.HOST_WHITELIST, Set.of(), ConfigLoader::hosts);
        AgentConfig.Cluster cluster = ClusterFlags.read(settings, name, role, join, dataDir, notes);
        boolean reflection = settings.bool(Flag.GRPC_REFLECTION, false);
        boolean uiWrites = settings.bool(Flag.UI_WRITES, false);
        AgentConfig.Listen listeners = new AgentConfig.Listen(
                listen,
                sockets,
                advertise,
                http,
                metrics,
                hostWhitelist,
                reflection,
                uiWrites,
                settings.bool(Flag.INSECURE, false));
        TlsFlags tlsFlags = new TlsFlags(settings, warnings);
        AgentConfig.Tls tls = enrolled == null
                ? tlsFlags.read(name, role, ClusterFlags.isFirstStart(dataDir), listeners, cluster)
                : tlsFlags.of(enrolled, name, role, listeners, cluster);
        if (enrolled == null && !listeners.insecure()) {
            OpenListeners.refuse(name, role, listeners, cluster, tls);
        }
        String agentId = settings.has(Flag.NAME) ? name : hostName;
        String zone = ServiceFlags.zone(settings);
        ServicesFile.Source source =
                new ServiceFlags(settings, defaultAddress(advertise), zone, warnings).source(agentId, node());
        ServiceSource.Configured configured = source.load(warnings);
        return new AgentConfig(
                new AgentConfig.Identity(role, name, agentId, hostName),
                new AgentConfig.Storage(
                        dataDir, snapshots(), autoCompaction(), role == ConfiguredRole.CLIENT ? null : backups()),
                listeners,
                tls,
                cluster,
                limits(role, cluster.timing().electionMs()),
                discovery(configured, source, zone),
                AuthFlags.read(settings, warnings),
                log(),
                List.copyOf(settings.files()),
                enrolled);
    }

    /** Stored form: 8a8d120 and 7571685 keep the carriage return of an env file in the name of the directory that they create. */
    private Path dataDir(String name) throws ConfigException {
        Path directory = Path.of(settings.value(Flag.DATA_DIR, name + ".rollcall", ConfigLoader::path));
        Settings.Setting given = settings.get(Flag.DATA_DIR);
        Path withReturn = Path.of(given == null ? name + "\r.rollcall" : given.value() + "\r");
        Settings.Setting source = given == null ? settings.get(Flag.NAME) : given;
        boolean named =
                source != null && environment.getOrDefault(source.origin(), "").endsWith("\r");
        if (!Files.isDirectory(withReturn) || (!named && Files.exists(directory))) {
            return directory;
        }
        warnings.add(
                "the name of the data directory contains a carriage return: stop the agent and move its content to "
                        + directory + ", then remove it");
        return withReturn;
    }

    private MemberConfig.Snapshots snapshots() throws ConfigException {
        return new MemberConfig.Snapshots(
                settings.number(Flag.SNAPSHOT_COUNT, 10_000, 1, 1_000_000_000),
                settings.number(Flag.SNAPSHOT_CATCHUP_ENTRIES, 10_000, 0, 1_000_000_000),
                settings.value(
                        Flag.SNAPSHOT_BYTES_PER_SECOND, 64L << 20, text -> Values.number(text, 1 << 10, 1L << 40)));
    }

    private @Nullable BackupConfig backups() throws ConfigException {
        if (!settings.has(Flag.BACKUP_DIR)) {
            Flag option = settings.has(Flag.BACKUP_KEEP) ? Flag.BACKUP_KEEP : Flag.BACKUP_INTERVAL;
            settings.refuse(option, "describes backups: add --backup-dir (or ROLLCALL_BACKUP_DIR)");
            return null;
        }
        Duration interval = settings.value(Flag.BACKUP_INTERVAL, Duration.ofHours(1), text -> {
            Duration given = Values.duration(text);
            if (given.compareTo(Duration.ofSeconds(1)) < 0) {
                throw new ConfigException(
                        "'" + text + "' is too short: at least 1s; for no backups, remove --backup-dir");
            }
            return given;
        });
        Path directory = Path.of(settings.value(Flag.BACKUP_DIR, "", ConfigLoader::path));
        return new BackupConfig(directory, interval, settings.number(Flag.BACKUP_KEEP, 30, 1, 10_000));
    }

    private AgentConfig.Discovery discovery(ServiceSource.Configured configured, ServiceSource source, String zone)
            throws ConfigException {
        return new AgentConfig.Discovery(
                configured.services(),
                source,
                settings.duration(Flag.DRAIN_DELAY, Duration.ofSeconds(3)),
                settings.has(Flag.PID_FILE) ? settings.value(Flag.PID_FILE, Path.of(""), ConfigLoader::pidFile) : null,
                settings.value(Flag.STATUS_NOTE, "", text -> text),
                settings.bool(Flag.CATALOG, true),
                settings.value(Flag.DATACENTER, "", this::datacenter),
                zone,
                settings.value(Flag.PROTECTION, Protection.ON, DiscoveryFlags::protection),
                settings.bool(Flag.ENABLE_SCRIPT_CHECKS, false),
                DnsFlags.read(settings, zone),
                settings.value(Flag.HOLD_SERVICES, Set.of(), ConfigLoader::serviceNames),
                settings.bool(Flag.HOLD_USED_ONLY, false),
                configured.node());
    }

    private static Path pidFile(String text) throws ConfigException {
        Path file = Path.of(text);
        Path directory = file.toAbsolutePath().getParent();
        if (directory == null
                || !Files.isDirectory(directory)
                || !Files.isWritable(directory)
                || (Files.exists(file) && !Files.isRegularFile(file))) {
            throw new ConfigException("cannot write '" + text + "': name a regular file in a writable directory");
        }
        return file;
    }

    /** Accepts Consul's {@code key:value}, and {@code key=value} as other flags do. */
    private NodeSettings node() throws ConfigException {
        Settings.Setting setting = settings.get(Flag.NODE_META);
        if (setting == null) {
            return NodeSettings.NONE;
        }
        Map<String, String> meta = new HashMap<>();
        for (String text : setting.values()) {
            String[] pair = text.split("[:=]", 2);
            if (pair.length < 2 || pair[0].isEmpty()) {
                throw setting.wrong("'" + text + "' is not of the form key:value");
            }
            if (meta.put(pair[0], pair[1]) != null) {
                throw setting.wrong("the key " + pair[0] + " is repeated: remove one");
            }
        }
        try {
            return new NodeSettings("", meta, List.of());
        } catch (InvalidServiceException e) {
            throw setting.wrong(String.valueOf(e.getMessage()));
        }
    }

    /** Accepts the names that clients of Consul register, such as {@code my_app}. */
    private static Set<String> serviceNames(String text) throws ConfigException {
        List<String> names = Values.list(text);
        for (String name : names) {
            if (!Labels.isName(name)) {
                throw new ConfigException("service name '" + name + "' is not valid: use at most "
                        + Labels.MAX_NAME_LENGTH + " of letters, digits and _ . : @ -");
            }
        }
        return Set.copyOf(names.stream().map(Labels::of).toList());
    }

    private String datacenter(String text) throws ConfigException {
        if (!SiteDirectory.isName(text)) {
            throw new ConfigException("'" + text + "' is not valid: use 1 to 63 of a-z, 0-9, '-' and '_'");
        }
        try {
            SiteDirectory.requireName(text);
        } catch (InvalidServiceException reserved) {
            warnings.add("--datacenter: no other site can link to this one, because " + reserved.getMessage());
        }
        return text;
    }

    private ConfiguredRole role(boolean hasJoin) throws ConfigException {
        ConfiguredRole defaultValue = hasJoin ? ConfiguredRole.CLIENT : ConfiguredRole.VOTER;
        ConfiguredRole role = settings.choice(Flag.ROLE, defaultValue, "voter", "client", "auto");
        if (role != ConfiguredRole.VOTER && !hasJoin) {
            throw new ConfigException("a client agent needs the address of a member: add --join host:port");
        }
        if (role == ConfiguredRole.AUTO && !settings.has(Flag.DATA_DIR)) {
            throw new ConfigException("--role auto needs a persistent directory for its store: add --data-dir");
        }
        if (role == ConfiguredRole.VOTER && hasJoin) {
            throw new ConfigException(
                    "--role voter and --join contradict each other: --join makes a client, --initial-cluster a voter");
        }
        if (role == ConfiguredRole.VOTER) {
            settings.refuseIfAsked(Flag.HOLD_USED_ONLY, "is for client agents: a voter holds all services; remove it");
        }
        for (Flag flag : Flag.values()) {
            if (role == ConfiguredRole.CLIENT && flag.voterOnly()) {
                settings.refuseIfAsked(flag, "contradicts --join: a client agent has no store; drop one of the two");
            }
        }
        return role;
    }

    private static String name(String text) throws ConfigException {
        if (text.isBlank() || text.length() > 255 || text.indexOf('=') >= 0 || text.indexOf(',') >= 0) {
            throw new ConfigException(
                    "'" + text + "' is not a valid name: use at most 255 characters without '=' and ','");
        }
        return text;
    }

    private static String path(String text) throws ConfigException {
        if (text.isBlank()) {
            throw new ConfigException("is empty: set a persistent directory");
        }
        return text;
    }

    private static List<String> endpoints(String text) throws ConfigException {
        List<String> endpoints = Settings.list(text, Values::endpoint, "no member given: expected host:port");
        return endpoints.stream().distinct().toList();
    }

    /** The URLs in the list that are not unix sockets. */
    private static List<HttpUrl> tcpUrls(String text) throws ConfigException {
        List<String> urls = Values.list(text).stream()
                .filter(url -> !UnixSocketUrl.isUnix(url))
                .toList();
        boolean onlySockets = urls.isEmpty() && !UnixSocketUrl.parseAll(text).isEmpty();
        return onlySockets ? List.of() : Values.urls(String.join(",", urls));
    }

    /** etcd requires this flag, so command lines often repeat a wildcard or a socket in it. Those mean the default. */
    private List<HttpUrl> advertiseClientUrls(List<HttpUrl> listen, List<UnixSocketUrl> sockets)
            throws ConfigException {
        Settings.Setting given = settings.get(Flag.ADVERTISE_CLIENT_URLS);
        if (given != null) {
            List<HttpUrl> urls = Settings.parse(given, listen, ConfigLoader::tcpUrls);
            List<Object> unusable = new ArrayList<>(Settings.parse(given, List.of(), UnixSocketUrl::parseAll));
            unusable.removeAll(sockets);
            urls.stream()
                    .filter(url -> !isReachable(url) && listen.stream().noneMatch(own -> own.port() == url.port()))
                    .forEach(unusable::add);
            if (!unusable.isEmpty()) {
                throw given.wrong("other hosts cannot reach '" + unusable.get(0)
                        + "': use a name or address of this machine and a port");
            }
            return urls.stream().filter(ConfigLoader::isReachable).toList();
        }
        boolean wildcard = listen.stream().anyMatch(HttpUrl::wildcard);
        return listen.stream()
                .filter(url -> !url.wildcard() && !(wildcard && HostAddress.isLoopback(url.host())))
                .toList();
    }

    private static boolean isReachable(HttpUrl url) {
        return !url.wildcard() && url.port() != 0;
    }

    /** Refuses a port that is used twice: Vert.x would distribute its connections over both servers. */
    private List<HttpUrl> additionalListenUrls(Flag flag, List<HttpUrl> taken) throws ConfigException {
        Settings.Setting given = settings.get(flag);
        List<HttpUrl> urls = Settings.parse(given, List.of(), Values::urls);
        for (HttpUrl url : urls) {
            if (given != null && url.port() != 0 && taken.stream().anyMatch(url::isSameAddress)) {
                throw given.wrong(url + " is already used by another --listen flag: choose another port");
            }
        }
        return urls;
    }

    /** The default address of services; null if the agent has to detect its address at runtime and follow its changes. */
    private @Nullable String defaultAddress(List<HttpUrl> advertise) {
        boolean given = settings.has(Flag.ADVERTISE_CLIENT_URLS) && !advertise.isEmpty();
        String host = given ? advertise.get(0).host() : "localhost";
        return HostAddress.isLoopback(host) ? null : host;
    }

    /** Refuses a request size that the peer protocol or the heap of a voter does not allow. */
    private int maxRequestBytes(ConfiguredRole role) throws ConfigException {
        Settings.Setting given = settings.get(Flag.MAX_REQUEST_BYTES);
        int requested = settings.number(Flag.MAX_REQUEST_BYTES, 1_572_864, 1, 1 << 30);
        long heap = role != ConfiguredRole.CLIENT ? HeapShares.ofThisProcess().requestBytes() : Long.MAX_VALUE;
        int largest = (int) Math.min(heap, MemberConfig.LARGEST_REQUEST_BYTES);
        if (given == null || requested <= largest) {
            return requested;
        }
        throw given.wrong(requested + " is more than "
                + (largest == heap ? "this heap (-Xmx) allows: increase the heap, or" : "members can replicate:")
                + " set at most " + largest);
    }

    private AgentConfig.Limits limits(ConfiguredRole role, int electionMs) throws ConfigException {
        long quota = settings.value(
                Flag.QUOTA_BACKEND_BYTES, 0L, text -> Values.number(text, Long.MIN_VALUE, Long.MAX_VALUE));
        long quotaBytes = quota == 0 ? DEFAULT_QUOTA_BYTES : quota < 0 ? Long.MAX_VALUE : quota;
        Duration progress = settings.value(Flag.WATCH_PROGRESS_NOTIFY_INTERVAL, Duration.ofMinutes(10), text -> {
            Duration interval = Values.duration(text);
            if (interval.compareTo(MIN_PROGRESS_INTERVAL) < 0) {
                throw new ConfigException("'" + text + "' is too short: at least 100ms");
            }
            return interval;
        });
        int maxTxnOps = settings.number(Flag.MAX_TXN_OPS, 128, 1, 1_000_000);
        int maxRequestBytes = maxRequestBytes(role);
        // etcd's default is the largest unsigned 32-bit number, so that value must be accepted.
        int streams = settings.number(Flag.MAX_CONCURRENT_STREAMS, 20_000, 1, 0xFFFF_FFFFL);
        Duration minTime = settings.duration(Flag.GRPC_KEEPALIVE_MIN_TIME, Duration.ofSeconds(5));
        Duration idle = settings.duration(Flag.GRPC_KEEPALIVE_INTERVAL, Duration.ofHours(2));
        Duration response = settings.duration(Flag.GRPC_KEEPALIVE_TIMEOUT, Duration.ofSeconds(20));
        KeepaliveTimes pings = new KeepaliveTimes(minTime.toMillis(), idle.toMillis(), response.toMillis());
        ConnectionLimits usual = ConnectionLimits.DEFAULT;
        ConnectionLimits connection =
                new ConnectionLimits(streams, usual.maxControlFramesPerSecond(), usual.firstRequestMs(), pings);
        int maxLearners = settings.number(Flag.MAX_LEARNERS, 1, 1, 1_000);
        Duration timeout = Duration.ofMillis(5_000L + 2L * electionMs);
        MemberConfig.Limits member = new MemberConfig.Limits(maxRequestBytes, maxLearners, quotaBytes, timeout);
        return new AgentConfig.Limits(maxTxnOps, connection, member, progress);
    }

    private AutoCompaction autoCompaction() throws ConfigException {
        String mode = settings.value(
                Flag.AUTO_COMPACTION_MODE, "periodic", text -> Values.word(text, "periodic", "revision", "0", "1"));
        Settings.Setting retention = settings.get(Flag.AUTO_COMPACTION_RETENTION);
        if (mode.equals("revision") || mode.equals("1")) {
            // As in etcd, the default keeps all revisions.
            long revisions = Settings.parse(retention, 0L, text -> Values.number(text, 0, Long.MAX_VALUE));
            return new AutoCompaction(
                    revisions == 0 ? AutoCompaction.Mode.OFF : AutoCompaction.Mode.REVISION, Duration.ZERO, revisions);
        }
        Duration kept = Settings.parse(retention, Duration.ofHours(1), text -> {
            boolean hours = !text.isBlank() && text.strip().chars().allMatch(Character::isDigit);
            return hours ? Duration.ofHours(Values.number(text, 0, 876_000)) : Values.duration(text);
        });
        return new AutoCompaction(kept.isZero() ? AutoCompaction.Mode.OFF : AutoCompaction.Mode.PERIODIC, kept, 0);
    }

    private static List<String> logOutputs(String text) throws ConfigException {
        // Both are values of etcd. systemd sends stderr to the journal.
        Values.Reader<String> output =
                name -> name.equals("default") || name.equals("systemd/journal") ? "stderr" : name;
        List<String> outputs = Settings.list(text, output, "no output given: expected stderr, stdout or a file");
        return outputs.stream().distinct().toList();
    }

    private AgentConfig.Log log() throws ConfigException {
        List<String> outputs = settings.value(Flag.LOG_OUTPUTS, List.of("stderr"), ConfigLoader::logOutputs);
        // console is etcd's name for the text format.
        String format = settings.value(Flag.LOG_FORMAT, "text", text -> Values.word(text, "text", "json", "console"));
        String[] levels = {"debug", "info", "warn", "error", "dpanic", "panic", "fatal"};
        LogLevel level = switch (settings.value(Flag.LOG_LEVEL, "info", text -> Values.word(text, levels))) {
            case "debug" -> LogLevel.DEBUG;
            case "info" -> LogLevel.INFO;
            case "warn" -> LogLevel.WARN;
            default -> LogLevel.ERROR;
        };
        LogFormat lines = format.equals("json") ? LogFormat.JSON : LogFormat.TEXT;
        return new AgentConfig.Log(outputs, lines, level, warnings, notes, settings.report());
    }

    private static Set<String> hosts(String text) {
        return Set.copyOf(Values.list(text.toLowerCase(Locale.ROOT)));
    }
}
