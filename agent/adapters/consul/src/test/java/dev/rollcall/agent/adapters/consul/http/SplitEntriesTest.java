package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SplitEntriesTest {
    private static final String WEB = "/v1/health/service/web";

    private final ConsulFixture agent = new ConsulFixture();

    @BeforeEach
    void fill() {
        agent.put("web", "b1", Status.PASSING, "blue");
        agent.put("web", "b2", Status.PASSING, "blue");
        agent.put("web", "g", Status.PASSING, "green");
    }

    @AfterEach
    void close() {
        agent.close();
    }

    /** Returns the response of a blocking query that the split has woken. */
    private String split(int green) {
        Future<ConsulFixture.Response> waiting = agent.send(
                HttpMethod.GET, WEB + "?passing&index=" + agent.get(WEB).index(), "");
        Await.until("the query waits", () -> agent.blockingQueries.waiting() == 1);
        agent.write(new KeyValue.Put(ServiceRules.key("web"), "{\"split\":{\"green\":" + green + "}}", 0));
        return weights(Await.value(waiting));
    }

    /** Marks the entries that have a critical check. */
    private static String weights(ConsulFixture.Response response) {
        return response.array().stream()
                .map(JsonObject.class::cast)
                .map(entry -> {
                    JsonObject service = entry.getJsonObject("Service");
                    return service.getString("ID") + "="
                            + service.getJsonObject("Weights").getInteger("Passing")
                            + (entry.getJsonArray("Checks").encode().contains("critical") ? "!" : "");
                })
                .collect(Collectors.joining(" "));
    }

    @Test
    void weightsGiveTheListedInstancesTheirShares() {
        assertEquals("b1=198 b2=198 g=4", split(1));
        assertEquals("b1=252 b2=252 g=56", split(10));
        assertEquals(
                JsonObject.of("Passing", 56, "Warning", 56),
                agent.get("/v1/catalog/service/web").array().getJsonObject(2).getJsonObject("ServiceWeights"));
        agent.put("web", "b2", Status.WARNING, "blue");
        assertEquals("b1=252 g=28", weights(agent.get(WEB + "?passing")));
    }

    @Test
    void weightsExceedTheLimitOfHaproxyOnlyIfTheSharesNeedThat() {
        agent.put("web", "b2", Status.CRITICAL, "blue");
        assertEquals("b1=247 g=13", split(5));
        agent.put("web", "g2", Status.PASSING, "green");
        agent.put("web", "g3", Status.PASSING, "green");
        assertEquals("b1=5940 g=20 g2=20 g3=20", split(1));
    }

    @Test
    void weightsShowAWarmUpAndASplitKeepsItsShares() {
        ServiceInstance cold = Records.instance("web", "n", "10.0.0.9", Status.PASSING);
        agent.put(Records.warmingUp(cold, 1));
        assertEquals("n=25 b1=250 b2=250 g=250", weights(agent.get(WEB + "?passing")));
        assertEquals("n=12 b1=120 b2=120 g=252", split(50));
    }

    @Test
    void partWithoutAShareIsCriticalUnlessItIsAskedFor() {
        assertEquals("g=1", split(100));
        assertEquals("b1=0! b2=0! g=1", weights(agent.get(WEB)));
        assertEquals("b1=1 b2=1", weights(agent.get(WEB + "?passing&tag=blue")));
        assertEquals("b1=1 b2=1", weights(agent.get(WEB + "?passing&filter=blue+in+Service.Tags")));
        assertEquals(
                2, agent.get("/v1/health/state/critical").body().toJsonArray().size());
        agent.put("web", "g", Status.CRITICAL, "green");
        assertEquals("b1=1 b2=1", weights(agent.get(WEB + "?passing")));
    }
}
