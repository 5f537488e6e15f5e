package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.register.ReloadResult;
import dev.rollcall.registry.core.sim.App.Reason;
import dev.rollcall.registry.core.sim.App.State;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A machine with an address, applications and an agent. Keeps the model of each application up to date. */
final class Host {
    final String name;
    final String address;
    final List<App> apps;
    final boolean member;

    @Nullable
    Agent agent;

    private final World world;
    private Path savedServices;
    private boolean cut;
    /** Whether the store, or a backup of it, may have a record that this host has handed over. */
    private boolean handedOver;

    Host(World world, String name, String address, List<App> apps, boolean member) {
        this.member = member;
        this.world = world;
        this.name = name;
        this.address = address;
        this.apps = apps;
        this.savedServices = world.newDirectory().resolve("services.json");
    }

    Path savedServices() {
        return savedServices;
    }

    List<ServiceDefinition> configured() {
        return apps.stream()
                .filter(app -> app.configured)
                .map(app -> app.definition(address))
                .toList();
    }

    boolean isCut() {
        return cut;
    }

    void setCut(boolean isCut) {
        cut = isCut;
        if (agent != null) {
            agent.link.setCut(isCut);
        }
    }

    void start() {
        if (agent == null) {
            world.trace(name + " starts at " + address + " with " + apps);
            if (handedOver) {
                // The checks continue with the status in the record, which can be outdated, and count their failures
                // anew.
                for (App app : apps) {
                    app.failedProbes = 0;
                    app.reasons.put(Reason.FAILED_PROBES, State.NO);
                }
            }
            apps.stream().filter(app -> app.configured).forEach(app -> app.reasons.put(Reason.UNREGISTERED, State.NO));
            apps.forEach(app -> app.seenAsStandby = false);
            agent = new Agent(world, this);
            agent.link.setCut(cut);
            agent.start();
            apps.forEach(app -> settle(app, Reason.UNREGISTERED));
        }
    }

    /** Begins an orderly stop after the announcement of a handover, and returns the agent that stops. */
    @Nullable
    Agent handOver() {
        Agent stopping = agent;
        if (stopping != null) {
            world.trace(name + " hands over");
            handedOver = true;
            // Short enough for the instances of a host that is replaced meanwhile to expire before the final check.
            stopping.services
                    .handover()
                    .announce(Duration.ofSeconds(20))
                    .compose(until -> Future.join(stopping.presence.stop(), stopping.services.stop()))
                    .onSuccess(stopped -> world.events.after(0, () -> {
                        if (stopping.equals(agent)) {
                            kill(true);
                        }
                    }));
        }
        return stopping;
    }

