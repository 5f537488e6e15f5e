package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.checks.ReportedStatus;
import dev.rollcall.registry.core.register.InstanceModes.Drain;
import dev.rollcall.registry.core.register.Situation.Goal;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.table.TableReview;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.WarmUp;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Future;
import java.time.Duration;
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
 * One local service. Its definition, health checks and {@link InstanceModes} determine the desired state of its instance, which {@link
 * InstanceReconciler} writes to the store. Confined to its loop.
 */
final class OwnedInstance {
    private static final Logger LOG = LoggerFactory.getLogger(OwnedInstance.class);

    private final Shared shared;
    private final InstanceModes modes;
    private final HealthChecks checks;
    private final CriticalTimer criticalTimer;
    private final InstanceProcess process;
    private final WarmUpSteps warmUp;
    private final InstanceReconciler reconciler;
    /** The definition as configured or registered. */
    private ServiceDefinition declared;
    /** The definition with the last known address of this host. It has a placeholder until the checks start. */
    private ServiceDefinition definition;

    /** Replaces a default id that an instance at another address or port has; null for none. */
    private @Nullable String distinctId;

    private State state;
    private boolean isSuccessor;
    /** Changes only from {@link Source#REQUEST} to {@link Source#CONFIGURATION}. */
    private Source source;

    private long heapBytes;
    private NodeHealth node = NodeHealth.NONE;

    /** Statuses of the TTL checks when the owner was last told. */
    private List<Status> reportedStatuses = List.of();

    /** Where the definition comes from. */
    enum Source {
        CONFIGURATION,
        REQUEST
    }

    /** The states follow each other in this order, except that passing checks lead back to {@link #RUNNING}. */
    private enum State {
        /** No check runs and nothing is written. The store probably has no record, so the first write needs no read. */
        NEW,
        /** Like {@link #NEW}, but the store may have the record of an earlier run or checker. */
        RESUMED,
        /** The checks run. The record follows them while the address is known. */
        RUNNING,
        /** The checks run and allow no traffic, and the record is deleted. */
        WITHDRAWN,
        /** No check or timer runs, and no write begins. */
        STOPPED
    }

    /** Is told what the registrations of an agent cannot handle themselves. */
    interface Owner {
        /** See {@link LocalServices#setNote}. */
        default String note() {
            return "";
        }

        /** A check has reached its limit, see {@link CheckDefinition#deregisterAfter}. */
        void criticalTooLong(OwnedInstance registration);

        /** The status of a TTL check or the override has changed. Completes when that is saved, or cannot be. */
        Future<Void> save(OwnedInstance registration);

        long drainDelayMs();

        /** See {@link InstanceReconciler#isInConflict}. */
        default void conflictChanged() {}

        /** The registration needs a {@link OwnedInstance#refresh}, which changes its id. */
        default void idChanged() {}

        /** The store had a record with the name of this agent: that of an earlier run, or of another agent with this name. */
        default void foundOwnName() {}

        /** See {@link TableReview#overrule}. */
        default void overrule(ServiceInstance latest, boolean written) {}
    }

    /**
     * What the registrations of an agent use.
     *
     * @param leases those of the agent. The keys of an external service have none
     * @param conditions returns further conditions of each write
     */
    record Shared(
            EventLoop loop,
            KeyValue store,
            InstanceOrigin origin,
            SharedLease.Pool leases,
            Supplier<List<Compare>> conditions,
            WatchStarts watchStarts,
            TxnBatches batches,
            Probes probes,
            TableReview review,
            AgentIdentity agent,
            HostAddresses addresses,
            AgentUser user,
            SiteGuard site,
            Owner owner) {
        Shared external(AgentIdentity node, HostAddresses ofNode, Supplier<List<Compare>> fence, Owner checker) {
            InstanceOrigin external = InstanceOrigin.EXTERNAL;
            return new Shared(
                    loop,
                    store,
                    external,
                    leases,
                    fence,
                    watchStarts,
                    batches,
                    probes,
                    review,
                    node,
                    ofNode,
                    user,
                    site,
                    checker);
        }

        Crowd crowd() {
            return store.pacing().crowd();
        }

        /** See {@link SiteGuard#refusal}. External services belong to the cluster, whichever agent checks them. */
        @Nullable
        String siteRefusal() {
            return isExternal() ? null : site.refusal();
        }

        boolean isExternal() {
            return origin == InstanceOrigin.EXTERNAL;
        }
    }

