package dev.rollcall.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.FreePorts;
import dev.rollcall.spring.Fixture.Library;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.reactive.function.client.WebClientException;

/** Spring's clients and gateways call instances that fail while they are still registered. */
class ResilienceIT {
    private static final String FAILED = "failed";
    private static final String NEAR = "'zone':'a'";
    private static final String FAR = "'zone':'b'";
    private static final AtomicInteger SERVICES = new AtomicInteger();

    private static Fixture fixture;
    private static Fixture west;

    private final List<String> received = new CopyOnWriteArrayList<>();

    private interface Caller {
        /** Returns the body of the response, or {@link #FAILED}. */
        String call(HttpMethod method, String service, String body) throws Exception;
    }

    @BeforeAll
    static void startAgents(@TempDir Path here, @TempDir Path there) throws Exception {
        fixture = new Fixture(here);
        fixture.startAgent();
        west = new Fixture(there);
        west.startAgent();
        fixture.link("west", west);
    }

    @AfterEach
    void stopApplications() {
        fixture.stopApplications();
    }

    @AfterAll
    static void stopAgents() {
        fixture.stop();
        west.stop();
    }

    @ParameterizedTest
    @ValueSource(strings = {"webflux", "webmvc", "RestTemplate", "RestClient", "WebClient"})
    void retriesWhatIsSafe(String kind) throws Exception {
        String refusing = service(FreePorts.next());
        String breaking = service(recording(HttpExchange::close));
        String failing = service(fixture.serve(500, "error"));
        int dead = FreePorts.next();
        String redirecting = service(recording(exchange -> {
            exchange.getResponseHeaders().add("Location", "http://127.0.0.1:" + dead);
            exchange.sendResponseHeaders(303, -1);
            exchange.close();
        }));
        String lost = serviceWithStandby();
        String closing = "closing" + SERVICES.incrementAndGet();
        String crashing = "crashing" + SERVICES.incrementAndGet();
        for (int i = 0; i < 4; i++) {
            register(fixture, closing, recording(HttpExchange::close), NEAR);
            register(fixture, crashing, crashingAtFirstRequest(), NEAR);
        }
        Caller caller = start(kind, List.of(refusing, breaking, failing, redirecting, lost, closing, crashing));

        for (String service : List.of(closing, crashing)) {
            received.clear();
            assertEquals(FAILED, caller.call(HttpMethod.GET, service, ""));
            assertTrue(received.size() <= 2, received.size() + " executions at " + service);
        }

        assertEquals("far:order", caller.call(HttpMethod.POST, refusing, "order"));
        assertEquals("west:order", caller.call(HttpMethod.POST, lost, "order"));
        received.clear();
        String repeated = caller.call(HttpMethod.GET, breaking, "");
        assertEquals(2, received.size(), "the starter or the HTTP client repeats the request");
        if (kind.equals("webflux") || kind.equals("WebClient")) {
            assertEquals("far:", repeated);
        }

        received.clear();
        assertEquals(FAILED, caller.call(HttpMethod.POST, breaking, "first"));
        assertEquals(FAILED, caller.call(HttpMethod.POST, breaking, ""));
        caller.call(HttpMethod.POST, redirecting, "second");
        assertEquals(List.of("first", "", "second"), received);
        assertNotEquals("far:", caller.call(HttpMethod.PUT, breaking, "content"), "a retry has lost the body");

        assertEquals(FAILED, caller.call(HttpMethod.GET, failing, ""));
        Await.until(
                "the instance is ejected",
                () -> caller.call(HttpMethod.GET, failing, "").equals("far:"));
    }

