package dev.rollcall.spring;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.client.RegistrationException;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.spring.Fixture.Library;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.NestedExceptionUtils;

/** Spring applications register with a real agent. */
class RegistrationIT {
    private static final String NO_ENDPOINTS = "'endpoints':[]";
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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void followsTheReadinessStateWithoutWaitingForAHeartbeat(boolean lazy) throws Exception {
        var context = fixture.run(
                NotYetReady.class,
                Set.of(Library.ACTUATOR),
                "spring.application.name=ready",
                "rollcall.registration.ttl=1h",
                "management.endpoint.health.probes.enabled=true",
                "spring.main.lazy-initialization=" + lazy);
        fixture.awaitListed("ready", portOf(context));
        AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
        fixture.awaitListed("ready", NO_ENDPOINTS);
        AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
        fixture.awaitListed("ready", portOf(context));
    }

    static class NotYetReady {
        @Bean
        ApplicationRunner runner(ApplicationContext context) {
            return arguments -> {
                fixture.awaitListed("ready?all=true", portOf(context));
                assertFalse(fixture.lookUp("ready").contains(portOf(context)));
            };
        }
    }

    @Test
    void followsTheReadinessGroupAndNamesTheManagementPort(@TempDir Path directory) throws Exception {
        Path disk = directory.resolve("disk");
        var context = fixture.run(
                Fixture.Application.class,
                Set.of(Library.ACTUATOR),
                "spring.application.name=group",
                "rollcall.registration.ttl=4s",
                "management.server.port=0",
                "management.endpoint.health.group.readiness.include=diskSpace",
                "management.health.diskspace.path=" + disk);
        fixture.awaitListed("group?all=true", portOf(context));
        Files.createDirectory(disk);
        fixture.awaitListed("group", portOf(context));
        fixture.awaitListed(
                "group:management", "'port':" + context.getEnvironment().getProperty("local.management.port"));
        Files.delete(disk);
        fixture.awaitListed("group", NO_ENDPOINTS);
    }

    @Test
    void deregistersWhileTheServerStillResponds() throws Exception {
        var context = fixture.run("spring.application.name=drain");
        String listed = portOf(context);
        fixture.awaitListed("drain", listed);
        AtomicInteger status = new AtomicInteger();
        context.addApplicationListener(event -> {
            if (event instanceof ContextClosedEvent) {
                Await.until(
                        "the instance is deregistered",
                        () -> !fixture.lookUp("drain?all=true").contains(listed));
                status.set(assertDoesNotThrow(
                        () -> Fixture.get(Fixture.port(context), "/").statusCode()));
            }
        });
        context.close();
        assertEquals(404, status.get());
    }

    @Test
    void followsItsOwnContextButNotAChild() throws Exception {
        var context = fixture.run("spring.application.name=restart");
        try (GenericApplicationContext child = new GenericApplicationContext(context)) {
            child.refresh();
            AvailabilityChangeEvent.publish(child, ReadinessState.REFUSING_TRAFFIC);
        }
        assertTrue(context.getBean(AutoRegistration.class).isRunning());
        context.stop();
        fixture.awaitListed("restart", NO_ENDPOINTS);
        context.start();
        fixture.awaitListed("restart", portOf(context));
    }

    @Test
    void anotherApplicationSeesItsProperties(@TempDir Path directory) throws Exception {
        Path keys = directory.resolve("keys.p12");
        Program.run(
                0,
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=test",
                        "-storepass",
                        "changeit",
                        "-keystore",
                        keys.toString()));
        var service = fixture.run(
                "spring.application.name=Order_Service",
                "server.address=127.0.0.2",
                "server.ssl.key-store=file:" + keys,
                "server.ssl.key-store-password=changeit",
                "spring.cloud.loadbalancer.zone=a",
                "rollcall.registration.weight=7",
                "rollcall.registration.tags=blue,v2",
                "rollcall.registration.meta.team=shop",
                "rollcall.registration.ports.grpc=9090");
        var caller = fixture.run(NO_SERVER);
        DiscoveryClient discovery = caller.getBean(DiscoveryClient.class);
        Await.until(
                "the instance is found",
                () -> !discovery.getInstances("v2.ORDER_SERVICE").isEmpty());

        ServiceInstance instance = discovery.getInstances("v2.ORDER_SERVICE").get(0);
        assertEquals(URI.create("https://127.0.0.2:" + Fixture.port(service)), instance.getUri());
        assertEquals(Map.of("team", "shop", "secure", "true", "weight", "7", "zone", "a"), instance.getMetadata());
        assertEquals(
                9090,
                caller.getBean(ReactiveDiscoveryClient.class)
                        .getInstances("order_service:grpc")
                        .blockLast()
                        .getPort());
        assertEquals(List.of(), discovery.getInstances("unknown"));
        Await.until("the service is listed", () -> discovery.getServices().contains("Order_Service"));
    }

    @Test
    void startsBeforeItsAgent(@TempDir Path directory) throws Exception {
        Fixture late = new Fixture(directory);
        try {
            var context = late.run(
                    NO_SERVER,
                    "spring.application.name=early",
                    "rollcall.registration.port=9090",
                    "rollcall.first-list-timeout=100ms");
            DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
            assertEquals(List.of(), discovery.getInstances("early"));
            assertEquals(List.of(), discovery.getServices());
            late.startAgent();
            Await.until(
                    "the application finds itself",
                    () -> discovery.getInstances("early").size() == 1);
        } finally {
            late.stop();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "rollcall.enabled",
                "rollcall.registration.enabled",
                "spring.cloud.discovery.enabled",
                "spring.cloud.service-registry.auto-registration.enabled"
            })
    void canBeTurnedOff(String property) {
        assertEquals(Map.of(), fixture.run(NO_SERVER, property + "=false").getBeansOfType(AutoRegistration.class));
    }

    @ParameterizedTest
    @CsvSource({
        "spring.application.name=, Set spring.application.name",
        "rollcall.registration.wieght=5, rollcall.registration.wieght",
        "rollcall.cert-file=client.pem, rollcall.key-file",
        "rollcall.ca-file=ca.pem, https://",
        "rollcall.registration.weight=-1, weight"
    })
    void aMistakeStopsTheStart(String property, String hint) {
        String message = failureOf(property).toString();
        assertTrue(message.contains(hint), message);
    }

    @Test
    void blanksAfterValuesAreIgnored() throws Exception {
        fixture.run(
                NO_SERVER,
                "spring.application.name=blanks ",
                "rollcall.enabled=true ",
                "rollcall.zone=a ",
                "rollcall.registration.enabled=true ",
                "rollcall.registration.address=127.0.0.2 ",
                "rollcall.registration.port=9090 ",
                "rollcall.registration.meta.k=v ");
        fixture.awaitListed("blanks?zone=a", "'k':'v'");
    }

    @Test
    void aRefusalStopsTheStart() {
        Throwable refusal = failureOf("rollcall.registration.meta.long=" + "x".repeat(1_000));
        assertInstanceOf(RegistrationException.class, refusal);
        assertTrue(new RefusalAnalyzer().analyze(refusal).getAction().contains("rollcall.registration.*"));
    }

    private static Throwable failureOf(String property) {
        return NestedExceptionUtils.getMostSpecificCause(assertThrows(
                RuntimeException.class,
                () -> fixture.run(
                        NO_SERVER,
                        "logging.level.root=off",
                        "spring.main.lazy-initialization=true",
                        "spring.application.name=mistake",
                        "rollcall.registration.port=9090",
                        property)));
    }

    private static String portOf(ApplicationContext context) {
        return "'port':" + Fixture.port(context);
    }
}
