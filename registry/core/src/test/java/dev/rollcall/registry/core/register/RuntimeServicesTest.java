package dev.rollcall.registry.core.register;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue.Commit;
import dev.rollcall.registry.core.fixture.Tables;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Services that are registered while the agent runs. */
class RuntimeServicesTest {
    private static final String INSTANCE = "rollcall/instances/web/web-1";
    private static final String ENDPOINT = "rollcall/endpoints/web/web-1";
    private static final CheckDefinition REPORTS =
            CheckDefinition.of(new CheckAction.Ttl(Duration.ofMinutes(5))).build();

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final ServiceDefinition configured =
            ServiceDefinition.named("fixed").id("fixed-1").port(1).build();
    private final Registry registry = Registry.create(
            new VertxEventLoop(vertx),
            store,
            on -> new Probes(on, new VertxHosts()),
            new AgentIdentity("n1", 1),
            Tables.unprotected(vertx, store),
            new LocalServicesOptions(List.of(configured), Duration.ofMinutes(1), null, false));
    private final LocalServices services = registry.services();
    private boolean started;

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void registeredServiceReportsItsOwnStatus() {
        register(web().check(REPORTS));
        Await.until("registered", () -> store.get(INSTANCE) != null);
        assertNull(store.get(ENDPOINT));
        Await.value(services.checks().report("web", "web-1", "service:web-1", Status.PASSING, "fine\nreally"));
        awaitStatus(Status.PASSING);
        assertEquals("fine\nreally", check(0).output());
        Await.value(services.checks().report("web", "web-1", "service:web-1", Status.CRITICAL, "disk full\nsda1"));
        awaitStatus(Status.CRITICAL);
        assertEquals("ttl 300s: disk full", stored().details().reason());
        assertInvalid("use passing, warning or critical", report(Status.DRAINING));
        assertInstanceOf(
                UnknownServiceException.class,
                Await.failure(services.checks().report("web", "web-1", "other", Status.PASSING, "")));
    }

    /** gRPC clients use the endpoint keys and would connect to port 0. */
    @Test
    void serviceWithoutPortHasNoEndpointKey() {
        assertInvalid("service port 0", Future.future(promise -> web().port(0).build()));
        register(web().port(0).withoutPortCheck());
        awaitStatus(Status.PASSING);
        assertNull(store.get(ENDPOINT));
        register(web().withoutPortCheck());
        Await.until("the endpoint has a port", () -> store.get(ENDPOINT) != null);
    }

    private Future<Void> report(Status status) {
        return services.checks().report("web", "web-1", "service:web-1", status, "");
    }

    @Test
    void changeInPlaceKeepsTraffic() {
        registerPassing();
        int before = store.commits().size();
        register(web().tag("v2").check(REPORTS).check(REPORTS));
        Await.until("changed", () -> stored().tags().equals(List.of("v2")));
        assertEquals(Status.PASSING, stored().status());
        assertEquals(2, stored().details().checks().size());
        register(web().tag("v2").check(REPORTS).check(REPORTS).ttl(Duration.ofSeconds(20)));
        Await.until("other TTL", () -> stored().ttlSeconds() == 20);
        Await.until("one lease", () -> store.leases().size() == 1);
        assertTrue(
                changesSince(before).stream().noneMatch(key -> key.startsWith("-")),
                () -> "nothing is deleted: " + changesSince(before));
    }

    @Test
    void keepsOrReplacesOtherChecks() {
        CheckDefinition a = REPORTS.toBuilder().id("a").build();
        CheckDefinition b = REPORTS.toBuilder().id("b").name("second").build();
        register(web().check(a));
        Await.value(services.registrar().register(web().check(b).build(), true, ""));
        assertEquals(List.of("b", "a"), checkIds());
        Await.value(services.registrar().register(web().check(a).build(), false, ""));
        assertEquals(List.of("a"), checkIds());
        Await.value(services.checks().addCheck("web", "web-1", REPORTS, ""));
        assertEquals(List.of("a", "service:web-1:2"), checkIds());
        Await.value(services.checks().removeCheck("web", "web-1", "a", ""));
        assertEquals(List.of("service:web-1:2"), checkIds());
        assertInstanceOf(
                UnknownServiceException.class, Await.failure(services.checks().removeCheck("web", "web-1", "a", "")));
    }

