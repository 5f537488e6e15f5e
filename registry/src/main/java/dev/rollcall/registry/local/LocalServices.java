package dev.rollcall.registry.local;

import dev.rollcall.common.store.EventLoop;
import dev.rollcall.common.store.VertxEventLoop;
import dev.rollcall.common.text.PlainText;
import dev.rollcall.registry.check.CheckResult;
import dev.rollcall.registry.check.ProbeProblems;
import dev.rollcall.registry.check.Probes;
import dev.rollcall.registry.local.InstanceModes.Drain;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.port.HostLookup;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.table.EndpointTable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the local services and keeps them registered until {@link #stop}, across failures of the store. Services
 * come from the agent's configuration, and from {@link #register} while it runs. Thread-safe; futures complete on the
 * caller's context.
 *
 * <p>Operations on one instance fail with {@link UnknownServiceException} if this agent has not registered it, and with
 * {@link InvalidServiceException} if the change is not possible. The message says what to do.
 */
public final class LocalServices {
    private static final Logger LOG = LoggerFactory.getLogger(LocalServices.class);
    private static final long TABLE_TIMEOUT_MS = 5_000;
    private static final int MAX_REASON = InstanceOverride.MAX_REASON;

    /** The reason of a maintenance mode that was given none. */
    public static final String DEFAULT_MAINTENANCE = "in maintenance mode, no reason given";

    private final EventLoop loop;
    private final EndpointTable table;
    private final long drainDelayMs;
    /** Who requests the changes; empty for this agent. */
    private final String user;

    private final Registration.Shared shared;
    private final Registrations registrations;
    private volatile String note = "";
    private final LocalNode node;
    private final Handover handover;
    private final Namesakes namesakes;
    private final Optional<SavedServicesFile> file;

    /**
     * Reads the services that an earlier run has saved, which blocks.
     */
    public LocalServices(
            Vertx vertx,
            KeyValue store,
            HostLookup hosts,
            AgentIdentity agent,
            EndpointTable table,
            LocalServicesOptions options) {
        this(new VertxEventLoop(vertx), store, loop -> new Probes(loop, hosts), agent, table, options);
    }

    /** Uses the given loop and probes, for example those of a simulation. */
    public LocalServices(
            EventLoop loop,
            KeyValue store,
            Function<EventLoop, Probes> newProbes,
            AgentIdentity agent,
            EndpointTable table,
            LocalServicesOptions options) {
        this.loop = loop;
        this.table = table;
        this.user = "";
        this.drainDelayMs = options.drainDelay().toMillis();
        this.shared = new Registration.Shared(
                loop,
                store,
                InstanceOrigin.AGENT,
                new SharedLease.Pool(loop, store),
                List::of,
                new WatchStarts(loop),
                new TxnBatches(loop, store),
                newProbes.apply(loop),
                agent,
                new HostAddresses(),
                new AgentUser(),
                new SiteGuard(loop, table, () -> registrations().refreshStarted()),
                new Owner());
        this.registrations = new Registrations(shared, options.configured(), options.runtimeCommands());
        this.node = new LocalNode(shared, registrations, this::saveAll);
        this.handover = new Handover(shared, registrations);
        this.namesakes = new Namesakes(shared, registrations);
        this.file = Optional.ofNullable(options.savedServices()).map(this::restore);
    }

    /** Continues with what an earlier run has saved. */
    private SavedServicesFile restore(Path path) {
        var opened =
                new SavedServicesFile(loop, path, registrations, () -> registrations.saved(node.saved(), handover));
        SavedServices earlier = opened.read().startingAt(loop.currentTimeMillis());
        int expected = registrations.size() + earlier.services().size();
        registrations.restore(earlier);
        node.restore(earlier.node());
        earlier.handover().ifPresent(handover::restore);
        // After a crash, the file must not bring back what this start has replaced or used up.
        if (earlier.handover().isPresent() || registrations.size() < expected) {
            opened.changed();
        }
        return opened;
    }

    private LocalServices(LocalServices services, String user) {
        this.loop = services.loop;
        this.table = services.table;
        this.drainDelayMs = services.drainDelayMs;
        this.registrations = services.registrations;
        this.shared = services.shared;
        this.node = services.node;
        this.handover = services.handover;
        this.namesakes = services.namesakes;
        this.file = services.file;
        this.user = user;
    }

    /**
     * Returns the same services for the changes that a user requests, so that records and history name that user. Permissions
     * are not checked.
     *
     * @param requester empty for the user of this agent
     */
    public LocalServices as(String requester) {
        return new LocalServices(this, requester);
    }

    /**
     * Sets the user of this agent. While there is one, records name users, and omit the targets and outputs of checks.
     *
     * @param name empty while authentication is disabled
     */
    public void setAgentUser(String name) {
        loop.run(() -> {
            if (shared.user().set(name)) {
                node.publish();
                registrations.refreshStarted();
            }
        });
    }

    public void start() {
        loop.run(() -> {
            if (handover.isInherited()) {
                // The start of the store may have taken longer than a TTL, and no service could report meanwhile.
                node.restartTtls(loop.currentTimeMillis());
                registrations.all().forEach(one -> one.checks().restartTtls());
            }
            node.start();
            registrations.start();
            handover.complete();
            var unused = saveOrWarn(false);
        });
    }

    /** Returns the host of this agent. Its first settings have to be given before {@link #start}. */
    public LocalNode node() {
        return node;
    }

    public SiteGuard site() {
        return shared.site();
    }

    public Handover handover() {
        return handover;
    }

    /**
     * Sets the address of this host, which is used by all services without a configured address. An instance registered
     * with another address is replaced in one transaction.
     *
     * @param address host name or IP address; null while it is unknown, which suspends writes for these services
     */
    public void setHostAddress(@Nullable String address) {
        setHostAddress(address, "");
    }

    /** Like {@link #setHostAddress(String)}, with the {@link dev.rollcall.registry.model.ServiceAttributes#seenAs} of that address. */
    public void setHostAddress(@Nullable String address, String seenAs) {
        loop.run(() -> {
            shared.addresses().setSeenAs(seenAs);
            shared.addresses().setHost(address);
            registrations.refresh();
        });
    }

    /**
     * Replaces a configured address, because this host has lost it or got it back. Each affected instance is replaced
     * in one transaction.
     *
     * @param declared the address in the definitions
     * @param replacement the address that other hosts can use now; may be the configured one
     */
    public void replaceAddress(String declared, String replacement) {
        loop.run(() -> {
            shared.addresses().replace(declared, replacement);
            registrations.refresh();
        });
    }

    /**
     * Replaces the services of the agent's configuration. Those that have not changed are not touched, changed ones keep their
     * traffic and their drain, and the others are deregistered in the background.
     */
    public Future<Reconfiguration> reconfigure(List<ServiceDefinition> configured) {
        return loop.call(() -> {
            Reconfiguration done = registrations.reconfigure(configured, gone -> deregister(gone, Drain.UNCONFIGURED));
            return saveOrWarn(!done.changed().isEmpty()).map(done);
        });
    }

    /** Returns the state of all local services. */
    public Future<List<LocalService>> list() {
        return loop.call(() -> Future.succeededFuture(
                registrations.all().stream().map(Registration::view).toList()));
    }

    /** Returns the state of one local service; empty if there is no such instance. */
    public Future<Optional<LocalService>> find(String service, String id) {
        return loop.call(
                () -> Future.succeededFuture(registrations.find(service, id).map(Registration::view)));
    }

    /**
     * Waits until the store has the current state of an instance, or nothing can be written for it. Fails with {@link
     * RegistrationRefusedException}, or after the timeout.
     *
     * @return the revision of its record; 0 if there is none
     */
    public Future<Long> awaitWritten(String service, String id, long timeoutMs) {
        return loop.call(() -> registrations.require(service, id).awaitWritten(timeoutMs));
    }

    /**
     * Creates an index, for an API with names of its own.
     *
     * @param naming returns the names of a service; runs once for each change of a definition
     * @return finds the services with a name, in a time that does not depend on the number of the others
     */
    public Function<String, Future<List<LocalService>>> index(Function<ServiceDefinition, Set<String>> naming) {
        RegistrationIndex index = new RegistrationIndex(naming);
        loop.run(() -> registrations.addIndex(index));
        return name -> loop.call(() -> Future.succeededFuture(
                index.find(name).stream().map(Registration::view).toList()));
    }

    /**
     * Registers an instance, or changes a registered one with the same service and id in place. Traffic is not
     * interrupted by a change of tags, metadata or checks. Completes when the agent has saved it, before the store has
     * the instance.
     *
     * @param definition must have an id
     * @param keepChecks whether checks of a registered instance stay if the definition has none with their id
     */
    public Future<Void> register(ServiceDefinition definition, boolean keepChecks) {
        String id = String.valueOf(definition.id());
        BooleanSupplier change = () -> registrations.register(definition, keepChecks, user);
        if (site().refusal() == null) {
            return redefine(definition.name(), id, change);
        }
        return site().admit(definition.name()).compose(renamed -> redefine(definition.name(), id, change));
    }

    /**
     * Deregisters an instance without a drain delay: writes its status as draining, then deletes it. Completes when the
     * store has deleted it; if the store is unavailable, after up to 10 s, and the instance expires by TTL. Services of
     * the agent's configuration cannot be deregistered.
     */
    public Future<Void> deregister(String service, String id) {
        return loop.call(() -> deregister(registrations.requireChangeable(service, id), Drain.DEREGISTERED));
    }

    private Future<Void> deregister(Registration registration, Drain reason) {
        Future<?> drained = registration.reconciler().isInStore()
                ? writeDraining(List.of(registration), reason).otherwiseEmpty()
                : Future.succeededFuture();
        Future<Void> gone = registrations.remove(registration, drained.compose(ignored -> registration.deregister()));
        file.ifPresent(open -> open.changed(registration, true));
        return Future.join(gone, save()).mapEmpty();
    }

    private final class Owner implements Registration.Owner {
        @Override
        public String note() {
            return note;
        }

        @Override
        public void overrule(Instance latest, boolean written) {
            table.overrule(latest, written);
        }

        @Override
        public void criticalTooLong(Registration registration) {
            if (registration.isConfigured()) {
                registration.withdraw();
            } else if (registrations.contains(registration)) {
                LOG.warn("{}: deregistered, because it has been critical for too long", registration.name());
                deregister(registration, Drain.CRITICAL_TOO_LONG)
                        .onFailure(cause -> LOG.warn("{}: {}", registration.name(), cause.getMessage()));
            }
        }

        @Override
        public Future<Void> save(Registration registration) {
            file.ifPresent(open -> open.changed(registration, false));
            // Deferred, so that a registration and the status of its checks share one save.
            return Future.future(saved -> loop.run(() -> saveOrWarn(false).onComplete(saved)));
        }

        @Override
        public void idChanged() {
            loop.run(registrations::refresh);
        }

        @Override
        public void conflictChanged() {
            registrations.changed();
        }

        @Override
        public void foundOwnName() {
            namesakes.lookSoon();
        }

        @Override
        public long drainDelayMs() {
            return drainDelayMs;
        }
    }

    /**
     * Starts or ends the maintenance mode of an instance: its status is draining until the mode ends, also after a
     * restart of the agent. {@link #undrain} does not end it.
     *
     * @param reason for people, in the instance record; may be empty
     */
    public Future<Void> setMaintenance(String service, String id, boolean enabled, String reason) {
        return changeModes(service, id, modes -> modes.setMaintenance(maintenanceReason(enabled, reason), user));
    }

    /** See {@link InstanceRequests#override}. Completes when the change is saved, or cannot be. */
    Future<Void> override(String service, String id, OverrideChange change) {
        return loop.call(() -> registrations.require(service, id).override(change));
    }

    /** Returns what other parts of this package share with the registrations. */
    Registration.Shared shared() {
        return shared;
    }

    /** Returns the estimated memory of the services that have registered themselves. */
    public long heapBytes() {
        return registrations.heapBytes();
    }

    /** Returns the registrations, which are confined to the loop of {@link #shared}. */
    Registrations registrations() {
        return registrations;
    }

    /**
     * Starts or ends the maintenance mode of the agent, which applies to all its instances, also to those that are
     * registered later. It is independent of {@link #setMaintenance}: an instance gets traffic only if both are off.
     *
     * @param reason for people, in the instance records; may be empty
     */
    public Future<Void> setAgentMaintenance(boolean enabled, String reason) {
        return loop.call(() -> {
            String mode = maintenanceReason(enabled, reason);
            if (enabled == (registrations.agentMaintenance() == null)) {
                registrations.all().forEach(registration -> registration.modes().setDrainUser(user));
            }
            boolean changed = registrations.setAgentMaintenance(mode);
            for (Registration registration : registrations.all()) {
                changed |= registration.modes().setTeamMaintenance(null, user);
            }
            node.publish();
            return changed ? saveAll() : save();
        });
    }

    /**
     * Starts or ends the maintenance mode of the agent for one instance, on behalf of a user who owns its service but not the
     * agent. It is independent of {@link #setMaintenance}, and {@link #setAgentMaintenance} replaces it.
     */
    public Future<Void> setTeamMaintenance(String service, String id, boolean enabled, String reason) {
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

    /** Adds a check to an instance, or replaces the one with the same id. */
    public Future<Void> addCheck(String service, String id, CheckDefinition check) {
        return redefine(service, id, () -> registrations.addCheck(service, id, check, user));
    }

    /** Removes a check. Without any other, a service gets the same default check as without any from the start. */
    public Future<Void> removeCheck(String service, String id, String checkId) {
        return redefine(service, id, () -> registrations.removeCheck(service, id, checkId, user));
    }

    /**
     * Sets the status of a TTL check and restarts its TTL. Both outlast a restart of the agent.
     *
     * @param status passing, warning or critical
     * @param output for people; truncated to {@link CheckResult#MAX_OUTPUT} characters
     */
    public Future<Void> report(String service, String id, String checkId, Status status, String output) {
        return loop.call(() -> {
            Registration registration = registrations.require(service, id);
            if (!registration.checks().report(checkId, status, output)) {
                throw UnknownServiceException.check(registration.definition(), checkId);
            }
            file.ifPresent(open -> open.renewed(registration));
            return saveOrWarn(false);
        });
    }

    /**
     * Adds a connection that the process of an instance holds. When it closes and the port refuses, the instance is critical.
     *
     * @param disconnect closes this connection; runs on any thread when the instance is deregistered or the agent stops
     * @return the action that the caller runs when the connection has closed
     */
    public Future<Runnable> connect(String service, String id, Runnable disconnect) {
        return loop.call(
                () -> Future.succeededFuture(registrations.require(service, id).connect(disconnect)));
    }

    private Future<Void> changeModes(String service, String id, Predicate<InstanceModes> change) {
        return loop.call(
                () -> saveIf(change.test(registrations.require(service, id).modes()), service, id, false));
    }

    private Future<Void> redefine(String service, String id, BooleanSupplier change) {
        return loop.call(() -> saveIf(change.getAsBoolean(), service, id, true));
    }

    private Future<Void> saveIf(boolean changed, String service, String id, boolean redefined) {
        if (changed) {
            file.ifPresent(open -> open.changed(registrations.require(service, id), redefined));
        }
        return save();
    }

    private Future<Void> save() {
        return saveOrWarn(false);
    }

    /** Returns why a restart would lose the last changes; empty if they are saved. */
    public Optional<String> saveProblem() {
        return file.flatMap(SavedServicesFile::problem);
    }

    /** Sets the reason that configured instances show while they pass. */
    public void setNote(String text) {
        note = PlainText.escape(text);
    }

    private Future<Void> saveAll() {
        file.ifPresent(SavedServicesFile::changed);
        return save();
    }

    /** @param changed whether to record a change of any content first */
    private Future<Void> saveOrWarn(boolean changed) {
        if (changed) {
            file.ifPresent(SavedServicesFile::changed);
        }
        return file.map(SavedServicesFile::saveOrWarn).orElseGet(Future::succeededFuture);
    }

    /** Returns the faults that prevent health checks from running. */
    public ProbeProblems checkProblems() {
        return shared.probes().problems();
    }

    /**
     * Drains services and completes when the store has recorded it. Fails after 5 s if the store is unavailable; the
     * write is then retried in the background. The drain lasts until {@link #undrain}, also across restarts of the agent.
     *
     * @param service null for all services
     */
    public Future<Void> drain(@Nullable String service) {
        return drain(service, Drain.REQUESTED, false);
    }

    private Future<Void> drain(@Nullable String service, Drain cause, boolean wait) {
        return loop.call(() -> {
            List<Registration> selected = registrations.of(service);
            boolean changed = !selected.stream().allMatch(one -> one.modes().isDrainRequested());
            Future<?> drained = wait ? drainAndWait(selected, cause) : writeDraining(selected, cause);
            return saveOrWarn(changed && cause == Drain.REQUESTED).compose(saved -> drained.mapEmpty());
        });
    }

    /**
     * Drains services like {@link #drain}, then waits until this agent's table shows it and the drain delay has passed.
     */
    public Future<Void> drainAndWait(@Nullable String service) {
        return drain(service, Drain.REQUESTED, true);
    }

    /**
     * Drains services like {@link #drain}, but the drain also ends with this run of the agent.
     *
     * @param wait whether to wait like {@link #drainAndWait(String)}
     */
    public Future<Void> drainUntilRestart(@Nullable String service, boolean wait) {
        return drain(service, Drain.UNTIL_RESTART, wait);
    }

    /**
     * Cancels draining.
     *
     * @param service null for all services
     */
    public Future<Void> undrain(@Nullable String service) {
        return loop.call(() -> {
            List<Registration> selected = registrations.of(service);
            boolean changed = selected.stream().anyMatch(one -> one.modes().isDrainRequested());
            selected.forEach(registration -> registration.modes().undrain(user));
            return saveOrWarn(changed);
        });
    }

    /**
     * Drains all registered instances, waits for the drain delay, and revokes all leases. After the announcement of a handover it
     * leaves the instances listed instead. Never fails.
     */
    public Future<Void> stop() {
        return loop.call(() -> drainOrHandOver()
                .otherwiseEmpty()
                .compose(ignored -> Future.join(
                        registrations.all().stream().map(Registration::stop).toList()))
                .eventually(node::stop)
                .eventually(shared.probes()::close)
                .eventually(() -> file.map(SavedServicesFile::close).orElseGet(Future::succeededFuture))
                .<Void>mapEmpty()
                .otherwiseEmpty());
    }

    private Future<?> drainOrHandOver() {
        if (handover.beginStop()) {
            return Future.join(handover.moveInstances(), saveOrWarn(true));
        }
        Predicate<Registration> stored = one -> one.reconciler().isInStore();
        return drainAndWait(registrations.all().stream().filter(stored).toList(), Drain.AGENT_STOPS);
    }

    private Future<List<DrainResult>> writeDraining(List<Registration> selected, Drain reason) {
        List<Future<DrainResult>> writes = selected.stream()
                .map(registration -> registration.drain(reason, user))
                .toList();
        return loop.timed(Future.all(writes)).map(all -> all.<DrainResult>list());
    }

    private Future<Void> drainAndWait(List<Registration> selected, Drain reason) {
        return writeDraining(selected, reason).compose(drained -> {
            List<Future<Void>> shown = IntStream.range(0, selected.size())
                    .mapToObj(at -> table.awaitRevision(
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
}
