package dev.rollcall.agent.transport.net;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RelayHeadersTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "127.0.0.1           | x-envoy-internal  | false",
                "127.0.0.1           | user-agent        | true",
                "192.0.2.1           | x-envoy-internal  | true",
                "127.0.0.1,192.0.2.1 | x-envoy-internal  | true"
            })
    void onlyTheOwnCallsOfALocalEnvoyAreNotRelayed(String forwardedFor, String other, boolean relayed) {
        Map<String, List<CharSequence>> headers =
                Map.of("x-forwarded-for", List.of(forwardedFor), other, List.of("true"));
        assertEquals(
                relayed,
                RelayHeaders.isRelayed(
                        RelayHeaders.withoutEnvoysOwn(name -> headers.getOrDefault(name.toString(), List.of()))));
    }
}
