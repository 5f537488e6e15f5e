package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.sim.App.Reason;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.WarmUp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Runs one operation at a time on the cluster that the faults have left. Among faults, any instance may lose its traffic and any
 * change may be late, so only here can the invariants forbid that.
 */
final class Drills {
    /** Above the TTL of an instance, and below the time of a handover. */
    private static final long DOWN_MS = 14_000;

    private static final long REACTION_MS = 20_000;

    private final World world;

    Drills(World world) {
        this.world = world;
    }

    /** Returns the drills. The cluster has to converge before each. */
    List<Runnable> shuffled() {
        List<Runnable> all = new ArrayList<>(
                List.of(this::reload, this::handOver, this::replaceChecker, this::fillStore, this::loseQuorum));
        Collections.shuffle(all, new Random(world.random.nextLong()));
        all.add(this::warmUp);
        return all;
    }

    /** Invariant: a recovered instance takes each step of its warm-up once and for its time, although its agent restarts. */
    private void warmUp() {
        List<Host> hosts = world.hosts.stream()
                .filter(host -> host.apps.stream().anyMatch(app -> app.warmsUp() && app.certainlyHealthy()))
                .toList();
        if (hosts.isEmpty()) {
            return;
        }
        Host host = world.any(hosts);
        App app = host.apps.stream().filter(App::warmsUp).findFirst().orElseThrow();
        world.trace("drill: " + app + " warms up");
        Reason failure = app.firstReport == null ? Reason.FAILED_PROBES : Reason.FAILED_REPORT;
        host.change(app, failure, true);
        world.events.run(REACTION_MS);

        long stepMs = App.WARM_UP.toMillis() / WarmUp.STEPS;
        int full = WarmUp.fullWeightOf(
                Objects.requireNonNull(world.store.instances().get(app.key())));
        List<Integer> percents = new ArrayList<>();
        long[] sinceMs = {0};
        Runnable follow = () -> {
            ServiceInstance stored = world.store.instances().get(app.key());
            int percent = stored == null || !stored.isEndpoint() ? 0 : Math.round(100f * stored.weight() / full);
            if (percent > 0 && (percents.isEmpty() || percents.get(percents.size() - 1) != percent)) {
                world.require(world.events.nowMs() - sinceMs[0] >= stepMs, app + " leaves a step early: " + percents);
                sinceMs[0] = world.events.nowMs();
                percents.add(percent);
            }
        };
        world.store.observers.add(follow);
        host.change(app, failure, false);
        int steps = 1 + world.random.nextInt(WarmUp.STEPS + 1);
        for (long waitedMs = 0; percents.size() < steps && waitedMs < 2 * REACTION_MS; waitedMs += stepMs / 10) {
            world.events.run(stepMs / 10);
        }
        world.events.run(stepMs / 2);
        boolean handsOver = world.random.nextBoolean();
        if (handsOver) {
            host.handOver();
        } else {
            host.kill(true);
        }
        world.events.run(handsOver || world.random.nextBoolean() ? DOWN_MS : 0);
        host.start();
        world.events.run(Simulation.CONVERGENCE_MS);
        world.store.observers.remove(follow);
        world.require(
                percents.equals(List.of(10, 30, 50, 70, 90, 100)), app + " has warmed up in the steps " + percents);
        world.occurred(handsOver ? Feature.WARM_UP_AFTER_HANDOVER : Feature.WARM_UP_AFTER_KILL);
    }

    private void reload() {
        Host host = world.any(world.hosts);
        List<App> apps = host.apps.stream().filter(App::isRegistered).toList();
        keepingTraffic(
                Feature.TRAFFIC_KEPT_IN_RELOAD,
                apps.stream().map(App::key).toList(),
                () -> apps.forEach(app -> host.reload(app, true)));
    }

    private void handOver() {
        Host host = world.any(world.hosts);
        keepingTraffic(
                Feature.TRAFFIC_KEPT_IN_HANDOVER,
                host.apps.stream().filter(App::isRegistered).map(App::key).toList(),
                () -> {
                    host.handOver();
                    world.events.run(DOWN_MS);
                    host.start();
                });
    }

