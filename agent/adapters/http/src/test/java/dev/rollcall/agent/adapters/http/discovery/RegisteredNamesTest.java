package dev.rollcall.agent.adapters.http.discovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusWeights;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RegisteredNamesTest {
    private static final String NAME = "Order.API";
    private static final String LABEL = Labels.of(NAME);

    private final DiscoveryFixture agent = new DiscoveryFixture();

    @BeforeEach
    void start() {
        agent.start().put(warning(NAME, 2));
    }

    @AfterEach
    void close() {
        agent.close();
    }

    private static ServiceInstance warning(String name, int units) {
        return ServiceInstance.builder(Labels.of(name), Labels.of("First_1"), new AgentIdentity("x", 1))
                .address("10.0.0.1", 80)
                .status(Status.WARNING)
                .weight(500)
                .tags(List.of("blue"))
                .details(InstanceDetails.NONE.withAttributes(
                        ServiceAttributes.NONE.withNames(name, "First_1").withWeights(new StatusWeights(5, units))))
                .build();
    }

    private JsonArray list(String path, String field) {
        return agent.get(path).json().getJsonArray(field, new JsonArray());
    }

    @Test
    void lookupTakesEverySpellingAndShowsTheRegisteredOne() {
        agent.put(LABEL, "a", Status.PASSING);
        for (String name : List.of(NAME, "ORDER.api", LABEL)) {
            JsonObject found = agent.get("/v1/services/" + name).json();
            assertEquals(LABEL, found.getString("service"));
            assertEquals(NAME, found.getString("name"));
            assertEquals(2, found.getJsonArray("endpoints").size());
        }
        assertEquals(NAME, list("/v1/services", "services").getJsonObject(0).getString("registeredName"));
    }

    @Test
    void lookupTakesNamesThatOnlyConsulClientsCanRegister() {
        agent.put(warning("a/b c", 1));
        assertEquals(1, list("/v1/services/a%2Fb%20c", "endpoints").size());
    }

    @Test
    void filtersAndSearchFindRegisteredNames() {
        for (String filter : List.of(
                "service == \"order.API\"",
                "service == \"" + LABEL + "\"",
                "name == \"Order.API\"",
                "service contains \".API\"",
                "service matches \"^Order[.]\"",
                "id == \"FIRST_1\"",
                "registeredId == \"First_1\"")) {
            assertEquals(
                    1,
                    list("/v1/instances?filter=" + URLEncoder.encode(filter, UTF_8), "instances")
                            .size(),
                    filter);
        }
        assertEquals(
                1, list("/v1/services?search=order.api+first_1", "services").size());
    }

    @Test
    void nameWithDotsResolvesUnlessItsEndIsAnotherService() {
        for (String name : List.of(NAME, "blue." + NAME, "first_1." + NAME, "_order.api._tcp")) {
            assertEquals(1, list("/resolve?type=SRV&name=" + name, "Answer").size(), name);
        }
        agent.put("api", "a", Status.PASSING);
        assertEquals(0, list("/resolve?name=" + NAME, "Answer").size());
        assertEquals(1, list("/resolve?name=" + LABEL, "Answer").size());
    }

    @Test
    void drainTakesAnySpelling() {
        assertEquals(
                200, agent.post("/v1/agent/drain", "{\"service\":\"Payments\"}").status());
    }

    @Test
    void recordShowsTheWeightInEffect() {
        assertEquals(200, list("/v1/instances", "instances").getJsonObject(0).getInteger("effectiveWeight"));
    }

    @Test
    void newWeightOfAWarningIsAnEvent() {
        ServiceView sent = ServiceView.of(LABEL, 1, List.of(warning(NAME, 2)));
        assertNotNull(
                ResponseBodies.update(sent, ServiceView.of(LABEL, 2, List.of(warning(NAME, 3))), false, false, ""));
    }
}
