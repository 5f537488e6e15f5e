package dev.rollcall.agent.adapters.http.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.model.Status;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TextSearchTest {
    @Test
    void selectsInstancesWithAllWordsWithoutAnIndex() {
        try (DiscoveryFixture agent = new DiscoveryFixture(false).start()) {
            agent.put("orders", "o1", Status.PASSING, Map.of("team", "Grün"));
            agent.put("orders", "o2", Status.CRITICAL, Map.of("team", "blue"));
            assertEquals(List.of("o1"), ids(agent, "TEAM%3Dgr%C3%9Cn"));
            assertEquals(List.of(), ids(agent, "team%3Dblu"));
            assertEquals(List.of("o2"), ids(agent, "team%3D+blu"));
            assertEquals(List.of("o2"), ids(agent, "+blu++ord+"));
            assertEquals(List.of(), ids(agent, "blue+o1"));
            assertEquals(List.of("payments-1"), ids(agent, "127.0.0.1:9090"));
            assertEquals(3, ids(agent, "").size());
            JsonObject orders = agent.get("/v1/services?search=blue")
                    .json()
                    .getJsonArray("services")
                    .getJsonObject(0);
            assertEquals(1, orders.getInteger("instances"));

            assertEquals(
                    400, agent.get("/v1/services?search=" + "x".repeat(201)).status());
            Map<String, String> stream = Map.of("Accept", "text/event-stream");
            assertEquals(
                    400,
                    agent.send(HttpMethod.GET, "/v1/services?search=x", stream, Buffer.buffer())
                            .status());
        }
    }

    private static List<String> ids(DiscoveryFixture agent, String search) {
        return agent.get("/v1/instances?search=" + search).json().getJsonArray("instances").stream()
                .map(instance -> ((JsonObject) instance).getString("id"))
                .toList();
    }
}
