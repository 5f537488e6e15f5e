package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.sim.App.Reason;
import dev.rollcall.registry.model.InstanceRecord;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Injects faults and calls of applications. Each seed has its own mix of them, in which some kinds are missing. */
final class Faults {
    private static final int MAX_OTHER_WRITES = 100;
    /** The time for which a restore stops the store. */
    private static final long RESTORE_MS = 2_000;

    private static final List<String> JUNK = List.of(
            "",
            "junk",
            "{}",
            "[]",
            "null",
            "{\"address\":null,\"port\":\"x\"}",
            "{\"address\":\"10.0.0.1\",\"port\":-5}");

    enum Kind {
        CALL,
        RELOAD,
        HOLD_ALL_SERVICES,
        KILL,
        KILL_CHECKER,
        HANDOVER,
        LOSE_FILES,
        PAUSE,
        PARTITION,
        LOSE_RESPONSES,
        SILENCE_WATCHES,
        REPLACE_HOST,
        STORE_OUTAGE,
        FULL_STORE,
        COMPACT,
        RESTORE,
        JUNK_RECORD,
        DELETE_RECORD
    }

    private final World world;
    private final List<Kind> mix = new ArrayList<>(List.of(Kind.CALL));
    private final List<Runnable> backups = new ArrayList<>();
    /** Ends of the faults that last. */
    private final List<Runnable> repairs = new ArrayList<>();

    private final Map<Kind, Integer> injected = new EnumMap<>(Kind.class);
    private final long meanIntervalMs;
    private boolean restoring;
    private boolean stopped;

    Faults(World world) {
        this.world = world;
        for (Kind kind : Kind.values()) {
            for (int weight = world.random.nextInt(kind == Kind.CALL ? 16 : 3); weight > 0; weight--) {
                mix.add(kind);
            }
        }
        meanIntervalMs = world.any(List.of(500, 1_500, 4_000));
    }

    Map<Kind, Integer> injected() {
        return injected;
    }

    void start() {
        injectLater();
        repeat(world.external::change, world.any(List.of(2_000, 6_000, 20_000)));
        repeat(world.weights::override, world.any(List.of(2_000, 6_000, 20_000)));
        repeat(world.routing::change, world.any(List.of(2_000, 6_000, 20_000)));
        repeat(agent -> agent.lookUp(world.any(World.SERVICES)), 8_000);
    }

    /** Sends requests of operators or clients to random agents. */
    private void repeat(Consumer<Agent> request, long maxIntervalMs) {
        world.events.after(world.random.nextLong(maxIntervalMs), () -> {
            if (!stopped) {
                Agent agent = world.any(world.hosts).agent;
                if (agent != null && !agent.process.isPaused()) {
                    request.accept(agent);
                }
                repeat(request, maxIntervalMs);
            }
        });
    }

    private void injectLater() {
        world.events.after(world.random.nextLong(2 * meanIntervalMs), () -> {
            if (!stopped) {
                if (backups.isEmpty() || world.random.nextInt(8) == 0) {
                    backups.add(world.store.keys.backup());
                }
                Kind kind = world.any(mix);
                injected.merge(kind, 1, Integer::sum);
                inject(kind);
                injectLater();
            }
        });
    }

    void stop() {
        world.trace("the faults stop");
        stopped = true;
        List.copyOf(repairs).forEach(Runnable::run);
    }

