package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.checks.ReportedStatus;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Origin;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The drain, the maintenance modes and the override of one instance, and their users. Confined to its loop. */
final class InstanceModes {
    private static final long CLOCK_CHECK_MS = 60_000;

    private final OwnedInstance.Shared shared;
    private final Runnable onChange;
    private final Runnable onExpired;
    private Drain drain = Drain.NONE;
    /** Completes when the store has the drain. Each drain has its own. */
    private Promise<DrainResult> drained = Promise.promise();

    private InstanceOverride override = InstanceOverride.NONE;
    private long overrideTimer = -1;

    /** Why an override was ended. The record has it for the history, until the status has another reason. */
    private String endReason = "";

    private @Nullable String agentMaintenance;
    /** See {@link LocalModes#setTeamMaintenance}. */
    private @Nullable String teamMaintenance;

    /** The users of the last requests; empty for this agent, or if there was none. */
    private InstanceUsers users = InstanceUsers.NONE;

    private boolean drainedOnce;

    /** Why an instance is drained. Only {@link #REQUESTED} outlasts a restart, and replaces another drain. */
    enum Drain {
        NONE(""),
        REQUESTED("drain requested"),
        UNTIL_RESTART("drain requested until the agent restarts"),
        AGENT_STOPS("the agent is stopping"),
        DEREGISTERED("deregistration requested"),
        UNCONFIGURED("removed from the configuration"),
        CRITICAL_TOO_LONG("critical for too long");

        private final String reason;

        Drain(String reason) {
            this.reason = reason;
        }
    }

    /** @param onExpired runs after {@code onChange} if a part of the override has ended by itself */
    InstanceModes(OwnedInstance.Shared shared, Runnable onChange, Runnable onExpired) {
        this.shared = shared;
        this.onChange = onChange;
        this.onExpired = onExpired;
    }

    SavedInstance saved(String name, Map<String, ReportedStatus> checks) {
        return new SavedInstance(name, isDrainRequested(), checks, users, override, teamMaintenance, WarmUp.FIRST);
    }

    void resume(SavedInstance earlier) {
        users = earlier.users();
        teamMaintenance = earlier.teamMaintenance();
        drain = earlier.drained() ? Drain.REQUESTED : Drain.NONE;
        setOverride(earlier.override());
    }

    /** Continues with the record of an external instance, which is all that its previous checker has left. */
    void takeOver(ServiceInstance earlier) {
        setDrainUser(earlier.details().users().drain());
        drainedOnce = !users.drain().isEmpty();
        setOverride(earlier.details().override());
        endReason = earlier.status() == Status.PASSING ? earlier.details().reason() : "";
    }

    void close() {
        shared.loop().cancel(overrideTimer);
    }

    boolean isDraining() {
        return drain != Drain.NONE || maintenanceReason() != null || shared.siteRefusal() != null;
    }

    InstanceOverride override() {
        return override;
    }

    /** Returns the reason for the next record, which has this status. */
    String nextReason(Status status, String ofChecks) {
        endReason = status == Status.PASSING ? endReason : "";
        if (isDraining()) {
            String cause = Objects.requireNonNullElse(shared.siteRefusal(), drain.reason);
            return PlainText.escape(Objects.requireNonNullElse(maintenanceReason(), cause));
        }
        return ofChecks.isEmpty() ? endReason : ofChecks;
    }

    /** Returns the users for the next record, which names none for a drain until there has been one. */
    InstanceUsers nextUsers() {
        drainedOnce |= isDraining();
        AgentUser agent = shared.user();
        return InstanceUsers.of(agent.or(users.registration()), drainedOnce ? agent.or(users.drain()) : "");
    }

    /** Names the user of the next change of the definition. */
    void setRegistrationUser(String user) {
        users = InstanceUsers.of(user, users.drain());
    }

    /** Names the user of the next start or end of a drain or of the maintenance mode. */
    void setDrainUser(String user) {
        users = InstanceUsers.of(users.registration(), user);
    }

    /** Returns the reason of any maintenance mode; that of the instance comes first. */
    @Nullable
    String maintenanceReason() {
        String own = override.maintenance();
        return own != null ? own : agentMaintenance != null ? agentMaintenance : teamMaintenance;
    }

