package dev.rollcall.registry.local;

import dev.rollcall.net.store.RetryQueue;
import dev.rollcall.net.text.PlainText;
import dev.rollcall.registry.check.CheckView;
import dev.rollcall.registry.check.HealthChecks;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.check.ReportedStatus;
import dev.rollcall.registry.local.InstanceReconciler.Goal;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Compare;
import io.netty.util.NetUtil;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One local service. Its definition, health checks and modes determine the desired state of its instance, which {@link
 * InstanceReconciler} writes to the store. Confined to its loop.
 */
final class Registration implements InstanceReconciler.Desired {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

    static final String DRAIN_REQUESTED = "drain requested";
    static final String DRAIN_UNTIL_RESTART = "drain requested until the agent restarts";

    private static final long CLOCK_CHECK_MS = 60_000;

    private final EventLoopExecutor loop;
    private final Owner owner;
    private final HostAddresses addresses;
    private final AgentUser agentUser;
    private final boolean external;
    private final HealthChecks checks;
    private final CriticalTimer criticalTimer;
    private final InstanceReconciler reconciler;
    /** The definition as configured or registered. */
    private ServiceDefinition declared;
    /** The definition with the address of this host. */
    private ServiceDefinition definition;

    private boolean configured;
    private long heapBytes;
    private boolean addressKnown;
    /** Whether the instance was registered in this run of the agent. */
    private boolean isNew;

    private boolean started;
    private boolean stopped;
    private @Nullable String drainReason;
    /** Whether the drain lasts until it is undone. Any other drain ends with the agent. */
    private boolean drainRequested;

    private @Nullable Promise<DrainResult> drainPromise;
    private InstanceOverride override = InstanceOverride.NONE;
    private long overrideTimer = -1;

    /** Why an override was ended. The record has it for the history, until the status has another reason. */
    private String endReason = "";

    private @Nullable String agentMaintenance;
    /** See {@link LocalServices#setTeamMaintenance}. */
    private @Nullable String teamMaintenance;

    private NodeHealth node = NodeHealth.NONE;
    /** Statuses of the TTL checks when the owner was last told. */
    private List<Status> reportedStatuses = List.of();
    /** Whether the record is deleted until the instance is healthy again. */
    private boolean withdrawn;

    /** The users of the last requests; empty for this agent, or if there was none. */
    private InstanceUsers users = InstanceUsers.NONE;

    private boolean drainedOnce;

    /** Is told what the registrations of an agent cannot handle themselves. */
    interface Owner {
        /** A check has reached its limit, see {@link CheckDefinition#deregisterAfter}. */
        void criticalTooLong(Registration registration);

        /** The status of a TTL check or the override has changed. Completes when that is saved, or cannot be. */
        Future<Void> save(Registration registration);

        long drainDelayMs();

        /** See {@link Registration#isInConflict}. */
        default void conflictChanged() {}

        /** The store had a record with the name of this agent: that of an earlier run, or of another agent with this name. */
        default void foundOwnName() {}
    }

    /**
     * What the registrations of an agent use.
     *
     * @param leases null for an external service, whose keys have no lease
     * @param conditions returns further conditions of each write
     */
    record Shared(
            EventLoopExecutor loop,
            KeyValue store,
            SharedLease.@Nullable Pool leases,
            Supplier<List<Compare>> conditions,
            WatchStarts watchStarts,
            RetryQueue retries,
            Probes probes,
            AgentIdentity agent,
            HostAddresses addresses,
            AgentUser user,
            Owner owner) {}

    /**
     * @param declared the definition; registration waits for its address if {@code addresses} does not know it yet
     * @param configured whether the agent's configuration defines the service
     */
    Registration(Shared shared, ServiceDefinition declared, boolean configured) {
        this.owner = shared.owner();
        this.loop = shared.loop();
        this.addresses = shared.addresses();
        this.agentUser = shared.user();
        this.isNew = !configured && shared.leases() != null;
        this.declared = declared;
        this.heapBytes = configured ? 0 : declared.heapBytes();
        this.configured = configured;
        this.external = shared.leases() == null;
        this.definition = declared.at(HostAddresses.UNKNOWN);
        this.checks = new HealthChecks(loop, shared.probes(), this::statusChanged);
        this.criticalTimer =
                new CriticalTimer(loop, shared.store(), CriticalTimer.MIN_MS, () -> owner.criticalTooLong(this));
        this.reconciler = new InstanceReconciler(shared, this);
        checks.define(name(), definition.checks());
    }

