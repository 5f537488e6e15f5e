package dev.rollcall.agent.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.client.Endpoint;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UpgradeGateTest {
    @ParameterizedTest
    @CsvSource({
        "passing, registered, 0",
        "starting, registered, 1",
        "passing, waiting, 1",
        "warning, conflict, 1",
        "critical, waiting, 0",
        "draining, registered, 0"
    })
    void waitsForInstancesThatWillGetTraffic(String status, String state, int problems) {
        CheckOutcome check = instances(200, """
                {"services":[{"service":"web","id":"w1","status":"%s","state":"%s"}]}""".formatted(status, state));
        assertEquals(problems, check.findings().size());
        assertTrue(UpgradeGate.isDecisive(check));
    }

    @Test
    void waitsForAgentThatIsStarting() {
        assertEquals(
                "10.0.0.1:2379 does not list its instances: status 503",
                instances(503, "{}").findings().get(0).problem());
    }

    private static CheckOutcome instances(int status, String body) {
        return UpgradeGate.instances(
                (endpoint, path) -> new AgentApi.Response(status, body, 0), List.of(new Endpoint("10.0.0.1", 2379)));
    }
}