    /** @param declared the definition; registration waits for its address if that is not known yet */
    OwnedInstance(Shared shared, ServiceDefinition declared, Source source) {
        this.shared = shared;
        this.source = source;
        this.state = isConfigured() || shared.isExternal() ? State.RESUMED : State.NEW;
        this.declared = declared;
        this.heapBytes = isConfigured() ? 0 : declared.heapBytes();
        this.definition = declared.at(HostAddresses.UNKNOWN);
        this.modes = new InstanceModes(shared, this::modeChanged, this::save);
        this.checks = new HealthChecks(shared.loop(), shared.probes(), this::statusChanged);
        Runnable onExpired = () -> shared.owner().criticalTooLong(this);
        this.criticalTimer = new CriticalTimer(shared.loop(), shared.store(), CriticalTimer.MIN_MS, onExpired);
        this.process = new InstanceProcess(shared, this, checks, this::processChanged);
        this.warmUp = new WarmUpSteps(shared.loop(), () -> {
            saveWarmUp();
            reconciler().reconcile();
        });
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
        return String.valueOf((declared.id() != null ? declared : declared.at(HostAddresses.UNKNOWN)).id());
    }

    /** Returns the state that outlasts a restart; null if there is none. */
    @Nullable
    SavedInstance saved() {
        Map<String, ReportedStatus> reported = new HashMap<>();
        // Default check ids contain the id of the instance.
        checks.reported().forEach((checkId, status) -> reported.put(checkId.replace(id(), stableId()), status));
        SavedInstance saved = modes.saved(name(), reported).withWarmUpStep(hasWarmUp() ? warmUp.step() : WarmUp.FIRST);
        return saved.isEmpty() ? null : saved;
    }

    /** Continues with the state of an earlier run, before the first {@link #refresh}. */
    void resume(SavedInstance earlier) {
        enter(State.RESUMED, State.NEW, State.RESUMED);
        modes.resume(earlier);
        warmUp.resume(earlier.warmUpStep());
        // A warm-up must not make the checks of a configured service slower to list it.
        if (!isConfigured() || !earlier.withWarmUpStep(WarmUp.FIRST).isEmpty()) {
            checks.resume(earlier.checks());
        }
        reportedStatuses = statuses(earlier.checks());
        if (earlier.drained()) {
            LOG.warn("{} is still drained and gets no traffic: end that with 'rollcall drain --undo'", service());
        }
    }

    private void enter(State next, State... from) {
        if (!List.of(from).contains(state)) {
            throw new IllegalStateException(name() + " cannot change from " + state + " to " + next);
        }
        state = next;
    }

    private boolean isStarted() {
        return state != State.NEW && state != State.RESUMED;
    }

    InstanceModes modes() {
        return modes;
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
        return source == Source.CONFIGURATION;
    }

    InstanceReconciler reconciler() {
        return reconciler;
    }

    LocalService view() {
        SharedLease lease = reconciler.lease();
        return new LocalService(
                withFullWeight(reconciler.agent()),
                isStarted(),
                isConfigured(),
                modes.maintenanceReason(),
                reconciler.state(),
                lease == null ? 0 : lease.id(),
                lease == null ? 0 : lease.remainingSeconds(),
                checks.views(),
                reconciler.refusal(),
                declared.address() != null);
    }

    /** See {@link LocalInstances#awaitWritten}. */
    Future<Long> awaitWritten(long timeoutMs) {
        return isStarted() ? reconciler.awaitWritten(timeoutMs) : Future.succeededFuture(0L);
    }