    String service() {
        return definition.name();
    }

    String id() {
        return String.valueOf(definition.id());
    }

    /** Returns service and id. */
    String name() {
        return service() + "/" + id();
    }

    /** Returns {@link #name} as it is before the address of this host is known, from which an id can derive. */
    String stableName() {
        return service() + "/" + stableId();
    }

    private String stableId() {
        String id = declared.id();
        return id != null
                ? id
                : String.valueOf(declared.at(HostAddresses.UNKNOWN).id());
    }

    /** Returns the state that outlasts a restart; null if there is none. */
    @Nullable
    SavedInstance saved() {
        Map<String, ReportedStatus> reported = new HashMap<>();
        // Default check ids contain the id of the instance.
        checks.reported().forEach((checkId, status) -> reported.put(checkId.replace(id(), stableId()), status));
        return reported.isEmpty()
                        && !drainRequested
                        && override.isEmpty()
                        && users.equals(InstanceUsers.NONE)
                        && teamMaintenance == null
                ? null
                : new SavedInstance(name(), drainRequested, reported, users, override, teamMaintenance);
    }

    /** Continues with the state of an earlier run, before the first {@link #refresh}. */
    void resume(SavedInstance earlier) {
        users = earlier.users();
        teamMaintenance = earlier.teamMaintenance();
        setOverride(earlier.override());
        isNew = false;
        checks.resume(earlier.checks());
        reportedStatuses = statuses(earlier.checks());
        if (earlier.drained()) {
            drainReason = DRAIN_REQUESTED;
            drainRequested = true;
            LOG.warn("{} is still drained and gets no traffic: end that with 'rollcall drain --undo'", service());
        }
    }

    private static List<Status> statuses(Map<String, ReportedStatus> reported) {
        return new TreeMap<>(reported)
                .values().stream().map(ReportedStatus::status).toList();
    }

    /** Returns the definition with the address of this host, or with a placeholder. */
    ServiceDefinition definition() {
        return definition;
    }

    ServiceDefinition declared() {
        return declared;
    }

    /** Returns what the service counts towards the limit in bytes; 0 for a configured one. */
    long heapBytes() {
        return heapBytes;
    }

    boolean isConfigured() {
        return configured;
    }

    /** See {@link InstanceReconciler#isInStore}. */
    boolean isInStore() {
        return reconciler.isInStore();
    }

    /** Whether another agent has registered the same id. */
    boolean isInConflict() {
        return reconciler.isInConflict();
    }

    RegistrationState state() {
        return reconciler.state();
    }

    LocalService view() {
        SharedLease lease = reconciler.lease();
        return new LocalService(
                instance(reconciler.agent()),
                started,
                configured,
                maintenanceReason(),
                reconciler.state(),
                lease == null ? 0 : lease.id(),
                lease == null ? 0 : lease.remainingSeconds(),
                checks.views(),
                reconciler.refusal(),
                declared.address() != null);
    }

    /** See {@link LocalServices#awaitWritten}. */
    Future<Long> awaitWritten(long timeoutMs) {
        return started ? reconciler.awaitWritten(timeoutMs) : Future.succeededFuture(0L);
    }

    /** Whether the store has refused the first record of this instance, so that there is nothing to drain. */
    private boolean isRefused() {
        return reconciler.refusal() != null && reconciler.storedRevision() == 0;
    }

    /** Names the user of the next change of the definition. */
    void setRegistrationUser(String user) {
        users = InstanceUsers.of(user, users.drain());
    }

    /** Names the user of the next start or end of a drain or of the maintenance mode. */
    void setDrainUser(String user) {
        users = InstanceUsers.of(users.registration(), user);
    }

