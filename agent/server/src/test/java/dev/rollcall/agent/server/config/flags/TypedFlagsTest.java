package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.LogLevel;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Flags and variables do what the operator meant, or are refused. */
class TypedFlagsTest {
    private static AgentConfig load(String line, Map<String, String> environment) throws ConfigException {
        return ConfigLoader.load(line.isEmpty() ? new String[0] : line.split(" ", -1), environment);
    }

    private static AgentConfig load(String line) throws ConfigException {
        return load(line, Map.of());
    }

    @ParameterizedTest
    @CsvSource({
        "ROLLCALL_CERT_DIR, ROLLCALL_CERTS_DIR",
        "ROLCALL_CERTS_DIR, ROLLCALL_CERTS_DIR",
        "ROLLCALL-CERTS-DIR, ROLLCALL_CERTS_DIR",
        "ETCD_CERTS_DIR, ROLLCALL_CERTS_DIR",
        "ROLLCALL_JION, ROLLCALL_JOIN",
        "rollcall_join, ROLLCALL_JOIN",
        "ETCD_JOIN, ROLLCALL_JOIN",
        "ETCD_DATADIR, ETCD_DATA_DIR",
        "ETCD_NMAE, ETCD_NAME",
        "ROLLCALL_SERVICE, ROLLCALL_APP_NAME",
        "ROLLCALL_SERVICE_ZONE, ROLLCALL_APP_ZONE",
        "ROLLCALL_CHECK, ROLLCALL_APP_CHECK",
        "ROLLCALL_TAGS, ROLLCALL_APP_TAGS",
        "ROLLCALL_PORT, ROLLCALL_APP_PORT",
        "ROLLCALL_JAVA_OPTIONS, ROLLCALL_JAVA_OPTS",
        "ROLLCALL_TLS_DIRECTORY,",
    })
    void refusesUnknownVariables(String name, @Nullable String meant) {
        assertEquals(
                "unknown variable " + name + ": " + (meant == null ? "correct its name" : "rename it to " + meant)
                        + ", or unset it",
                refused("", Map.of(name, "secret")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"ROLLCALL_ENDPOINT", "ROLLCALL_ADDR", "ETCDCTL_ENDPOINT", "rollcall_endpoints", "ROLLCALL_TOKN"})
    void commandsRefuseUnknownVariables(String name) {
        assertThrows(ConfigException.class, () -> Variables.checkForCommand(Map.of(name, "a:1")));
    }

    @Test
    void commandsAcceptVariablesOfAgentsAndOtherPrograms() throws ConfigException {
        Variables.checkForCommand(Map.of(
                "ROLLCALL_JOIN", "a:1",
                "ETCD_DATADIR", "d",
                "ETCDCTL_API", "3",
                "ETCDCTL_DIAL_TIMEOUT", "3s",
                "ETCDCTL_ENDPOINT", "a:1",
                "ETCDCTL_ENDPOINTS", "a:1"));
    }

    private static String refused(String line, Map<String, String> environment) {
        return assertThrows(ConfigException.class, () -> load(line, environment))
                .line();
    }

    @Test
    void variablesOfOtherProgramsAreHarmless() throws ConfigException {
        Map<String, String> environment = new HashMap<>(Map.of(
                "ROLLCALL_JAVA_OPTS", "-Xmx1g",
                "ROLLCALL_ENDPOINTS", "a:1",
                "ROLLCALL_CACERT", "ca.crt",
                "ROLLCALL_PRE_VOTE", "true",
                "ROLLCALL_LOG_OUTPUT", "stdout",
                "ETCD_VERSION", "3.7",
                "ETCDCTL_API", "3"));
        for (String name : List.of(
                "ROLLCALL_AGENTS",
                "ROLLCALL_CA_FILE",
                "ROLLCALL_REGISTRATION_META_TEAM",
                "ROLLCALL_CACHEDIRECTORY",
                "ROLLCALL_VERSION",
                "ROLLCALL_READY_FILE",
                "rollcall_measured",
                "rollcall_home",
                "rollcall_lib",
                "ROLE",
                "ROLLOUT",
                "ETCD_HOME",
                "ETCD_CONF_FILE",
                "ETCD_CONF_DIR",
                "ETCD_BASE_DIR",
                "ETCD_BIN_DIR",
                "ETCD_TMP_DIR",
                "ETCD_VOLUME_DIR",
                "ETCD_DAEMON_USER",
                "ETCD_ON_K8S",
                "ETCD_CLUSTER_DOMAIN",
                "ETCD_UNSUPPORTED_ARCH",
                "ETCD_ENDPOINTS")) {
            environment.put(name, "x");
        }
        for (String service : List.of("ROLLCALL", "ROLLCALL_HEADLESS", "ROLLCALL_PEERS", "ROLLCALL_APP", "ETCD")) {
            environment.putAll(Map.of(
                    service + "_SERVICE_HOST", "10.96.0.1",
                    service + "_SERVICE_PORT", "53",
                    service + "_SERVICE_PORT_DNS_UDP", "53",
                    service + "_PORT", "udp://10.96.0.1:53",
                    service + "_PORT_53_UDP", "udp://10.96.0.1:53",
                    service + "_NAME", "/web/rollcall",
                    service + "_ENV_ROLLCALL_DATA_DIR", "/data/rollcall",
                    service + "_PORT_2379_TCP_PROTO", "tcp",
                    service + "_PORT_2379_TCP_PORT", "2379",
                    service + "_PORT_2379_TCP_ADDR", "10.96.0.1"));
        }
        assertEquals("ROLLCALL_LOG_OUTPUT=stdout\n", load("", environment).log().flags());
    }

    @Test
    void envFileOfWindows() throws ConfigException {
        AgentConfig config = load(
                "--log-level debug\r",
                Map.of(
                        "\uFEFFROLLCALL_APP_NAME", "web\r",
                        "ROLLCALL_APP_PORT", "80\r",
                        "ROLLCALL_APP_ZONE", "eu-1 \r",
                        "ROLLCALL_UI_WRITES", "true\r",
                        "ETCD_NAME", "n1\r"));
        ServiceDefinition service = config.discovery().services().get(0);
        assertEquals("web eu-1", service.name() + " " + service.zone());
        assertEquals("n1", config.identity().name());
        assertEquals(LogLevel.DEBUG, config.log().level());
        assertEquals(List.of(), config.log().warnings());
    }

    @Test
    void keepsDataDirectoryWhoseNameHasACarriageReturn(@TempDir Path directory) throws ConfigException, IOException {
        Map<String, String> environment = Map.of("ROLLCALL_DATA_DIR", directory + "/data\r");
        assertEquals(directory.resolve("data"), load("", environment).storage().dataDir());
        Path used = Files.createDirectory(directory.resolve("data\r"));
        assertEquals(used, load("", environment).storage().dataDir());
        assertEquals(1, load("", environment).log().warnings().size());
    }

    @Test
    void refusesQuotesThatNoShellHasRemoved() {
        String error = refused("", Map.of("ROLLCALL_NAME", "\"n1\""));
        assertTrue(error.startsWith("ROLLCALL_NAME: the quotes are part of the value"), error);
    }

    @Test
    void allValuesOfARepeatedListCount() throws ConfigException {
        AgentConfig config = load("--join a:1 --join b:1,a:1 --dns-listen 127.0.0.1:1 --dns-listen 127.0.0.2:1"
                + " --dns-recursor 10.0.0.1 --dns-recursor 10.0.0.2");
        assertEquals(List.of("a:1", "b:1"), config.cluster().join());
        assertEquals(2, config.discovery().dns().listen().size());
        assertEquals(2, config.discovery().dns().recursors().size());
        assertEquals(List.of(), config.log().warnings());
        AgentConfig etcd = load("--listen-client-urls http://a:1 --listen-client-urls http://b:1 --insecure");
        assertEquals(
                List.of(new HttpUrl("a", 1), new HttpUrl("b", 1)), etcd.listen().clientUrls());
    }

    @Test
    void laterAddressReplacesOneThatCannotBeUsedWithIt() throws ConfigException {
        AgentConfig config =
                load("--listen-client-urls http://a:1,http://a:2 --listen-client-urls http://0.0.0.0:1 --insecure");
        assertEquals(
                List.of(new HttpUrl("a", 2), new HttpUrl("0.0.0.0", 1)),
                config.listen().clientUrls());
        assertEquals(
                List.of(new HttpUrl("a", 1, true)),
                load("--auto-tls --listen-client-urls http://a:1 --listen-client-urls https://a:1")
                        .listen()
                        .clientUrls());
    }

    @Test
    void headersMayDifferInCase() throws ConfigException {
        CheckAction action =
                load("--service a --service-port 1 --check http://a/ --check-header A:1 --check-header a:2")
                        .discovery()
                        .services()
                        .get(0)
                        .checks()
                        .get(0)
                        .action();
        assertEquals(List.of("1", "2"), ((CheckAction.Http) action).headers().get("a"));
    }

    /** Without a shell, {@code echo PING | nc db 1} would always pass. */
    @ParameterizedTest
    @ValueSource(strings = {"echo PING | nc db 1", "a 2>&1", "a \"$HOME\"", "echo it's here"})
    void refusesCommandThatWouldNotRunAsWritten(String command) {
        String error = refused("--service a --service-port 1", Map.of("ROLLCALL_APP_CHECK", "exec:" + command));
        assertTrue(error.contains("sh -c") || error.contains("close it"), error);
    }

    @ParameterizedTest
    @CsvSource({"true, false", "True, FALSE", "yes, no", "Y, n", "on, off", "1, 0", "t, f"})
    void booleansInAnySpelling(String yes, String no) throws ConfigException {
        AgentConfig config =
                load("--grpc-reflection %1$s --strict-reconfig-check %2$s --catalog %2$s --ui-writes".formatted(yes, no)
                        + " --pre-vote " + yes);
        assertTrue(config.listen().reflection() && config.listen().uiWrites());
        assertFalse(config.cluster().strictReconfigCheck() || config.discovery().catalog());
        assertEquals(List.of(), config.log().warnings());
    }

    @Test
    void wordsInAnyCase() throws ConfigException {
        assertEquals(LogLevel.WARN, load("--log-level WARN").log().level());
    }

    @Test
    void flagOfEtcdIsNoValue() {
        assertEquals(
                "--data-dir needs a value",
                assertThrows(ConfigException.class, () -> load("--data-dir --enable-pprof"))
                        .line());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '`',
            value = {
                "sh -c 'exit 0';sh~-c~exit 0",
                "a  \"b 'c'\"d '' e\\ f;a~b 'c'd~~e f",
                "a \"\\\"\\$\\n\" '\\';a~\"$\\n~\\",
                "sh -c 'a | b, c';sh~-c~a | b, c",
                "curl http://a/?b&c=>d;curl~http://a/?b&c=>d",
                "a '|' '$b';a~|~$b",
            })
    void commandsAreSplitAsInAShell(String command, String words) throws ConfigException {
        AgentConfig config = load("--service a --service-port 1", Map.of("ROLLCALL_APP_CHECK", "exec:" + command));
        assertEquals(
                new CheckAction.Command(List.of(words.split("~", -1))),
                config.discovery().services().get(0).checks().get(0).action());
    }
}
