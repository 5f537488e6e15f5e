package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.register.InstanceModes.Drain;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Takes instances of this agent out of traffic, and back: drains, maintenance modes and overrides. Thread-safe;
 * futures complete on the caller's context. Users and errors are those of {@link LocalRegistrar}.
 */
public final class LocalModes {
    /** The reason of a maintenance mode that was given none. */
    public static final String DEFAULT_MAINTENANCE = "in maintenance mode, no reason given";

    private static final long TABLE_TIMEOUT_MS = 5_000;

    private static final int MAX_REASON = InstanceOverride.MAX_REASON;

    private final EventLoop loop;
    private final Registrations registrations;
    private final LocalNode node;
    private final ReadBarrier barrier;
    private final long drainDelayMs;
    private final LocalSaves saves;

    LocalModes(
            EventLoop loop,
            Registrations registrations,
            LocalNode node,
            ReadBarrier barrier,
            long drainDelayMs,
            LocalSaves saves) {
        this.loop = loop;
        this.registrations = registrations;
        this.node = node;
        this.barrier = barrier;
        this.drainDelayMs = drainDelayMs;
        this.saves = saves;
    }

    /**
     * Drains services and completes when the store has recorded it. Fails after 5 s if the store is unavailable; the
     * write is then retried in the background. The drain lasts until {@link #undrain}, also across restarts of the agent.
     *
     * @param service null for all services
     */
    public Future<Void> drain(@Nullable String service, String user) {
        return drain(service, Drain.REQUESTED, false, user);
    }

    /**
     * Drains services like {@link #drain}, then waits until this agent's table shows it and the drain delay has passed.
     */
    public Future<Void> drainAndWait(@Nullable String service, String user) {
        return drain(service, Drain.REQUESTED, true, user);
    }

    /**
     * Drains services like {@link #drain}, but the drain also ends with this run of the agent.
     *
     * @param wait whether to wait like {@link #drainAndWait(String, String)}
     */
    public Future<Void> drainUntilRestart(@Nullable String service, boolean wait, String user) {
        return drain(service, Drain.UNTIL_RESTART, wait, user);
    }

    private Future<Void> drain(@Nullable String service, Drain cause, boolean wait, String user) {
        return loop.call(() -> {
            List<OwnedInstance> selected = registrations.of(service);
            boolean changed = !selected.stream().allMatch(one -> one.modes().isDrainRequested());
            Future<?> drained = wait ? drainAndWait(selected, cause, user) : writeDraining(selected, cause, user);
            return saves.saveAllIf(changed && cause == Drain.REQUESTED).compose(saved -> drained.mapEmpty());
        });
    }

    /**
     * Cancels draining.
     *
     * @param service null for all services
     */
    public Future<Void> undrain(@Nullable String service, String user) {
        return loop.call(() -> {
            List<OwnedInstance> selected = registrations.of(service);
            boolean changed = selected.stream().anyMatch(one -> one.modes().isDrainRequested());
            selected.forEach(registration -> registration.modes().undrain(user));
            return saves.saveAllIf(changed);
        });
    }

    Future<List<DrainResult>> writeDraining(List<OwnedInstance> selected, Drain reason, String user) {
        List<Future<DrainResult>> writes = selected.stream()
                .map(registration -> registration.drain(reason, user))
                .toList();
        return loop.timed(Future.all(writes)).map(all -> all.<DrainResult>list());
    }

    Future<Void> drainAndWait(List<OwnedInstance> selected, Drain reason, String user) {
        return writeDraining(selected, reason, user).compose(drained -> {
            List<Future<Void>> shown = IntStream.range(0, selected.size())
                    .mapToObj(at -> barrier.awaitRevision(
                            selected.get(at).service(), drained.get(at).revision(), TABLE_TIMEOUT_MS))
                    .toList();
            return Future.all(shown).compose(ignored -> awaitDrainDelay(drained));
        });
    }

    private Future<Void> awaitDrainDelay(List<DrainResult> drained) {
        long nowNanos = loop.nanoTime();
        long elapsedMs = drained.stream()
                .mapToLong(one -> TimeUnit.NANOSECONDS.toMillis(nowNanos - one.atNanos()))
                .min()
                .orElse(drainDelayMs);
        return elapsedMs >= drainDelayMs
                ? Future.succeededFuture()
                : Future.future(passed -> loop.after(drainDelayMs - elapsedMs, passed::complete));
    }

    /**
     * Starts or ends the maintenance mode of an instance: its status is draining until the mode ends, also after a
     * restart of the agent. {@link #undrain} does not end it.
     *
     * @param reason for people, in the instance record; may be empty
     */
    public Future<Void> setMaintenance(String service, String id, boolean enabled, String reason, String user) {
        return changeModes(service, id, modes -> modes.setMaintenance(maintenanceReason(enabled, reason), user));
    }

    /**
     * Starts or ends the maintenance mode of the agent, which applies to all its instances, also to those that are
     * registered later. It is independent of {@link #setMaintenance}: an instance gets traffic only if both are off.
     *
     * @param reason for people, in the instance records; may be empty
     */
    public Future<Void> setAgentMaintenance(boolean enabled, String reason, String user) {
        return loop.call(() -> {
            String mode = maintenanceReason(enabled, reason);
            if (enabled == (registrations.agentMaintenance() == null)) {
                registrations.all().forEach(registration -> registration.modes().setDrainUser(user));
            }
            boolean changed = registrations.setAgentMaintenance(mode);
            for (OwnedInstance registration : registrations.all()) {
                changed |= registration.modes().setTeamMaintenance(null, user);
            }
            node.publish();
            return saves.saveAllIf(changed);
        });
    }

    /**
     * Starts or ends the maintenance mode of the agent for one instance, on behalf of a user who owns its service but not the
     * agent. It is independent of {@link #setMaintenance}, and {@link #setAgentMaintenance} replaces it.
     */
    public Future<Void> setTeamMaintenance(String service, String id, boolean enabled, String reason, String user) {
        return changeModes(service, id, modes -> modes.setTeamMaintenance(maintenanceReason(enabled, reason), user));
    }

    /** Whether the mode of {@link #setAgentMaintenance} is on. */
    public Future<Boolean> isAgentInMaintenance() {
        return loop.call(() -> Future.succeededFuture(registrations.agentMaintenance() != null));
    }

    private static @Nullable String maintenanceReason(boolean enabled, String reason) {
        if (reason.length() > MAX_REASON) {
            throw new InvalidServiceException(
                    "the reason of the maintenance is too long: use at most " + MAX_REASON + " characters");
        }
        return !enabled ? null : reason.isBlank() ? DEFAULT_MAINTENANCE : reason;
    }

    /** See {@link InstanceRequests#override}. Completes when the change is saved, or cannot be. */
    Future<Void> override(String service, String id, OverrideChange change) {
        return loop.call(() -> registrations.require(service, id).override(change));
    }

    public long drainDelayMs() {
        return drainDelayMs;
    }

    private Future<Void> changeModes(String service, String id, Predicate<InstanceModes> change) {
        return loop.call(() -> {
            OwnedInstance registration = registrations.require(service, id);
            if (change.test(registration.modes())) {
                saves.changed(registration, false);
            }
            return saves.save();
        });
    }
}
