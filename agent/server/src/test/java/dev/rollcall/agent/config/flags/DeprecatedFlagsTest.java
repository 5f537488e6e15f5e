package dev.rollcall.agent.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.member.api.MemberConfig;
import dev.rollcall.common.heap.HeapShares;
import dev.rollcall.registry.model.CheckDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings that a release accepts keep working, and the agent warns where their meaning differs. */
class DeprecatedFlagsTest {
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
                "experimental-max-learners|2|--max-learners",
                "log-outputs|systemd/journal|write stderr instead",
                "grpc-keepalive-interval|-1s|the default applies",
                "experimental-watch-progress-notify-interval|0|the default applies",
                "self-signed-cert-validity|0|no effect without --auto-tls",
                "listen-metrics-urls|unix:///run/metrics|use http://host:port",
                "listen-metrics-urls|http://localhost:2379|choose another port",
                "listen-client-http-urls|http://localhost:2379|choose another port"
            })
    void warnsAsFlagVariableAndKey(String flag, String value, String advice) throws Exception {
        String variable = flag.toUpperCase(Locale.ROOT).replace('-', '_');
        Path file = write(flag + ": " + value);
        Map<String, AgentConfig> byOrigin = Map.of(
                "--" + flag,
                load("--" + flag + "=" + value),
                "ETCD_" + variable,
                load("", Map.of("ETCD_" + variable, value)),
                "ROLLCALL_" + variable,
                load("", Map.of("ROLLCALL_" + variable, value)),
                file + ": line 1, column 1: " + flag,
                load("--config-file=" + file));
        AgentConfig defaults = load("");
        byOrigin.forEach((origin, config) -> {
            assertTrue(warning(config, advice).startsWith(origin), origin);
            assertEquals(defaults.listen(), config.listen());
            assertEquals(defaults.limits(), config.limits());
            assertEquals(defaults.log().outputs(), config.log().outputs());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"--enable-v2=false", "--enable-log-rotation=0", "--wal-dir=", "--proxy=off", "--ca-file="})
    void valueThatRequestsNothingIsSilent(String line) throws ConfigException {
        assertEquals(List.of(), load(line).log().warnings());
    }

    @Test
    void ignoresVariableOfReplacedFlag() throws ConfigException {
        warning(load("", Map.of("ETCD_CA_FILE", "ca.crt")), "ETCD_CA_FILE is ignored: use --trusted-ca-file");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--strict-reconfig-check", "--auth-token=simple", "--peer-auto-tls=false"})
    void clientAgentIgnoresVoterFlag(String flag) throws ConfigException {
        warning(load("--join a:1 " + flag), "is ignored: a client agent has no store");
    }

    @Test
    void reducesRequestLimit() throws ConfigException {
        int largest = MemberConfig.LARGEST_REQUEST_BYTES;
        AgentConfig client = load("--join a:1 --max-request-bytes 1073741824");
        assertEquals(largest, client.limits().maxRequestBytes());
        warning(client, "is reduced to " + largest);

        long allowed = Math.min(largest, HeapShares.ofThisProcess().requestBytes());
        AgentConfig voter = load("--max-request-bytes " + (allowed + 1));
        assertEquals(allowed, voter.limits().maxRequestBytes());
        warning(voter, "is reduced to " + allowed);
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
                "http://a/h?at=db:1,cache:2|http://a/h?at=db:1,cache:2|1",
                "http://a/h,tcp://b|http://a/h,tcp://b|1",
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
    void warnsOfRepeatedCheck() throws ConfigException {
        AgentConfig config = load(SERVICE + " --check tcp://a:1 --check tcp://b:1 --check tcp://c:1");
        assertEquals(List.of("a:1", "b:1", "c:1"), targets(config));
        warning(config, "to run only the last one, remove the others");
    }

    @Test
    void warnsOfEmptyListOfChecks() throws Exception {
        Path file = write("services:\n- {name: a, port: 1}\n- {name: b, port: 2, checks: []}");
        AgentConfig config = load("--services-file=" + file);
        assertFalse(config.discovery().services().get(1).portCheck());
        warning(config, file + ": line 3, column 22: 'checks: []' means that the instance is always passing");
    }

    @Test
    void warnsIfServiceAddressIsNotThatOfClientUrl() throws ConfigException {
        String peer = " --initial-advertise-peer-urls http://10.0.0.1:2380";
        warning(load(SERVICE + peer + " --listen-client-urls http://10.9.0.1:2379"), "not 10.9.0.1 of the client URL");
        warning(load(SERVICE + " --join a:1 --advertise-client-urls http://localhost:2379"), "--service-address");
        for (String same : List.of(
                "",
                " --join a:1",
                peer + " --listen-client-urls http://10.0.0.1:2379",
                peer + " --service-address b")) {
            assertEquals(List.of(), load(SERVICE + same).log().warnings(), same);
        }
    }

    @Test
    void warnsThatHttpLeavesClientPort() throws ConfigException {
        warning(load("--listen-client-http-urls http://localhost:1"), "send lookups and probes to http://localhost:1");
    }

    /** Requires exactly one warning, which contains the text. */
    private static String warning(AgentConfig config, String text) {
        List<String> warnings = config.log().warnings();
        assertTrue(warnings.size() == 1 && warnings.get(0).contains(text), warnings::toString);
        return warnings.get(0);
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
