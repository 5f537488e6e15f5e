package dev.rollcall.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.spring.Fixture.Library;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.event.InstancePreRegisteredEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;

/** Tests what other parts of Spring Cloud expect of a registry, with a real agent. */
class SpringCloudIT {
    private static final String NO_SERVER = "spring.main.web-application-type=none";
    private static Fixture fixture;

    @BeforeAll
    static void startAgent(@TempDir Path directory) {
        fixture = new Fixture(directory);
        fixture.startAgent();
    }

    @AfterEach
    void stopApplications() {
        fixture.stopApplications();
    }

    @AfterAll
    static void stopAgent() {
        fixture.stop();
    }

    static class Listener {
        volatile boolean registered;

        @EventListener
        void before(InstancePreRegisteredEvent event) {
            event.getRegistration().getMetadata().put("build", "7");
        }

        @EventListener(InstanceRegisteredEvent.class)
        void after() {
            registered = true;
        }
    }

    @Test
    void hasTheEventsMetadataAndEndpointsOfARegistry() throws Exception {
        var context = fixture.run(
                Listener.class,
                Set.of(Library.ACTUATOR),
                "spring.application.name=full",
                "management.server.port=0",
                "management.endpoints.web.base-path=/manage",
                "management.endpoints.web.exposure.include=*",
                "management.endpoint.restart.access=unrestricted",
                "management.endpoint.health.show-details=always");
        assertTrue(context.getBean(Listener.class).registered);
        DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
        Await.until("it is listed", () -> !discovery.getInstances("full").isEmpty());
        ServiceInstance instance = discovery.getInstances("full").get(0);
        String port = context.getEnvironment().getRequiredProperty("local.management.port");
        assertEquals(
                Map.of("build", "7", "management.port", port, "management.context-path", "/manage", "weight", "100"),
                instance.getMetadata());
        assertEquals("http", instance.getScheme());
        assertEquals(instance.getUri(), context.getBean(Registration.class).getUri());

        RestClient actuator = RestClient.create("http://127.0.0.1:" + port + "/manage");
        String health = Fixture.get(Integer.parseInt(port), "/manage/health").body();
        assertTrue(health.contains("\"rollcall\":{\"status\":\"UP\"") && !health.contains("not initialized"), health);
        for (String step : List.of(
                "pause - draining",
                "resume - passing",
                "serviceregistry OUT_OF_SERVICE draining",
                "serviceregistry UP passing")) {
            String[] words = step.split(" ", -1);
            actuator.post()
                    .uri("/" + words[0])
                    .contentType(MediaType.APPLICATION_JSON)
                    .body(Map.of("status", words[1]))
                    .retrieve()
                    .toBodilessEntity();
            fixture.awaitListed("full?all=true", "'port':" + instance.getPort() + ",'status':'" + words[2]);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "default",
                "request-based-sticky-session",
                "same-instance-preference",
                "zone-preference",
                "weighted",
                "subset",
                "health-check"
            })
    void eachSupplierFollowsAReplacementAndKeepsTheScheme(String name) throws Exception {
        fixture.backend(name, "old", "'weight':1");
        var context = fixture.run(
                PlainClient.class,
                Set.of(),
                NO_SERVER,
                "spring.cloud.loadbalancer.configurations=" + name,
                "spring.cloud.loadbalancer.cache.ttl=1h");
        LoadBalancerClient balancer = context.getBean(LoadBalancerClient.class);
        assertEquals(
                "wss",
                balancer.reconstructURI(balancer.choose(name), URI.create("wss://x/"))
                        .getScheme());

        fixture.backend(name, "new", "'weight':1");
        fixture.change("POST", name + "/instances/old/override", "{'drain':true}");
        Await.until(
                "the drain has arrived",
                () -> context.getBean(DiscoveryClient.class).getInstances(name).stream()
                        .allMatch(one -> "new".equals(one.getInstanceId())));
        for (int call = 0; call < 5; call++) {
            assertEquals("new", balancer.choose(name).getInstanceId());
        }
    }

    static class PlainClient {
        @Bean
        RestTemplate forHealthChecks() {
            return new RestTemplate();
        }
    }

    @Test
    void noNameHarmsAnotherRoute() throws Exception {
        for (String name : List.of("Billing Job", "{a", "a(", "*", "x?tga=1", "a@plain")) {
            fixture.registerByConsul(name, fixture.serve(200, "odd"));
        }
        fixture.backend("plain", "plain", "'weight':1");
        int port = Fixture.port(fixture.run(
                Fixture.Application.class,
                Set.of(Library.WEBFLUX_GATEWAY),
                "rollcall.registration.enabled=false",
                "rollcall.first-list-timeout=10s",
                "spring.main.web-application-type=reactive",
                "spring.cloud.gateway.server.webflux.discovery.locator.enabled=true"));
        Await.until(
                "the route exists", () -> Fixture.get(port, "/plain/").body().equals("plain"));
        assertEquals(
                "odd", Fixture.get(port, "/" + Labels.of("Billing Job") + "/").body());
        assertEquals(404, Fixture.get(port, "/none/").statusCode());
    }

    @ParameterizedTest
    @ValueSource(strings = {"spring.config.import=configserver:", "spring.cloud.bootstrap.enabled=true"})
    void findsTheConfigServer(String way) throws Exception {
        int port = fixture.serve(exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().add("Content-Type", "application/json");
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody()
                        .write(
                                "{'name':'a','profiles':[],'propertySources':[{'name':'a','source':{'message':'hello'}}]}"
                                        .replace('\'', '"')
                                        .getBytes(StandardCharsets.UTF_8));
            }
        });
        fixture.registerByConsul("configserver", port);
        assertEquals(
                "hello",
                fixture.run(NO_SERVER, way, "spring.cloud.config.discovery.enabled=true")
                        .getEnvironment()
                        .getProperty("message"));
    }
}
