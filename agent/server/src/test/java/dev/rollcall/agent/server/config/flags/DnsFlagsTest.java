package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.dns.DnsConfig;
import dev.rollcall.agent.adapters.dns.resolve.DnsBalance;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DnsFlagsTest {
    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:8600, 127.0.0.1:8600",
        "0.0.0.0:8600, 127.0.0.1:8600",
        "0.0.0.0:53, 127.0.0.2",
        "[::]:8600, 127.0.0.1:8600",
        "[::]:53, ::1",
        "[::1]:53, 0:0:0:0:0:0:0:1",
        "localhost:8600, 127.0.0.1:8600",
        "127.0.0.1:8600, 0.0.0.0:8600",
        "127.0.0.1:8600, [::ffff:127.0.0.1]:8600",
    })
    void refusesAgentAsItsOwnRecursor(String listen, String recursor) {
        String error = assertThrows(ConfigException.class, () -> read(listen, recursor))
                .line();
        assertTrue(error.contains("is the --dns-listen address of this agent"), error);
    }

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0:8600, 127.0.0.1:53",
        "0.0.0.0:53, 198.51.100.1",
        "0.0.0.0:53, ::1",
        "127.0.0.1:53, 127.0.0.53",
        "0.0.0.0:53, 127.0.0.11",
    })
    void acceptsOtherRecursors(String listen, String recursor) throws ConfigException {
        assertEquals(1, read(listen, recursor).recursors().size());
    }

    @ParameterizedTest
    @CsvSource({"round-robin, false, ''", "weight, true, ''", "zone, true, eu-1"})
    void readsBalance(String rule, boolean weighted, String zone) throws ConfigException {
        String[] flags = {"--dns-balance", rule, "--zone", "eu-1"};
        assertEquals(
                new DnsBalance(weighted, zone),
                ConfigLoader.load(flags, Map.of()).discovery().dns().balance());
    }

    @ParameterizedTest
    @CsvSource({"zone, set --zone", "random, 'use round-robin, weight or zone'"})
    void refusesBalanceThatCannotWork(String rule, String advice) {
        String[] flags = {"--dns-balance", rule};
        String message = String.valueOf(assertThrows(ConfigException.class, () -> ConfigLoader.load(flags, Map.of()))
                .getMessage());
        assertTrue(message.contains(advice), message);
    }

    private static DnsConfig read(String listen, String recursor) throws ConfigException {
        String[] flags = {"--dns-listen", listen, "--dns-recursor", recursor};
        return ConfigLoader.load(flags, Map.of()).discovery().dns();
    }
}
