package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Target;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;

/** Changes the roles of applications and the splits of services, and checks what each agent makes of them. */
final class Routing {
    static final String TAG = "primary";
    static final String PORT = "admin";
    private static final String JUNK = "junk";

    private final World world;

    Routing(World world) {
        this.world = world;
    }

    void change(Agent agent) {
        if (world.random.nextBoolean()) {
            App app = world.any(world.any(world.hosts).apps);
            app.primary = !app.primary;
            world.trace(app + (app.primary ? " is promoted" : " is demoted"));
            return;
        }
        String key = ServiceRules.key(world.any(World.SERVICES));
        JsonObject rules = JsonObject.of("split", JsonObject.of(TAG, world.any(List.of(0, 10, 75, 100))));
        KeyValue.Op change = switch (world.random.nextInt(6)) {
            case 0 -> new KeyValue.Delete(key);
            case 1 -> new KeyValue.Put(key, JUNK, 0);
            default -> new KeyValue.Put(key, rules.encode(), 0);
        };
        world.trace(agent + " sends " + change);
        agent.writer.write(List.of(), List.of(change));
    }

    boolean isStoredAsPrimary(App app) {
        ServiceInstance stored = world.store.instances().get(app.key());
        return stored != null && stored.isEndpoint() && stored.hasTag(TAG);
    }

    void checkConverged() {
        for (Host host : world.hosts) {
            for (String service : World.SERVICES) {
                ServiceView view = Objects.requireNonNull(host.agent)
                        .table
                        .all()
                        .snapshot()
                        .service(service);
                checkSubset(host, view);
                checkSplit(host, view);
            }
        }
    }

    /** Invariant: under any split, the subset has exactly the healthy primaries that have the port, at that port. */
    private void checkSubset(Host reader, ServiceView view) {
        List<String> expected = world.hosts.stream()
                .flatMap(host -> host.apps.stream())
                .filter(app -> app.service.equals(view.name()) && world.store.isEndpoint(app.key()))
                .filter(app -> app.primary && app.ports().containsKey(PORT))
                .map(app -> app.id + ":" + app.ports().get(PORT))
                .sorted()
                .toList();
        List<String> selected =
                view.select(new Target(view.name(), List.of(TAG), List.of(), List.of(), PORT)).endpoints().stream()
                        .map(one -> one.id() + ":" + one.port())
                        .sorted()
                        .toList();
        world.require(selected.equals(expected), reader.name + " selects " + selected + " instead of " + expected);
        if (!selected.isEmpty() && selected.size() < view.endpoints().size()) {
            world.occurred(Feature.PROPER_SUBSET);
        }
    }

    /** Invariant: the primaries have the stored share. Without a valid split, or with an empty part, all keep their weights. */
    private void checkSplit(Host reader, ServiceView view) {
        String rules = world.store.keys.get(ServiceRules.key(view.name()));
        List<ServiceInstance> healthy =
                view.instances().stream().filter(ServiceInstance::isEndpoint).toList();
        if (rules == null || rules.equals(JUNK) || weight(healthy, true) == 0 || weight(healthy, false) == 0) {
            world.require(view.endpoints().equals(healthy), reader.name + " splits " + view.name() + " by " + rules);
            return;
        }
        double primaries = weight(view.endpoints(), true);
        double percent = 100 * primaries / (primaries + weight(view.endpoints(), false));
        world.require(
                Math.abs(percent - new JsonObject(rules).getJsonObject("split").getInteger(TAG)) < 0.5,
                reader.name + " gives the primaries of " + view.name() + " " + percent + " % in spite of " + rules);
        world.occurred(Feature.SPLIT_IN_EFFECT);
    }

    private static int weight(List<ServiceInstance> endpoints, boolean primary) {
        return endpoints.stream()
                .filter(one -> one.hasTag(TAG) == primary)
                .mapToInt(ServiceInstance::effectiveWeight)
                .sum();
    }
}
