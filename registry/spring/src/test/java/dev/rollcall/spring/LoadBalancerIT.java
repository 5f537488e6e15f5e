package dev.rollcall.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.spring.Fixture.Library;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClient;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClients;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.RoundRobinLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.ServiceInstanceListSuppliers;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;

/** Spring's clients and gateways call plain HTTP servers that are registered with a real agent. */
class LoadBalancerIT {
    private static final String NO_SERVER = "spring.main.web-application-type=none";
    private static final String LONG_WAIT = "rollcall.first-list-timeout=1m";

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

    static class Clients {
        @Bean
        @LoadBalanced
        RestTemplate restTemplate() {
            return new RestTemplate();
        }

        @Bean
        @LoadBalanced
        RestClient.Builder restClient() {
            return RestClient.builder();
        }

        @Bean
        @LoadBalanced
        WebClient.Builder webClient() {
            return WebClient.builder();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clientsFollowWeightsZonesAndTags(boolean retries) throws Exception {
        fixture.backend("web", "big", "'weight':300,'zone':'a'");
        fixture.backend("web", "small", "'weight':100,'zone':'a'");
        fixture.backend("web", "far", "'zone':'b','tags':['canary']");
        var context = fixture.run(
                Clients.class,
                Set.of(Library.SPRING_RETRY),
                NO_SERVER,
                LONG_WAIT,
                "rollcall.zone=a",
                "spring.cloud.loadbalancer.retry.enabled=" + retries);
        assertAllClients(Map.of("big", 15, "small", 5), context, "web");
        assertAllClients(Map.of("far", 20), context, "canary.web");
    }

    @Test
    void aRetryAvoidsTheFailedInstance() throws Exception {
        fixture.backend("flaky", "good", "'weight':1");
        fixture.change("PUT", "flaky/instances/bad", "{'weight':100,'port':" + fixture.serve(500, "bad") + "}");
        fixture.awaitListed("flaky", "'bad'");
        var context = fixture.run(
                Clients.class,
                Set.of(Library.SPRING_RETRY),
                NO_SERVER,
                LONG_WAIT,
                "spring.cloud.loadbalancer.retry.enabled=true",
                "spring.cloud.loadbalancer.retry.retryable-status-codes=500");
        assertAllClients(Map.of("good", 20), context, "flaky");
    }

    @Test
    void anotherRegistryServesANameUntilRollcallHasIt() throws Exception {
        var context = fixture.run(
                Clients.class,
                Set.of(),
                NO_SERVER,
                "spring.main.lazy-initialization=true",
                "spring.cloud.discovery.client.simple.instances.moved[0].uri=http://127.0.0.1:"
                        + fixture.serve(200, "one"),
                "spring.cloud.discovery.client.simple.instances.moved[1].uri=http://127.0.0.1:"
                        + fixture.serve(200, "two"));
        Callable<String> call = () -> context.getBean(RestTemplate.class).getForObject("http://moved/", String.class);
        assertEquals(Map.of("one", 10, "two", 10), count(call));
        fixture.backend("moved", "new", "'weight':1");
        Await.until("Rollcall's instance gets all calls", () -> count(call).equals(Map.of("new", 20)));
    }

    @LoadBalancerClients(
            defaultConfiguration = OwnBalancer.class,
            value = @LoadBalancerClient(name = "fixed", configuration = OwnSupplier.class))
    static class OwnConfiguration extends Clients {}

    static class OwnBalancer {
        @Bean
        ReactorLoadBalancer<ServiceInstance> roundRobin(ObjectProvider<ServiceInstanceListSupplier> suppliers) {
            return new RoundRobinLoadBalancer(suppliers, "own");
        }
    }

    static class OwnSupplier {
        /** Has the name of Spring's default, as in Spring's manual. */
        @Bean
        ServiceInstanceListSupplier discoveryClientServiceInstanceListSupplier() throws IOException {
            return ServiceInstanceListSuppliers.from(
                    "fixed", new DefaultServiceInstance("own", "fixed", "127.0.0.1", fixture.serve(200, "own"), false));
        }
    }

    @Test
    void theApplicationsOwnBeansWin() throws Exception {
        fixture.backend("even", "big", "'weight':300");
        fixture.backend("even", "small", "'weight':100");
        fixture.backend("fixed", "registered", "'weight':100");
        var context = fixture.run(OwnConfiguration.class, Set.of(), NO_SERVER, LONG_WAIT);
        assertAllClients(Map.of("big", 10, "small", 10), context, "even");
        assertAllClients(Map.of("own", 20), context, "fixed");
    }

    @ParameterizedTest
    @CsvSource({"webflux, reactive, WEBFLUX_GATEWAY", "webmvc, servlet, MVC_GATEWAY"})
    void aGatewayFollowsASplit(String name, String type, Library gateway) throws Exception {
        String route = "spring.cloud.gateway.server." + name + ".routes[0].";
        int port = Fixture.port(fixture.run(
                Fixture.Application.class,
                Set.of(gateway),
                "spring.application.name=gateway",
                "spring.main.web-application-type=" + type,
                route + "id=all",
                route + "uri=lb://" + name,
                route + "predicates[0]=Path=/orders"));
        assertEquals(5, Fixture.get(port, "/orders").statusCode() / 100);
        Callable<String> call = () -> Fixture.get(port, "/orders").body();

        fixture.backend(name, "old", "'tags':[]");
        fixture.backend(name, "new", "'tags':['canary']");
        Await.until("both get the same share", () -> count(call).equals(Map.of("old", 10, "new", 10)));
        fixture.change("PUT", name + "/split", "{'split':{'canary':10}}");
        Await.until("the canary gets a tenth", () -> count(call).equals(Map.of("old", 18, "new", 2)));
    }

    @Test
    void theLocatorHasARouteWhileAServiceIsReady() throws Exception {
        var context = fixture.run(
                Fixture.Application.class,
                Set.of(Library.WEBFLUX_GATEWAY),
                "rollcall.registration.enabled=false",
                "spring.main.web-application-type=reactive",
                "spring.cloud.gateway.server.webflux.discovery.locator.enabled=true");
        int port = Fixture.port(context);
        fixture.change(
                "PUT",
                "located/instances/one",
                "{'checks':[{'id':'ready','ttl':'1h'}],'port':" + fixture.serve(200, "one") + "}");
        Await.until(
                "the gateway knows the name",
                () -> context.getBean(DiscoveryClient.class).getServices().contains("located"));
        assertEquals(404, Fixture.get(port, "/located/").statusCode());

        fixture.change("PUT", "located/instances/one/checks/ready", "");
        Await.until(
                "the route exists", () -> Fixture.get(port, "/located/").body().equals("one"));
        fixture.change("DELETE", "located/instances/one", "");
        Await.until("the route is gone", () -> Fixture.get(port, "/located/").statusCode() == 404);
    }

    @Test
    void aGatewayReachesAnotherSite(@TempDir Path directory) throws Exception {
        Fixture west = new Fixture(directory);
        try {
            west.startAgent();
            west.run(
                    NO_SERVER,
                    "spring.application.name=remote",
                    "rollcall.registration.port=1",
                    "rollcall.registration.wan-address=127.0.0.1:" + west.serve(200, "west"));
            fixture.link("west", west);
            fixture.awaitListed("remote@west", "'site':'west'");
            var context = fixture.run(
                    Clients.class,
                    Set.of(Library.WEBFLUX_GATEWAY),
                    "rollcall.registration.enabled=false",
                    "spring.main.web-application-type=reactive",
                    "spring.cloud.gateway.server.webflux.discovery.locator.enabled=true");
            assertAllClients(Map.of("west", 20), context, "remote.service.west");
            ServiceInstance copy = context.getBean(DiscoveryClient.class)
                    .getInstances("remote?site=west")
                    .get(0);
            assertEquals(Map.of("site", "west", "weight", "100"), copy.getMetadata());

            int port = Fixture.port(context);
            assertEquals(404, Fixture.get(port, "/remote/").statusCode());
            fixture.change("PUT", "remote/failover", "{'to':['west']}");
            Await.until(
                    "the route exists",
                    () -> Fixture.get(port, "/remote/").body().equals("west"));
            fixture.change("DELETE", "remote/failover", "");
            Await.until("the route is gone", () -> Fixture.get(port, "/remote/").statusCode() == 404);
        } finally {
            west.stop();
        }
    }

    private static void assertAllClients(Map<String, Integer> expected, ApplicationContext context, String target)
            throws Exception {
        String url = "http://" + target + "/";
        RestTemplate template = context.getBean(RestTemplate.class);
        RestClient blocking = context.getBean(RestClient.Builder.class).build();
        WebClient reactive = context.getBean(WebClient.Builder.class).build();
        assertEquals(expected, count(() -> template.getForObject(url, String.class)));
        assertEquals(expected, count(() -> blocking.get().uri(url).retrieve().body(String.class)));
        assertEquals(
                expected,
                count(() -> reactive.get()
                        .uri(url)
                        .retrieve()
                        .bodyToMono(String.class)
                        .block()));
    }

    /** Makes 20 calls, and counts the equal responses. */
    private static Map<String, Integer> count(Callable<String> call) throws Exception {
        Map<String, Integer> counts = new TreeMap<>();
        for (int i = 0; i < 20; i++) {
            counts.merge(call.call(), 1, Integer::sum);
        }
        return counts;
    }
}
