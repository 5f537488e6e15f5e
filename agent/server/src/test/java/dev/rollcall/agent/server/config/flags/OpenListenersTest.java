package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OpenListenersTest {
    private static final Map<String, String> INSECURE = Map.of("ROLLCALL_INSECURE", "true");

    private static AgentConfig load(String line, Map<String, String> environment) throws ConfigException {
        return ConfigLoader.load(line.split(" ", -1), environment);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--listen-client-urls http://0.0.0.0:1",
                "--listen-client-urls http://[::]:1",
                "--listen-client-urls http://localhost:1,http://a:1",
                "--listen-client-urls https://a:1,http://a:1 --auto-tls",
                "--listen-client-http-urls http://a:1",
                "--listen-peer-urls http://a:1",
                "--initial-advertise-peer-urls http://a:1",
                "--initial-cluster default=http://a:1",
                "--join localhost:1 --listen-client-urls http://a:1",
                "--role auto --data-dir d --join a:1",
                "--role auto --data-dir d --join localhost:1 --listen-peer-urls http://a:1"
            })
    void aListenerForOtherHostsNeedsTlsOrTheFlag(String line) throws ConfigException {
        String refusal =
                assertThrows(ConfigException.class, () -> load(line, Map.of())).line();
        assertTrue(refusal.contains("--init") && refusal.contains("--insecure"), refusal);
        assertThrows(ConfigException.class, () -> load(line + " --insecure=false", INSECURE));
        assertTrue(load(line + " --insecure", Map.of()).listen().insecure());
        assertTrue(load(line, INSECURE).listen().insecure());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--listen-client-urls http://127.0.0.2:1,http://[::1]:1,unix://s",
                "--listen-client-urls https://0.0.0.0:1 --auto-tls",
                "--initial-cluster default=https://a:1 --peer-auto-tls",
                "--advertise-client-urls http://a:1",
                "--listen-metrics-urls http://0.0.0.0:1",
                "--dns-listen 0.0.0.0:1",
                "--join a:1",
                "--role auto --data-dir d --join localhost:1"
            })
    void otherListenersNeedNoFlag(String line) throws ConfigException {
        assertFalse(load(line, Map.of()).listen().insecure());
    }

    @Test
    void theVariableAloneStartsNoAgent() {
        assertFalse(Settings.setsAnyFlag(INSECURE));
    }
}
