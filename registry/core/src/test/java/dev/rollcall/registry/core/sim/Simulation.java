package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.agents.AgentRecord;
import dev.rollcall.registry.core.history.HistoryEvent;
import dev.rollcall.registry.core.history.HistoryReader;
import dev.rollcall.registry.core.history.InstanceChange;
import dev.rollcall.registry.core.sim.App.Reason;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** One seed: 3 to 30 agents run through faults, and then have to agree with the store and with the applications. */
final class Simulation {
    /** After the last fault, every agent lists every healthy instance within this time. */
    static final long CONVERGENCE_MS = 30_000;

    private static final long LOOKUP_MS = 2_000;
    private static final long FAULTS_MS = 120_000;
    /** Frequent changes of an instance are recorded together, after up to this time. */
    private static final long HISTORY_MS = 90_000;

    private final World world;
    private final Faults faults;
    private final int hosts;

    /** @param trace the faults, calls and writes */
    record Outcome(long events, Map<Faults.Kind, Integer> faults, Set<Feature> features, List<String> trace) {}

    Simulation(long seed, Vertx vertx, Path directory) {
        world = new World(seed, vertx, directory);
        faults = new Faults(world);
        // The first seeds are small, because each mutant runs them.
        hosts = seed % 16 == 0 ? world.random.nextInt(11, 31) : world.random.nextInt(3, 11);
    }

    Outcome run() {
        for (int i = 0; i < hosts; i++) {
            world.hosts.add(world.newHost(i));
        }
        try {
            world.hosts.forEach(Host::start);
            settle();
            faults.start();
            world.events.run(FAULTS_MS);
            faults.stop();
            settle();
            world.events.run(CONVERGENCE_MS - LOOKUP_MS);
            checkConverged();
            for (Runnable drill : new Drills(world).shuffled()) {
                drill.run();
                checkConverged();
            }
            world.events.run(HISTORY_MS);
            checkHistory();
            world.hosts.forEach(this::checkListedOnce);
        } catch (RuntimeException e) {
            throw (AssertionError) world.violation("an agent has thrown " + e).initCause(e);
        } finally {
            world.hosts.stream()
                    .map(host -> host.agent)
                    .filter(Objects::nonNull)
                    .forEach(Agent::kill);
        }
        return new Outcome(world.events.created(), faults.injected(), world.features, world.trace());
    }

    /** Applications repeat the calls whose outcome they do not know, one each second. */
    private void settle() {
        List<Reason> reasons = List.of(Reason.values());
        for (int second = 0; second < 3 * reasons.size(); second++) {
            Reason reason = reasons.get(second % reasons.size());
            world.events.after(
                    second * 1_000L,
                    () -> world.hosts.forEach(host -> host.apps.forEach(app -> host.settle(app, reason))));
        }
    }

    private void checkConverged() {
        world.hosts.forEach(host -> World.SERVICES.forEach(Objects.requireNonNull(host.agent)::lookUp));
        world.events.run(LOOKUP_MS);
        // A status also changes without a fault, when a check has been starting for too long.
        for (int waits = 0; waits < 5 && world.store.msSinceChange() <= StoreLink.MAX_DELAY_MS; waits++) {
            world.events.run(StoreLink.MAX_DELAY_MS + 1);
        }
        world.hosts.forEach(this::checkConverged);
        world.external.checkConverged();
        world.weights.checkConverged();
        world.routing.checkConverged();
    }

    private void checkListedOnce(Host host) {
        List<String> own = world.store.keys.keys(AgentRecord.prefixOf("") + host.name + "/");
        world.require(own.size() == 2 && own.get(1).endsWith(AgentRecord.ALIVE), host.name + " has the keys " + own);
    }

    private void checkConverged(Host host) {
        Agent agent = Objects.requireNonNull(host.agent);
        Map<String, ServiceInstance> listed = new TreeMap<>();
        ListInvariants.instances(agent.table.all().snapshot())
                .forEach(instance -> listed.put(ListInvariants.key(instance), instance));
        for (Host owner : world.hosts) {
            for (App app : owner.apps) {
                ServiceInstance instance = listed.get(app.key());
                Status status = instance == null ? null : instance.status();
                boolean wrong = app.certainlyHealthy()
                        ? instance == null
                                || status != Status.PASSING
                                || instance.port() != app.port
                                || !instance.ports().equals(app.ports())
                                || !instance.tags().equals(app.tags())
                        : app.certainlyOut() != null && status == Status.PASSING;
                if (wrong) {
                    throw world.violation(host.name + " lists " + app + " as " + status + ": " + app.reasons);
                }
            }
        }
        Map<String, ServiceInstance> stored = new TreeMap<>(world.store.instances());
        for (ServiceInstance instance : List.copyOf(listed.values())) {
            String key = ListInvariants.key(instance);
            if (instance.status() == Status.SUSPECT) {
                listed.remove(key);
                stored.computeIfPresent(key, (same, hidden) -> hidden.status() == Status.STARTING ? null : hidden);
            } else if (!instance.details().external()
                    && world.hosts.stream().flatMap(any -> any.apps.stream()).noneMatch(app -> key.equals(app.key()))) {
                throw world.violation(host.name + " lists " + key + ", which no host has");
            }
        }
        if (!listed.equals(stored) || agent.table.status().isOutdated()) {
            throw world.violation(host.name + " does not have a current list: " + listed + " instead of " + stored);
        }
    }

    /** The last event of each instance in the history is its state in the store. */
    private void checkHistory() {
        HistoryReader reader =
                Objects.requireNonNull(world.any(world.hosts).agent).history.reader();
        Map<String, ServiceInstance> stored = world.store.instances();
        Map<String, InstanceChange> last = new HashMap<>();
        for (String service : World.SERVICES) {
            Future<HistoryReader.Result> read = reader.read(new HistoryReader.Query(
                    service, null, 0, Long.MAX_VALUE, Long.MAX_VALUE, HistoryReader.MAX_EVENTS));
            world.events.run(5_000);
            for (HistoryEvent event : read.result().events()) {
                last.putIfAbsent(
                        InstanceRecord.instanceKey(service, event.change().instance()), event.change());
            }
        }
        stored.forEach((key, instance) -> {
            InstanceChange change = last.get(key);
            if (change == null || change.status() != instance.status()) {
                throw world.violation(key + " is " + instance.status() + ", but its last event is " + change);
            }
        });
    }
}
