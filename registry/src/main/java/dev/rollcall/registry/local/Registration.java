package dev.rollcall.registry.local;

import dev.rollcall.registry.check.HealthChecks;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.local.InstanceReconciler.Goal;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.KeyValue;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One local service. Its definition, health checks and modes determine the desired state of its instance, which {@link
 * InstanceReconciler} writes to the store. Confined to its loop.
 */
final class Registration implements InstanceReconciler.Desired {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);

    private final EventLoopExecutor loop;
    private final HostAddresses addresses;
    private final boolean configured;
    private final HealthChecks checks;
    private final CriticalTimer criticalTimer;
    private final InstanceReconciler reconciler;
    /** The definition as configured or registered. */
    private ServiceDefinition declared;
    /** The definition with the address of this host. */
    private ServiceDefinition definition;

    private boolean addressKnown;
    private boolean started;
    private boolean stopped;
    private @Nullable String drainReason;
    private @Nullable Promise<DrainResult> drainPromise;
    private @Nullable String maintenance;
    /** Whether the record is deleted until the instance is healthy again. */
    private boolean withdrawn;

    /**
     * @param declared the definition; registration waits for its address if {@code addresses} does not know it yet
     * @param configured whether the agent's configuration defines the service
     * @param onCriticalTooLong runs when a check has reached its limit, see {@link CheckDefinition#deregisterAfter}
     */
    Registration(
            EventLoopExecutor loop,
            KeyValue store,
            Probes probes,
            AgentIdentity agent,
            HostAddresses addresses,
            ServiceDefinition declared,
            boolean configured,
            Consumer<Registration> onCriticalTooLong) {
        this.loop = loop;
        this.addresses = addresses;
        this.declared = declared;
        this.configured = configured;
        this.definition = declared.at(HostAddresses.UNKNOWN);
        this.checks = new HealthChecks(loop, probes, this::statusChanged);
        this.criticalTimer = new CriticalTimer(loop, store, CriticalTimer.MIN_MS, () -> onCriticalTooLong.accept(this));
        this.reconciler = new InstanceReconciler(loop, store, agent, this);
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

    boolean is(String service, String id) {
        return definition.name().equals(service) && id.equals(definition.id());
    }

    ServiceDefinition declared() {
        return declared;
    }

    boolean isConfigured() {
        return configured;
    }

    /** See {@link InstanceReconciler#isInStore}. */
    boolean isInStore() {
        return reconciler.isInStore();
    }

    LocalService view() {
        return new LocalService(
                instance(reconciler.agent()),
                started,
                configured,
                maintenance,
                reconciler.state(),
                reconciler.lease().id(),
                reconciler.lease().remainingSeconds(),
                checks.views());
    }

    /** Changes the definition in place. The service and id must be the same. */
    void change(ServiceDefinition newDeclared) {
        declared = newDeclared;
        refresh();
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
        if (!updated.equals(definition)) {
            if (started && !Objects.equals(updated.address(), definition.address())) {
                LOG.info("{}: address changed from {} to {}", name(), definition.address(), updated.address());
            }
            definition = updated;
            reconciler.logNext();
            checks.define(name(), updated.checks());
        }
        if (started) {
            statusChanged();
        } else {
            started = true;
            checks.start();
            reconciler.start();
        }
    }

    private void statusChanged() {
        withdrawn = withdrawn && !checks.status().getsTraffic();
        updateCriticalTimer();
        reconciler.reconcile();
    }

    /** The time does not run in maintenance mode, because the operator knows that the instance is not healthy. */
    private void updateCriticalTimer() {
        boolean limited = definition.checks().stream().anyMatch(check -> check.deregisterAfter() != null);
        Duration limit = maintenance == null ? checks.deregisterAfter() : null;
        // After a restart, a check without a result may have been critical for long.
        boolean known = limit != null || maintenance != null || checks.conclusive();
        if (known && (limited || criticalTimer.isRunning())) {
            criticalTimer.update(name(), limit);
        }
    }

    /** Deletes the record until the instance is healthy again. */
    void withdraw() {
        withdrawn = true;
        LOG.warn("{}: deregistered until it is healthy, critical for too long: {}", name(), checks.reason());
        reconciler.reconcile();
    }

    /** Sets the status that the service reports for a TTL check. Returns false if there is no such check. */
    boolean report(String checkId, Status status, String output) {
        return checks.report(checkId, status, output);
    }

    @Nullable
    String maintenance() {
        return maintenance;
    }

    /**
     * Starts or ends the maintenance mode. Returns whether anything has changed.
     *
     * @param reason null to end it
     */
    boolean setMaintenance(@Nullable String reason) {
        boolean changed = !Objects.equals(maintenance, reason);
        if (changed) {
            maintenance = reason;
            reconciler.logNext();
            statusChanged();
        }
        return changed;
    }

    /**
     * Drains the instance; completes when the store has recorded it.
     *
     * @param reason for the history; ignored if the instance is draining already
     */
    Future<DrainResult> drain(String reason) {
        drainReason = drainReason == null ? reason : drainReason;
        Promise<DrainResult> promise = drainPromise;
        if (promise == null) {
            promise = Promise.promise();
            drainPromise = promise;
            reconciler.reconcile();
        }
        // While another agent owns the id, the store has no record of this agent to drain.
        return reconciler.state() == RegistrationState.CONFLICT
                ? Future.succeededFuture(new DrainResult(0, loop.nanoTime()))
                : promise.future();
    }

    /** Cancels draining. */
    void undrain() {
        drainReason = null;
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
        checks.stop();
        criticalTimer.close();
        return reconciler.stop();
    }

    /** Stops the registration like {@link #stop}, and deletes what outlasts a restart of the agent. */
    Future<Void> deregister() {
        return Future.join(criticalTimer.remove(), stop()).mapEmpty();
    }

    private boolean isDraining() {
        return drainReason != null || maintenance != null;
    }

    @Override
    public Goal goal() {
        if (!addressKnown) {
            return Goal.UNCHANGED;
        }
        if (withdrawn) {
            return Goal.ABSENT;
        }
        return checks.conclusive() || isDraining() ? Goal.PRESENT : Goal.PRELIMINARY;
    }

    @Override
    public Instance instance(AgentIdentity agent) {
        Status status = isDraining() ? Status.DRAINING : checks.status();
        String reason = maintenance != null ? maintenance : drainReason != null ? drainReason : checks.reason();
        return Instance.of(definition, status, agent)
                .withDetails(new InstanceDetails(reason, checks.summaries(), definition.consul()));
    }

    @Override
    public void found(Instance earlier) {
        checks.restore(earlier.details().checks());
    }

    @Override
    public void registered(Instance instance, long revision) {
        if (drainPromise != null && instance.status() == Status.DRAINING) {
            drainPromise.tryComplete(new DrainResult(revision, loop.nanoTime()));
        }
    }
}
