package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A setting applies, or the agent does not start. */
class ObeyOrRefuseTest {
    private static final String SERVICE = "--service orders --service-port 80";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "wal-dir|/wal|the log is in --data-dir",
                "enable-v2|true|use the v3 API",
                "experimental-enable-v2v3|v2/|use the v3 API",
                "enable-log-rotation|true|use logrotate",
                "proxy|on|use --join",
                "enable-grpc-gateway|false|/v3 is always served",
                "memory-mlock|true|turn off swap",
                "cors|https://a.example|other origins",
                "corrupt-check-time|5m|rollcall doctor",
                "feature-gates|InitialCorruptCheck=true,CompactHashCheck=true|remove its gates",
                "peer-ca-file|ca.crt|use --peer-trusted-ca-file",
                "grpc-keepalive-interval|-1s|is not a time",
                "experimental-watch-progress-notify-interval|0|at least 100ms",
                "listen-metrics-urls|unix:///run/metrics|use http://host:port",
                "listen-metrics-urls|http://localhost:2379|choose another port",
                "listen-client-http-urls|http://localhost:2379|choose another port",
                "advertise-client-urls|http://0.0.0.0:12379|use a name or address",
                "advertise-client-urls|unix:///run/s|use a name or address",
                "client-cert-auth|true|write that scheme in --listen-client-urls",
                "discovery-cacert|ca.crt|without --discovery-endpoints",
                "max-request-bytes|1073741824|set at most"
            })
    void refusesAsFlagVariableAndKey(String flag, String value, String step) throws Exception {
        String variable = flag.toUpperCase(Locale.ROOT).replace('-', '_');
        Path file = write(flag + ": " + value);
        Map.of(
                        "--" + flag,
                        refused("--" + flag + "=" + value, Map.of()),
                        "ETCD_" + variable,
                        refused("", Map.of("ETCD_" + variable, value)),
                        "ROLLCALL_" + variable,
                        refused("", Map.of("ROLLCALL_" + variable, value)),
                        file + ": line 1, column 1: " + flag,
                        refused("--config-file=" + file, Map.of()))
                .forEach((origin, error) -> assertTrue(error.startsWith(origin) && error.contains(step), error));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "|ETCD_CA_FILE=ca.crt|use --trusted-ca-file",
                "|ETCD_ROOT_PASSWORD=secret|rollcall auth init",
                "--cert-file s.crt|ROLLCALL_CA_FILE=ca.crt|rename it to ROLLCALL_TRUSTED_CA_FILE",
                "--join a:1|ROLLCALL_BACKUP_DIR=backups|a client agent has no store",
                "--join a:1 --force-new-cluster|A=b|a client agent has no store",
                "--hold-used-only|A=b|is for client agents",
                "--pid-file /none/pid|A=b|in a writable directory",
                "--voters 0 --replace-dead-after 1m|A=b|add --voters",
                "--discovery-endpoints http://a:1 --discovery-token t --discovery-cacert c|A=b|write https://",
                "--services-file a --services-file b|A=b|put the files into one directory",
                "--trusted-ca-file a --trusted-ca-file b|A=b|remove the others",
                "--initial-cluster a=http://a:1 --initial-cluster default=http://b:1|A=b|join the values with commas",
                "SERVICE --service other|A=b|use --services-file",
                "SERVICE --service-port 81|A=b|NAME=PORT",
                "SERVICE --service-meta k=1 --service-meta k=2|A=b|the key k is repeated",
                "SERVICE --check ttl:30s --check-fall 5|A=b|does not apply to a ttl check",
                "SERVICE|ROLLCALL_APP_CHECK=http://a/h,tpc://b:1|is not valid",
                "|ROLLCALL_DATA_DIR=/data # a volume|the words from # are part of the value",
                "|ROLLCALL_NAME= n1|the spaces around it are part of the value",
                "--join a:1 --join b|A=b|is not of the form host:port",
                "--dns-listen x --dns-listen 127.0.0.1:1|A=b|is not of the form address:port"
            })
    void refusesWhatCannotTakeEffect(@Nullable String line, String variable, String step) {
        String[] pair = variable.split("=", 2);
        String error = refused(line == null ? "" : line.replace("SERVICE", SERVICE), Map.of(pair[0], pair[1]));
        assertTrue(error.contains(step) && !error.contains("secret"), error);
    }

    /** The last two lines are flags of kubeadm. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "--enable-v2=false",
                "--enable-log-rotation=0",
                "--wal-dir=",
                "--proxy=off",
                "--ca-file=",
                "--cors=*",
                "--corrupt-check-time=0s",
                "--enable-grpc-gateway",
                "--log-outputs=systemd/journal",
                "--enable-pprof --max-wals=7 --metrics=extensive",
                "--experimental-initial-corrupt-check=true",
                "--feature-gates=InitialCorruptCheck=true"
            })
    void acceptsFlagsOfEtcdThatChangeNoResult(String line) throws ConfigException {
        AgentConfig config = load(line);
        assertEquals(List.of(), config.log().warnings());
        assertEquals(List.of("stderr"), config.log().outputs());
    }

    @ParameterizedTest
    @ValueSource(strings = {"--strict-reconfig-check", "--auth-token=simple", "--peer-auto-tls=false"})
    void clientAgentAcceptsDefaultOfVoterFlag(String flag) throws ConfigException {
        assertEquals(List.of(), load("--join a:1 " + flag).log().warnings());
    }

    @Test
    void obeysFormerNameOfLimit() throws ConfigException {
        assertEquals(2, load("--experimental-max-learners=2").limits().member().maxLearners());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "http://127.0.0.1:8080/health?include=db,cache|http://127.0.0.1:8080/health?include=db,cache|0",
                "https://a/x,y,,z|https://a/x,y,,z|0",
                "http://a/h?i=db,cache,tcp://b:1|http://a/h?i=db,cache b:1|1",
                "http://a/h?i=db,cache, tcp://b:1|http://a/h?i=db,cache b:1|0",
                "http://a/h?next=x,http://b/h|http://a/h?next=x http://b/h|1",
                "http://a/h?at=db:1,cache:2|http://a/h?at=db:1,cache:2|0",
                ",http://a/h,tcp://b:1,,exec:true,|http://a/h b:1 true|0"
            })
    void splitsChecksOfVariable(String value, String targets, int warnings) throws ConfigException {
        AgentConfig config = load(SERVICE, Map.of("ROLLCALL_APP_CHECK", value));
        assertEquals(List.of(targets.split(" ", -1)), targets(config));
        assertEquals(warnings, config.log().warnings().size(), config.log().warnings()::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp://a:1,cache", "http://a,cache", "http://a/h, cache"})
    void refusesInvalidCheckOutsideUrl(String value) {
        String error = assertThrows(ConfigException.class, () -> load(SERVICE, Map.of("ROLLCALL_APP_CHECK", value)))
                .line();
        assertTrue(error.startsWith("ROLLCALL_APP_CHECK: check 'cache' is not valid"), error);
    }

    @Test
    void runsAllRepeatedChecks() throws ConfigException {
        AgentConfig config = load(SERVICE + " --check tcp://a:1 --check tcp://b:1 --check tcp://c:1");
        assertEquals(List.of("a:1", "b:1", "c:1"), targets(config));
        assertEquals(List.of(), config.log().warnings());
    }

    @ParameterizedTest
    @ValueSource(strings = {"{tcp: 'http://a:1/'}", "{tcp: 'tls://a:1', tls: false}"})
    void refusesCheckThatContradictsItself(String check) throws IOException {
        Path file = write("services: [{name: a, port: 1, checks: [" + check + "]}]");
        String error = refused("--services-file=" + file, Map.of());
        assertTrue(error.contains("contradicts"), error);
    }

    /** A failed export leaves such a file. */
    @ParameterizedTest
    @ValueSource(strings = {"--config-file=", "--services-file="})
    void refusesEmptyFile(String flag) throws IOException {
        String error = refused(flag + write("\n"), Map.of());
        assertTrue(error.contains(" is empty"), error);
    }

    @Test
    void anEmptyListOfChecksOptsOut() throws Exception {
        Path file = write("services:\n- {name: a, port: 1}\n- {name: b, port: 2, checks: []}");
        AgentConfig config = load("--services-file=" + file);
        assertFalse(config.discovery().services().get(1).portCheck());
    }

    private static String refused(String line, Map<String, String> environment) {
        return assertThrows(ConfigException.class, () -> load(line, environment))
                .line();
    }

    private static List<String> targets(AgentConfig config) {
        return config.discovery().services().get(0).checks().stream()
                .map(CheckDefinition::target)
                .toList();
    }

    private Path write(String text) throws IOException {
        return Files.writeString(directory.resolve("settings.yaml"), text);
    }

    private static AgentConfig load(String line) throws ConfigException {
        return load(line, Map.of());
    }

    private static AgentConfig load(String line, Map<String, String> environment) throws ConfigException {
        return ConfigLoader.load(line.isEmpty() ? new String[0] : line.split(" ", -1), environment);
    }
}