    /**
     * Starts or ends the maintenance mode. Returns whether anything has changed.
     *
     * @param reason null to end it
     */
    boolean setMaintenance(@Nullable String reason, String user) {
        Origin current = override.parts().get(Part.DRAIN);
        if (Objects.equals(override.maintenance(), reason) && (current == null || current.until() == null)) {
            return false;
        }
        setDrainUser(user);
        String author = shared.user().or(user);
        InstanceOverride set = reason == null
                ? InstanceOverride.NONE
                : InstanceOverride.drain(
                        new Origin(reason, author, shared.agent().id(), now(), null));
        setOverride(override.change(set, Set.of(Part.DRAIN)));
        return true;
    }

    /** Stored form: continues a maintenance mode that was saved without an override, and has only a reason. */
    void resumeMaintenance(@Nullable String reason) {
        if (reason != null && override.maintenance() == null) {
            setMaintenance(reason, users.drain());
        }
    }

    /** Sets and ends parts of the override. The end of the maintenance mode also ends a requested drain. */
    void change(OverrideChange change) {
        String user = change.user();
        InstanceOverride changed = override.change(change.set(), change.ended());
        boolean undrain = change.ended().contains(Part.DRAIN) && (isDrainRequested() || drain == Drain.UNTIL_RESTART);
        if (undrain || !changed.equals(override)) {
            endReason = change.ended().isEmpty() ? "" : PlainText.escape(change.reason());
        }
        if (undrain) {
            undrain(user);
        }
        if (!Objects.equals(changed.parts().get(Part.DRAIN), override.parts().get(Part.DRAIN))) {
            setDrainUser(user);
        }
        if (changed.weight() != override.weight() || !changed.tags().equals(override.tags())) {
            setRegistrationUser(user);
        }
        setOverride(changed);
    }

    private void setOverride(InstanceOverride changed) {
        InstanceOverride current = changed.at(now());
        boolean differs = !current.equals(override);
        override = current;
        shared.loop().cancel(overrideTimer);
        // The wall clock can be set meanwhile.
        override.nextEnd()
                .map(end -> end.isAfter(now().plusMillis(CLOCK_CHECK_MS))
                        ? CLOCK_CHECK_MS
                        : Duration.between(now(), end).toMillis())
                .ifPresent(delayMs -> overrideTimer = shared.loop().after(delayMs, this::endOverrides));
        if (differs) {
            onChange.run();
        }
    }

    private void endOverrides() {
        InstanceOverride before = override;
        if (!Objects.equals(before.at(now()).maintenance(), before.maintenance())) {
            setDrainUser("");
        }
        setOverride(before);
        if (!override.equals(before)) {
            onExpired.run();
        }
    }

    private Instant now() {
        return Instant.ofEpochMilli(shared.loop().currentTimeMillis());
    }

    /** @param reason of the maintenance mode of the agent; null if it is off */
    void setAgentMaintenance(@Nullable String reason) {
        agentMaintenance = reason;
        onChange.run();
    }

    /** See {@link LocalModes#setTeamMaintenance}. Returns whether anything has changed. */
    boolean setTeamMaintenance(@Nullable String reason, String user) {
        if (Objects.equals(teamMaintenance, reason)) {
            return false;
        }
        teamMaintenance = reason;
        setDrainUser(user);
        onChange.run();
        return true;
    }

    boolean isDrainRequested() {
        return drain == Drain.REQUESTED;
    }

    /** Drains the instance; completes with {@link #drainRecorded}. */
    Future<DrainResult> drain(Drain cause, String user) {
        if (drain == Drain.NONE) {
            drained = Promise.promise();
            setDrain(cause, user);
        } else if (cause == Drain.REQUESTED && !isDrainRequested()) {
            setDrain(cause, users.drain());
        }
        return drained.future();
    }

    /** The store has had no endpoint of the instance since this revision. */
    void drainRecorded(long revision) {
        drained.tryComplete(new DrainResult(revision, shared.loop().nanoTime()));
    }

    void undrain(String user) {
        if (drain != Drain.NONE) {
            setDrain(Drain.NONE, user);
            drained.tryFail(new DrainCancelledException());
        }
    }

    private void setDrain(Drain changed, String user) {
        drain = changed;
        setDrainUser(user);
        onChange.run();
    }
}
