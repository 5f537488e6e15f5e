package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.register.OwnedInstance.Source;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The registrations of this agent, which can change while it runs. Confined to its loop. */
final class Registrations {
    static final int MAX_SERVICES = 1_000;
    private static final int MAX_CHECKS = 4_000;

    private static final Logger LOG = LoggerFactory.getLogger(Registrations.class);

    private final OwnedInstance.Shared shared;
    private final boolean runtimeCommands;
    private final Set<OwnedInstance> all = new LinkedHashSet<>();
    private final RegistrationIndex byName =
            new RegistrationIndex(definition -> Set.of(definition.name() + "/" + definition.id()));
    /** A saved service can have a label from another name of the agent. */
    private final RegistrationIndex byId = new RegistrationIndex(
            definition -> Set.copyOf(List.of(String.valueOf(definition.id()), Labels.of(definition.registeredId()))));

    private final List<RegistrationIndex> indexes = new ArrayList<>(List.of(byName, byId));
    /** Completes when an instance has been deregistered, by service and id. */
    private final Map<String, Future<Void>> leaving = new HashMap<>();
    /** Saved maintenance modes of instances whose id is not known yet, because it depends on their address. */
    private final Map<String, String> savedMaintenance = new HashMap<>();

    private @Nullable String agentMaintenance;
    private NodeHealth node = NodeHealth.NONE;
    /** Of all registrations, including those that are leaving. */
    private final AtomicLong usedBytes = new AtomicLong();

    private int usedChecks;
    private boolean started;
    private Runnable onChange = () -> {};

    /**
     * @param configured services of the agent's configuration, which cannot be changed at runtime
     * @param runtimeCommands see {@link LocalServicesOptions#runtimeCommands}
     */
    Registrations(OwnedInstance.Shared shared, List<ServiceDefinition> configured, boolean runtimeCommands) {
        this.shared = shared;
        this.runtimeCommands = runtimeCommands;
        requireDistinct(configured, shared.addresses());
        configured.forEach(definition -> add(definition, Source.CONFIGURATION));
    }

    /** Sets the listener of added and removed registrations, of new addresses, and of the state of the host. */
    void onChange(Runnable listener) {
        onChange = listener;
    }

    /** Tells that listener of a change inside a registration. */
    void changed() {
        onChange.run();
    }

    /** Adds a registration that is not started yet. */
    private OwnedInstance add(ServiceDefinition definition, Source source) {
        OwnedInstance added = new OwnedInstance(shared, definition, source);
        onChange.run();
        added.setNode(node);
        added.modes().setAgentMaintenance(agentMaintenance);
        all.add(added);
        count(added, 1);
        index(added);
        return added;
    }

    private void count(OwnedInstance registration, int sign) {
        usedBytes.addAndGet(sign * registration.heapBytes());
        usedChecks += sign * registration.declared().checks().size();
    }

    private void redefine(OwnedInstance registration, ServiceDefinition definition, Source source) {
        count(registration, -1);
        registration.change(definition, source);
        count(registration, 1);
        index(registration);
    }

    private void index(OwnedInstance registration) {
        indexes.forEach(index -> index.put(registration));
    }

    /** Fills an index, and keeps it current. */
    void addIndex(RegistrationIndex index) {
        all.forEach(index::put);
        indexes.add(index);
    }

    int size() {
        return all.size();
    }

    /** Whether an instance is registered, and is not being deregistered. */
    boolean contains(OwnedInstance registration) {
        return all.contains(registration);
    }

    /** Returns definitions by the service and id that they have at these addresses, which have to be distinct. */
    private static Map<String, ServiceDefinition> requireDistinct(List<ServiceDefinition> list, HostAddresses at) {
        Map<String, ServiceDefinition> named = new LinkedHashMap<>();
        for (ServiceDefinition definition : list) {
            String name = at.nameOf(definition);
            if (named.put(name, definition) != null) {
                throw new InvalidServiceException("service " + definition.name() + " has two instances with id "
                        + name.substring(name.indexOf('/') + 1) + ": give one of them another id");
            }
        }
        return named;
    }

