package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The services without an agent, which operators register at any agent, and which the elected agent probes. */
final class ExternalApps {
    static final String CHECK = "external";

    final List<Target> targets = new ArrayList<>();

    private final World world;
    private int versions;

    /** An external instance, whether it is registered or not. */
    static final class Target {
        final String service;
        final String id;
        final String address;
        /** Whether it has a TCP check. Otherwise its status is fixed. */
        final boolean probed;

        boolean listening = true;
        private final List<Agent> checkers = new ArrayList<>();

        Target(String service, int number, boolean probed) {
            this.service = service;
            this.id = "external-" + number;
            this.address = "10.9.9." + number;
            this.probed = probed;
        }

        String key() {
            return InstanceRecord.instanceKey(service, id);
        }

        @Override
        public String toString() {
            return service + "/" + id;
        }
    }

    ExternalApps(World world) {
        this.world = world;
        for (int number = 0; number < 3; number++) {
            targets.add(new Target(world.any(World.SERVICES), number, number > 0));
        }
    }

    /** Registers, changes or deregisters an instance, or lets it fail or recover. */
    void change(Agent agent) {
        Target target = world.any(targets);
        switch (world.random.nextInt(6)) {
            case 0 -> {
                world.trace(agent + " deregisters " + target);
                agent.external.deregister(target.service, target.id, "", agent.writer);
            }
            case 1, 2 -> setListening(target, world.random.nextInt(3) != 0);
            default -> register(agent, target);
        }
    }

    void setListening(Target target, boolean listening) {
        world.trace(target + (listening ? " opens its port" : " closes its port"));
        target.listening = listening;
    }

    /** The tag identifies the definition, and begins with its initial status. */
    private void register(Agent agent, Target target) {
        Status initial = target.probed ? Status.STARTING : world.any(List.of(Status.PASSING, Status.CRITICAL));
        CheckDefinition.Builder check = target.probed
                ? CheckDefinition.tcp(target.address + ":80")
                : CheckDefinition.of(new CheckAction.Fixed());
        ServiceDefinition definition = ServiceDefinition.named(target.service)
                .id(target.id)
                .address(target.address)
                .port(80)
                .tag(initial.text() + "-" + ++versions)
                .check(check.id(CHECK).initialStatus(initial).build())
                .build();
        world.trace(agent + " registers " + target + " with " + definition.tags());
        agent.external.register(
                target.service, target.id, earlier -> new ExternalService(definition, "node", "", ""), agent.writer);
    }

    /** Returns the result of a probe. The first one of each agent times out, which alone must not change a status. */
    CheckResult probe(Agent agent, CheckDefinition check) {
        Target target = targets.stream()
                .filter(one -> check.target().startsWith(one.address + ":"))
                .findFirst()
                .orElseThrow();
        if (target.checkers.contains(agent)) {
            return new CheckResult(target.listening ? Outcome.PASS : Outcome.REFUSED, "probed");
        }
        if (!target.checkers.isEmpty()) {
            world.occurred(Feature.PROBE_TAKEOVER);
        }
        world.trace(agent + " begins to probe " + target);
        target.checkers.add(agent);
        return new CheckResult(Outcome.FAIL, "timeout");
    }

    /** Invariant: an instance has a record exactly if it has a definition, with the tags of that and with its true status. */
    void checkConverged() {
        InMemoryKeyValue keys = world.store.keys;
        for (Target target : targets) {
            String definition = keys.get(ExternalService.PREFIX + target);
            ServiceInstance instance = world.store.instances().get(target.key());
            world.require(
                    matches(target, definition, instance),
                    target + " has the record " + instance + " for " + definition);
            world.require(
                    world.store.isEndpoint(target.key()) == (keys.get(InstanceRecord.ENDPOINTS + target) != null),
                    target + " and its endpoint disagree");
        }
    }

    private static boolean matches(Target target, @Nullable String definition, @Nullable ServiceInstance instance) {
        if (definition == null || instance == null) {
            return definition == null && instance == null;
        }
        String tag = instance.tags().get(0);
        return definition.contains('"' + tag + '"')
                && (target.probed
                        ? instance.isEndpoint() == target.listening
                        : tag.startsWith(instance.status().text()));
    }
}