    @Test
    void aClientWithoutAConnectTimeoutAvoidsAVanishedHost() throws Exception {
        CompletableFuture<String> waiting;
        // Linux drops the packets of further connections once two wait in a backlog of one.
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket first = new Socket();
                Socket second = new Socket()) {
            first.connect(silent.getLocalSocketAddress());
            second.connect(silent.getLocalSocketAddress());
            String name = service(silent.getLocalPort());
            var context = fixture.run(
                    LoadBalancerIT.Clients.class, Set.of(), "rollcall.zone=a", "spring.main.web-application-type=none");
            RestTemplate client = context.getBean(RestTemplate.class);
            waiting = CompletableFuture.supplyAsync(
                    () -> String.valueOf(client.postForObject("http://" + name + "/", "order", String.class)));
            LoadBalancerClient balancer = context.getBean(LoadBalancerClient.class);
            Await.until("the host is avoided", () -> balancer.choose(name).getPort() != silent.getLocalPort());
        }
        assertEquals("far:order", waiting.get());
    }

    @Test
    void theGatewayOutlastsAFullAcceptQueue() throws Exception {
        try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket first = new Socket();
                Socket second = new Socket()) {
            first.connect(busy.getLocalSocketAddress());
            second.connect(busy.getLocalSocketAddress());
            register(fixture, "busy", busy.getLocalPort(), NEAR);
            Caller caller = start("webflux", List.of("busy"));
            FutureTask<String> call = new FutureTask<>(() -> caller.call(HttpMethod.POST, "busy", ""));
            new Thread(call).start();
            assertThrows(TimeoutException.class, () -> call.get(5, TimeUnit.SECONDS));
            while (true) {
                try (Socket accepted = busy.accept()) {
                    boolean filler =
                            accepted.getPort() == first.getLocalPort() || accepted.getPort() == second.getLocalPort();
                    if (!filler && accepted.getInputStream().read(new byte[4_096]) > 0) {
                        String response = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nlate";
                        accepted.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
                        assertEquals("late", call.get());
                        return;
                    }
                }
            }
        }
    }

    @Test
    void theApplicationsOwnRetryFilterDecides() throws Exception {
        String breaking = service(recording(HttpExchange::close));
        Caller caller =
                start("webflux", List.of(breaking), "spring.cloud.gateway.server.webflux.default-filters[0]=Retry=1");
        assertEquals(FAILED, caller.call(HttpMethod.GET, breaking, ""));
        assertEquals(2, received.size());
    }

    @Test
    void oneOptionTurnsItOff() throws Exception {
        List<String> services = List.of(service(FreePorts.next()), serviceWithStandby());
        Caller caller = start("webflux", services, "rollcall.resilience=false");
        for (int i = 0; i < 12; i++) {
            assertEquals(FAILED, caller.call(HttpMethod.GET, services.get(i % 2), ""));
        }
    }

    @Test
    void theDiscoveryClientShowsNoStandby() throws Exception {
        String lost = serviceWithStandby();
        var context = fixture.run("spring.main.web-application-type=none");
        assertEquals(
                4, context.getBean(DiscoveryClient.class).getInstances(lost).size());
    }

    /** Registers the port in the caller's zone, so that it gets each first attempt, and a working instance elsewhere. */
    private String service(int port) throws Exception {
        String name = "s" + SERVICES.incrementAndGet();
        register(fixture, name, port, NEAR);
        register(fixture, name, echo("far"), FAR);
        return name;
    }

    private String serviceWithStandby() throws Exception {
        String name = "s" + SERVICES.incrementAndGet();
        for (int i = 0; i < 4; i++) {
            register(fixture, name, FreePorts.next(), NEAR);
        }
        register(west, name, echo("west"), FAR);
        fixture.change("PUT", name + "/failover", "{'to':['west']}");
        fixture.awaitListed(name + "?standby=true", "'standby'");
        return name;
    }

    private static void register(Fixture site, String service, int port, String zone) throws Exception {
        String json = "{'checks':[],'port':" + port + "," + zone + "}";
        site.change("PUT", service + "/instances/" + service + "-" + port, json);
        site.awaitListed(service, "'port':" + port);
    }

    private int echo(String name) throws IOException {
        return recording(exchange -> {
            try (exchange) {
                byte[] text = (name + ":" + received.get(received.size() - 1)).getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(200, text.length);
                exchange.getResponseBody().write(text);
            }
        });
    }

    private int crashingAtFirstRequest() throws IOException {
        ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Thread thread = new Thread(() -> {
            while (!server.isClosed()) {
                try (Socket socket = server.accept()) {
                    // A test connection sends nothing.
                    if (socket.getInputStream().read(new byte[4_096]) > 0) {
                        received.add("crash");
                        server.close();
                    }
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
        return server.getLocalPort();
    }

    private int recording(HttpHandler handler) throws IOException {
        return fixture.serve(exchange -> {
            received.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            handler.handle(exchange);
        });
    }

    private static Caller start(String kind, List<String> services, String... more) {
        List<String> properties = new ArrayList<>(List.of(more));
        properties.addAll(List.of("rollcall.zone=a", "rollcall.registration.enabled=false", "logging.level.root=off"));
        return kind.startsWith("web") ? gateway(kind, services, properties) : client(kind, properties);
    }

    private static Caller gateway(String kind, List<String> services, List<String> properties) {
        for (String service : services) {
            String route = "spring.cloud.gateway.server." + kind + ".routes[" + services.indexOf(service) + "].";
            properties.add(route + "id=" + service);
            properties.add(route + "uri=lb://" + service);
            properties.add(route + "predicates[0]=Path=/" + service);
        }
        boolean reactive = kind.equals("webflux");
        properties.add("spring.main.web-application-type=" + (reactive ? "reactive" : "servlet"));
        Set<Library> gateway = Set.of(reactive ? Library.WEBFLUX_GATEWAY : Library.MVC_GATEWAY);
        int port = Fixture.port(fixture.run(Fixture.Application.class, gateway, properties.toArray(String[]::new)));
        return (method, service, body) -> {
            var response = Fixture.send(method.name(), port, "/" + service, body);
            return response.statusCode() == 200 ? response.body() : FAILED;
        };
    }

    private static Caller client(String kind, List<String> properties) {
        properties.add("spring.main.web-application-type=none");
        var context = fixture.run(LoadBalancerIT.Clients.class, Set.of(), properties.toArray(String[]::new));
        WebClient reactive = context.getBean(WebClient.Builder.class).build();
        HttpClient following = HttpClient.newBuilder()
                .followRedirects(HttpClient.Redirect.NORMAL)
                .build();
        RestClient blocking = kind.equals("RestTemplate")
                ? RestClient.create(context.getBean(RestTemplate.class))
                : context.getBean(RestClient.Builder.class)
                        .requestFactory(new JdkClientHttpRequestFactory(following))
                        .build();
        return (method, service, body) -> {
            String url = "http://" + service + "/";
            try {
                if (!kind.equals("WebClient")) {
                    return String.valueOf(blocking.method(method)
                            .uri(url)
                            .body(body)
                            .retrieve()
                            .body(String.class));
                }
                WebClient.RequestBodySpec request = reactive.method(method).uri(url);
                var response = body.isEmpty()
                        ? request.retrieve()
                        : request.bodyValue(body).retrieve();
                return String.valueOf(response.bodyToMono(String.class).block());
            } catch (RestClientException | WebClientException e) {
                return FAILED;
            }
        };
    }
}