    /** Adds the services of an earlier run. Those that the configuration defines meanwhile are dropped. */
    void restore(SavedServices saved) {
        savedMaintenance.putAll(saved.maintenance());
        for (ServiceDefinition definition : saved.services()) {
            String name = definition.name() + "/" + definition.id();
            if (!byName.find(name).isEmpty()) {
                LOG.info("{}: the configuration replaces the registration at runtime", name);
                continue;
            }
            List<CheckDefinition> checks = definition.checks().stream()
                    .map(check -> restored(name, check))
                    .toList();
            add(definition.withChecks(checks), Source.REQUEST);
        }
        for (OwnedInstance registration : all) {
            SavedInstance earlier = saved.instances().get(registration.stableName());
            if (earlier == null && !registration.isConfigured()) {
                earlier = new SavedInstance(registration.name(), false, Map.of());
            }
            if (earlier != null) {
                registration.resume(earlier);
                String reason = savedMaintenance.remove(earlier.name());
                registration.modes().resumeMaintenance(earlier.override().maintenance() == null ? reason : null);
            }
        }
        setAgentMaintenance(saved.agentMaintenance());
    }

    /** Returns a saved check as this run has it; see {@link SavedDefinitions}. */
    CheckDefinition restored(String owner, CheckDefinition saved) {
        CheckDefinition check = runtimeCommands ? saved : SavedDefinitions.withoutCommand(saved);
        if (check.action() instanceof CheckAction.Refused refused) {
            LOG.warn(
                    "{}: the saved check {} is critical: {}",
                    owner,
                    PlainText.escape(check.id()),
                    PlainText.escape(refused.reason()));
        }
        return check;
    }

    /**
     * Starts or ends the maintenance mode of the agent. Returns whether anything has changed.
     *
     * @param reason null to end it
     */
    boolean setAgentMaintenance(@Nullable String reason) {
        if (Objects.equals(agentMaintenance, reason)) {
            return false;
        }
        agentMaintenance = reason;
        all.forEach(registration -> registration.modes().setAgentMaintenance(reason));
        return true;
    }

    /** Passes the state of the host on to all instances. */
    void setNode(NodeHealth changed) {
        if (!changed.equals(node)) {
            node = changed;
            onChange.run();
            all.forEach(registration -> registration.setNode(changed));
        }
    }

    /** Returns the reason of the maintenance mode of the agent; null if it is off. */
    @Nullable
    String agentMaintenance() {
        return agentMaintenance;
    }

    /** Returns what has to be kept for {@link #restore}. */
    SavedServices saved(SavedNode host, Handover handover) {
        Map<String, String> maintenance = new HashMap<>(savedMaintenance);
        Map<String, SavedInstance> instances = new HashMap<>();
        List<ServiceDefinition> registered = new ArrayList<>();
        for (OwnedInstance registration : all) {
            if (!registration.isConfigured()) {
                registered.add(registration.declared());
            }
            SavedInstance instance = registration.saved();
            if (instance != null) {
                instances.put(registration.stableName(), instance);
                maintenance.compute(
                        instance.name(), (name, earlier) -> instance.override().maintenance());
            }
        }
        return new SavedServices(registered, maintenance, agentMaintenance, instances, host, handover.inProgress());
    }

    /** Returns the part of the {@link SavedServices} for an instance, or for the one that has its id now. */
    SavedServices saved(OwnedInstance changed, boolean redefined) {
        OwnedInstance current = contains(changed)
                ? changed
                : find(changed.service(), changed.id()).orElse(null);
        if (current == null) {
            return SavedServices.change(changed.stableName(), true, null, null, null);
        }
        ServiceDefinition service = redefined && !current.isConfigured() ? current.declared() : null;
        String maintenance = current.modes().override().maintenance();
        return SavedServices.change(current.stableName(), redefined, service, maintenance, current.saved());
    }

    /** Returns all registrations, without the instances that are being deregistered. */
    List<OwnedInstance> all() {
        return List.copyOf(all);
    }

