package dev.rollcall.registry.core.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.records.NotLoadedException;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class TargetsTest {
    private final Targets targets = new Targets(1_000);
    private final Map<String, EndpointListener> listeners = new HashMap<>();
    private final List<String> events = new ArrayList<>();

    private TableSubscription follow(String text) {
        return targets.subscribe(
                Target.candidates(text),
                (service, listener) -> {
                    listeners.put(service.toString(), listener);
                    return () -> listeners.remove(service.toString());
                },
                (target, view, reset) -> events.add(
                        view.endpoints().stream().map(ServiceInstance::id).collect(Collectors.joining())));
    }

    /** Each instance has its id as a tag. */
    private static ServiceView view(String name, String... ids) {
        return ServiceView.of(
                Labels.of(name),
                1,
                List.of(ids).stream()
                        .map(id -> ServiceInstance.builder(Labels.of(name), id, new AgentIdentity("n1", 1))
                                .address("10.0.0.1", 80)
                                .tags(List.of(id))
                                .build())
                        .toList());
    }

    private void publish(String name, String... ids) {
        Objects.requireNonNull(listeners.get(Labels.of(name))).changed(view(name, ids), false);
    }

    @Test
    void holdsWhatItCountsAfterSubscribersHaveComeAndGone() {
        Targets many = new Targets(Long.MAX_VALUE);
        RetainedHeap heap = new RetainedHeap(many);
        ServiceView db = view("db", "primary", "standby");
        for (int round = 0; round < 5; round++) {
            List<TableSubscription> open = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                open.add(many.subscribe(
                        Target.candidates("db?zone=&zone=z" + round + "-" + i),
                        (service, listener) -> {
                            listener.changed(db, true);
                            return () -> {};
                        },
                        (target, view, reset) -> {}));
            }
            heap.assertWithin(many.bytes());
            open.stream().skip(10).forEach(TableSubscription::close);
            heap.assertWithin(many.bytes());
        }
    }

    @Test
    void subscriberSeesOnlyChangesOfItsSubsetAndPrefersARegisteredName() {
        follow("primary.db");
        publish("db", "primary");
        assertEquals(List.of(), events);
        publish("primary.db");
        publish("db", "primary", "standby");
        publish("db", "standby");
        publish("primary.db", "named");
        publish("db", "primary");
        assertEquals(List.of("primary", "", "named"), events);
    }

    @Test
    void limitRefusesOnlyNewSubsets() {
        List<TableSubscription> open = List.of(follow("a.db"), follow("a.db"), follow("web"));
        assertThrows(Targets.LimitException.class, () -> follow("b.db"));
        open.forEach(TableSubscription::close);
        open.forEach(TableSubscription::close);
        assertEquals(0, targets.bytes());
        assertEquals(Map.of(), listeners);
    }

    @Test
    void heldServiceIsFoundWhileOtherNamesCannotBeLoaded() {
        Function<Target, Future<Lookup.Found>> find = name -> name.service().equals("db")
                ? Future.succeededFuture(new Lookup.Found(view("db", "a", "b"), new Lookup.Version(0, 1, 1), false))
                : Future.failedFuture(new NotLoadedException());
        assertEquals(
                view("db", "a"),
                Targets.find(Target.candidates("a.db"), find).result().view());
        assertTrue(Targets.find(Target.candidates("eu.db"), find).failed(), "a service of this name may exist");
        assertTrue(Targets.find(Target.candidates("a.web"), find).failed());
    }
}