    void kill(boolean keepFiles) {
        if (agent == null) {
            return;
        }
        world.trace(name + (keepFiles ? " is killed" : " is killed and loses its files"));
        agent.kill();
        agent = null;
        // The killed run still holds the lock of its directory, because it shares this JVM.
        Path next = world.newDirectory().resolve(savedServices.getFileName());
        try {
            if (keepFiles && Files.exists(savedServices)) {
                Files.copy(savedServices, next);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        savedServices = next;
        for (App app : apps) {
            app.calling = false;
            if (!keepFiles) {
                app.forgotten();
                world.weights.mayBeLost(app.key());
                app.failedProbes = 0;
            }
        }
    }

    /** Calls the agent, to make a reason apply or end. Does nothing if the agent cannot take the call. */
    void change(App app, Reason reason, boolean applies) {
        boolean registered = app.isRegistered();
        switch (reason) {
            case UNREGISTERED -> {
                if (!app.configured && applies == registered) {
                    call(
                            app,
                            reason,
                            applies,
                            services -> applies ? deregister(services, app) : register(services, app));
                }
            }
            case FAILED_REPORT -> {
                Status status = applies ? Status.CRITICAL : Status.PASSING;
                if (registered && app.firstReport != null) {
                    call(
                            app,
                            reason,
                            applies,
                            services -> services.checks().report(app.service, app.id, App.CHECK, status, ""));
                }
            }
            case FAILED_PROBES -> {
                if (app.firstReport == null) {
                    world.trace(app + (applies ? " closes its port" : " opens its port"));
                    app.listening = !applies;
                }
            }
            case MAINTENANCE -> {
                if (registered) {
                    call(
                            app,
                            reason,
                            applies,
                            services -> services.modes().setMaintenance(app.service, app.id, applies, "", ""));
                }
            }
            case DRAINED -> {
                if (registered) {
                    call(
                            app,
                            reason,
                            applies,
                            all -> applies
                                    ? all.modes().drain(app.service, "")
                                    : all.modes().undrain(app.service, ""));
                }
            }
        }
    }

    /** Makes the call that an application repeats after a failure, or makes when it starts. */
    void settle(App app, Reason reason) {
        if (app.reasons.get(reason) == State.UNKNOWN || reason == Reason.UNREGISTERED) {
            change(app, reason, false);
        }
    }

    /** Reloads the configuration, either with a new definition of an application or without it. */
    void reload(App app, boolean configured) {
        if (configured || app.configured) {
            call(app, Reason.UNREGISTERED, !configured, services -> {
                world.trace(name + " reloads " + (configured ? "with " : "without ") + app);
                if (configured) {
                    registering(app);
                    app.version++;
                } else {
                    deregistering(app);
                }
                app.configured = configured;
                return services.registrar()
                        .reconfigure(configured())
                        .onSuccess(this::reloaded)
                        .mapEmpty();
            });
        }
    }

    private void reloaded(ReloadResult done) {
        done.added().forEach(instance -> world.occurred(Feature.RELOAD_ADDED));
        done.changed().forEach(instance -> world.occurred(Feature.RELOAD_CHANGED));
        done.removed().forEach(instance -> world.occurred(Feature.RELOAD_REMOVED));
    }

    private static void registering(App app) {
        app.seenAsStandby = false;
        if (app.reasons.get(Reason.UNREGISTERED) == State.YES && app.firstReport != null) {
            app.reasons.put(Reason.FAILED_REPORT, State.UNKNOWN);
        }
    }

    private Future<Void> register(LocalServices services, App app) {
        registering(app);
        return services.registrar().register(app.definition(address), false, "");
    }

    private void deregistering(App app) {
        world.weights.mayBeLost(app.key());
        // If the call is interrupted, the agent may or may not have forgotten the rest.
        app.reasons.replaceAll((reason, state) -> state == State.YES ? State.UNKNOWN : state);
        app.reasons.put(Reason.FAILED_PROBES, State.NO);
        app.failedProbes = 0;
        if (app.firstReport != null) {
            app.reasons.put(Reason.FAILED_REPORT, State.UNKNOWN);
        }
    }

    private Future<Void> deregister(LocalServices services, App app) {
        deregistering(app);
        return services.registrar().deregister(app.service, app.id, "");
    }

    private void call(App app, Reason reason, boolean applies, Function<LocalServices, Future<Void>> call) {
        if (agent == null || agent.process.isPaused() || app.calling) {
            return;
        }
        world.trace(app + " calls " + name + ": " + reason + " " + applies);
        app.calling = true;
        Future<Void> response = call.apply(agent.services);
        app.reasons.put(reason, State.UNKNOWN);
        response.onComplete(result -> {
            app.calling = false;
            world.trace(app + (result.succeeded() ? " has its response" : " got an error: " + result.cause()));
            if (result.succeeded()) {
                app.reasons.put(reason, applies ? State.YES : State.NO);
            }
        });
    }

    /** The agent has probed one of its applications. */
    void probed(App app) {
        app.failedProbes = app.listening ? 0 : app.failedProbes + 1;
        boolean failed = app.failedProbes > CheckDefinition.DEFAULT_FALL;
        app.reasons.put(Reason.FAILED_PROBES, failed ? State.YES : State.NO);
    }

    /** Invariant: an agent never sends traffic to an instance whose check failed, or that was taken out. */
    void writing(Put put) {
        ServiceInstance instance = SimulatedStore.decode(put.key(), put.value());
        // A request leaves the status of a record as it is.
        if (instance == null || put.lease() == Put.SAME_LEASE || put.value().contains("\"request\"")) {
            return;
        }
        world.trace(name + " writes " + instance.service() + "/" + instance.id() + " as " + instance.status()
                + " with weight " + instance.weight());
        for (App app : apps) {
            if (app.seenAsStandby
                    && app.isRegistered()
                    && app.key().equals(put.key())
                    && !InstanceRecord.isHandedOver(put.value())) {
                world.require(!instance.hasTag(Routing.TAG), name + " writes the standby " + app + " as the primary");
            }
            // A handover moves the record of an earlier run as it is, if there has been no probe yet.
            boolean moved = put.value().contains("\"handover\"") && app.certainlyOut() == Reason.FAILED_PROBES;
            if (!moved && instance.isEndpoint() && app.key().equals(put.key()) && app.certainlyOut() != null) {
                throw world.violation(name + " makes " + app + " an endpoint in spite of " + app.certainlyOut());
            }
        }
    }
}