    /** Returns the registrations of one service, or all if it is null. */
    List<OwnedInstance> of(@Nullable String service) {
        List<OwnedInstance> selected = new ArrayList<>(all);
        selected.removeIf(one -> service != null && !one.service().equals(service));
        if (service != null && selected.isEmpty()) {
            throw UnknownServiceException.service(service);
        }
        return selected;
    }

    OwnedInstance require(String service, String id) {
        return find(service, id).orElseThrow(() -> UnknownServiceException.instance(service, id));
    }

    void start() {
        started = true;
        refresh();
    }

    void refreshStarted() {
        if (started) {
            refresh();
        }
    }

    /** Applies a change of the host's addresses. */
    void refresh() {
        onChange.run();
        for (OwnedInstance registration : all) {
            registration.refresh();
            index(registration);
            registration.modes().resumeMaintenance(savedMaintenance.remove(registration.name()));
        }
    }

    /**
     * Registers an instance or changes it in place. Returns whether anything has changed.
     *
     * @param keepChecks whether checks of a registered instance stay if the definition has none with their id
     */
    boolean register(ServiceDefinition definition, boolean keepChecks, String user) {
        String id = definition.id();
        if (id == null) {
            throw new InvalidServiceException("service " + definition.name() + " needs an id to be registered");
        }
        ServiceDefinition named = definition.withCheckIds();
        if (find(definition.name(), id).isEmpty()) {
            requireAllowed(named.checks());
            requireRoom(1, named.checks().size(), named.heapBytes());
            OwnedInstance added = add(named, Source.REQUEST);
            added.modes().setRegistrationUser(user);
            startAfterDeparture(added, named.name() + "/" + id);
            return true;
        }
        OwnedInstance existing = requireChangeable(definition.name(), id);
        boolean changed = change(existing, keepChecks ? withOtherChecks(named, existing) : named, user);
        existing.checks().processAnnounced();
        return changed;
    }

    private static ServiceDefinition withOtherChecks(ServiceDefinition definition, OwnedInstance existing) {
        Set<String> ids = definition.checks().stream().map(CheckDefinition::id).collect(Collectors.toSet());
        List<CheckDefinition> checks = new ArrayList<>(existing.declared().checks());
        checks.removeIf(check -> ids.contains(check.id()) || SavedDefinitions.standsForService(check));
        checks.addAll(0, definition.checks());
        return definition.withChecks(checks);
    }

    /**
     * Replaces the configured services, and touches only those that differ. As at the start, the configuration replaces a
     * registration at runtime, which keeps its traffic, its drain and its override.
     *
     * @param deregister has to {@link #remove} the registration
     */
    ReloadResult reconfigure(List<ServiceDefinition> definitions, Consumer<OwnedInstance> deregister) {
        // The next start does not know the addresses yet.
        requireDistinct(definitions, new HostAddresses());
        HostAddresses addresses = shared.addresses();
        Map<String, ServiceDefinition> wanted = requireDistinct(definitions, addresses);
        List<OwnedInstance> replaced = all.stream()
                .filter(one -> one.isConfigured() || wanted.containsKey(addresses.nameOf(one.declared())))
                .toList();
        List<String> changed = new ArrayList<>();
        List<String> removed = new ArrayList<>();
        for (OwnedInstance registration : replaced) {
            String name = addresses.nameOf(registration.declared());
            ServiceDefinition definition = wanted.remove(name);
            if (definition == null) {
                removed.add(name);
                deregister.accept(registration);
            } else if (!registration.isConfigured() || !definition.equals(registration.declared())) {
                changed.add(name);
                redefine(registration, definition, Source.CONFIGURATION);
            }
        }
        wanted.forEach((name, definition) -> startAfterDeparture(add(definition, Source.CONFIGURATION), name));
        return new ReloadResult(List.copyOf(wanted.keySet()), changed, removed);
    }

    /** Adds a check to an instance, or replaces the one with the same id. */
    boolean addCheck(String service, String id, CheckDefinition check, String user) {
        OwnedInstance registration = requireChangeable(service, id);
        List<CheckDefinition> checks = changeableChecks(registration);
        checks.removeIf(other -> other.id().equals(check.id()));
        checks.add(check);
        return change(registration, registration.declared().withChecks(checks).withCheckIds(), user);
    }

