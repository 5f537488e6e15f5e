package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.Values;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Parses the cluster flags of a voter, with the checks that etcd makes before it creates a data directory. */
record ClusterFlags(Settings settings, String name, List<String> join) {
    private static final HttpUrl DEFAULT_PEER_URL = new HttpUrl("localhost", 2380);
    /** Present in every data directory that a member has used. */
    private static final String LOG_FILE = "log.db";
    /** Created after the member's identity is stored in the log. */
    private static final String STATE_FILES = "state-*.db";

    private static final List<Flag> FIRST_START_ONLY = List.of(
            Flag.INITIAL_ADVERTISE_PEER_URLS,
            Flag.INITIAL_CLUSTER,
            Flag.INITIAL_CLUSTER_STATE,
            Flag.INITIAL_CLUSTER_TOKEN,
            Flag.DISCOVERY_ENDPOINTS);

    private static final List<Flag> CREATING = List.of(
            Flag.INITIAL_CLUSTER, Flag.INITIAL_CLUSTER_STATE, Flag.INITIAL_CLUSTER_TOKEN, Flag.DISCOVERY_ENDPOINTS);

    private static final int MAX_VOTERS = 9;
    private static final Duration MIN_REPLACE_DEAD_AFTER = Duration.ofSeconds(3);

    /**
     * Parses the cluster flags.
     *
     * @param notes receives the lines to log at startup
     */
    static AgentConfig.Cluster read(
            Settings settings, String name, ConfiguredRole role, List<String> join, Path dataDir, List<String> notes)
            throws ConfigException {
        ClusterFlags flags = new ClusterFlags(settings, name, join);
        if (role == ConfiguredRole.AUTO) {
            return flags.joining();
        }
        boolean voter = role == ConfiguredRole.VOTER;
        boolean firstStart = isFirstStart(dataDir);
        if (voter && !firstStart) {
            List<String> ignored = FIRST_START_ONLY.stream()
                    .map(settings::get)
                    .flatMap(Stream::ofNullable)
                    .map(Settings.Setting::origin)
                    .toList();
            if (!ignored.isEmpty()) {
                notes.add("ignored because " + dataDir + " already contains a store: " + String.join(", ", ignored)
                        + "; that is normal after a restart or a restore, and only an empty cluster needs another "
                        + Flag.DATA_DIR);
            }
        }
        return flags.cluster(voter && firstStart);
    }

    /** Parses the flags of a new cluster, whatever the data directory contains. */
    static MemberConfig.Bootstrap readNew(Settings settings, String name) throws ConfigException {
        return new ClusterFlags(settings, name, List.of()).cluster(true).bootstrap();
    }

    /** Settings of an agent that only ever joins a running cluster, and never creates one. */
    private AgentConfig.Cluster joining() throws ConfigException {
        settings.refuse(Flag.FORCE_NEW_CLUSTER, "contradicts --role auto: for this one start, drop --role and --join");
        for (Flag flag : CREATING) {
            settings.refuse(flag, "contradicts --role auto, which only joins a running cluster: drop one of the two");
        }
        List<HttpUrl> own = settings.value(Flag.INITIAL_ADVERTISE_PEER_URLS, List.of(), Values::urls);
        AgentConfig.Cluster cluster = cluster(false);
        return cluster.with(join, cluster.bootstrap().joining(own, Map.of()));
    }

    /**
     * Whether the data directory has no store yet. Otherwise the store has the peer URLs, and not the flags. An interrupted first
     * start can leave a log without a member, so the log alone does not count.
     */
    static boolean isFirstStart(Path dataDir) {
        if (!Files.exists(dataDir.resolve(LOG_FILE))) {
            return true;
        }
        try (DirectoryStream<Path> states = Files.newDirectoryStream(dataDir, STATE_FILES)) {
            return !states.iterator().hasNext();
        } catch (IOException e) {
            return false; // opening the directory reports the error
        }
    }