    /** Changes the definition in place. The service and id must be the same. */
    void change(ServiceDefinition newDeclared) {
        declared = newDeclared;
        heapBytes = configured ? 0 : newDeclared.heapBytes();
        refresh();
    }

    /** Continues with a definition of the agent's configuration, also if the service has registered itself. */
    void configure(ServiceDefinition newDeclared) {
        configured = true;
        change(newDeclared);
    }

    /** Starts or changes an external service. No record is written between the change of its checks and their fixed statuses. */
    void defineExternal(ExternalService service) {
        ServiceDefinition stored = service.definition();
        setRegistrationUser(service.user());
        reconciler.batch(() -> {
            setNode(NodeHealth.of(service.nodeState(), true, false));
            change(stored);
            stored.checks().stream()
                    .filter(check -> check.action().equals(ExternalService.FIXED_STATUS)
                            && check.initialStatus() != Status.STARTING)
                    .forEach(check -> report(check.id(), check.initialStatus(), check.notes()));
        });
    }

    /**
     * Applies a change of the definition or of the host's addresses. Starts the registration once the address is known.
     */
    void refresh() {
        ServiceDefinition updated = addresses.complete(declared);
        addressKnown = updated != null;
        if (stopped || updated == null) {
            return;
        }
        String address = String.valueOf(updated.address());
        boolean newAddress = !started || !address.equals(definition.address());
        if (newAddress && address.contains(":") && !NetUtil.isValidIpV6Address(address)) {
            LOG.warn(
                    "{}/{} gets no traffic: correct its invalid IPv6 address {}",
                    updated.name(),
                    updated.id(),
                    address);
        } else if (newAddress && isWildcard(address)) {
            LOG.warn(
                    "{}/{} is registered at the wildcard address {}, at which clients reach only their own host: set the address of"
                            + " the service's host",
                    updated.name(),
                    updated.id(),
                    address);
        }
        if (!updated.equals(definition)) {
            if (started && !Objects.equals(updated.address(), definition.address())) {
                LOG.info("{}: address changed from {} to {}", name(), definition.address(), updated.address());
            }
            definition = updated;
            reconciler.logNext();
            checks.define(name(), updated.checks(), configured);
        }
        if (!started) {
            started = true;
            checks.start();
            reconciler.start(isNew);
        }
        statusChanged();
    }

    private static boolean isWildcard(String address) {
        InetAddress literal = NetUtil.createInetAddressFromIpAddressString(address);
        return literal != null && literal.isAnyLocalAddress();
    }

    private void statusChanged() {
        List<Status> reported = statuses(checks.reported());
        if (!reported.equals(reportedStatuses)) {
            reportedStatuses = reported;
            var unused = owner.save(this);
        }
        withdrawn = withdrawn && !checks.status().getsTraffic();
        updateCriticalTimer();
        reconciler.reconcile();
    }

    /** The time does not run in maintenance mode, because the operator knows that the instance is not healthy. */
    private void updateCriticalTimer() {
        boolean limited = definition.checks().stream().anyMatch(check -> check.deregisterAfter() != null);
        Duration limit = maintenanceReason() == null ? checks.deregisterAfter() : null;
        // After a restart, a check without a result may have been critical for long.
        boolean known = limit != null || maintenanceReason() != null || checks.conclusive();
        if (known && (limited || criticalTimer.isRunning())) {
            criticalTimer.update(name(), limit);
        }
    }

    /** Deletes the record until the instance is healthy again. */
    void withdraw() {
        withdrawn = true;
        LOG.warn("{}: deregistered until it is healthy, critical for too long: {}", name(), checks.reason());
        if (drainPromise != null) {
            drainPromise.tryComplete(new DrainResult(0, loop.nanoTime()));
        }
        reconciler.reconcile();
    }

    /** Sets the status that the service reports for a TTL check. Returns false if there is no such check. */
    boolean report(String checkId, Status status, String output) {
        return checks.report(checkId, status, output);
    }

    /** Returns the reason of the maintenance mode of this instance, which is independent of that of the agent. */
    @Nullable
    String maintenance() {
        return override.maintenance();
    }

