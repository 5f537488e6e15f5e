package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.ecwid.consul.v1.ConsulClient;
import com.ecwid.consul.v1.QueryParams;
import com.ecwid.consul.v1.Response;
import com.ecwid.consul.v1.agent.model.NewService;
import com.ecwid.consul.v1.catalog.CatalogServicesRequest;
import com.ecwid.consul.v1.health.HealthServicesRequest;
import com.ecwid.consul.v1.health.model.HealthService;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.Status;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Contract with the client that Spring Cloud Consul used up to version 4. */
class ConsulClientTest {
    private final ConsulFixture agent = new ConsulFixture();
    private final ConsulClient client = new ConsulClient("127.0.0.1", agent.server.actualPort());

    @AfterEach
    void close() {
        agent.close();
    }

    private Response<List<HealthService>> passing(QueryParams parameters) {
        return client.getHealthServices(
                "web",
                HealthServicesRequest.newBuilder()
                        .setPassing(true)
                        .setQueryParams(parameters)
                        .build());
    }

    @Test
    void registersAndFindsServices() {
        NewService.Check check = new NewService.Check();
        check.setTtl("30s");
        NewService service = new NewService();
        service.setId("web-8080");
        service.setName("web");
        service.setPort(8080);
        service.setTags(List.of("secure=false"));
        service.setMeta(Map.of("zone", "a"));
        service.setCheck(check);
        client.agentServiceRegister(service);
        client.agentCheckPass("service:web-8080");
        Await.until(
                "the service is passing",
                () -> passing(QueryParams.DEFAULT).getValue().size() == 1);

        HealthService found = passing(QueryParams.DEFAULT).getValue().get(0);
        assertEquals("web-8080", found.getService().getId());
        assertEquals("10.0.0.9", found.getService().getAddress());
        assertEquals(8080, found.getService().getPort());
        assertEquals(Map.of("zone", "a"), found.getService().getMeta());
        assertEquals("n1", found.getNode().getNode());
        assertEquals(
                List.of("secure=false"),
                client.getCatalogServices(CatalogServicesRequest.newBuilder().build())
                        .getValue()
                        .get("web"));
        assertEquals(
                "web",
                Objects.requireNonNull(client.getAgentServices().getValue().get("web-8080"))
                        .getService());
        assertEquals("10.0.0.1:2380", client.getStatusLeader().getValue());
        assertEquals("dc1", client.getAgentSelf().getValue().getConfig().getDatacenter());

        client.agentServiceSetMaintenance("web-8080", true, "test");
        Await.until(
                "the service is in maintenance",
                () -> passing(QueryParams.DEFAULT).getValue().isEmpty());
        client.agentServiceDeregister("web-8080");
        assertTrue(client.getAgentServices().getValue().isEmpty());
    }

    @Test
    void waitsForChanges() {
        agent.put("web", "w1", Status.PASSING);
        Response<List<HealthService>> first = passing(QueryParams.DEFAULT);
        CompletableFuture<Response<List<HealthService>>> next =
                CompletableFuture.supplyAsync(() -> passing(new QueryParams(60, first.getConsulIndex())));
        Await.until("the query waits", () -> agent.blockingQueries.waiting() == 1);
        agent.put("web", "w2", Status.PASSING);
        assertEquals(2, next.join().getValue().size());
        assertTrue(next.join().getConsulIndex() > first.getConsulIndex());
    }
}
