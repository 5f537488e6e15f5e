package dev.rollcall.agent.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.fixture.Await;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.Status;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HealthWatchesTest {
    private static final String WATCH = "/v1/health/state/any?index=1";

    /** Consul's clients pause for 5 s after an error. */
    @Test
    void aWatchDoesNotFailBeforeTheTableHasNoticedALostQuorum() {
        try (ConsulFixture agent = new ConsulFixture(List.of(), true, true)) {
            Instance instance = ConsulFixture.instance("web", "a", Status.PASSING, List.of(), Map.of());
            agent.faulty.put(
                    InstanceRecord.instanceKey("web", "a"),
                    InstanceRecord.encode(instance).encode());
            Await.until(
                    "web is held",
                    () -> agent.get("/v1/health/service/web").array().size() == 1);
            assertEquals(200, agent.get(WATCH).status());

            agent.faulty.down(true);
            ConsulFixture.Response response = agent.get(WATCH);

            assertEquals(200, response.status(), response.body()::toString);
            assertTrue(response.body().toString().contains("web"));
        }
    }
}