    private @Nullable String maintenanceReason() {
        return maintenance() != null ? maintenance() : agentMaintenance != null ? agentMaintenance : teamMaintenance;
    }

    /**
     * Starts or ends the maintenance mode. Returns whether anything has changed.
     *
     * @param reason null to end it
     */
    boolean setMaintenance(@Nullable String reason, String user) {
        InstanceOverride.Origin current = override.parts().get(Part.DRAIN);
        if (Objects.equals(maintenance(), reason) && (current == null || current.until() == null)) {
            return false;
        }
        setDrainUser(user);
        InstanceOverride set = reason == null
                ? InstanceOverride.NONE
                : InstanceOverride.drain(new InstanceOverride.Origin(
                        reason, agentUser.or(user), reconciler.agent().id(), now(), null));
        setOverride(override.change(set, Set.of(Part.DRAIN)));
        return true;
    }

    /** Continues the maintenance mode that an earlier release has saved, which has only a reason. */
    void resumeMaintenance(@Nullable String reason) {
        if (reason != null && maintenance() == null) {
            setMaintenance(reason, users.drain());
        }
    }

    /** Sets and ends parts of the override. The end of the maintenance mode also ends a requested drain. */
    void override(OverrideChange change) {
        // A record between the two ends of a drain would clear the reason.
        reconciler.batch(() -> applyOverride(change));
    }

    private void applyOverride(OverrideChange change) {
        String user = change.user();
        InstanceOverride changed = override.change(change.set(), change.ended());
        boolean undrain =
                change.ended().contains(Part.DRAIN) && (drainRequested || DRAIN_UNTIL_RESTART.equals(drainReason));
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
        loop.cancel(overrideTimer);
        // The wall clock can be set meanwhile.
        override.nextEnd()
                .ifPresent(end -> overrideTimer = loop.after(
                        end.isAfter(now().plusMillis(CLOCK_CHECK_MS))
                                ? CLOCK_CHECK_MS
                                : Duration.between(now(), end).toMillis(),
                        this::endOverrides));
        if (differs) {
            modeChanged();
        }
    }

    private void endOverrides() {
        InstanceOverride before = override;
        if (!Objects.equals(before.at(now()).maintenance(), before.maintenance())) {
            setDrainUser("");
        }
        setOverride(before);
        if (!override.equals(before)) {
            var unused = owner.save(this);
        }
    }

    private Instant now() {
        return Instant.ofEpochMilli(loop.currentTimeMillis());
    }

    /** @param reason of the maintenance mode of the agent; null if it is off */
    void setAgentMaintenance(@Nullable String reason) {
        agentMaintenance = reason;
        modeChanged();
    }

    /** See {@link LocalServices#setTeamMaintenance}. Returns whether anything has changed. */
    boolean setTeamMaintenance(@Nullable String reason, String user) {
        if (Objects.equals(teamMaintenance, reason)) {
            return false;
        }
        teamMaintenance = reason;
        setDrainUser(user);
        modeChanged();
        return true;
    }

    /** Sets the state of the host, whose checks count like those of this instance. */
    void setNode(NodeHealth changed) {
        node = changed;
        if (started) {
            statusChanged();
        }
    }

    private void modeChanged() {
        if (started) {
            reconciler.logNext();
            statusChanged();
        }
    }

    boolean isDrainRequested() {
        return drainRequested;
    }

    /**
     * Drains the instance; completes when the store has recorded it.
     *
     * @param reason for the history; only that of a lasting drain replaces the reason of another one
     */
    Future<DrainResult> drain(String reason, String user) {
        if (drainReason == null) {
            setDrainUser(user);
        }
        drainReason = drainReason == null || reason.equals(DRAIN_REQUESTED) ? reason : drainReason;
        drainRequested = drainRequested || reason.equals(DRAIN_REQUESTED);
        Promise<DrainResult> promise = drainPromise;
        if (promise == null) {
            promise = Promise.promise();
            drainPromise = promise;
            reconciler.reconcile();
        }
        // In these states, the store has no endpoint of this agent to drain.
        return withdrawn || isRefused() || reconciler.state() == RegistrationState.CONFLICT
                ? Future.succeededFuture(new DrainResult(0, loop.nanoTime()))
                : promise.future();
    }

