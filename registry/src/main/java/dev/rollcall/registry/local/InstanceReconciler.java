package dev.rollcall.registry.local;

import dev.rollcall.net.Backoff;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Delete;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.Put;
import dev.rollcall.registry.port.KeyValue.TxnResult;
import dev.rollcall.registry.port.KeyValueException;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the keys of one instance in the store as its registration wants them. Health checks, lease renewals and watch
 * events only trigger {@link #reconcile}, which compares the desired state with the last known state of the store and
 * performs one step. One step runs at a time. Confined to its loop.
 *
 * <p>Both keys change in one transaction, on condition that they are unchanged since the last read and are absent or
 * owned by this agent. A lease is kept only if the first transaction under it succeeds. If the definition changes, the
 * keys are replaced in one transaction as well, also if the id or the TTL is another one.
 */
final class InstanceReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(InstanceReconciler.class);
    private static final long CALL_TIMEOUT_MS = 5_000;
    private final EventLoopExecutor loop;
    private final KeyValue store;
    private final Desired desired;
    private final InstanceKeys keys;
    private final RenewedLease lease;
    private final Backoff backoff;
    private AgentIdentity agent;
    private boolean epochAdjusted;
    private RegistrationState state = RegistrationState.WAITING;
    private @Nullable Status loggedStatus;
    private @Nullable AgentIdentity conflictingAgent;
    private long supersededLease;
    private long retryTimer = -1;
    private boolean stopped;
    private boolean stepRunning;
    private boolean stepPending;

    /** What the store should contain. */
    interface Desired {
        Goal goal();

        /** Returns the instance as this agent would write it. */
        Instance instance(AgentIdentity agent);

        /** The store has this record of an earlier run of the agent. */
        void found(Instance earlier);

        /** The store contains the instance, since this revision. */
        void registered(Instance instance, long revision);
    }

    enum Goal {
        /** The address is unknown. Nothing is written, because another host may use the previous one. */
        UNCHANGED,
        /** No record. */
        ABSENT,
        /** A record, but its status is not known yet: a healthy record of an earlier run stays until then. */
        PRELIMINARY,
        PRESENT
    }

    InstanceReconciler(EventLoopExecutor loop, KeyValue store, AgentIdentity agent, Desired desired) {
        this.loop = loop;
        this.backoff = new Backoff(50, 3_000, loop.random());
        this.store = store;
        this.agent = agent;
        this.desired = desired;
        Instance instance = desired.instance(agent);
        this.keys = new InstanceKeys(loop, store, instance.service(), instance.id(), this::reconcile);
        this.lease = new RenewedLease(loop, store, this::leaseLost);
    }

    AgentIdentity agent() {
        return agent;
    }

    RegistrationState state() {
        return state;
    }

    RenewedLease lease() {
        return lease;
    }

    /** Whether the store has a record of this instance written by this agent. */
    boolean isInStore() {
        return lease.inUse() || supersededLease != 0;
    }

    void start() {
        updateKeys();
        keys.start();
    }

    /** Stops the registration. When the future completes, the instance is deleted from the store, or expires by TTL. */
    Future<Void> stop() {
        stopped = true;
        keys.close();
        return revokeLeases();
    }

    private Future<Void> revokeLeases() {
        return Future.join(lease.revoke(), lease.revoke(supersededLease)).mapEmpty();
    }

    /** Logs the next registration also if the status is the same as before. */
    void logNext() {
        loggedStatus = null;
    }

    void reconcile() {
        if (stopped) {
            return;
        }
        if (stepRunning) {
            stepPending = true;
            return;
        }
        stepRunning = true;
        step().onComplete(result -> {
            stepRunning = false;
            if (result.failed()) {
                stepPending = false;
                retry(result.cause());
            } else if (stepPending) {
                stepPending = false;
                reconcile();
            }
        });
    }

    private void retry(Throwable cause) {
        state = state == RegistrationState.CONFLICT ? state : RegistrationState.WAITING;
        long delayMs = backoff.nextDelayMs();
        LOG.debug("{}: next attempt in {} ms: {}", this, delayMs, cause.toString());
        loop.cancel(retryTimer);
        retryTimer = loop.after(delayMs, this::reconcile);
    }

    private Future<Void> step() {
        if (stopped) {
            return lease.revoke();
        }
        updateKeys();
        if (!keys.loaded() || desired.goal() == Goal.UNCHANGED) {
            return Future.succeededFuture();
        }
        Instance stored = storedInstance();
        adjustEpoch(stored);
        if (stored != null && !agent.owns(stored.agent())) {
            return handleConflict(stored.agent());
        }
        conflictingAgent = null;
        Goal goal = desired.goal();
        if (goal == Goal.ABSENT) {
            state = RegistrationState.WAITING;
            return revokeLeases();
        }
        if (keys.recordDeleted() && lease.inUse()) {
            // The keys were deleted manually, or their lease is missing in a restored store. Register all keys again
            // under a new lease. The old lease is revoked after its remaining keys have moved.
            supersededLease = lease.detach();
            loggedStatus = null;
            LOG.warn("{}: instance record was deleted from the store, registering again", this);
        }
        if (goal == Goal.PRELIMINARY
                && stored != null
                && stored.isEndpoint()
                && stored.agent().epoch() < agent.epoch()) {
            // A restarted agent must not take a healthy service out of traffic. The record of the previous run stays
            // until the first probes complete or its lease expires.
            return Future.succeededFuture();
        }
        Instance instance = desired.instance(agent);
        if (lease.inUse() && lease.requestedSeconds() != instance.ttlSeconds() && supersededLease == 0) {
            // A lease keeps its TTL, so the keys move to a new one.
            supersededLease = lease.detach();
        }
        if (!lease.isHeld()) {
            // Evaluate the keys again after the grant, because another agent may have taken them meanwhile.
            return lease.grant(instance.ttlSeconds()).compose(ignored -> step());
        }
        return write(instance);
    }

    private void updateKeys() {
        Instance instance = desired.instance(agent);
        if (keys.follow(instance.service(), instance.id())) {
            epochAdjusted = false;
        }
    }

    /**
     * Raises the epoch above that of a record found by the first read: an earlier run of this agent wrote it, even if
     * the clock has been set back since. A higher epoch that appears later belongs to a newer run.
     */
    private void adjustEpoch(@Nullable Instance stored) {
        if (!epochAdjusted) {
            epochAdjusted = true;
            if (stored != null) {
                if (agent.id().equals(stored.agent().id())) {
                    desired.found(stored);
                }
                agent = agent.after(stored.agent());
            }
        }
    }

    private Future<Void> write(Instance instance) {
        String record = asStored(InstanceRecord.encode(instance));
        // gRPC clients would connect to port 0.
        String endpoint = instance.isEndpoint() && instance.port() != 0
                ? asStored(InstanceRecord.encodeEndpoint(instance))
                : null;
        long leaseId = lease.id();
        List<Op> writes = new ArrayList<>(2);
        for (InstanceKeys.TrackedKey trackedKey : keys.previousKeys()) {
            if (trackedKey.isAttachedTo(leaseId)) {
                writes.add(new Delete(trackedKey.key()));
            }
        }
        addWrite(writes, keys.instance(), record, leaseId);
        addWrite(writes, keys.endpoint(), endpoint, leaseId);
        if (writes.isEmpty()) {
            keys.forgetPreviousKeys();
            markRegistered(instance);
            return Future.succeededFuture();
        }
        return loop.withTimeout(CALL_TIMEOUT_MS, store.txn(keys.unchanged(), writes, keys.reads()))
                .transform(result -> {
                    if (result.failed()) {
                        return writeFailed(leaseId, result.cause());
                    }
                    if (!result.result().succeeded()) {
                        keys.applyReads(result.result());
                        return compareFailed();
                    }
                    writeSucceeded(result.result(), instance, record, endpoint, leaseId);
                    return Future.succeededFuture();
                });
    }

    /** Returns the text as the store returns it, without halves of surrogate pairs: any other would be written for ever. */
    private static String asStored(JsonObject json) {
        return new String(json.encode().getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }

    private static void addWrite(
            List<Op> writes, InstanceKeys.TrackedKey trackedKey, @Nullable String value, long leaseId) {
        if (!trackedKey.holds(value, leaseId)) {
            writes.add(value == null ? new Delete(trackedKey.key()) : new Put(trackedKey.key(), value, leaseId));
        }
    }

    private void writeSucceeded(
            TxnResult result, Instance instance, String record, @Nullable String endpoint, long leaseId) {
        keys.applyWrite(keys.instance(), result.revision(), record, leaseId);
        keys.applyWrite(keys.endpoint(), result.revision(), endpoint, leaseId);
        keys.forgetPreviousKeys();
        if (lease.id() == leaseId) {
            lease.markInUse();
        }
        revokeSupersededLease();
        markRegistered(instance);
        // Changes during the transaction are handled by the next step.
        stepPending = true;
    }

    private void revokeSupersededLease() {
        lease.revoke(supersededLease);
        supersededLease = 0;
    }

    /** The store contains this instance. */
    private void markRegistered(Instance instance) {
        backoff.reset();
        state = RegistrationState.REGISTERED;
        if (instance.status() != loggedStatus) {
            loggedStatus = instance.status();
            String reason = instance.details().reason();
            LOG.info(
                    "{} at {} is registered as {}{}",
                    this,
                    instance.hostPort(),
                    instance.status().text(),
                    reason.isEmpty() ? "" : ": " + reason);
        }
        Pair pair = keys.instance().pair();
        if (pair != null) {
            desired.registered(instance, pair.modRevision());
        }
    }

    /** The outcome is unknown, so the keys are read again. A lease without keys is revoked. */
    private Future<Void> writeFailed(long leaseId, Throwable cause) {
        boolean leaseGone = cause instanceof KeyValueException refused && refused.isLeaseNotFound();
        if (leaseGone && lease.id() == leaseId) {
            lease.detach();
        }
        keys.refresh();
        Future<Void> released = lease.inUse() ? Future.succeededFuture() : lease.revoke();
        return released.compose(ignored -> Future.failedFuture(cause));
    }

    /** The keys have changed since the last read; the transaction has returned their current values. */
    private Future<Void> compareFailed() {
        stepPending = true;
        return lease.inUse() ? Future.succeededFuture() : lease.revoke();
    }

    private Future<Void> handleConflict(AgentIdentity other) {
        state = RegistrationState.CONFLICT;
        loggedStatus = null;
        if (!other.equals(conflictingAgent)) {
            conflictingAgent = other;
            LOG.error(
                    "{} is already registered by agent {} (epoch {}), this is agent {} (epoch {}):"
                            + " change --service-id of one of them, or stop one",
                    this,
                    other.id(),
                    other.epoch(),
                    agent.id(),
                    agent.epoch());
        }
        revokeSupersededLease();
        return lease.revoke();
    }

    /**
     * Returns the instance record in the store. A record that cannot be decoded counts as absent: no agent wrote it and
     * no client can use it.
     */
    private @Nullable Instance storedInstance() {
        Pair pair = keys.instance().pair();
        try {
            return pair == null ? null : InstanceRecord.decode(pair.key(), pair.value());
        } catch (InvalidServiceException unreadable) {
            return null;
        }
    }

    private void leaseLost() {
        LOG.warn("{}: lease expired or was revoked, registering again", this);
        loggedStatus = null;
        state = RegistrationState.WAITING;
        reconcile();
    }

    /** Returns service and id, for log lines. */
    @Override
    public String toString() {
        return keys.instance().key().substring(InstanceRecord.INSTANCES.length());
    }
}
