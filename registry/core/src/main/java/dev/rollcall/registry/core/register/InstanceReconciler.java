package dev.rollcall.registry.core.register;

import static java.util.Objects.requireNonNull;

import dev.rollcall.client.balance.Backoff;
import dev.rollcall.registry.core.register.Situation.EarlierRun;
import dev.rollcall.registry.core.register.Situation.Goal;
import dev.rollcall.registry.core.register.Situation.Request;
import dev.rollcall.registry.core.register.Situation.Step;
import dev.rollcall.registry.core.store.InstanceWrites;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the keys of one instance in the store as its registration wants them. Health checks, lease renewals and watch
 * events only trigger {@link #reconcile}, which performs the one step that follows from the {@link Situation}. One step runs at a time. Confined to its loop.
 *
 * <p>Both keys change in one transaction, on condition that they are unchanged since the last read and are absent or
 * owned by this agent. If the definition changes, the
 * keys are replaced in one transaction as well, also if the id or the TTL is another one.
 */
final class InstanceReconciler implements SharedLease.Holder {
    private static final Logger LOG = LoggerFactory.getLogger(InstanceReconciler.class);
    private static final long CONFLICT_READ_MS = 10_000;

    /** A healthy store has taken a write by then, so the table of this agent needs no status that the store lacks. */
    private static final long OVERRULE_AFTER_MS = 500;

    private final EventLoop loop;
    private final OwnedInstance.Shared shared;
    private final OwnedInstance desired;
    private final InstanceKeys keys;
    /** The last one has the desired TTL. The keys may be attached to the others until the next write. */
    private final List<SharedLease> leases = new ArrayList<>(1);

    private final Backoff backoff;
    private AgentIdentity agent;
    private EarlierRun earlierRun = EarlierRun.UNEXAMINED;
    private Progress progress = Progress.UNSETTLED;

    private RegistrationState state = RegistrationState.WAITING;
    private @Nullable Status loggedStatus;
    private @Nullable AgentIdentity conflictingAgent;
    private @Nullable String refusal;
    private @Nullable InstanceRequest appliedRequest;
    private long adoptedRevision;
    private final List<Promise<Long>> waiters = new ArrayList<>(0);
    private Runnable onIdle = () -> {};
    private long retryTimer = -1;
    private boolean overruleDue;
    /** Whether the table has been told a status that the store lacked. It would outrank the next one that is written. */
    private boolean overrules;

    /** Where the steps stand. */
    private enum Progress {
        /** No step runs, and the last one has failed or has found the keys unknown. */
        UNSETTLED,
        STEP,
        /** A step waits for its write, which the watch of the keys may report before the response arrives. */
        WRITE,
        /** A step runs, and something has changed since it began. */
        STEP_AND_ANOTHER,
        /** The last step has left nothing to do. */
        SETTLED,
        STOPPED
    }

    /** A further condition of a write is false. The keys are known, so only the back-off leads to another attempt. */
    private static final class SupersededException extends RuntimeException {
        SupersededException() {
            super("the definition or the checker of the external service has changed", null, false, false);
        }
    }

    InstanceReconciler(OwnedInstance.Shared shared, OwnedInstance desired) {
        this.loop = shared.loop();
        this.backoff = new Backoff(50, 3_000, loop.random());
        this.shared = shared;
        this.agent = shared.agent();
        this.desired = desired;
        ServiceInstance instance = desired.instance(agent);
        this.keys = new InstanceKeys(shared, instance.service(), instance.id(), this);
    }

    AgentIdentity agent() {
        return agent;
    }

    /** Whether another agent has registered the same id. */
    boolean isInConflict() {
        return conflictingAgent != null;
    }

    RegistrationState state() {
        return state;
    }

    @Nullable
    SharedLease lease() {
        return leases.isEmpty() ? null : leases.get(leases.size() - 1);
    }

    /** Returns why the store has refused the last write; null if it has not. */
    @Nullable
    String refusal() {
        return refusal;
    }

    /** See {@link LocalInstances#awaitWritten}. */
    Future<Long> awaitWritten(long timeoutMs) {
        if (progress == Progress.SETTLED) {
            return Future.succeededFuture(storedRevision());
        }
        Promise<Long> waiter = Promise.promise();
        waiters.add(waiter);
        if (refusal != null) {
            reconcile();
        }
        return loop.withTimeout(timeoutMs, waiter.future()).onFailure(timeout -> waiters.remove(waiter));
    }

    /** Returns the revision of the record, 0 if there is none. */
    long storedRevision() {
        return keys.instance().revision();
    }

    private void endWaiters(Consumer<Promise<Long>> outcome) {
        waiters.forEach(outcome);
        waiters.clear();
    }

    /** Whether the store may have a record of this instance written by this agent. */
    boolean isInStore() {
        return leases.stream().anyMatch(lease -> lease.id() != 0) || (!shared.isExternal() && ownRecord() != null);
    }

    /** @param isNew whether no earlier run of the agent is known to have registered the instance */
    void start(boolean isNew) {
        updateKeys(desired.instance(agent));
        if (isNew) {
            keys.assumeAbsent();
        } else {
            keys.refresh();
        }
    }

    /** Stops the registration. When the future completes, the instance is deleted from the store, or will be soon. */
    Future<Void> stop() {
        overrule();
        progress = Progress.STOPPED;
        keys.close();
        loop.cancel(retryTimer);
        return leaveLeases(0);
    }

    /** @param kept number of the last leases that stay */
    private Future<Void> leaveLeases(int kept) {
        List<Future<Void>> left = new ArrayList<>();
        while (leases.size() > kept) {
            left.add(leases.remove(0).leave(this));
        }
        return Future.join(left).mapEmpty();
    }

    private SharedLease join(int ttlSeconds) {
        SharedLease lease = lease();
        if (lease == null || lease.ttlSeconds() != ttlSeconds) {
            lease = shared.leases().join(ttlSeconds, this);
            leases.remove(lease);
            leases.add(lease);
        }
        return lease;
    }

    /** Logs the next registration also if the status is the same as before. */
    void logNext() {
        loggedStatus = null;
    }

    /** Runs changes of the desired state, and reconciles once after them. */
    void batch(Runnable changes) {
        boolean holds = !isInStep() && !isStopped();
        if (holds) {
            progress = Progress.STEP;
        }
        changes.run();
        if (holds && !isStopped()) {
            progress = Progress.UNSETTLED;
        }
        reconcile();
    }

    private boolean isInStep() {
        return progress == Progress.STEP || progress == Progress.WRITE || progress == Progress.STEP_AND_ANOTHER;
    }

    private boolean isStopped() {
        return progress == Progress.STOPPED;
    }

    private void stepAgain() {
        progress = isInStep() ? Progress.STEP_AND_ANOTHER : progress;
    }

    /** Runs a task as soon as no step runs, in place of any earlier one that still waits. */
    void whenIdle(Runnable task) {
        if (isInStep()) {
            onIdle = task;
        } else {
            task.run();
        }
    }

    /** The watch has delivered a change of the keys. */
    void keysChanged() {
        if (progress != Progress.WRITE) {
            reconcile();
        }
    }

    void reconcile() {
        if (isStopped()) {
            return;
        }
        if (!overruleDue && !shared.isExternal()) {
            overruleDue = true;
            loop.after(OVERRULE_AFTER_MS, () -> {
                overruleDue = false;
                if (!isStopped()) {
                    overrule();
                }
            });
        }
        if (isInStep()) {
            stepAgain();
        } else {
            progress = Progress.STEP;
            step().recover(this::leaveTraffic).onComplete(result -> stepEnded(result.cause()));
        }
    }

    private void stepEnded(@Nullable Throwable failure) {
        boolean again = progress == Progress.STEP_AND_ANOTHER && failure == null;
        boolean settled = !again && failure == null && keys.loaded();
        if (!isStopped()) {
            progress = settled ? Progress.SETTLED : Progress.UNSETTLED;
        }
        if (again) {
            reconcile();
            return;
        }
        Runnable idle = onIdle;
        onIdle = () -> {};
        idle.run();
        if (failure != null) {
            retry(failure);
        } else if (settled) {
            if (overrules) {
                overrule();
            }
            endWaiters(waiter -> waiter.complete(storedRevision()));
        }
    }

    /** Tells the table of this agent the status of the instance, once the checks have decided it. */
    private void overrule() {
        if (desired.goal() == Goal.PRESENT || desired.goal() == Goal.ABSENT) {
            overrules = progress != Progress.SETTLED;
            shared.owner().overrule(desired.instance(agent), !overrules);
        }
    }

    /**
     * Deletes the keys if a full store refuses a change without which clients would use an endpoint that they must not. Such a store
     * still deletes keys and renews leases. Fails with the refusal, so that the change is tried again.
     */
    private Future<Void> leaveTraffic(Throwable cause) {
        if (!(cause instanceof KeyValueException refused && refused.isFull()) || isStopped() || !keys.loaded()) {
            return Future.failedFuture(cause);
        }
        ServiceInstance wanted = desired.instance(agent);
        ServiceInstance stored = ownRecord();
        boolean unhealthy = !wanted.isEndpoint() && desired.goal() == Goal.PRESENT;
        List<InstanceKeys.TrackedKey> wrong = new ArrayList<>(keys.previousKeys());
        wrong.removeIf(key -> leases.stream().noneMatch(lease -> key.isAttachedTo(lease.id())));
        if (stored != null
                && stored.isEndpoint()
                && (unhealthy || hasMoved(stored, wanted) || CheckTags.isAnyLost(stored, wanted))) {
            wrong.addAll(List.of(keys.instance(), keys.endpoint()));
        }
        return (wrong.isEmpty() ? Future.succeededFuture(0L) : delete(wrong)).compose(revision -> {
            if (wanted.status() == Status.DRAINING && !keys.isAssumed()) {
                desired.modes().drainRecorded(revision);
                endWaiters(waiter -> waiter.complete(revision));
            }
            return Future.failedFuture(cause);
        });
    }

    private static boolean hasMoved(ServiceInstance stored, ServiceInstance wanted) {
        return !stored.hostPort().equals(wanted.hostPort())
                || !wanted.ports().entrySet().containsAll(stored.ports().entrySet());
    }

    private Future<Long> delete(List<InstanceKeys.TrackedKey> wrong) {
        leases.forEach(SharedLease::outliveDeletion);
        List<Op> deletes = wrong.stream().<Op>map(key -> new Delete(key.key())).toList();
        return txn(deletes, () -> true).compose(result -> {
            if (!result.succeeded()) {
                return Future.failedFuture("the keys have changed");
            }
            wrong.forEach(key -> key.applyWrite(result.revision(), new Delete(key.key())));
            loggedStatus = null;
            LOG.warn(
                    "{}: deleted from the store, which has no space for its change; it returns when there is space",
                    this);
            return Future.succeededFuture(result.revision());
        });
    }

    private void retry(Throwable cause) {
        state = state == RegistrationState.CONFLICT ? state : RegistrationState.WAITING;
        noteRefusal(cause);
        long delayMs = backoff.nextDelayMs();
        LOG.debug("{}: next attempt in {} ms: {}", this, delayMs, cause.toString());
        loop.cancel(retryTimer);
        retryTimer = loop.after(delayMs, this::reconcile);
    }

    private static boolean isRefusal(Throwable cause) {
        return cause instanceof KeyValueException error && (error.isFull() || error.isDenied());
    }

    /** The keys were listed once more, which also follows a restore of the store. */
    void listedAgain() {
        leases.forEach(SharedLease::auditSoon);
    }

    void noteRefusal(Throwable cause) {
        if (cause instanceof RegistrationRefusedException ofSite) {
            refusal = ofSite.reason();
            endWaiters(waiter -> waiter.fail(ofSite));
        }
        if (!isRefusal(cause)) {
            return;
        }
        boolean denied = ((KeyValueException) cause).isDenied();
        String reason = denied
                ? shared.user().denial(desired.instance(agent).service(), cause)
                : String.valueOf(cause.getMessage());
        RegistrationRefusedException refused = new RegistrationRefusedException(toString(), reason, denied);
        if (refusal == null) {
            LOG.warn("{}", refused.getMessage());
        }
        refusal = reason;
        endWaiters(waiter -> waiter.fail(refused));
        SharedLease lease = lease();
        if (lease != null && keys.instance().isAttachedTo(lease.id()) && RenewedLease.lacksPermission(cause)) {
            // This agent can neither change nor delete the record, so it has to expire.
            lease.denied(lease.id());
        }
    }

    private Future<Void> step() {
        if (isStopped()) {
            return Future.succeededFuture();
        }
        ServiceInstance wanted = desired.instance(agent);
        updateKeys(wanted);
        if (!keys.loaded() || desired.goal() == Goal.UNCHANGED) {
            return Future.succeededFuture();
        }
        Future<?> site =
                shared.isExternal() ? Future.succeededFuture() : shared.site().decided();
        if (!site.succeeded()) {
            return site.compose(known -> step());
        }
        if (!desired.readyToWrite().isComplete()) {
            return desired.readyToWrite().compose(ready -> step());
        }
        return shared.siteRefusal() == null ? decide(wanted) : leaveSite();
    }

    private Future<Void> decide(ServiceInstance wanted) {
        ServiceInstance stored = storedInstance();
        Pair record = stored == null ? null : keys.instance().pair();
        InstanceRequest request = record == null ? null : InstanceRequest.in(record.value());
        // While no agent is elected, several checkers may write, so the override in the record counts.
        boolean standsIn = shared.conditions().get().stream().anyMatch(fence -> fence.modRevision() == 0);
        Step next = new Situation(
                        desired.goal(),
                        wanted,
                        stored,
                        earlierRun == EarlierRun.UNEXAMINED && keys.isAssumed() ? EarlierRun.ASSUMED_NONE : earlierRun,
                        progressOf(request),
                        standsIn && adoptedRevision != storedRevision(),
                        shared.leases().handoverLease() != 0)
                .next();
        if (next != Step.EXAMINE && next != Step.GIVE_WAY) {
            endConflict();
            appliedRequest = request == null ? null : appliedRequest;
        }
        return switch (next) {
            case EXAMINE -> {
                adjustEpoch(stored);
                yield decide(desired.instance(agent));
            }
            case GIVE_WAY -> giveWay(requireNonNull(stored), wanted);
            case ADOPT -> adopt(requireNonNull(stored));
            case ACCEPT_REQUEST -> accept(requireNonNull(request), requireNonNull(record));
            case APPLY_REQUEST -> apply(requireNonNull(request));
            case WITHDRAW -> {
                state = RegistrationState.WAITING;
                yield leaveLeases(0);
            }
            case WAIT -> {
                noteDeletion();
                yield Future.succeededFuture();
            }
            case KEEP -> writeAsOwner(requireNonNull(stored), wanted.ttlSeconds());
            case WRITE -> {
                noteDeletion();
                yield writeAsOwner(wanted, wanted.ttlSeconds());
            }
        };
    }

    /** A request with a key asks only for the reply. */
    private Request progressOf(@Nullable InstanceRequest request) {
        if (request == null || request.reply() == null) {
            return request == null ? Request.NONE : Request.NEW;
        }
        return request.publicKey().isEmpty() && !request.equals(appliedRequest) ? Request.ACCEPTED : Request.DONE;
    }

    private void endConflict() {
        if (conflictingAgent != null) {
            conflictingAgent = null;
            shared.owner().conflictChanged();
        }
    }

    private Future<Void> giveWay(ServiceInstance stored, ServiceInstance wanted) {
        return desired.giveWayTo(stored) ? Future.succeededFuture() : handleConflict(stored, wanted);
    }

    private Future<Void> adopt(ServiceInstance stored) {
        adoptedRevision = storedRevision();
        appliedRequest = null;
        desired.adopt(stored);
        return step();
    }

    private Future<Void> apply(InstanceRequest request) {
        appliedRequest = request;
        Instant now = Instant.ofEpochMilli(loop.currentTimeMillis());
        return desired.override(request.change().receivedAt(now)).compose(saved -> step());
    }

    private void noteDeletion() {
        if (keys.recordDeleted() && state == RegistrationState.REGISTERED) {
            state = RegistrationState.WAITING;
            loggedStatus = null;
            LOG.warn("{}: instance record was deleted from the store, registering again", this);
        }
    }

    /**
     * Drains the record before it goes, so that it does not count as lost, and fails with the refusal. A record that this run has
     * neither written nor been handed may be that of a namesake which belongs to the site.
     */
    private Future<Void> leaveSite() {
        Pair record = keys.instance().pair();
        ServiceInstance own = ownRecord();
        if (record != null
                && own != null
                && own.status() != Status.DRAINING
                && (lease() != null || own.liveness().handedOver())) {
            return write(desired.instance(agent), null, record.lease()).compose(drained -> step());
        }
        desired.modes().drainRecorded(0);
        return leaveLeases(0).compose(left -> shared.site().unlessRefused(toString()));
    }

    /** Writes under the lease that the instance needs. An external service has none. */
    private Future<Void> writeAsOwner(ServiceInstance instance, int ttlSeconds) {
        if (shared.isExternal()) {
            return write(instance, null, 0);
        }
        if (shared.leases().handoverLease() != 0) {
            return write(instance, null, shared.leases().handoverLease());
        }
        SharedLease lease = join(ttlSeconds);
        // Evaluate the keys again after a grant, because another agent may have taken them meanwhile.
        return lease.id() == 0 ? lease.grant().compose(ignored -> step()) : write(instance, lease, lease.id());
    }

    private @Nullable ServiceInstance ownRecord() {
        ServiceInstance stored = storedInstance();
        return stored != null && owns(stored) ? stored : null;
    }

    private boolean owns(ServiceInstance stored) {
        return Situation.owns(shared.origin(), agent, stored);
    }

    private Future<Void> accept(InstanceRequest request, Pair record) {
        long delayMs = shared.owner().drainDelayMs();
        String accepted = request.accept(desired.checks().views(), delayMs).addTo(record.value());
        Put write = new Put(record.key(), InstanceWrites.asStored(accepted), record.lease());
        return txn(List.of(write), () -> true)
                .recover(cause -> writeFailed(null, 0, cause).mapEmpty())
                .map(result -> {
                    if (result.succeeded()) {
                        keys.instance().applyWrite(result.revision(), write);
                    }
                    stepAgain();
                    return null;
                });
    }

    /** Writes if the keys are unchanged, and reads them otherwise. Fails if only a further condition is false. */
    private Future<KeyValue.TxnResult> txn(List<Op> writes, BooleanSupplier isWanted) {
        List<Compare> unchanged = keys.unchanged();
        List<Compare> further = shared.conditions().get();
        List<Compare> all = Stream.concat(unchanged.stream(), further.stream()).toList();
        return shared.batches().txn(all, writes, keys.reads(), isWanted).compose(result -> {
            if (result.succeeded()) {
                return Future.succeededFuture(result);
            }
            keys.applyReads(result);
            return !further.isEmpty() && keys.unchanged().equals(unchanged)
                    ? Future.failedFuture(new SupersededException())
                    : Future.succeededFuture(result);
        });
    }

    private void updateKeys(ServiceInstance instance) {
        if (keys.follow(instance.service(), instance.id())) {
            earlierRun = EarlierRun.UNEXAMINED;
        }
    }

    /**
     * Raises the epoch above that of a record found by the first read: an earlier run of this agent wrote it, even if
     * the clock has been set back since. A higher epoch that appears later belongs to a newer run.
     */
    private void adjustEpoch(@Nullable ServiceInstance stored) {
        earlierRun = EarlierRun.ENDED;
        if (stored == null && shared.isExternal()) {
            desired.foundDeleted();
        } else if (stored != null && shared.isExternal() && owns(stored)) {
            desired.found(stored);
        } else if (stored != null && !shared.isExternal()) {
            if (agent.id().equals(stored.agent().id())) {
                boolean handedOver = stored.liveness().handedOver();
                earlierRun = handedOver ? EarlierRun.HANDED_OVER : EarlierRun.ENDED;
                desired.found(stored);
            }
            agent = agent.after(stored.agent());
        }
    }

    private Future<Void> write(ServiceInstance instance, @Nullable SharedLease lease, long leaseId) {

        boolean handingOver = !shared.isExternal() && leaseId == shared.leases().handoverLease();
        List<Op> wanted =
                InstanceWrites.put(instance.withLiveness(instance.liveness().withHandover(handingOver)), leaseId);
        List<Op> writes = new ArrayList<>(2);
        for (InstanceKeys.TrackedKey trackedKey : keys.previousKeys()) {
            if (trackedKey.isAttachedTo(leaseId)) {
                writes.add(new Delete(trackedKey.key()));
            }
        }
        keys.instance().addWrite(writes, wanted.get(0));
        keys.endpoint().addWrite(writes, wanted.get(1));
        if (writes.isEmpty()) {
            markRegistered(instance);
            return Future.succeededFuture();
        }
        progress = progress == Progress.STEP ? Progress.WRITE : progress;
        return txn(writes, () -> !isSuperseded(instance)).transform(result -> {
            progress = progress == Progress.WRITE ? Progress.STEP : progress;
            if (result.cause() instanceof TxnBatches.WithdrawnException) {
                return Future.succeededFuture();
            }
            if (result.failed()) {
                return writeFailed(lease, leaseId, result.cause());
            }
            long revision = result.result().revision();
            if (result.result().succeeded()) {
                keys.instance().applyWrite(revision, wanted.get(0));
                keys.endpoint().applyWrite(revision, wanted.get(1));
                earlierRun = earlierRun == EarlierRun.UNEXAMINED ? EarlierRun.ENDED : earlierRun;
                markRegistered(instance);
            }
            if (!result.result().succeeded() || keys.isKnownAfter(revision)) {
                stepAgain();
            }
            keys.confirm(revision);
            return Future.succeededFuture();
        });
    }

    /** Whether a check has changed the status or the tags since this step began. Another step then follows. */
    private boolean isSuperseded(ServiceInstance written) {
        ServiceInstance now = progress == Progress.STEP_AND_ANOTHER ? desired.instance(agent) : written;
        return now.status() != written.status() || !now.tags().equals(written.tags());
    }

    /** The store contains this instance. */
    private void markRegistered(ServiceInstance instance) {
        desired.stored(instance);
        leaveLeases(1);
        keys.forgetPreviousKeys();
        backoff.reset();
        refusal = null;
        state = RegistrationState.REGISTERED;
        if (instance.status() != loggedStatus) {
            loggedStatus = instance.status();
            String reason = instance.details().reason();
            String status = instance.status().text() + (reason.isEmpty() ? "" : ": " + reason);
            LOG.info("{} at {} is registered as {}", this, instance.hostPort(), status);
        }
        if (instance.status() == Status.DRAINING && keys.instance().pair() != null) {
            desired.modes().drainRecorded(storedRevision());
        }
    }

    /** If the outcome is unknown, the keys are read again. */
    private Future<Void> writeFailed(@Nullable SharedLease lease, long leaseId, Throwable cause) {
        if (lease != null && cause instanceof KeyValueException refused && refused.isLeaseNotFound()) {
            lease.notFound(leaseId);
        } else if (lease != null && cause instanceof KeyValueException refused && refused.isDenied()) {
            return blameLease(lease, leaseId, cause);
        } else if (!isRefusal(cause) && !(cause instanceof SupersededException)) {
            keys.refresh();
        }
        return Future.failedFuture(cause);
    }

    /**
     * A write needs the permission for all keys of its lease. If the store permits it without the lease, another service has lost
     * its permission, and the others move to a new lease.
     */
    private Future<Void> blameLease(SharedLease lease, long leaseId, Throwable denial) {
        List<Op> neverRun = keys.names().stream().<Op>map(Delete::new).toList();
        return loop.timed(shared.store().txn(List.of(), List.of(), neverRun)).transform(probe -> {
            if (probe.failed()) {
                return Future.failedFuture(denial);
            }
            lease.denied(leaseId);
            return Future.failedFuture("the lease has a key that this agent may not write");
        });
    }

    private Future<Void> handleConflict(ServiceInstance stored, ServiceInstance wanted) {
        AgentIdentity other = stored.agent();
        state = RegistrationState.CONFLICT;
        loggedStatus = null;
        if (!other.equals(conflictingAgent)) {
            conflictingAgent = other;
            shared.owner().conflictChanged();
            String flags = other.id().equals(agent.id()) ? "--name and --service-id" : "--service-id";
            String advice = "change " + flags + " of one of them, or stop one";
            if (stored.address().equals(wanted.address())
                    && wanted.details().attributes().addressInherited()) {
                advice = "both have the address " + wanted.address()
                        + ". If they are containers on two hosts, publish their ports"
                        + " and set --service-address to the address of each host. On one host, " + advice;
            }
            LOG.error("{} is already registered by {}, this is {}: {}", this, describe(other), describe(agent), advice);
        }
        // No audit covers an instance without a lease.
        loop.cancel(retryTimer);
        retryTimer = loop.after(CONFLICT_READ_MS, keys::refresh);
        return leaveLeases(0);
    }

    private static String describe(AgentIdentity agent) {
        return "agent " + agent.id() + " (epoch " + agent.epoch() + ")";
    }

    /**
     * Returns the instance record in the store. A record that cannot be decoded counts as absent: no agent wrote it and
     * no client can use it.
     */
    private @Nullable ServiceInstance storedInstance() {
        Pair pair = keys.instance().pair();
        return pair == null ? null : InstanceRecord.decodeOrNull(pair.key(), pair.value());
    }

    @Override
    public List<String> keys() {
        return keys.names();
    }

    @Override
    public void compare(long lease, Set<String> attached) {
        if (!isInStep() && !keys.agreeWith(lease, attached)) {
            keys.refresh();
        }
    }

    @Override
    public long digest(long lease) {
        return keys.digest(lease);
    }

    @Override
    public void leaseLost() {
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