    /** Changes the definition in place. The service and id must be the same. */
    void change(ServiceDefinition newDeclared, Source newSource) {
        source = newSource;
        declared = newDeclared;
        heapBytes = isConfigured() ? 0 : newDeclared.heapBytes();
        refresh();
    }

    /** Starts or changes an external service. No record is written between the change of its checks and their fixed statuses. */
    void defineExternal(ExternalService service) {
        ServiceDefinition stored = SavedDefinitions.served(service.definition());
        modes.setRegistrationUser(service.user());
        reconciler.batch(() -> {
            setNode(NodeHealth.of(service.nodeState(), true, false));
            change(stored, source);
            stored.checks().stream()
                    .filter(check -> check.action().equals(ExternalService.FIXED_STATUS)
                            && check.initialStatus() != Status.STARTING)
                    .forEach(check -> checks.report(check.id(), check.initialStatus(), check.notes()));
        });
    }

    /**
     * Applies a change of the definition or of the host's addresses. Starts the registration once the address is known.
     */
    void refresh() {
        ServiceDefinition named = distinctId == null || declared.id() != null
                ? declared
                : declared.toBuilder().id(distinctId).build();
        ServiceDefinition updated = shared.addresses().complete(named);
        if (updated == null) {
            process.moveTo(null);
        }
        if (state == State.STOPPED || updated == null) {
            return;
        }
        boolean moved = !Objects.equals(updated.address(), definition.address());
        if (moved || !isStarted()) {
            HostPort.problemOf(String.valueOf(updated.address()))
                    .ifPresent(problem -> LOG.warn("{}/{} {}", updated.name(), updated.id(), problem));
        }
        if (!updated.equals(definition)) {
            if (moved && isStarted()) {
                LOG.info("{}: address changed from {} to {}", name(), definition.address(), updated.address());
            }
            boolean otherEndpoint = moved || updated.port() != definition.port();
            Set<Status> keepTraffic = keepTraffic(otherEndpoint);

            // The process of an agent's instance stays when its host gets another address.
            if (isStarted() && (shared.isExternal() ? otherEndpoint : updated.port() != definition.port())) {
                resetWarmUp();
            }
            definition = updated;
            reconciler.logNext();
            checks.define(name(), updated.checks(), keepTraffic);
        }
        process.moveTo(
                definition.port() == 0 ? null : new HostPort(String.valueOf(definition.address()), definition.port()));
        if (!isStarted()) {
            boolean isNew = state == State.NEW;
            state = State.RUNNING;
            checks.start();
            reconciler.start(isNew);
        }

        statusChanged();
    }

    /** A reload never interrupts traffic. A request does if it names another endpoint, which the earlier checks have not examined. */
    private Set<Status> keepTraffic(boolean otherEndpoint) {
        if (isConfigured()) {
            return Set.of(Status.STARTING, Status.CRITICAL);
        }
        return otherEndpoint && shared.origin() == InstanceOrigin.AGENT ? Set.of() : Set.of(Status.STARTING);
    }

    private Future<Void> save() {
        return shared.owner().save(this);
    }

    private void statusChanged() {
        List<Status> reported = statuses(checks.reported());
        if (!reported.equals(reportedStatuses)) {
            reportedStatuses = reported;
            var unused = save();
        }
        if (state == State.WITHDRAWN && checks.status().getsTraffic()) {
            state = State.RUNNING;
        }
        updateCriticalTimer();
        process.update(node.worst(checks.status()), goal() == Goal.PRESENT);
        if (checks.failedByService()) {
            // An instance that keeps its traffic stays as warm as it is.
            if (!process.mayBeKept()) {
                resetWarmUp();
            }
        } else if (isStarted() && !hasWarmUp() && status().getsTraffic()) {
            // A warm-up that a later definition adds applies from the next recovery.
            warmUp.catchUp(WarmUp.DONE);
        }
        reconciler.reconcile();
    }

    private void processChanged() {
        if (state != State.STOPPED) {
            statusChanged();
        }
    }

