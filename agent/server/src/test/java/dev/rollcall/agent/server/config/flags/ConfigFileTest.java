package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.LogLevel;
import dev.rollcall.agent.transport.server.KeepaliveTimes;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigFileTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private Path file;

    @BeforeEach
    void setFile() {
        file = directory.resolve("etcd.yml");
    }

    /** All keys of the sample file in etcd v3.7, with a value where the key is set. */
    @Test
    void parsesEtcdSampleFile() throws Exception {
        AgentConfig config = load("""
                name: 'default'
                data-dir:
                wal-dir:
                snapshot-count: 10000
                heartbeat-interval: 200
                election-timeout: 2000
                quota-backend-bytes: 0
                listen-peer-urls: http://localhost:2380
                listen-client-urls: http://localhost:2379,http://localhost:2378
                max-snapshots: 5
                max-wals: 5
                cors:
                initial-advertise-peer-urls: http://localhost:2380
                advertise-client-urls: http://localhost:2379
                discovery:
                discovery-fallback: 'proxy'
                discovery-proxy:
                discovery-srv:
                initial-cluster:
                initial-cluster-token: 'other'
                initial-cluster-state: 'new'
                strict-reconfig-check: false
                enable-pprof: true
                proxy: 'off'
                proxy-failure-wait: 5000
                proxy-refresh-interval: 30000
                proxy-dial-timeout: 1000
                proxy-write-timeout: 5000
                proxy-read-timeout: 0
                client-transport-security:
                  cert-file:
                  key-file:
                  client-cert-auth: false
                  trusted-ca-file:
                  auto-tls: false
                peer-transport-security:
                  cert-file:
                  key-file:
                  client-cert-auth: false
                  trusted-ca-file:
                  auto-tls: false
                  allowed-cn:
                  allowed-hostname:
                self-signed-cert-validity: 1
                log-level: debug
                logger: zap
                log-outputs: [stderr]
                force-new-cluster: false
                auto-compaction-mode: periodic
                auto-compaction-retention: "1"
                cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]
                tls-min-version: 'TLS1.2'
                tls-max-version: 'TLS1.3'
                watch-progress-notify-interval: 5000000000
                """, List.of(), Map.of());
        assertEquals("other", config.cluster().bootstrap().token());
        assertEquals(200, config.cluster().timing().heartbeatMs());
        assertEquals(2, config.listen().clientUrls().size());
        assertFalse(config.cluster().strictReconfigCheck());
        assertEquals(LogLevel.DEBUG, config.log().level());
        assertEquals(Duration.ofSeconds(5), config.limits().watchProgressNotifyInterval());
    }

    @Test
    void parsesNanosecondsAndDurationsWithUnit() throws Exception {
        AgentConfig config = load("""
                grpc-keepalive-min-time: 5000000000
                grpc-keepalive-interval: 7200000000000
                grpc-keepalive-timeout: 30s
                experimental-watch-progress-notify-interval: 600000000000
                heartbeat-interval: 200
                """, List.of(), Map.of());
        assertEquals(
                new KeepaliveTimes(5_000, 7_200_000, 30_000),
                config.limits().connection().keepalive());
        assertEquals(Duration.ofMinutes(10), config.limits().watchProgressNotifyInterval());
        assertEquals(200, config.cluster().timing().heartbeatMs());
    }

    @Test
    void emptyValueMeansDefault() throws Exception {
        AgentConfig defaults = load("{}", List.of(), Map.of());
        for (Flag flag : Flag.values()) {
            if (flag.etcd() && flag != Flag.CONFIG_FILE) {
                assertEquals(defaults, load(flag.flag() + ":\n", List.of(), Map.of()), flag.flag());
                assertEquals(defaults, load(flag.flag() + ": ''\n", List.of(), Map.of()), flag.flag());
            }
        }
        assertEquals(defaults, load("client-transport-security:\n", List.of(), Map.of()));
    }

    @Test
    void flagsAndVariablesApplyBesideTheFile() throws Exception {
        Map<String, String> environment = Map.of("ETCD_CONFIG_FILE", file.toString(), "ETCD_NAME", "b");
        AgentConfig config = load("max-txn-ops: 7\n", List.of("--initial-cluster-token=x"), environment);
        assertEquals("b", config.identity().name());
        assertEquals("x", config.cluster().bootstrap().token());
        assertEquals(7, config.limits().maxTxnOps());
        assertEquals(List.of(), config.log().warnings());
    }

    @Test
    void certificatesBesideTheFileApply() throws Exception {
        List<String> flags = List.of("--config-file=" + file, "--certs-dir=" + directory);
        assertTrue(refused("name: a", flags, Map.of()).contains("cannot read"));
        assertTrue(refused("listen-client-urls: http://0.0.0.0:1", flags, Map.of())
                .contains("no URL begins with https://"));
    }

    @Test
    void refusesKeyThatContradictsFlagOrVariable() throws Exception {
        String config = "--config-file=" + file;
        assertEquals(
                file + ": line 1, column 1: data-dir contradicts --data-dir: remove one of the two",
                refused("data-dir: a", List.of(config, "--data-dir=b"), Map.of()));
        assertTrue(refused("client-cert-auth: false", List.of(config), Map.of("ETCD_CLIENT_CERT_AUTH", "true"))
                .contains("contradicts ETCD_CLIENT_CERT_AUTH"));
        assertEquals(
                "a",
                load("name: a", List.of(config, "--name=a"), Map.of())
                        .identity()
                        .name());
    }

    @Test
    void fileOverridesVariablesOfPackages() throws Exception {
        Map<String, String> unit = Map.of("ROLLCALL_DATA_DIR", "/var/lib/rollcall/data", "ETCD_NAME", "host");
        AgentConfig config = load("name: a\ndata-dir: /d", List.of("--config-file=" + file), unit);
        assertEquals("a", config.identity().name());
        assertEquals(Path.of("/d"), config.storage().dataDir());
    }

    @Test
    void variableDoesNotLeaveDataAtTheDefaultOfTheFileBehind() throws Exception {
        Path used = Files.createDirectory(directory.resolve("n1.rollcall"));
        String error = refused(
                "name: " + directory.resolve("n1"),
                List.of("--config-file=" + file),
                Map.of("ROLLCALL_DATA_DIR", "/data"));
        assertTrue(error.contains("add 'data-dir: " + used + "'"), error);
    }

    private String refused(String yaml, List<String> flags, Map<String, String> environment) {
        return assertThrows(ConfigException.class, () -> load(yaml, flags, environment))
                .line();
    }

    @Test
    void errorsNameLineAndColumn() {
        assertRefused("name: a\nnmae: b\n", "line 2, column 1: unknown key 'nmae': did you mean name?");
        assertRefused(
                "peer-transport-security:\n  cert: b\n",
                "line 2, column 3: unknown key 'cert': see rollcall agent --help");
        assertRefused("cert-dir: &d /c\n", "line 1, column 1: unknown key 'cert-dir': did you mean certs-dir?");
        assertRefused("max-txn-ops: x\n", "line 1, column 1: max-txn-ops: 'x' is not a whole number from 1 to 1000000");
        assertRefused("name: {a: b}\n", "line 1, column 7: name needs a plain value");
        assertRefused("- name\n", "line 1, column 1: the file must be a mapping of keys to values");
        assertRefused(
                "client-transport-security:\n  client-cert-auth: true\n  auto-tls: true\nlisten-client-urls: https://a:1\n",
                "line 2, column 3: client-cert-auth contradicts --auto-tls, which verifies nothing: use --cert-file instead");
    }

    private void assertRefused(String yaml, String message) {
        ConfigException error =
                assertThrows(ConfigException.class, () -> load(yaml, List.of("--config-file=" + file), Map.of()));
        assertEquals(file + ": " + message, error.line());
    }

    private AgentConfig load(String yaml, List<String> flags, Map<String, String> environment)
            throws ConfigException, IOException {
        Files.writeString(file, yaml);
        boolean named = !flags.isEmpty() || !environment.isEmpty();
        return ConfigLoader.load(
                named ? flags.toArray(String[]::new) : new String[] {"--config-file", file.toString()}, environment);
    }
}
