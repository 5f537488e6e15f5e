package dev.rollcall.agent.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UpgradeGateTest {
    private static final List<StoreEndpoint> ENDPOINTS = List.of(new StoreEndpoint("10.0.0.1", 2379));

    @ParameterizedTest
    @CsvSource({
        "passing, registered, 0",
        "starting, registered, 1",
        "passing, waiting, 1",
        "warning, conflict, 1",
        "critical, waiting, 0",
        "draining, registered, 1"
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

    @ParameterizedTest
    @CsvSource({
        "side,     alive,    3, 2000, passing,  200, ''",
        "10.0.0.7, alive,    3, 2000, passing,  200, ''",
        "other,    alive,    3, 2000, passing,  200, does not list other",
        "side,     vanished, 3, 2000, passing,  200, listed as vanished",
        "side,     alive,    2, 2000, passing,  200, does not run 3 yet",
        "side,     alive,    3, 1000, passing,  200, since its start: 0 of 1",
        "side,     alive,    3, 2000, passing,  503, cannot be examined",
        "side,     alive,    3, 2000, starting, 200, gets no traffic yet",
        "side,     alive,    3, 2000, draining, 200, drain --undo"
    })
    void judgesAnAgentByTheRecordsOfItsCurrentRun(
            String name, String state, String version, long epoch, String status, int reply, String expected) {
        String body = """
                {"agents":[{"id":"side","address":"10.0.0.7","state":"%s","version":"%s",
                            "started":"1970-01-01T00:00:02Z","services":["web"],"instances":1}],
                 "instances":[{"service":"web","id":"w1","agent":{"id":"side","epoch":%d},"status":"%s"}],
                 "checks":[]}""".formatted(state, version, epoch, status);
        AgentApi api = (endpoint, path) -> new HttpResult(path.endsWith("/checks") ? reply : 200, body);
        var findings =
                new UpgradeGate(api, ENDPOINTS, false).instances(name, "3").findings();
        assertEquals(expected.isEmpty(), findings.isEmpty(), findings::toString);
        assertTrue(findings.toString().contains(expected), findings::toString);
    }

    private static CheckOutcome instances(int status, String body) {
        return new UpgradeGate((endpoint, path) -> new HttpResult(status, body), ENDPOINTS, false).instances();
    }
}