    @Test
    void deregisterDrainsThenDeletesWithoutDelay() {
        registerPassing();
        int before = store.commits().size();
        Future<Void> deregistered = services.registrar().deregister("web", "web-1", "");
        // Registered again at once: the new registration waits until the old one is gone.
        Future<Void> again = services.registrar().register(web().check(REPORTS).build(), false, "");
        Await.value(deregistered);
        Await.value(again);
        Await.until("registered again", () -> store.get(INSTANCE) != null);
        assertEquals(List.of("-" + ENDPOINT, "=" + INSTANCE, "-" + INSTANCE, "=" + INSTANCE), changesSince(before));
        Await.value(services.registrar().deregister("web", "web-1", ""));
        assertNull(store.get(INSTANCE));
        assertInstanceOf(
                UnknownServiceException.class,
                Await.failure(services.registrar().deregister("web", "web-1", "")));
    }

    @Test
    void maintenanceStopsTrafficUntilItEnds() {
        registerPassing();
        Await.value(services.modes().setMaintenance("web", "web-1", true, "new disk", ""));
        awaitStatus(Status.DRAINING);
        assertEquals("new disk", stored().details().reason());
        assertNull(store.get(ENDPOINT));
        Await.value(services.modes().undrain(null, ""));
        Await.value(services.modes().setMaintenance("web", "web-1", true, "newer disk", ""));
        Await.until("reason", () -> stored().details().reason().equals("newer disk"));
        assertEquals(Status.DRAINING, stored().status());
        Await.value(services.modes().setMaintenance("web", "web-1", false, "", ""));
        awaitStatus(Status.PASSING);
        assertNotNull(store.get(ENDPOINT));
    }

    @Test
    void configuredServicesCannotBeChanged() {
        registry.start();
        assertInvalid("flags or services file", services.registrar().deregister("fixed", "fixed-1", ""));
        assertInvalid("flags or services file", services.registrar().register(configured, false, ""));
        assertInvalid("flags or services file", services.checks().addCheck("fixed", "fixed-1", REPORTS, ""));
        assertInvalid(
                "needs an id",
                services.registrar()
                        .register(ServiceDefinition.named("web").port(1).build(), false, ""));
    }

    @Test
    void numberOfServicesIsLimited() {
        registry.start();
        registry.services().setHostAddress(null, "");
        for (int i = 1; i < Registrations.MAX_SERVICES; i++) {
            Await.value(services.registrar()
                    .register(
                            ServiceDefinition.named("web").id("i" + i).port(80).build(), false, ""));
        }
        assertInvalid("already has 1000 services", services.registrar().register(web().build(), false, ""));
    }

    private void registerPassing() {
        register(web().check(REPORTS));
        Await.value(report(Status.PASSING));
        awaitStatus(Status.PASSING);
        Await.until("endpoint", () -> store.get(ENDPOINT) != null);
        Await.until(
                "the agent has the response",
                () -> Await.value(services.instances().list()).stream()
                        .anyMatch(service -> service.instance().service().equals("web")
                                && service.state() == RegistrationState.REGISTERED));
    }

    private static ServiceDefinition.Builder web() {
        return ServiceDefinition.named("web").id("web-1").address("127.0.0.1").port(80);
    }

    private void register(ServiceDefinition.Builder definition) {
        if (!started) {
            started = true;
            registry.start();
        }
        Await.value(services.registrar().register(definition.build(), false, ""));
    }

    private static void assertInvalid(String expected, Future<Void> refused) {
        Throwable failure = Await.failure(refused);
        assertInstanceOf(InvalidServiceException.class, failure);
        assertTrue(String.valueOf(failure.getMessage()).contains(expected), failure.getMessage());
    }

    private List<String> changesSince(int commit) {
        return store.commits().subList(commit, store.commits().size()).stream()
                .map(Commit::summary)
                .flatMap(List::stream)
                .toList();
    }

    private void awaitStatus(Status status) {
        Await.until("status " + status, () -> store.get(INSTANCE) != null && stored().status() == status);
    }

    private ServiceInstance stored() {
        String value = store.get(INSTANCE);
        return InstanceRecord.decode(INSTANCE, value == null ? "" : value);
    }

    private CheckView check(int index) {
        return web1().checks().get(index);
    }

    private List<String> checkIds() {
        return web1().checks().stream().map(CheckView::id).toList();
    }

    private LocalService web1() {
        return Await.value(services.instances().list()).stream()
                .filter(service -> service.instance().id().equals("web-1"))
                .findFirst()
                .orElseThrow();
    }
}