    private AgentConfig.Cluster cluster(boolean firstStart) throws ConfigException {
        List<HttpUrl> listen = settings.value(Flag.LISTEN_PEER_URLS, List.of(), Values::urls);
        Map<String, List<HttpUrl>> initialCluster =
                settings.value(Flag.INITIAL_CLUSTER, Map.of(), text -> members(text, firstStart));
        List<HttpUrl> listed = initialCluster.getOrDefault(name, List.of(DEFAULT_PEER_URL));
        List<HttpUrl> advertise = settings.value(Flag.INITIAL_ADVERTISE_PEER_URLS, listed, Values::urls);
        Map<String, List<HttpUrl>> members =
                initialCluster.isEmpty() && firstStart ? Map.of(name, advertise) : initialCluster;
        Settings.Setting given = settings.get(Flag.INITIAL_CLUSTER);
        if (firstStart && given != null) {
            requireThisMember(given, members, advertise);
        }
        int heartbeatMs = milliseconds(Flag.HEARTBEAT_INTERVAL, 100, 10);
        int electionMs = milliseconds(Flag.ELECTION_TIMEOUT, 1_000, 50);
        if (electionMs < 5 * heartbeatMs) {
            throw new ConfigException("--election-timeout of " + electionMs + " ms must be at least 5 times"
                    + " --heartbeat-interval of " + heartbeatMs + " ms");
        }
        String state = settings.value(Flag.INITIAL_CLUSTER_STATE, "new", text -> Values.word(text, "new", "existing"));
        AgentConfig.DiscoveryService discovery = firstStart ? DiscoveryFlags.read(settings) : null;
        String token = discovery == null
                ? settings.value(Flag.INITIAL_CLUSTER_TOKEN, "etcd-cluster", text -> text)
                : discovery.token();
        boolean forceNew = settings.bool(Flag.FORCE_NEW_CLUSTER, false);
        boolean strict = settings.bool(Flag.STRICT_RECONFIG_CHECK, true);
        MemberConfig.Bootstrap bootstrap = new MemberConfig.Bootstrap(
                advertise, Collections.unmodifiableMap(members), state.equals("existing"), token, forceNew);
        MemberConfig.Timing timing = new MemberConfig.Timing(heartbeatMs, electionMs);
        return new AgentConfig.Cluster(join, listen, bootstrap, discovery, strict, voters(), timing);
    }

    private MemberConfig.Voters voters() throws ConfigException {
        boolean operatorChoosesMembers = settings.has(Flag.INITIAL_CLUSTER) || settings.has(Flag.DISCOVERY_ENDPOINTS);
        int count = settings.value(Flag.VOTERS, operatorChoosesMembers ? 0 : 3, text -> {
            int voters = (int) Values.number(text, 0, MAX_VOTERS);
            if (voters != 0 && voters % 2 == 0) {
                throw new ConfigException("'" + text + "' is even: " + voters
                        + " voters tolerate no more failures than " + (voters - 1) + "; use an odd number");
            }
            return voters;
        });
        Duration replaceDeadAfter = settings.value(Flag.REPLACE_DEAD_AFTER, Duration.ofMinutes(10), text -> {
            Duration time = Duration.ofSeconds(Values.seconds(text));
            if (time.compareTo(MIN_REPLACE_DEAD_AFTER) < 0) {
                throw new ConfigException("'" + text + "' is too short: at least 3s");
            }
            return time;
        });
        if (count == 0) {
            settings.refuseIfAsked(
                    Flag.REPLACE_DEAD_AFTER, "has no effect while no voter is replaced: add --voters 3, or remove it");
        }
        return new MemberConfig.Voters(count, replaceDeadAfter);
    }

    private int milliseconds(Flag flag, int defaultValue, int min) throws ConfigException {
        return settings.value(flag, defaultValue, text -> (int) Values.milliseconds(text, min, 50_000));
    }

    /** Parses {@code n1=http://a:2380,n2=http://b:2380}. A member with several URLs is listed once per URL. */
    private static Map<String, List<HttpUrl>> members(String text, boolean firstStart) throws ConfigException {
        Map<String, List<HttpUrl>> members = new LinkedHashMap<>();
        Map<HttpUrl, String> memberByUrl = new LinkedHashMap<>();
        for (String part : Values.list(text)) {
            int equals = part.indexOf('=');
            if (equals < 1) {
                throw new ConfigException("'" + part + "' is not of the form name=http://host:port");
            }
            String member = part.substring(0, equals).strip();
            HttpUrl url = HttpUrl.parse(part.substring(equals + 1));
            String otherMember = memberByUrl.put(url, member);
            if (otherMember != null) {
                throw new ConfigException(url + " is given to both " + otherMember + " and " + member);
            }
            members.computeIfAbsent(member, key -> new ArrayList<>()).add(url);
        }
        if (members.isEmpty() && firstStart) {
            throw new ConfigException("no member given: expected name=http://host:port");
        }
        members.replaceAll((member, urls) -> List.copyOf(urls));
        return members;
    }

    private void requireThisMember(Settings.Setting given, Map<String, List<HttpUrl>> members, List<HttpUrl> advertise)
            throws ConfigException {
        List<HttpUrl> own = members.get(name);
        if (own == null) {
            throw given.wrong("does not contain this member '" + name + "', only " + String.join(", ", members.keySet())
                    + ": correct --name or add the member");
        }
        if (!Set.copyOf(own).equals(Set.copyOf(advertise))) {
            throw given.wrong("has " + own + " for this member but --initial-advertise-peer-urls is " + advertise
                    + ": they must be the same");
        }
    }
}