    boolean removeCheck(String service, String id, String checkId, String user) {
        OwnedInstance registration = requireChangeable(service, id);
        List<CheckDefinition> checks = changeableChecks(registration);
        if (!checks.removeIf(check -> check.id().equals(checkId))) {
            throw UnknownServiceException.check(registration.declared(), checkId);
        }
        return change(registration, registration.declared().withChecks(checks), user);
    }

    private static List<CheckDefinition> changeableChecks(OwnedInstance registration) {
        List<CheckDefinition> checks = registration.declared().checks();
        if (checks.stream().anyMatch(SavedDefinitions::standsForService)) {
            throw new InvalidServiceException(
                    "the saved definition of " + registration.name() + " is not valid: register the service again");
        }
        return new ArrayList<>(checks);
    }

    private boolean change(OwnedInstance registration, ServiceDefinition definition, String user) {
        requireAllowed(definition.checks());
        if (definition.equals(registration.declared())) {
            return false;
        }
        int addedChecks =
                definition.checks().size() - registration.declared().checks().size();
        requireRoom(0, addedChecks, definition.heapBytes() - registration.heapBytes());
        registration.modes().setRegistrationUser(user);
        redefine(registration, definition, Source.REQUEST);
        return true;
    }

    void requireAllowed(List<CheckDefinition> checks) {
        if (!runtimeCommands && checks.stream().anyMatch(check -> check.action() instanceof CheckAction.Command)) {
            throw new InvalidServiceException("this agent accepts command checks only in its flags and services file:"
                    + " start it with --enable-script-checks, which lets every client of its API run programs");
        }
    }

    /**
     * Removes an instance. It is deregistered with {@code departure}; until that has completed, the same id is not
     * registered again.
     */
    Future<Void> remove(OwnedInstance registration, Future<Void> departure) {
        String key = registration.name();
        all.remove(registration);
        onChange.run();
        leaving.put(key, departure);
        indexes.forEach(index -> index.remove(registration));
        usedChecks -= registration.declared().checks().size();
        return departure.onComplete(ignored -> {
            leaving.remove(key, departure);
            usedBytes.addAndGet(-registration.heapBytes());
        });
    }

    /** Returns an instance, unless the agent's configuration defines it. */
    OwnedInstance requireChangeable(String service, String id) {
        OwnedInstance registration = require(service, id);
        if (registration.isConfigured()) {
            throw new InvalidServiceException("service " + registration.name()
                    + " is defined by the agent's flags or services file: change it there, or use maintenance mode to"
                    + " stop its traffic");
        }
        return registration;
    }

    Optional<OwnedInstance> find(String service, String id) {
        return byName.find(service + "/" + id).stream().findFirst();
    }

    List<OwnedInstance> withId(String id) {
        return byId.find(Labels.of(id));
    }

    private void startAfterDeparture(OwnedInstance added, String key) {
        Future<Void> departure = leaving.get(key);
        if (departure != null) {
            added.markAsSuccessor();
            departure.onComplete(ignored -> start(added));
        } else if (started) {
            start(added);
        }
    }

    /** The id of a configured service can derive from its address, which it gets now. */
    private void start(OwnedInstance added) {
        added.refresh();
        if (added.isConfigured() && contains(added)) {
            index(added);
        }
    }

    private void requireRoom(int services, int checks, long bytes) {
        if (services > 0 && all.size() + leaving.size() + services > MAX_SERVICES) {
            throw new InvalidServiceException("this agent already has " + all.size()
                    + " services: deregister some, or register the service with another agent");
        }
        if (checks > 0 && usedChecks + checks > MAX_CHECKS) {
            throw new InvalidServiceException("this agent already has " + usedChecks
                    + " health checks: remove some, or register the service with another agent");
        }
        if (bytes > 0 && usedBytes.get() + bytes > Footprint.maxRegistrationBytes()) {
            throw Footprint.tooManyRegistrations(usedBytes.get());
        }
    }

    /** Any thread. */
    long heapBytes() {
        return usedBytes.get();
    }
}