    boolean hasWarmUp() {
        return declared.attributes().warmUp().isSet();
    }

    private void resetWarmUp() {
        if (warmUp.reset()) {
            saveWarmUp();
        }
    }

    private void saveWarmUp() {
        if (hasWarmUp()) {
            var unused = save();
        }
    }

    /** The store has this record of the instance. */
    void stored(ServiceInstance instance) {
        if (state != State.STOPPED) {
            warmUp.stored(instance);
        }
    }

    /** Another checker of an external service may have written this record, and what it says counts. */
    void adopt(ServiceInstance stored) {
        modes.takeOver(stored);
        if (!checks.failed()) {
            warmUp.catchUp(WarmUp.stepAfter(stored, definition.port(), definition.address()));
        }
    }

    /** Completes when the next record may be written, see {@link InstanceProcess#firstResult}. */
    Future<?> readyToWrite() {
        return process.firstResult();
    }

    /** The time does not run in maintenance mode, because the operator knows that the instance is not healthy. */
    private void updateCriticalTimer() {
        boolean limited = definition.checks().stream().anyMatch(check -> check.deregisterAfter() != null);
        Duration limit = modes.maintenanceReason() == null ? checks.deregisterAfter() : null;
        // After a restart, a check without a result may have been critical for long.
        boolean known = limit != null || modes.maintenanceReason() != null || checks.conclusive();
        if (isStarted() && known && (limited || criticalTimer.isRunning())) {
            criticalTimer.update(name(), limit);
        }
    }

    /** Deletes the record until the instance is healthy again. */
    void withdraw() {
        enter(State.WITHDRAWN, State.RUNNING, State.WITHDRAWN);
        LOG.warn("{}: deregistered until it is healthy, critical for too long: {}", name(), checks.reason());
        process.forgetPass();
        modes.drainRecorded(0);
        reconciler.reconcile();
    }

    /** Sets the state of the host, whose checks count like those of this instance. */
    void setNode(NodeHealth changed) {
        node = changed;
        if (isStarted()) {
            statusChanged();
        }
    }

    private void modeChanged() {
        if (isStarted()) {
            reconciler.logNext();
            statusChanged();
        }
    }

    /** Drains the instance; completes when the store has recorded it. */
    Future<DrainResult> drain(Drain cause, String user) {
        Future<DrainResult> recorded = modes.drain(cause, user);
        boolean refused = reconciler.refusal() != null && reconciler.storedRevision() == 0;
        // In these states, the store has no endpoint of this agent to drain.
        return state == State.WITHDRAWN || refused || reconciler.state() == RegistrationState.CONFLICT
                ? Future.succeededFuture(new DrainResult(0, shared.loop().nanoTime()))
                : recorded;
    }

    /** See {@link LocalChecks#connect}. */
    Runnable connect(Runnable disconnect) {
        if (state == State.STOPPED) {
            throw new RequestFailedException(RequestFailedException.Kind.UNAVAILABLE, "the agent stops: try again");
        }
        Runnable closed = process.connect(disconnect);
        checks.processAnnounced();
        return closed;
    }

    /** Stops the checks and the registration, see {@link InstanceReconciler#stop}. */
    Future<Void> stop() {
        state = State.STOPPED;
        modes.close();
        checks.stop();
        criticalTimer.close();
        process.close();
        warmUp.pause();

        return reconciler.stop();
    }

    /** Stops the registration like {@link #stop}, and deletes what outlasts a restart of the agent. */
    Future<Void> deregister() {
        return Future.join(criticalTimer.remove(), stop()).mapEmpty();
    }

    /** Another owner has the id. Returns whether the instance continues with another one. */
    boolean giveWayTo(ServiceInstance other) {
        String address = String.valueOf(definition.address());
        String distinct = definition.distinctId(address);
        boolean sameEndpoint = other.address().equalsIgnoreCase(address) && other.port() == definition.port();
        boolean cut = (service() + "-" + address + "-" + definition.port()).length() > DnsLabel.MAX_LENGTH;
        if (declared.id() != null || !cut || sameEndpoint || distinct.equals(id())) {
            return false;
        }
        distinctId = distinct;
        shared.owner().idChanged();
        return true;
    }

