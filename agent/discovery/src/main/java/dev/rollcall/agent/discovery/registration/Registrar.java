package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.LocalViews;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.InstanceRequests;
import dev.rollcall.registry.core.register.LocalChecks;
import dev.rollcall.registry.core.register.LocalInstances;
import dev.rollcall.registry.core.register.LocalModes;
import dev.rollcall.registry.core.register.LocalNode;
import dev.rollcall.registry.core.register.LocalRegistrar;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.core.register.ReloadResult;
import dev.rollcall.registry.core.register.SiteGuard;
import dev.rollcall.registry.core.register.StoreWriter;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.register.heartbeat.StatusRule;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.model.InstanceOverride;
import dev.rollcall.registry.model.InstanceOverride.Part;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Registers and changes instances for all APIs. It fills in defaults, derives ids, checks permissions, waits until lookups show a
 * change, and undoes a registration that is refused. Names and ids are labels or the registered ones. Thread-safe.
 */
public final class Registrar {
    /** If the store is unavailable, the instance expires by TTL. */
    private static final long STORE_WAIT_MS = 2_000;

    private static final Duration MAX_OVERRIDE = Duration.ofDays(3_650);

    private final Local local;
    private final InstanceRequests requests;
    private final HeartbeatInstances heartbeats;
    private final TableSync table;
    private final InstanceFinder finder;
    private final CheckRegistrar checks;
    private final String agent;
    private final String zone;

    /** Where the id of a registration is unique. */
    public enum IdScope {
        /** Among the instances of its service, on all agents. */
        SERVICE,
        /** On this agent, among all services. The label of the instance derives from the name of the agent. */
        AGENT
    }

    /** How long a requested drain lasts. */
    public enum Drain {
        NONE,
        UNTIL_RESTART,
        LASTING
    }

    /** The parts of the registry that hold the instances of this agent. */
    public record Local(
            LocalInstances instances,
            LocalRegistrar registrar,
            LocalChecks checks,
            LocalModes modes,
            LocalNode node,
            SiteGuard site) {}

    /** Creates the registrar of the agent with this name and zone. */
    public Registrar(
            Local local,
            Lookup lookup,
            ReadBarrier barrier,
            InstanceRequests requests,
            HeartbeatInstances heartbeats,
            String agent,
            String zone) {
        this.local = local;
        this.requests = requests;
        this.heartbeats = heartbeats;
        this.table = new TableSync(local.instances(), lookup, barrier);
        this.finder = new InstanceFinder(local.instances(), lookup);
        this.checks = new CheckRegistrar(local, finder, table);
        this.agent = agent;
        this.zone = zone;
    }

    SiteGuard site() {
        return local.site();
    }

    HeartbeatInstances heartbeatInstances() {
        return heartbeats;
    }

    InstanceFinder finder() {
        return finder;
    }

    /** See {@link LocalRegistrar#saveProblem}. */
    public Optional<String> saveProblem() {
        return local.registrar().saveProblem();
    }

    public HeartbeatRegistrar heartbeats() {
        return new HeartbeatRegistrar(heartbeats, site());
    }

    public CheckRegistrar checks() {
        return checks;
    }

    /** Gives a definition without a zone that of its agent. One without an address follows the address of the host. */
    public static ServiceDefinition withDefaults(ServiceDefinition given, String zone) {
        boolean inherits = given.zone().isEmpty() && !zone.isEmpty();
        return inherits ? given.toBuilder().zone(zone).build() : given;
    }

    /**
     * Registers an instance of this agent, or changes it in place. See {@link CallerHost} for one without an address.
     *
     * @param keepChecks see {@link LocalRegistrar#register}
     * @return empty if another request has deregistered the instance meanwhile
     */
    public Future<Optional<ServiceInstance>> register(
            Permit permit, ServiceDefinition given, IdScope scope, boolean keepChecks) {
        return permit.register(
                given.name(),
                () -> new Registration(permit, CallerHost.of(permit).place(given), zone, agent, scope, keepChecks)
                        .run(local.registrar(), table, (service, label) -> remove(permit, service, label)));
    }

    /** Replaces the settings of the node and the configured services, or fails and keeps both. */
    public Future<ReloadResult> reconfigure(NodeSettings before, ServiceSource.Configured next) {
        LocalNode node = local.node();
        return node.configure(next.node())
                .compose(accepted -> local.registrar()
                        .reconfigure(next.services())
                        .recover(cause -> node.configure(before).transform(undone -> Future.failedFuture(cause))))
                .map(done -> {
                    List<String> changed = new ArrayList<>(done.changed());
                    if (!before.equals(next.node())) {
                        changed.add("node");
                    }
                    return new ReloadResult(done.added(), changed, done.removed());
                });
    }

    /** Adds a connection of the process of an instance of this agent, see {@link LocalChecks#connect}. */
    public Future<Runnable> connect(Permit permit, String service, String id, Runnable disconnect) {
        return finder.local(permit, service, id)
                .compose(one -> local.checks().connect(one.service(), one.id(), disconnect));
    }

    /** Deregisters an instance of this agent and returns it. If the service is null, the id alone names the instance. */
    public Future<ServiceInstance> deregister(Permit permit, @Nullable String service, String id) {
        return table.change(finder.local(permit, service, id), one -> remove(permit, one.service(), one.id()));
    }

