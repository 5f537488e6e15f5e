package dev.rollcall.registry.sim;

import dev.rollcall.registry.agents.AgentRecord;
import dev.rollcall.registry.fixture.InMemoryKeyValue;
import dev.rollcall.registry.local.ExternalService;
import dev.rollcall.registry.local.OverrideChange;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Registers external services and overrides weights at random agents, and checks what is left when the faults have ended. */
final class Operators {
    private static final int EXTERNAL_IDS = 3;

    private final World world;
    private boolean stopped;
    private int confirmed;

    Operators(World world) {
        this.world = world;
    }

    void start() {
        world.events.after(world.random.nextLong(2_000), () -> {
            if (!stopped) {
                Agent agent = world.any(world.hosts).agent;
                if (agent != null) {
                    operate(agent).onSuccess(done -> confirmed++);
                }
                start();
            }
        });
    }

    void stop() {
        stopped = true;
    }

    private Future<?> operate(Agent agent) {
        String service = world.any(World.SERVICES);
        int number = world.random.nextInt(EXTERNAL_IDS);
        String id = "external-" + number;
        App app = world.any(world.any(world.hosts).apps);
        return switch (world.random.nextInt(5)) {
            case 0, 1 -> {
                CheckDefinition.Builder check = CheckDefinition.of(ExternalService.FIXED_STATUS)
                        .initialStatus(world.any(List.of(Status.PASSING, Status.CRITICAL)));
                ExternalService external = new ExternalService(
                        ServiceDefinition.named(service)
                                .id(id)
                                .address("10.9.9." + number)
                                .port(1 + World.SERVICES.indexOf(service))
                                .check(check)
                                .build(),
                        "node",
                        "",
                        "");
                yield agent.external.register(service, id, earlier -> external, agent.writer);
            }
            case 2 -> agent.external.deregister(service, id, "", agent.writer);
            case 3 -> setWeight(agent, service, id);
            default -> setWeight(agent, app.service, app.id);
        };
    }

    private Future<?> setWeight(Agent agent, String service, String id) {
        int weight = 1 + world.random.nextInt(99);
        InstanceOverride set = new InstanceOverride(
                Map.of(Part.WEIGHT, new InstanceOverride.Origin("", "", "", Instant.EPOCH, null)), weight, List.of());
        return agent.requests.override(service, id, new OverrideChange(set, Set.of(), "", ""), agent.writer);
    }

    void checkConverged() {
        InMemoryKeyValue keys = world.store.keys;
        require(confirmed > 0, "no operation has succeeded");
        for (String key : keys.keys(ExternalService.PREFIX)) {
            String name = key.substring(ExternalService.PREFIX.length());
            Instance instance = world.store.instances().get(InstanceRecord.INSTANCES + name);
            require(
                    instance != null
                            && String.valueOf(keys.get(key))
                                    .contains("\"initialStatus\":\""
                                            + instance.status().text()),
                    key + " has the record " + instance);
        }
        world.store.instances().forEach((key, instance) -> {
            require(!String.valueOf(keys.get(key)).contains("\"request\""), key + " still has a request");
            if (instance.details().external()) {
                String name = instance.service() + "/" + instance.id();
                require(keys.get(ExternalService.PREFIX + name) != null, key + " has no definition");
                require(
                        instance.isEndpoint() == (keys.get(InstanceRecord.ENDPOINTS + name) != null),
                        key + " and its endpoint disagree");
            }
        });
        for (Host host : world.hosts) {
            List<String> own = keys.keys(AgentRecord.prefixOf("") + host.name + "/");
            require(own.size() == 2 && own.get(1).endsWith(AgentRecord.ALIVE), host.name + " has the keys " + own);
        }
    }

    private void require(boolean holds, String violation) {
        if (!holds) {
            throw world.violation(violation);
        }
    }
}