    private void replaceChecker() {
        keepingTraffic(
                Feature.STATUS_KEPT_IN_TAKEOVER,
                world.external.targets.stream().map(ExternalApps.Target::key).toList(),
                () -> {
                    world.elected().forEach(host -> host.kill(true));
                    world.events.run(world.random.nextLong(DOWN_MS));
                    world.hosts.forEach(Host::start);
                });
    }

    /** Invariant: at no revision does one of these instances lose or get traffic. */
    private void keepingTraffic(Feature feature, List<String> keys, Runnable operation) {
        world.trace("drill: " + feature);
        Set<String> before = endpointsAmong(keys);
        Runnable unchanged = () -> world.require(
                before.equals(endpointsAmong(keys)),
                feature + ": the endpoints " + before + " have become " + endpointsAmong(keys));
        world.store.observers.add(unchanged);
        operation.run();
        world.events.run(REACTION_MS);
        world.store.observers.remove(unchanged);
        if (!before.isEmpty()) {
            world.occurred(feature);
        }
    }

    private Set<String> endpointsAmong(List<String> keys) {
        return new TreeSet<>(keys.stream().filter(world.store::isEndpoint).toList());
    }

    /** Invariant: without the store, an agent lists its own instances as its checks and its operator have decided. */
    private void loseQuorum() {
        world.trace("drill: the quorum is lost");
        Host host = world.any(world.hosts);
        App app = world.any(host.apps);
        Host other = world.any(world.hosts);
        App demoted = world.any(other.apps);
        if (world.store.isEndpoint(app.key())) {
            world.occurred(Feature.OWN_CHECK_WITHOUT_STORE);
        }
        if (world.routing.isStoredAsPrimary(demoted)) {
            world.occurred(Feature.LOST_TAG_WITHOUT_STORE);
        }
        world.store.setDown(true);
        host.change(app, app.firstReport == null ? Reason.FAILED_PROBES : Reason.FAILED_REPORT, true);
        demoted.primary = false;
        world.events.run(REACTION_MS);
        world.require(
                listed(host, app).noneMatch(ServiceInstance::isEndpoint), app + " stays healthy at its own agent");
        world.require(
                listed(other, demoted).noneMatch(one -> one.hasTag(Routing.TAG)),
                demoted + " keeps its tag at its own agent");
        world.store.setDown(false);
        world.events.run(Simulation.CONVERGENCE_MS);
    }

    private static Stream<ServiceInstance> listed(Host host, App app) {
        return ListInvariants.instances(
                        Objects.requireNonNull(host.agent).table.all().snapshot())
                .stream()
                .filter(one -> ListInvariants.key(one).equals(app.key()));
    }

    /** Invariant: an instance that fails or is drained loses its traffic, although the store refuses its new status. */
    private void fillStore() {
        world.trace("drill: the store is full");
        world.store.keys.full(true);
        Host host = world.any(world.hosts);
        App app = world.any(host.apps);
        Reason failure = app.firstReport == null ? Reason.FAILED_PROBES : Reason.FAILED_REPORT;
        ExternalApps.Target target = world.any(
                world.external.targets.stream().filter(one -> one.probed).toList());
        Set<String> failing = endpointsAmong(List.of(app.key(), target.key()));
        host.change(app, world.any(List.of(failure, Reason.DRAINED, Reason.MAINTENANCE)), true);
        world.external.setListening(target, false);
        App demoted = world.any(world.any(world.hosts).apps);
        if (world.routing.isStoredAsPrimary(demoted)) {
            world.occurred(Feature.LOST_TAG_IN_FULL_STORE);
        }
        demoted.primary = false;
        // A full store elects no agent, and only members stand in for the checker.
        if (world.membersAreAgents && world.random.nextBoolean()) {
            world.elected().forEach(checker -> checker.kill(true));
        }
        world.events.run(REACTION_MS);
        for (String key : failing) {
            String endpoint = key.replace(InstanceRecord.INSTANCES, InstanceRecord.ENDPOINTS);
            world.require(
                    !world.store.isEndpoint(key) && world.store.keys.get(endpoint) == null,
                    key + " keeps its traffic in a full store");
            world.occurred(Feature.DELETED_FROM_FULL_STORE);
        }
        world.require(!world.routing.isStoredAsPrimary(demoted), demoted + " keeps its tag in a full store");
        world.store.keys.full(false);
        world.hosts.forEach(Host::start);
        world.events.run(REACTION_MS);
    }
}
