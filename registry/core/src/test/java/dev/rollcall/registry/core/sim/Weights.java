package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/** Overrides weights at any agent, and knows which weights an instance may have afterwards. Each request has its own weight. */
final class Weights {
    private final World world;
    private final Map<String, Expected> byKey = new TreeMap<>();
    private int lastWeight = 1_000;

    private static final class Expected {
        final Set<Integer> sent = new TreeSet<>();
        /** Of the requests that may still be applied at any time. */
        final Set<Integer> open = new TreeSet<>();

        int confirmed;
        boolean mayBeLost = true;
        /** Counts the requests and the losses. A response proves the final weight only if none has overlapped its request. */
        int events;

        boolean allows(ServiceInstance instance) {
            return instance.details().override().weight() == 0
                    ? mayBeLost
                    : WarmUp.fullWeightOf(instance) == confirmed || open.contains(WarmUp.fullWeightOf(instance));
        }
    }

    Weights(World world) {
        this.world = world;
        world.store.observers.add(() -> world.external.targets.stream()
                .filter(target -> !isRegistered(target))
                .forEach(target -> mayBeLost(target.key())));
    }

    /** Only its record has the override of an external instance. */
    private boolean isRegistered(ExternalApps.Target target) {
        ServiceInstance instance = world.store.instances().get(target.key());
        return instance != null && instance.status() != Status.DRAINING;
    }

    private Expected expected(String key) {
        return byKey.computeIfAbsent(key, absent -> new Expected());
    }

    /** The instance is deregistered, or its agent has lost its files. */
    void mayBeLost(String key) {
        expected(key).mayBeLost = true;
        expected(key).events++;
    }

    /** A backup can have any earlier request, and any earlier record of an external instance. */
    void storeRestored() {
        for (Expected expected : byKey.values()) {
            expected.open.addAll(expected.sent);
            expected.events++;
        }
        world.external.targets.forEach(target -> mayBeLost(target.key()));
    }

    void override(Agent agent) {
        if (world.random.nextInt(3) == 0) {
            ExternalApps.Target target = world.any(world.external.targets);
            override(agent, target.service, target.id, Feature.EXTERNAL_OVERRIDE, () -> isRegistered(target));
        } else {
            Host host = world.any(world.hosts);
            App app = world.any(host.apps);
            Feature feature = agent.equals(host.agent) ? Feature.OWN_OVERRIDE : Feature.REMOTE_OVERRIDE;
            override(agent, app.service, app.id, feature, app::isRegistered);
        }
    }

    private void override(Agent agent, String service, String id, Feature feature, BooleanSupplier registered) {
        String key = InstanceRecord.instanceKey(service, id);
        Expected expected = expected(key);
        int weight = ++lastWeight;
        int event = ++expected.events;
        boolean wasRegistered = registered.getAsBoolean();
        expected.sent.add(weight);
        expected.open.add(weight);
        world.trace(agent + " sets the weight " + weight + " of " + key);
        InstanceOverride set = new InstanceOverride(
                Map.of(Part.WEIGHT, new InstanceOverride.Origin("", "", "", Instant.EPOCH, null)), weight, List.of());
        agent.requests
                .override(service, id, new OverrideChange(set, Set.of(), "", ""), agent.writer)
                .onComplete(result -> {
                    world.trace("the weight " + weight + " of " + key
                            + (result.succeeded() ? " is confirmed" : ": " + result.cause()));
                    boolean undisturbed = event == expected.events && wasRegistered;
                    if (undisturbed
                            && feature == Feature.EXTERNAL_OVERRIDE
                            && result.cause() instanceof RequestFailedException failed) {
                        world.require(
                                failed.kind() != RequestFailedException.Kind.CONFLICT,
                                "a registration has overwritten the request for " + key);
                    }
                    if (undisturbed && result.succeeded()) {
                        expected.open.remove(weight);
                        expected.confirmed = weight;
                        expected.mayBeLost = false;
                        world.occurred(feature);
                        check(key, result.result());
                    }
                });
    }

    /** Invariant: a confirmed override is in effect until another one replaces it, and no request stays in a record. */
    void checkConverged() {
        world.store.instances().forEach((key, instance) -> {
            world.require(
                    !String.valueOf(world.store.keys.get(key)).contains("\"request\""), key + " still has a request");
            check(key, instance);
        });
    }

    private void check(String key, ServiceInstance instance) {
        Expected expected = expected(key);
        world.require(
                expected.allows(instance),
                key + " has the weight " + instance.weight() + " instead of " + expected.confirmed);
    }
}
