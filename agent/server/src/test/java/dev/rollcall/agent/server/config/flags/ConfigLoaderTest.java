package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.config.LogFormat;
import dev.rollcall.agent.server.config.LogLevel;
import dev.rollcall.agent.server.config.UnixSocketUrl;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.MemberConfig.AutoCompaction;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigLoaderTest {
    private static final Map<String, String> HOST = Map.of("HOSTNAME", "box-7");
    private static final Map<String, String> OPEN_HOST = Map.of("HOSTNAME", "box-7", "ROLLCALL_INSECURE", "true");

    /** The command line from etcd's tutorial for three members. */
    private static final String ETCD_FLAGS =
            "--name n1 --data-dir /var/lib/etcd --listen-client-urls http://10.0.0.1:2379"
                    + " --advertise-client-urls http://10.0.0.1:2379 --listen-peer-urls http://10.0.0.1:2380"
                    + " --initial-advertise-peer-urls http://10.0.0.1:2380 --initial-cluster-token tkn"
                    + " --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380 --initial-cluster-state new";

    @Test
    void defaultsToSingleVoterWithEtcdDefaults() throws ConfigException {
        AgentConfig config = load("", HOST);
        assertEquals(ConfiguredRole.VOTER, config.identity().role());
        assertEquals("default", config.identity().name());
        assertEquals("box-7", config.identity().agentId());
        assertEquals(Path.of("default.rollcall"), config.storage().dataDir());
        assertEquals(List.of(new HttpUrl("localhost", 2379)), config.listen().clientUrls());
        assertEquals(config.listen().clientUrls(), config.listen().advertiseClientUrls());
        AgentConfig.Cluster cluster = config.cluster();
        assertEquals(
                Map.of("default", List.of(new HttpUrl("localhost", 2380))),
                cluster.bootstrap().initialCluster());
        assertEquals("etcd-cluster", cluster.bootstrap().token());
        assertEquals(100, cluster.timing().heartbeatMs());
        assertEquals(1_000, cluster.timing().electionMs());
        AgentConfig.Limits limits = config.limits();
        assertEquals(128, limits.maxTxnOps());
        assertEquals(1_572_864, limits.maxRequestBytes());
        assertEquals(2L << 30, limits.member().quotaBackendBytes());
        assertEquals(Duration.ofSeconds(7), limits.member().requestTimeout());
        assertEquals(Duration.ofMinutes(10), limits.watchProgressNotifyInterval());
        assertEquals(
                new AutoCompaction(AutoCompaction.Mode.PERIODIC, Duration.ofHours(1), 0),
                config.storage().autoCompaction());
        assertEquals(Duration.ofSeconds(3), config.discovery().drainDelay());
        assertEquals(LogFormat.TEXT, config.log().format());
        assertEquals(LogLevel.INFO, config.log().level());
        assertEquals(Set.of(), config.listen().hostWhitelist());
        assertEquals(List.of(), config.discovery().services());
        assertEquals(List.of(), config.log().warnings());
    }

    @Test
    void acceptsEtcdCommandLine() throws ConfigException {
        AgentConfig config = load(ETCD_FLAGS, OPEN_HOST);
        assertEquals("n1", config.identity().name());
        assertEquals("n1", config.identity().agentId());
        assertEquals(Path.of("/var/lib/etcd"), config.storage().dataDir());
        assertEquals(
                List.of("n1", "n2"),
                List.copyOf(config.cluster().bootstrap().initialCluster().keySet()));
        assertEquals("tkn", config.cluster().bootstrap().token());
        assertFalse(config.cluster().bootstrap().existing());
        assertEquals(List.of(), config.log().warnings());
    }

    @ParameterizedTest
    @ValueSource(strings = {"-name x", "--name x", "--name=x", "-name=x", "--name y --name x"})
    void acceptsAllFlagForms(String line) throws ConfigException {
        assertEquals("x", load(line, HOST).identity().name());
    }

    @Test
    void flagOverridesRollcallVariableOverridesEtcdVariable() throws ConfigException {
        Map<String, String> both = Map.of("ROLLCALL_NAME", "ours", "ETCD_NAME", "theirs");
        assertEquals("flag", load("--name flag", both).identity().name());
        assertEquals("ours", load("", both).identity().name());
        assertEquals(
                "theirs", load("", Map.of("ETCD_NAME", "theirs")).identity().name());
        assertEquals(
                "theirs",
                load("", Map.of("ETCD_NAME", "theirs", "ROLLCALL_NAME", ""))
                        .identity()
                        .agentId());
    }

    /** The same flags for which etcd v3.7 accepts an empty value. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "advertise-client-urls",
                "auto-compaction-retention",
                "config-file",
                "data-dir",
                "host-whitelist",
                "initial-advertise-peer-urls",
                "listen-client-http-urls",
                "listen-client-urls",
                "listen-metrics-urls",
                "listen-peer-urls",
                "log-format",
                "log-level",
                "cert-file",
                "log-rotation-config-json",
                "metrics"
            })
    void emptyFlagMeansDefaultAndOverridesVariable(String flag) throws ConfigException {
        String variable = "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
        AgentConfig defaults = load("", HOST);
        assertEquals(defaults, load("--" + flag + "=", HOST));
        assertEquals(defaults, load("--" + flag + "=", Map.of("HOSTNAME", "box-7", variable, "x")));
        assertEquals(defaults, load("", Map.of("HOSTNAME", "box-7", variable, "")));
    }

    @Test
    void acceptsSeveralLogOutputs() throws ConfigException {
        assertEquals(List.of("stderr"), load("", HOST).log().outputs());
        assertEquals(
                List.of("stderr", "/var/log/x", "stdout"),
                load("--log-outputs default,/var/log/x,stderr,stdout", HOST)
                        .log()
                        .outputs());
        assertEquals(List.of("x"), load("--log-output x", HOST).log().outputs());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--nmae x|unknown flag --nmae: did you mean --name?",
                "--frobnicate|unknown flag --frobnicate: see rollcall agent --help",
                "--name|--name needs a value",
                "--name --data-dir x|--name needs a value",
                "stray|unexpected argument 'stray': an agent takes only flags, see rollcall agent --help",
                "--name a=b|--name: 'a=b' is not a valid name: use at most 255 characters without '=' and ','",
                "--listen-client-urls a:1|--listen-client-urls: 'a:1' is not of the form http://host:port",
                "--listen-client-urls http://a|--listen-client-urls: 'http://a' is not of the form http://host:port",
                "--listen-client-urls http://a:1/x|--listen-client-urls: 'http://a:1/x' is not of the form"
                        + " http://host:port",
                "--listen-peer-urls unix://a|--listen-peer-urls: 'unix://a': only --listen-client-urls takes unix://,"
                        + " use http://host:port",
                "--listen-client-urls unix://|--listen-client-urls: 'unix://' needs a path of at most 107 bytes",
                "--role observer|--role: 'observer' is not one of voter, client, auto",
                "--role client|a client agent needs the address of a member: add --join host:port",
                "--role voter --join a:1|--role voter and --join contradict each other: --join makes a client,"
                        + " --initial-cluster a voter",
                "--join a:1 --initial-cluster x=http://a:1|--initial-cluster contradicts --join: a client agent has no"
                        + " store; drop one of the two",
                "--join a|--join: 'a' is not of the form host:port",
                "--join ,|--join: no member given: expected host:port",
                "--initial-cluster a=http://a:1|--initial-cluster: does not contain this member 'default', only a:"
                        + " correct --name or add the member",
                "--initial-cluster a|--initial-cluster: 'a' is not of the form name=http://host:port",
                "--name a --initial-cluster a=http://x:1,b=http://x:1|--initial-cluster: http://x:1 is given to both a"
                        + " and b",
                "--name a --initial-cluster a=http://x:1 --initial-advertise-peer-urls http://y:1|--initial-cluster:"
                        + " has [http://x:1] for this member but --initial-advertise-peer-urls is [http://y:1]: they must"
                        + " be the same",
                "--initial-cluster-state old|--initial-cluster-state: 'old' is not one of new, existing",
                "--election-timeout 400|--election-timeout of 400 ms must be at least 5 times --heartbeat-interval of"
                        + " 100 ms",
                "--election-timeout 50001|--election-timeout: '50001' is not a whole number from 50 to 50000",
                "--heartbeat-interval x|--heartbeat-interval: 'x' is not a time with a unit such as 500ms, 10s or 5m",
                "--max-txn-ops 0|--max-txn-ops: '0' is not a whole number from 1 to 1000000",
                "--watch-progress-notify-interval 5ms|--watch-progress-notify-interval: '5ms' is too short: at least"
                        + " 100ms",
                "--drain-delay 5|--drain-delay: '5' is not a time with a unit such as 500ms, 10s or 5m",
                "--log-level loud|--log-level: 'loud' is not one of debug, info, warn, error, dpanic, panic, fatal",
                "--log-format xml|--log-format: 'xml' is not one of text, json, console",
                "--log-outputs=,|--log-outputs: no output given: expected stderr, stdout or a file",
                "--max-txn-ops=|--max-txn-ops: '' is not a whole number from 1 to 1000000",
                "--initial-cluster=|--initial-cluster: no member given: expected name=http://host:port",
                "--config-file /none|/none does not exist",
                "--discovery-srv x|--discovery-srv is not supported: use --initial-cluster or --discovery-endpoints",
                "--discovery-token t|both --discovery-token and --discovery-endpoints must be set",
                "--discovery-token t --discovery-endpoints h:1 --initial-cluster default=http://localhost:2380"
                        + "|--discovery-endpoints: contradicts --initial-cluster: use one of them",
                "--discovery-token a/b --discovery-endpoints h:1|--discovery-token: is not valid: use a word without '/'",
                "--ca-file x|--ca-file is not supported: use --trusted-ca-file",
                "--grpc-keepalive-interval=often|--grpc-keepalive-interval: 'often' is not a time with a unit such as"
                        + " 500ms, 10s or 5m",
                "--client-cert-auth=maybe|--client-cert-auth: 'maybe' is neither true nor false",
            })
    void errorsNameTheFix(String line, String message) {
        assertEquals(message, refused(line, HOST));
    }

    @Test
    void readsSettingsOfAuthentication() throws ConfigException {
        AgentConfig.Auth auth = load(
                        "--auth-token jwt,sign-method=RS256,pub-key=a,priv-key=b,ttl=10m --bcrypt-cost 12"
                                + " --auth-token-ttl 60",
                        HOST)
                .auth();
        assertEquals(
                "Jwt[method=RS256, publicKey=--auth-token a, privateKey=--auth-token b, ttl=PT10M]",
                String.valueOf(auth.clients().jwt()));
        assertEquals(Duration.ofSeconds(60), auth.clients().tokenTtl());
        assertEquals(12, auth.clients().bcryptCost());
        assertTrue(refused("--auth-token jwt,pub-key=x", HOST).contains("sign-method=RS256"));
        assertTrue(refused("--auth-token jwt,sign-method=RS256,key=x", HOST).contains("unknown option 'key'"));
        assertTrue(refused("--bcrypt-cost 3", HOST).contains("--bcrypt-cost"));
        assertEquals("--agent-user and --agent-password-file are needed together", refused("--agent-user x", HOST));
    }

    @Test
    void refusesSecurityVariables() {
        String https = "--listen-client-urls https://127.0.0.1:2379";
        assertEquals("--cert-file and --key-file need each other", refused(https, Map.of("ETCD_CERT_FILE", "/x")));
        assertEquals("--cert-file and --key-file need each other", refused(https, Map.of("ROLLCALL_KEY_FILE", "/x")));
    }

    @Test
    void acceptsUnsupportedFlagsWithHarmlessValues() throws ConfigException {
        AgentConfig config = load(
                "--client-cert-auth=false --auto-tls=f --cert-file= --auth-token simple --pre-vote --logger zap"
                        + " --strict-reconfig-check=true --log-outputs stderr --metrics basic",
                HOST);
        assertEquals(List.of(), config.log().warnings());
    }

    @Test
    void booleanFlagNeedsNoValue() throws ConfigException {
        AgentConfig config = load("--force-new-cluster --strict-reconfig-check=F --name x", HOST);
        assertTrue(config.cluster().bootstrap().forceNewCluster());
        assertFalse(config.cluster().strictReconfigCheck());
        assertTrue(load("", HOST).cluster().strictReconfigCheck());
        assertEquals("--ui-writes: 'x' is neither true nor false", refused("--ui-writes x", HOST));
        assertEquals("--force-new-cluster: 'x' is neither true nor false", refused("--force-new-cluster=x", HOST));
    }

    @Test
    void acceptsFormerFlagNames() throws ConfigException {
        String old = "experimental-watch-progress-notify-interval";
        assertEquals(
                Duration.ofSeconds(5), load("--" + old + " 5s", HOST).limits().watchProgressNotifyInterval());
        assertEquals(
                Duration.ofSeconds(6),
                load("", Map.of("ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL", "6s"))
                        .limits()
                        .watchProgressNotifyInterval());
    }

    @Test
    void listensOnUnixSocketWithoutAdvertisingIt() throws ConfigException {
        AgentConfig config =
                load("--listen-client-urls unix:///run/s,http://a:1 --advertise-client-urls unix:///run/s", OPEN_HOST);
        assertEquals(
                List.of(new UnixSocketUrl("/run/s", false)), config.listen().clientSockets());
        assertEquals(List.of(new HttpUrl("a", 1)), config.listen().clientUrls());
        assertEquals(List.of(), config.listen().advertiseClientUrls());
        AgentConfig alone = load("--listen-client-urls unix://s", HOST);
        assertEquals(List.of(new UnixSocketUrl("s", false)), alone.listen().clientSockets());
        assertEquals(List.of(), alone.listen().clientUrls());
    }

    @Test
    void joinMakesAClient() throws ConfigException {
        AgentConfig config = load("--join n1:2379,http://n2:2379,n1:2379", Map.of("HOSTNAME", "pod-3"));
        assertEquals(ConfiguredRole.CLIENT, config.identity().role());
        assertEquals(List.of("n1:2379", "n2:2379"), config.cluster().join());
        assertEquals("pod-3", config.identity().agentId());
    }

    @Test
    void autoRoleOnlyJoinsClusters() throws ConfigException {
        String auto = "--role auto --join n1:2379 --data-dir d --insecure";
        AgentConfig config = load(auto, Map.of("HOSTNAME", "pod-3"));
        assertEquals("pod-3", config.identity().name());
        assertTrue(config.cluster().bootstrap().existing());
        assertEquals(List.of(), config.cluster().bootstrap().initialAdvertisePeerUrls());
        assertTrue(refused(auto + " --initial-cluster n1=http://a:1", HOST).contains("contradicts --role auto"));
        assertTrue(refused(auto + " --force-new-cluster", HOST).contains("drop --role and --join"));
        assertTrue(refused("--role auto --join n1:2379", HOST).contains("add --data-dir"));
        assertTrue(refused("--role auto --data-dir d", HOST).contains("add --join"));
    }

    @Test
    void keepsThreeVotersUnlessClusterIsListed() throws ConfigException {
        assertEquals(
                new MemberConfig.Voters(3, Duration.ofMinutes(10)),
                load("", HOST).cluster().voters());
        String listed = "--name a --initial-cluster a=http://a:1";
        assertEquals(0, load(listed, OPEN_HOST).cluster().voters().count());
        assertEquals(
                new MemberConfig.Voters(5, Duration.ofSeconds(90)),
                load(listed + " --voters 5 --replace-dead-after 1m30s", OPEN_HOST)
                        .cluster()
                        .voters());
        assertTrue(refused("--voters 4", HOST).contains("use an odd number"));
        assertTrue(refused("--replace-dead-after 1s", HOST).contains("at least 3s"));
    }

    @Test
    void voterOnWildcardAddressAdvertisesNoUrl() throws ConfigException {
        AgentConfig config =
                load("--listen-client-urls http://0.0.0.0:2379 --service web --service-port 80", OPEN_HOST);
        assertEquals(List.of(), config.listen().advertiseClientUrls());
        assertNull(config.discovery().services().get(0).address(), "detected at runtime");
    }

    @Test
    void loopbackUrlBesideWildcardIsNotAdvertised() throws ConfigException {
        AgentConfig config = load("--listen-client-urls http://0.0.0.0:2379,http://127.0.0.1:8500", OPEN_HOST);
        assertEquals(List.of(), config.listen().advertiseClientUrls());
    }

    @Test
    void serviceAddressDefaultsToNonLoopbackAdvertisedHost() throws ConfigException {
        String service = "--service web --service-port 80 --advertise-client-urls ";
        assertNull(load(service + "http://localhost:2379", HOST)
                .discovery()
                .services()
                .get(0)
                .address());
        assertNull(load(service + "http://[::1]:2379", HOST)
                .discovery()
                .services()
                .get(0)
                .address());
        assertEquals(
                "10.0.0.7",
                load(service + "http://10.0.0.7:2379", HOST)
                        .discovery()
                        .services()
                        .get(0)
                        .address());
    }

    @Test
    void clientOnWildcardAddressAdvertisesNoUrl() throws ConfigException {
        AgentConfig config = load("--join [::1]:2379 --listen-client-urls http://0.0.0.0:2379", OPEN_HOST);
        assertEquals(List.of("[::1]:2379"), config.cluster().join());
        assertEquals(List.of(), config.listen().advertiseClientUrls());
    }

    @Test
    void peerUrlsDefaultToInitialCluster() throws ConfigException {
        AgentConfig config = load("--name b --initial-cluster a=http://a:1,b=http://b:1,b=http://b:2", OPEN_HOST);
        assertEquals(
                List.of(new HttpUrl("b", 1), new HttpUrl("b", 2)),
                config.cluster().bootstrap().initialAdvertisePeerUrls());
    }

    @Test
    void interruptedFirstStartIsRepeated(@TempDir Path dir) throws Exception {
        Files.createFile(dir.resolve("log.db"));
        assertEquals(
                Map.of("a", List.of(new HttpUrl("localhost", 2380))),
                load("--name a --data-dir " + dir, HOST).cluster().bootstrap().initialCluster());
    }

    @Test
    void existingStoreOverridesClusterFlags(@TempDir Path dir) throws Exception {
        Files.createFile(dir.resolve("log.db"));
        Files.createFile(dir.resolve("state-1.db"));
        AgentConfig config = load("--name gone --data-dir " + dir + " --initial-cluster a=http://a:1", HOST);
        assertEquals(
                List.of("ignored because " + dir
                        + " already contains a store: --initial-cluster; that is normal after a restart or a restore,"
                        + " and only an empty cluster needs another --data-dir"),
                config.log().notes());
        assertEquals(List.of(), config.log().warnings());
        assertEquals(
                Map.of(),
                load("--data-dir " + dir + " --initial-cluster=", HOST)
                        .cluster()
                        .bootstrap()
                        .initialCluster());
    }

    @Test
    void parsesEtcdNumbersAndDurations() throws ConfigException {
        AgentConfig config = load(
                "--heartbeat-interval 200ms --election-timeout 2s --quota-backend-bytes -1"
                        + " --max-concurrent-streams 4294967295 --auto-compaction-retention 2 --log-format console"
                        + " --log-level fatal --drain-delay 1m30s --host-whitelist A.example,*",
                HOST);
        assertEquals(200, config.cluster().timing().heartbeatMs());
        assertEquals(Duration.ofSeconds(9), config.limits().member().requestTimeout());
        assertEquals(Long.MAX_VALUE, config.limits().member().quotaBackendBytes());
        assertEquals(Integer.MAX_VALUE, config.limits().connection().maxStreams());
        assertEquals(Duration.ofHours(2), config.storage().autoCompaction().retention());
        assertEquals(LogFormat.TEXT, config.log().format());
        assertEquals(LogLevel.ERROR, config.log().level());
        assertEquals(Duration.ofSeconds(90), config.discovery().drainDelay());
        assertEquals(Set.of("a.example", "*"), config.listen().hostWhitelist());
    }

    @Test
    void parsesAutoCompaction() throws ConfigException {
        assertEquals(
                new AutoCompaction(AutoCompaction.Mode.REVISION, Duration.ZERO, 500),
                load("--auto-compaction-mode revision --auto-compaction-retention 500", HOST)
                        .storage()
                        .autoCompaction());
        assertEquals(
                AutoCompaction.Mode.OFF,
                load("--auto-compaction-retention 0", HOST)
                        .storage()
                        .autoCompaction()
                        .mode());
        assertEquals(
                Duration.ofMinutes(5),
                load("--auto-compaction-retention 5m", HOST)
                        .storage()
                        .autoCompaction()
                        .retention());
    }

    @Test
    void detectsAgentVariables() {
        assertFalse(ConfigLoader.hasAgentVariables(Map.of("PATH", "/bin", "ROLLCALL_PORT", "tcp://10.0.0.1:2379")));
        assertFalse(ConfigLoader.hasAgentVariables(Map.of("ROLLCALL_SERVICE_PORT", "2379")));
        assertFalse(ConfigLoader.hasAgentVariables(Map.of("ROLLCALL_ENDPOINTS", "http://a:1")));
        assertTrue(ConfigLoader.hasAgentVariables(Map.of("ROLLCALL_JOIN", "a:2379")));
        assertTrue(ConfigLoader.hasAgentVariables(Map.of("ETCD_NAME", "a")));
    }

    private static AgentConfig load(String line, Map<String, String> environment) throws ConfigException {
        String[] args = line.isEmpty() ? new String[0] : line.split(" ", -1);
        return ConfigLoader.load(args, new HashMap<>(environment));
    }

    private static String refused(String line, Map<String, String> environment) {
        return assertThrows(ConfigException.class, () -> load(line, environment))
                .line();
    }

    @Test
    void doesNotAdvertiseUnreachableUrls() throws ConfigException {
        AgentConfig config = load("--advertise-client-urls http://0.0.0.0:2379,http://a:1,http://[::]:2379", Map.of());
        assertEquals(
                List.of("http://a:1"),
                config.listen().advertiseClientUrls().stream()
                        .map(HttpUrl::toString)
                        .toList());
    }

    @Test
    void hostHeaderMayNameTheMachineAndWhatTheFlagsName() throws ConfigException {
        String[] flags = {"--advertise-client-urls=http://n1.example:2379", "--host-whitelist=side.example"};

        List<String> names =
                ConfigLoader.load(flags, Map.of("HOSTNAME", "box-7.lan")).hostNames();

        assertTrue(names.containsAll(List.of("box-7.lan", "box-7", "n1.example", "side.example")), names::toString);
    }
}
