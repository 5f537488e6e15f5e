package dev.rollcall.registry.resolver;

import static dev.rollcall.registry.fixture.Await.failure;
import static dev.rollcall.registry.fixture.Await.until;
import static dev.rollcall.registry.fixture.Await.value;
import static dev.rollcall.registry.resolver.FakeAgent.endpoint;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.endpoint.LoadBalancer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class DeprecatedResolverTest {
    private final Vertx vertx = Vertx.vertx();
    private final FakeAgent agent = FakeAgent.start(vertx);
    private final List<String> outcomes = new CopyOnWriteArrayList<>();
    private final int port = value(vertx.createHttpServer()
                    .requestHandler(request -> request.response().end("ok"))
                    .listen(0, "127.0.0.1"))
            .actualPort();

    private class OldObserver implements RequestObserver {
        @Override
        public void answered(ServiceEndpoint server) {
            outcomes.add("answered " + server.id());
        }

        @Override
        public void failed(ServiceEndpoint server, boolean sent, Throwable cause) {
            outcomes.add("failed " + server.id() + " sent=" + sent);
        }
    }

    @AfterEach
    void close() {
        value(vertx.close());
    }

    @Test
    void callsAnsweredOfOldObserver() {
        assertObserved(new OldObserver(), "answered a");
    }

    @Test
    void callsOnlyRespondedIfOverridden() {
        assertObserved(
                new OldObserver() {
                    @Override
                    public void responded(ServiceEndpoint server) {
                        outcomes.add("responded " + server.id());
                    }
                },
                "responded a");
    }

    @Test
    void skipsServerForOneSecondAfterFailedConnect() throws Exception {
        try (Socket refusing = new Socket()) {
            refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            agent.publish("web", endpoint("a", refusing.getLocalPort()), endpoint("b", port));
            AtomicLong clock = new AtomicLong();
            LoadBalancer first = servers -> () -> 0;
            HttpClient client = vertx.httpClientBuilder()
                    .withAddressResolver(RollcallResolver.create(vertx, RollcallOptions.of(agent.address())))
                    .withLoadBalancer(SkipFailedServers.over(first)
                            .observedBy(new OldObserver())
                            .withClock(clock::get))
                    .build();
            failure(get(client));
            until("the failure is reported", () -> outcomes.size() == 1);
            assertEquals("ok", value(get(client)));
            until("the response is reported", () -> outcomes.size() == 2);
            clock.set(SkipFailedServers.DEFAULT_SKIP_TIME.toNanos());
            failure(get(client));
            until("the second failure is reported", () -> outcomes.size() == 3);
            value(client.close());
            assertEquals(List.of("failed a sent=false", "answered b", "failed a sent=false"), outcomes);
        }
    }

    @Test
    void optionsBehaveAsRecord() {
        List<HostAndPort> agents = List.of(HostAndPort.create("n1", 1), HostAndPort.create("[::1]", 2));
        Duration first = Duration.ofSeconds(3);
        Duration silence = Duration.ofSeconds(40);
        Duration backoff = Duration.ofSeconds(5);
        RollcallOptions options = new RollcallOptions(agents, first, silence, backoff, 6);
        assertEquals(
                List.of(agents, first, silence, backoff, 6),
                List.of(
                        options.agents(),
                        options.firstListTimeout(),
                        options.silenceTimeout(),
                        options.maxBackoff(),
                        options.maxServices()));
        RollcallOptions same = RollcallOptions.of("n1:1", "[::1]:2")
                .withFirstListTimeout(first)
                .withSilenceTimeout(silence)
                .withMaxBackoff(backoff)
                .withMaxServices(6);
        assertEquals(same, options);
        assertEquals(same.hashCode(), options.hashCode());
        assertNotEquals(same.withMaxServices(7), options);
        assertNotEquals(same.withZone("eu"), options);
        assertThrows(IllegalArgumentException.class, () -> new RollcallOptions(List.of(), first, silence, backoff, 6));
        assertThrows(IllegalArgumentException.class, () -> new RollcallOptions(agents, first, silence, backoff, 0));
    }

    private void assertObserved(RequestObserver observer, String expected) {
        agent.publish("web", endpoint("a", port));
        RollcallResolver resolver = RollcallResolver.create(
                vertx, RollcallOptions.of(agent.address()).withObserver(observer));
        HttpClient client = resolver.httpClientBuilder().build();
        assertEquals("ok", value(get(client)));
        until("the response is reported", () -> !outcomes.isEmpty());
        value(client.close());
        assertEquals(List.of(expected), outcomes);
    }

    private Future<String> get(HttpClient client) {
        // On an event loop, so that the body cannot arrive before its handler is set.
        return Future.future(body -> vertx.runOnContext(v -> client.request(
                        new RequestOptions().setServer(ServiceAddress.of("web")).setURI("/"))
                .compose(request -> request.send().compose(HttpClientResponse::body))
                .map(Object::toString)
                .onComplete(body)));
    }
}
