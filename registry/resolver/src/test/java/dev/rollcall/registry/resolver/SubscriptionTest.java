package dev.rollcall.registry.resolver;

import static dev.rollcall.registry.resolver.FakeAgent.endpoint;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.NoEndpointsException;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.RollcallBuilder;
import dev.rollcall.client.Subscription;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests subscriptions and the validation of options. {@code JavaLibraryIT} tests registrations, with real agents. */
class SubscriptionTest {
    private final Vertx vertx = Vertx.vertx();
    private final FakeAgent agent = FakeAgent.start(vertx);
    private final Rollcall client =
            Rollcall.builder().agents(agent.address()).maxTargets(2).build();

    /** Records each list as its ids. */
    private static final class Lists implements Consumer<List<Endpoint>> {
        final List<String> received = new CopyOnWriteArrayList<>();

        @Override
        public void accept(List<Endpoint> endpoints) {
            received.add(endpoints.stream().map(Endpoint::id).collect(Collectors.joining()));
        }

        void await(String ids) {
            Await.until(
                    "the list '" + ids + "'",
                    () -> received.get(received.size() - 1).equals(ids));
        }
    }

    @AfterEach
    void close() {
        client.close();
        Await.value(vertx.close());
    }

    @Test
    void deliversEachChangeIncludingEmptyLists() {
        Lists lists = new Lists();
        publish();
        Subscription subscription = client.subscribe("orders", lists);
        assertEquals(List.of(), subscription.endpoints());
        lists.await("");
        publish("b", "a");
        lists.await("ab");
        publish("a", "b");
        publish();
        lists.await("");
        assertEquals(List.of("", "ab", ""), lists.received);
    }

    @Test
    void laterSubscriberGetsTheCurrentListFromTheSameStream() {
        publish("a");
        assertEquals(1, client.subscribe("orders", new Lists()).endpoints().size());
        Lists later = new Lists();
        client.subscribe("orders", later);
        later.await("a");
        assertEquals(1, agent.opened.get());
    }

    @Test
    void blockedCallbackDelaysNoOtherAndThenGetsTheLatestList() {
        CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
        Lists slow = new Lists();
        Lists fast = new Lists();
        publish("a");
        Subscription blocked = client.subscribe("orders", slow.andThen(list -> unblocked.join()));
        client.subscribe("orders", fast);
        slow.await("a");
        for (String id : List.of("b", "c", "d")) {
            publish(id);
            fast.await(id);
        }
        Await.until("the last list", () -> blocked.endpoints().get(0).id().equals("d"));
        unblocked.complete(true);
        slow.await("d");
        assertEquals(List.of("a", "d"), slow.received);
    }

    @Test
    void callbackThatThrowsGetsTheNextList() {
        Lists lists = new Lists();
        publish("a");
        client.subscribe("orders", lists.andThen(list -> {
            throw new AssertionError("expected by the test");
        }));
        lists.await("a");
        publish("b");
        lists.await("b");
        assertEquals(1, agent.opened.get());
    }

    @Test
    void callbackRunsOnNoEventLoopAndMayCloseTheClient() {
        CompletableFuture<Boolean> onVertx = new CompletableFuture<>();
        publish("a");
        // The subscriber itself runs on the event loop of another Vert.x.
        vertx.runOnContext(v -> client.subscribe("orders", list -> {
            client.close();
            onVertx.complete(Context.isOnVertxThread());
        }));
        Await.until("the callback has ended", onVertx::isDone);
        assertFalse(onVertx.join());
        assertRefused(IllegalStateException.class, "closed", () -> client.subscribe("orders", new Lists()));
    }

    @Test
    void keepsSubscribedServicesWithoutEndpointsUntilTheLastClose() {
        Lists first = new Lists();
        Lists second = new Lists();
        publish();
        Subscription closedFirst = client.subscribe("orders", first);
        Subscription closedLast = client.subscribe("orders", second);
        client.subscribe("other", new Lists());
        first.await("");
        closedFirst.close();
        assertRefused(IllegalStateException.class, "already following 2", () -> client.subscribe("third", first));

        publish("a");
        second.await("a");
        assertEquals(List.of(""), first.received);
        assertRefused(NoEndpointsException.class, "closed", closedFirst::endpoints);

        closedLast.close();
        Await.until("the stream is closed", () -> agent.streams("orders") == 0);
        agent.publish("third", endpoint("t", 1));
        assertEquals(1, client.subscribe("third", first).endpoints().size());
    }

    @Test
    void waitForTheFirstListEnds() {
        RollcallBuilder options = Rollcall.builder().agents(agent.address()).firstListTimeout(Duration.ofMillis(100));
        try (Rollcall impatient = options.build()) {
            Subscription subscription = impatient.subscribe("silent", new Lists());
            assertRefused(NoEndpointsException.class, "no agent sent the endpoints", subscription::endpoints);
        }
    }

    @Test
    void refusesInvalidArguments() {
        Class<IllegalArgumentException> invalid = IllegalArgumentException.class;
        Instance web = Instance.of("web", 80);
        assertRefused(invalid, "is empty", () -> client.subscribe("", new Lists()));
        assertRefused(invalid, "is not valid", () -> Instance.of("My App", 80));
        assertRefused(invalid, "port must be", () -> Instance.of("web", 0));
        assertRefused(invalid, "without a port", () -> web.withAddress("host:80"));
        assertRefused(invalid, "weight must be", () -> web.withWeight(0));
        assertRefused(invalid, "tag must not be empty", () -> web.withTags("a", ""));
        assertRefused(invalid, "ttl must be", () -> web.withTtl(Duration.ofSeconds(1)));
        assertRefused(invalid, "drainDelay must be", () -> web.withDrainDelay(Duration.ofSeconds(-1)));
    }

    @Test
    void cutsLongTextsBetweenCharacters() {
        String text = "x".repeat(4_095);
        assertEquals(text, Health.warning(text + Character.toString(0x1F600)).text());
    }

    private void publish(String... ids) {
        agent.publish("orders", Arrays.stream(ids).map(id -> endpoint(id, 1)).toArray(JsonObject[]::new));
    }

    private static void assertRefused(Class<? extends RuntimeException> type, String text, Executable call) {
        String message = String.valueOf(assertThrows(type, call).getMessage());
        assertTrue(message.contains(text), message);
    }
}