    /** Cancels draining. */
    void undrain(String user) {
        if (drainReason != null) {
            setDrainUser(user);
        }
        drainReason = null;
        drainRequested = false;
        Promise<DrainResult> promise = drainPromise;
        drainPromise = null;
        if (promise != null) {
            promise.tryFail(new DrainCancelledException());
        }
        reconciler.reconcile();
    }

    /** Stops the checks and the registration, see {@link InstanceReconciler#stop}. */
    Future<Void> stop() {
        stopped = true;
        loop.cancel(overrideTimer);
        checks.stop();
        criticalTimer.close();
        return reconciler.stop();
    }

    /** Stops the registration like {@link #stop}, and deletes what outlasts a restart of the agent. */
    Future<Void> deregister() {
        return Future.join(criticalTimer.remove(), stop()).mapEmpty();
    }

    private boolean isDraining() {
        return drainReason != null || maintenanceReason() != null;
    }

    @Override
    public Goal goal() {
        if (!addressKnown) {
            return Goal.UNCHANGED;
        }
        if (withdrawn) {
            return Goal.ABSENT;
        }
        boolean known = (checks.conclusive() && node.conclusive()) || checks.failed() || node.failed();
        return known || isDraining() ? Goal.PRESENT : Goal.PRELIMINARY;
    }

    @Override
    public Instance instance(AgentIdentity agent) {
        Status status = isDraining() ? Status.DRAINING : node.worst(checks.status());
        String mode = maintenanceReason();
        // Every reader of the service sees the record, but targets and outputs of checks are for its owners.
        boolean open = !agentUser.exists();
        String reason =
                mode != null ? PlainText.escape(mode) : drainReason != null ? drainReason : checkReason(status, open);
        drainedOnce |= isDraining();
        endReason = status == Status.PASSING ? endReason : "";
        Instance own = Instance.of(definition, status, agent)
                .withDetails(new InstanceDetails(
                        reason.isEmpty() ? endReason : reason,
                        open ? checks.summaries() : checks.summariesWithoutTargets(),
                        definition.attributes(),
                        addresses.lastKnown(),
                        InstanceUsers.of(
                                agentUser.or(users.registration()), drainedOnce ? agentUser.or(users.drain()) : ""),
                        InstanceOverride.NONE,
                        external ? InstanceOrigin.EXTERNAL : InstanceOrigin.AGENT,
                        node.encoded()));
        return override.isEmpty() ? own : override.applyTo(own);
    }

    private String checkReason(Status status, boolean withOutput) {
        if (status != checks.status()) {
            return PlainText.escape(node.state().reason(status));
        }
        return withOutput ? checks.reason() : checks.reasonWithoutOutput();
    }

    @Override
    public List<CheckView> checks() {
        return checks.views();
    }

    @Override
    public long drainDelayMs() {
        return owner.drainDelayMs();
    }

    @Override
    public void conflictChanged() {
        owner.conflictChanged();
    }

    @Override
    public Future<Void> apply(InstanceRequest request) {
        override(request.change().receivedAt(now()));
        return owner.save(this);
    }

    @Override
    public void found(Instance earlier, boolean handedOver) {
        if (external || handedOver) {
            checks.takeOver(earlier.details().checks());
        } else {
            owner.foundOwnName();
        }
        if (external) {
            // The record is all that the previous checker has left.
            users = InstanceUsers.of(
                    users.registration(), earlier.details().users().drain());
            drainedOnce = !users.drain().isEmpty();
            setOverride(earlier.details().override());
            endReason = earlier.status() == Status.PASSING ? earlier.details().reason() : "";
        }
        checks.restore(earlier.details().checks());
        statusChanged();
    }

    @Override
    public void applied(Instance instance, long revision) {
        if (drainPromise != null && instance.status() == Status.DRAINING) {
            drainPromise.tryComplete(new DrainResult(revision, loop.nanoTime()));
        }
    }
}
