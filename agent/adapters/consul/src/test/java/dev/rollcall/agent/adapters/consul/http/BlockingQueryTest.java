package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.agent.adapters.consul.http.request.BlockingQueries;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.transport.http.Http2RequestCount;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlockingQueryTest {
    private static final String ORDERS = "/v1/health/service/orders";
    private static final String SERVICES = "/v1/catalog/services";

    private ConsulFixture agent = new ConsulFixture(List.of(), true);

    @AfterEach
    void close() {
        agent.close();
    }

    /** Sends a query that waits for a change. */
    private Future<Response> block(String path) {
        int before = agent.blockingQueries.waiting();
        long index = agent.get(path).index();
        Future<Response> response =
                agent.send(HttpMethod.GET, path + (path.contains("?") ? "&" : "?") + "index=" + index + "&wait=1m", "");
        Await.until("the query waits", () -> agent.blockingQueries.waiting() == before + 1);
        return response;
    }

    @Test
    void respondsWhenItsServiceChanges() {
        agent.put("orders", "o1", Status.PASSING);
        Future<Response> orders = block(ORDERS);
        Future<Response> payments = block("/v1/health/service/payments");
        agent.put("payments", "p1", Status.PASSING);
        assertEquals(1, Await.value(payments).array().size());
        assertFalse(orders.isComplete());
        agent.put("orders", "o2", Status.PASSING);
        Response response = Await.value(orders);
        assertEquals(2, response.array().size());
        assertTrue(response.index() > 1);
        assertEquals(0, agent.blockingQueries.waiting());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void answersAllFilteredQueriesThatOneChangeWakes(boolean equal) {
        agent.close();
        agent = new ConsulFixture(List.of(), true, false, BlockingQueries.MAX);
        agent.put("orders", "o1", Status.PASSING);
        long index = agent.get(ORDERS).index();
        List<Future<Response>> responses = new ArrayList<>();
        for (int i = 0; i < 3 * Catalog.MAX_QUERIES; i++) {
            String filter = URLEncoder.encode("Service.ID != o" + (equal ? 1 : i), StandardCharsets.UTF_8);
            responses.add(agent.send(HttpMethod.GET, ORDERS + "?wait=1m&index=" + index + "&filter=" + filter, ""));
        }
        Await.until("the queries wait", () -> agent.blockingQueries.waiting() == responses.size());
        CompletableFuture<Boolean> slowQuery = new CompletableFuture<>();
        Future<Boolean> slow = agent.catalog.run(deadline -> slowQuery.join());
        agent.put("orders", "o2", Status.PASSING);
        Await.until("the queries are awake", () -> agent.blockingQueries.waiting() == 0);
        slowQuery.complete(true);
        Await.value(slow);
        for (int i = 0; i < responses.size(); i++) {
            Response response = Await.value(responses.get(i));
            assertEquals(200, response.status(), response.body()::toString);
            assertEquals(equal || i == 1 || i == 2 ? 1 : 2, response.array().size());
        }
    }

    @Test
    void respondsWhenLastInstanceIsGone() {
        agent.put("orders", "o1", Status.PASSING);
        Future<Response> orders = block(ORDERS);
        agent.delete("orders", "o1");
        assertEquals("[]", Await.value(orders).body().toString());
    }

    @Test
    void serviceListIgnoresHealth() {
        agent.put("orders", "o1", Status.PASSING);
        Future<Response> services = block(SERVICES);
        Future<Response> states = block("/v1/health/state/any");
        agent.put("orders", "o1", Status.CRITICAL);
        assertTrue(Await.value(states).body().toString().contains("critical"));
        assertFalse(services.isComplete());
        agent.put("orders", "o1", Status.CRITICAL, "blue");
        assertEquals(
                "{\"consul\":[],\"orders\":[\"blue\"]}",
                Await.value(services).body().toString());
    }

    @Test
    void respondsWithSameIndexAfterWaitTime() {
        agent.put("orders", "o1", Status.PASSING);
        long index = agent.get(ORDERS).index();
        Response response = agent.get(ORDERS + "?index=" + index + "&wait=10ms");
        assertEquals(index, response.index());
        assertEquals(1, response.array().size());
    }

    @Test
    void respondsWithLowerIndexIfStoreWasRestored() {
        agent.put("orders", "o1", Status.PASSING);
        long index = agent.get(ORDERS).index();
        assertEquals(index, agent.get(ORDERS + "?index=1000000&wait=10m").index());
    }

    @Test
    void indexIsNeverZero() {
        assertTrue(agent.get("/v1/health/service/unknown").index() >= 1);
        assertTrue(agent.get(SERVICES).index() >= 1);
    }

    @Test
    void limitsWaitingQueriesAndForgetsDisconnectedClients() throws IOException {
        agent.put("orders", "o1", Status.PASSING);
        long index = agent.get(ORDERS).index();
        String query = "GET " + ORDERS + "?index=" + index + " HTTP/1.1\r\nHost: a\r\n\r\n";
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < ConsulFixture.MAX_WAITING; i++) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), agent.server.actualPort());
                silent.add(socket);
                socket.getOutputStream().write(query.getBytes(StandardCharsets.US_ASCII));
            }
            Await.until("all wait", () -> agent.blockingQueries.waiting() == ConsulFixture.MAX_WAITING);
            Response refused = agent.get(ORDERS + "?index=" + index);
            assertEquals(429, refused.status());
            assertEquals("1", refused.headers().get("Retry-After"));
            assertEquals(200, agent.get(ORDERS).status());
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
        Await.until("no query waits", () -> agent.blockingQueries.waiting() == 0);
    }

    @Test
    void endsWithItsHttp2Request() {
        agent.put("orders", "o1", Status.PASSING);
        long index = agent.get(ORDERS).index();
        Http2RequestCount.check(
                agent.vertx,
                agent.routes::mountLookup,
                ORDERS + "?index=" + index + "&wait=1m",
                () -> agent.blockingQueries.waiting() > 0);
    }

    @Test
    void listsOfAllServicesFollowTheChangeOfOne() {
        String tagged = SERVICES + "?filter=v2%20in%20ServiceTags";
        String critical = "/v1/health/state/critical";
        agent.put("carts", "c1", Status.PASSING, "v2");
        for (Status status : List.of(Status.PASSING, Status.CRITICAL, Status.PASSING, Status.DRAINING)) {
            boolean passing = status == Status.PASSING;
            agent.put("orders", "o1", status, passing ? "v1" : "v2");
            assertEquals(
                    passing ? "{\"carts\":[\"v2\"]}" : "{\"carts\":[\"v2\"],\"orders\":[\"v2\"]}",
                    agent.get(tagged).body().toString());
            assertEquals(
                    passing ? 0 : 1, agent.get(critical).body().toJsonArray().size());
        }
    }

    @Test
    void filteredServiceListFollowsMetadata() {
        agent.put("orders", "o1", Status.PASSING);
        Future<Response> services = block(SERVICES + "?filter=ServiceMeta.env%20==%20prod");
        agent.put(ConsulFixture.instance("orders", "o1", Status.PASSING, List.of(), Map.of("env", "prod")));
        assertEquals("{\"orders\":[]}", Await.value(services).body().toString());
    }

    @Test
    void followsSuspectsWhichChangeWithoutAWrite() throws IOException {
        agent.put("payments", "p1", Status.PASSING);
        try (ServerSocket service = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Map<ServiceInstance, Long> lost = new HashMap<>();
            for (String id : List.of("o1", "o2", "o3")) {
                lost.put(
                        ServiceInstance.builder("orders", id, new AgentIdentity("n2", 1))
                                .address("127.0.0.1", service.getLocalPort())
                                .build(),
                        0L);
            }
            Future<Response> before = block(ORDERS);
            agent.registry.table().suspects().restoreLosses("orders", lost);
            assertEquals(3, Await.value(before).array().size());
            Future<Response> after = block(ORDERS);
            // A query with an unknown index, which is sent later, ends first.
            agent.get(ORDERS + "?index=1000000");
            assertFalse(after.isComplete());
        }
    }

    @Test
    void noIndexOfTheOldHistoryBlocksAfterARestore() {
        agent.put("orders", "o1", Status.PASSING);
        Runnable backup = agent.faulty.backup();
        agent.put("orders", "o2", Status.PASSING);
        agent.put("orders", "o3", Status.PASSING);
        long old = agent.get(ORDERS).index();
        Future<Response> waiting = block(ORDERS);
        agent.faulty.restore(backup);
        assertEquals(1, Await.value(waiting).array().size());
        for (int i = 0; i < 5; i++) {
            agent.put("payments", "p" + i, Status.PASSING);
        }
        Response late = agent.get(ORDERS + "?wait=10m&index=" + old);
        assertEquals(agent.get(ORDERS).index(), late.index());
        assertNotEquals(old, late.index());
    }

    @Test
    void doesNotConfirmAnIndexOfAnotherAgent() {
        agent.put("orders", "o1", Status.PASSING);
        long foreign = agent.get(ORDERS).index() + 1;
        agent.put("payments", "p1", Status.PASSING);
        agent.put("payments", "p2", Status.PASSING);
        assertTrue(agent.get(ORDERS + "?wait=10ms&index=" + foreign).index() > foreign);
    }

    @Test
    void refusesConsistentQueriesAsSoonAsTheQuorumIsLost() {
        assertEquals(200, agent.get(ORDERS + "?consistent").status());
        agent.faulty.withoutQuorum(0);

        assertEquals(500, agent.get(ORDERS + "?consistent").status());
    }

    @Test
    void refusesConsistentQueriesWhileTheTableIsOutdated() {
        agent.faulty.down(true);
        Await.until("the table is outdated", agent.registry.table().status()::isOutdated);
        assertEquals(500, agent.get(ORDERS + "?consistent").status());
        assertEquals("false", agent.get(ORDERS).headers().get("X-Consul-KnownLeader"));
    }
}