    private void inject(Kind kind) {
        SimulatedStore store = world.store;
        switch (kind) {
            case CALL -> {
                Host host = world.any(world.hosts);
                host.change(world.any(host.apps), world.any(List.of(Reason.values())), world.random.nextInt(3) == 0);
            }
            case RELOAD -> onSomeHosts(host -> host.reload(world.any(host.apps), world.random.nextInt(3) != 0));
            case HOLD_ALL_SERVICES -> onSomeAgents(kind, agent -> agent.onDemand = false);
            case KILL_CHECKER ->
                world.elected().forEach(host -> {
                    host.kill(true);
                    repairLater(() -> startIfPresent(host));
                });
            case KILL, LOSE_FILES ->
                onSomeHosts(host -> {
                    host.kill(kind == Kind.KILL);
                    repairLater(() -> startIfPresent(host));
                });
            case HANDOVER ->
                onSomeHosts(host -> {
                    Agent stopping = host.handOver();
                    repairLater(() -> {
                        if (stopping != null && stopping.equals(host.agent)) {
                            host.kill(true);
                        }
                        startIfPresent(host);
                    });
                });
            case PAUSE ->
                onSomeAgents(kind, agent -> {
                    agent.process.pause();
                    repairLater(agent.process::resume);
                });
            case PARTITION ->
                onSomeHosts(host -> {
                    world.trace(host.name + " is cut off");
                    host.setCut(true);
                    repairLater(() -> host.setCut(false));
                });
            case LOSE_RESPONSES ->
                onSomeAgents(kind, agent -> {
                    agent.link.setLosingResponses(true);
                    repairLater(() -> agent.link.setLosingResponses(false));
                });
            case SILENCE_WATCHES ->
                onSomeAgents(kind, agent -> {
                    agent.link.silenceWatches(durationMs());
                    repairs.add(agent.link::endSilence);
                });
            case REPLACE_HOST -> onSomeHosts(this::replace);
            case STORE_OUTAGE -> {
                world.trace("the store is down");
                store.setDown(true);
                repairLater(() -> {
                    store.setDown(restoring);
                    store.observe();
                });
            }
            case FULL_STORE -> {
                world.trace("the store is full");
                store.keys.full(true);
                repairLater(() -> store.keys.full(false));
            }
            case COMPACT -> store.keys.compact();
            case RESTORE -> {
                if (!store.isDown()) {
                    store.setDown(true);
                    restoring = true;
                    world.events.after(RESTORE_MS, this::restore);
                }
            }
            case JUNK_RECORD, DELETE_RECORD -> {
                App app = world.any(world.any(world.hosts).apps);
                String key = world.any(List.of(
                        app.key(), app.key(), app.key() + "/x", InstanceRecord.instanceKey(app.service, "junk")));
                if (!store.isDown()) {
                    world.trace(kind + " " + key);
                    if (kind == Kind.JUNK_RECORD) {
                        store.keys.put(key, world.any(JUNK));
                    } else {
                        store.keys.delete(key);
                    }
                }
            }
        }
        store.observe();
    }

    private void restore() {
        SimulatedStore store = world.store;
        restoring = false;
        store.setDown(false);
        if (stopped) {
            return;
        }
        long before = store.keys.revision();
        store.restore(world.any(backups));
        world.weights.storeRestored();
        // The store was stopped. No agent reaches the new one while its watches of the old one seem open.
        world.hosts.stream().map(host -> host.agent).filter(Objects::nonNull).forEach(agent -> agent.link.endSilence());
        // Other clients write as well, so that the revision may soon be above the previous one.
        long lost = Math.max(1, Math.min(before - store.keys.revision(), MAX_OTHER_WRITES));
        for (long writes = world.random.nextLong(2 * lost); writes > 0; writes--) {
            store.keys.put("other", "");
        }
        world.trace("the store is restored; its revision was " + before + ", is " + store.keys.revision());
        store.observe();
    }

    /** Another machine gets the address, before or after the leases of the previous one expire. */
    private void replace(Host host) {
        host.kill(false);
        host.apps.forEach(app -> world.weights.mayBeLost(app.key()));
        int index = world.hosts.indexOf(host);
        Host next = world.newHost(index);
        world.hosts.set(index, next);
        repairLater(() -> startIfPresent(next));
    }

    private void startIfPresent(Host host) {
        if (world.hosts.contains(host)) {
            host.start();
        }
    }

    /** Most faults hit one host, some hit most hosts at once. */
    private void onSomeHosts(Consumer<Host> fault) {
        boolean many = world.random.nextInt(6) == 0;
        for (Host host : many ? List.copyOf(world.hosts) : List.of(world.any(world.hosts))) {
            if (!many || world.random.nextInt(4) != 0) {
                fault.accept(host);
            }
        }
    }

    private void onSomeAgents(Kind kind, Consumer<Agent> fault) {
        onSomeHosts(host -> {
            if (host.agent != null) {
                world.trace(kind + " " + host.name);
                fault.accept(host.agent);
            }
        });
    }

    private long durationMs() {
        return world.random.nextLong(world.any(List.of(1_000, 8_000, 40_000)));
    }

    private void repairLater(Runnable repair) {
        Runnable once = new Runnable() {
            @Override
            public void run() {
                if (repairs.remove(this)) {
                    repair.run();
                }
            }
        };
        repairs.add(once);
        world.events.after(durationMs(), once);
    }
}
