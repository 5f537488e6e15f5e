package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.ServiceDefinition;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Maintenance modes, and services that the agent's configuration defines. */
class LocalModesTest {
    private static final String REGISTER = "/v1/agent/service/register";

    private final ConsulFixture agent = new ConsulFixture(List.of(ServiceDefinition.named("db")
            .id("db-1")
            .port(5432)
            .withoutPortCheck()
            .build()));

    @AfterEach
    void close() {
        agent.close();
    }

    @Test
    void endOfAgentMaintenanceKeepsThatOfInstance() {
        put(REGISTER, "{\"ID\":\"web1\",\"Name\":\"web\",\"Port\":80}");
        put("/v1/agent/service/maintenance/web1?enable=true", "");
        put("/v1/agent/maintenance?enable=true", "");
        put(REGISTER, "{\"ID\":\"web2\",\"Name\":\"web\",\"Port\":81}");
        assertEquals("maintenance", health("web2"));
        put("/v1/agent/maintenance?enable=false", "");
        assertEquals("maintenance", health("web1"));
        assertEquals("passing", health("web2"));
        assertEquals("passing", health("db-1"));
    }

    @Test
    void refusesIdOfConfiguredService() {
        for (String body : List.of("{\"ID\":\"db-1\",\"Name\":\"db\",\"Port\":1}", "{\"Name\":\"DB-1\"}")) {
            Response response = agent.put(REGISTER, body);
            assertEquals(400, response.status());
            assertTrue(response.body().toString().contains("flags or services file"), response.body()::toString);
        }
        assertEquals(
                1, Await.value(agent.registry.services().instances().list()).size());
    }

    /** A saved service can have the id, if the configuration got it later. */
    @Test
    void deregistersServiceThatHasIdOfConfiguredOne() {
        ServiceDefinition saved = ServiceDefinition.named("db")
                .id(Labels.ofInstance("db-1", "n1"))
                .port(1)
                .withoutPortCheck()
                .attributes(none -> none.withNames("", "db-1"))
                .build();
        Await.value(agent.registry.services().registrar().register(saved, false, ""));
        put("/v1/agent/service/deregister/db-1", "");
        assertEquals(
                1, Await.value(agent.registry.services().instances().list()).size());
    }

    private void put(String path, String body) {
        Response response = agent.put(path, body);
        assertEquals(200, response.status(), response.body()::toString);
    }

    private String health(String id) {
        return agent.get("/v1/agent/health/service/id/" + id + "?format=text")
                .body()
                .toString();
    }
}