    /** Returns what the store should contain. */
    Goal goal() {
        if (!shared.addresses().isKnownFor(declared)) {
            return Goal.UNCHANGED;
        }
        if (state == State.WITHDRAWN) {
            return Goal.ABSENT;
        }
        boolean known = (checks.conclusive() && node.conclusive()) || checks.failed() || node.failed();
        return known || modes.isDraining() ? Goal.PRESENT : Goal.PRELIMINARY;
    }

    private Status status() {
        return modes.isDraining() ? Status.DRAINING : node.worst(checks.status());
    }

    /** Returns the instance as this agent would write it. */
    ServiceInstance instance(AgentIdentity agent) {
        return WarmUp.atStep(withFullWeight(agent), warmUp.step());
    }

    private ServiceInstance withFullWeight(AgentIdentity agent) {
        Status status = status();
        // Every reader of the service sees the record, but targets and outputs of checks are for its owners.
        boolean open = !shared.user().exists();
        ServiceInstance own = CheckTags.apply(ServiceInstance.of(definition, status, agent), checks::passes)
                .withDetails(new InstanceDetails(
                        modes.nextReason(status, checkReason(open)),
                        open ? checks.summaries() : checks.summariesWithoutTargets(),
                        definition.attributes(),
                        shared.addresses().lastKnown(),
                        modes.nextUsers(),
                        InstanceOverride.NONE,
                        shared.origin(),
                        node.encoded(),
                        new Liveness(
                                process.speaks(),
                                status == Status.CRITICAL && process.serves() && !isNodeInMaintenance(),
                                false)));
        return modes.override().isEmpty() ? own : modes.override().applyTo(own);
    }

    private boolean isNodeInMaintenance() {
        return node.state().checks().stream().anyMatch(NodeState.Check::isMaintenance);
    }

    private String checkReason(boolean withOutput) {
        Status status = node.worst(checks.status());
        if (status != checks.status()) {
            return PlainText.escape(node.state().reason(status));
        }
        if (status == Status.PASSING && isConfigured()) {
            return shared.owner().note();
        }
        return withOutput ? checks.reason() : checks.reasonWithoutOutput();
    }

    HealthChecks checks() {
        return checks;
    }

    /** Changes the override, and completes when that is saved. */
    Future<Void> override(OverrideChange change) {
        // A record between the two ends of a drain would clear the reason.
        reconciler.batch(() -> modes.change(change));
        return save();
    }

    /** The store has this record of an earlier run of the agent, which may have ended with a {@link Handover}. */
    void found(ServiceInstance earlier) {
        boolean handedOver = earlier.liveness().handedOver();
        boolean external = shared.isExternal();
        boolean continues =
                !isSuccessor && earlier.address().equals(definition.address()) && earlier.port() == definition.port();
        boolean portOpen = continues && earlier.liveness().portOpen();
        if (external || handedOver || portOpen) {
            checks.takeOver(earlier.details().checks());
        }
        if (portOpen || (continues && (external || handedOver) && earlier.isEndpoint())) {
            process.takeOver(portOpen);
        }
        if (continues) {
            warmUp.resume(WarmUp.stepAfter(earlier, definition.port(), definition.address()));
            saveWarmUp();
        }
        if (!external && !handedOver) {
            shared.owner().foundOwnName();
        }
        if (external) {
            modes.takeOver(earlier);
        }
        checks.restore(earlier.details().checks());
        checks.takeOverTags(tag -> !isSuccessor && CheckTags.continues(earlier, definition, tag));
        statusChanged();
    }

    /** The instance replaces one of this run, so that a record in the store may have a tag that its check has since removed. */
    void markAsSuccessor() {
        isSuccessor = true;
    }

    /** An external service has no record, which happens when it dies while the store is full. */
    void foundDeleted() {
        checks.endStart();
        statusChanged();
    }
}