    private Future<Void> remove(Permit permit, String service, String label) {
        return local.registrar()
                .deregister(service, label, permit.user())
                .timeout(STORE_WAIT_MS, TimeUnit.MILLISECONDS)
                .recover(failure ->
                        failure instanceof TimeoutException ? Future.succeededFuture() : Future.failedFuture(failure));
    }

    /**
     * Starts or ends the drain of this agent's instances, and returns all that the caller may change.
     *
     * @param service a label; null for all services
     * @param wait whether to wait for the drain delay
     */
    public Future<List<LocalService>> drain(Permit permit, @Nullable String service, Drain drain, boolean wait) {

        Function<@Nullable String, Future<Void>> change = name -> switch (drain) {
            case NONE -> local.modes().undrain(name, permit.user());
            case UNTIL_RESTART -> local.modes().drainUntilRestart(name, wait, permit.user());
            case LASTING ->
                wait
                        ? local.modes().drainAndWait(name, permit.user())
                        : local.modes().drain(name, permit.user());
        };
        Future<Void> changed = service == null
                ? local.instances().list().compose(all -> drainAll(permit, all, change))
                : permit.require(List.of(service)).compose(owner -> change.apply(service));
        return changed.compose(done -> local.instances().list())
                .compose(all -> permit.requireAny(all, LocalViews::name));
    }

    private static Future<Void> drainAll(
            Permit permit, List<LocalService> all, Function<@Nullable String, Future<Void>> change) {
        List<String> names = all.stream().map(LocalViews::name).distinct().toList();
        return permit.requireAffected(names)
                .compose(permitted -> permit.ownsAgent())
                // Another team may have registered a service since the check.
                .compose(owner -> owner
                        ? change.apply(null)
                        : Future.all(names.stream().map(change).toList()).mapEmpty());
    }

    /** Starts or ends the maintenance mode of an instance of this agent. */
    public Future<ServiceInstance> setMaintenance(Permit permit, String id, boolean enable, String reason) {
        return table.change(
                finder.local(permit, null, id),
                one -> local.modes().setMaintenance(one.service(), one.id(), enable, reason, permit.user()));
    }

    /** Starts or ends the maintenance mode of this agent, which applies to all its services. */
    public Future<Void> setAgentMaintenance(Permit permit, boolean enable, String reason) {
        return permit.ownsAgent()
                .compose(owner -> owner
                        ? local.modes().setAgentMaintenance(enable, reason, permit.user())
                        : maintainEach(permit, enable, reason))
                .compose(ignored -> table.awaitAll());
    }

    /** The mode of the agent would also apply to services that other teams register later. */
    private Future<Void> maintainEach(Permit permit, boolean enable, String reason) {

        return local.modes()
                .isAgentInMaintenance()
                .compose(agentMode -> local.instances().list().compose(all -> {
                    if (all.isEmpty() || (agentMode && !enable)) {
                        throw permit.notOwnerOfAgent();
                    }
                    List<String> names = all.stream().map(LocalViews::name).toList();
                    return permit.requireAffected(names)
                            .compose(owner -> Future.join(all.stream()
                                    .map(LocalService::instance)
                                    .map(one -> local.modes()
                                            .setTeamMaintenance(one.service(), one.id(), enable, reason, permit.user()))
                                    .toList()))
                            .mapEmpty();
                }));
    }

    /** Returns the origin of a part of an override that a caller sets. */
    public InstanceOverride.Origin origin(
            Permit permit, Part part, String reason, Instant now, @Nullable Instant until) {
        if (until != null && (!until.isAfter(now) || until.isAfter(now.plus(MAX_OVERRIDE)))) {
            throw new InvalidServiceException(
                    "the end " + until + " has to be in the next ten years; the time of this agent is " + now);
        }
        String shown = part == Part.DRAIN && reason.isBlank() ? LocalModes.DEFAULT_MAINTENANCE : reason;
        return new InstanceOverride.Origin(shown, permit.userOrAgent(), agent, now, until);
    }

    /** Changes the override of any instance, and optionally waits for the drain delay of its agent, or of this one if it has none. */
    public Future<ServiceInstance> override(
            Permit permit, String name, String id, OverrideChange change, boolean wait) {
        String service = Labels.of(name);
        StoreWriter writer = permit.writer(service);
        return finder.label(permit, service, id)
                .compose(label -> local.instances()
                        .find(service, label)
                        .compose(own -> own.isPresent()
                                ? Future.succeededFuture(Optional.<ServiceInstance>empty())
                                : heartbeats.override(
                                        service,
                                        label,
                                        (given, stored, drained) -> new StatusRule.Decision(given, change),
                                        writer))
                        .compose(changed -> {
                            if (changed.isPresent()) {
                                return wait
                                        ? requests.awaitDrainDelay().map(changed.get())
                                        : Future.succeededFuture(changed.get());
                            }
                            return wait
                                    ? requests.overrideAndWait(service, label, change, writer)
                                    : requests.override(service, label, change, writer);
                        }));
    }

    /** Returns the checks of an instance of any agent with their outputs, which only its owners may read. */
    public Future<JsonArray> readChecks(Permit permit, String name, String id) {
        String service = Labels.of(name);
        return finder.label(permit, service, id)
                .compose(label -> local.instances()
                        .find(service, label)
                        .compose(
                                own -> own.isPresent() ? Future.succeededFuture(false) : heartbeats.has(service, label))
                        .compose(withoutAgent -> withoutAgent
                                ? Future.succeededFuture(new JsonArray())
                                : requests.checks(service, label, permit.writer(service))));
    }
}
