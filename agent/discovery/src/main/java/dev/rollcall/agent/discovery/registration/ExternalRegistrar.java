package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.agents.ExternalNode;
import dev.rollcall.registry.core.agents.NodeList;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.register.SiteGuard;
import dev.rollcall.registry.core.register.StoreWriter;
import dev.rollcall.registry.core.register.external.ExternalNodes;
import dev.rollcall.registry.core.register.external.ExternalServices;
import dev.rollcall.registry.core.register.external.ExternalServices.Entry;
import dev.rollcall.registry.core.register.heartbeat.HeartbeatInstances;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.AppliedMark;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Registers services and nodes without an agent for all APIs. It derives ids and checks permissions. Thread-safe. */
public final class ExternalRegistrar {
    private final ExternalServices services;
    private final ExternalNodes nodes;
    private final NodeList listed;
    private final InstanceFinder finder;
    private final SiteGuard site;
    private final HeartbeatInstances heartbeats;

    /** A change of a node, and of at most one service on it. */
    public interface Request {
        ExternalNode node();

        /** Whether a node that exists keeps all but its checks. */
        boolean keepNode();

        List<NodeState.Check> nodeChecks();

        /** Returns the registered id of the service; empty for none. */
        String serviceId();

        /** Returns null if the request changes at most the checks of a service. */
        @Nullable
        ServiceDefinition service();

        ExternalNode after(Optional<ExternalNode> stored);

        /** Returns the definition, without an address if it has that of the node. */
        ServiceDefinition serviceAfter(Optional<ServiceDefinition> earlier);
    }

    public ExternalRegistrar(Registrar registrar, ExternalServices services, ExternalNodes nodes, NodeList listed) {
        this.services = services;
        this.nodes = nodes;
        this.listed = listed;
        this.finder = registrar.finder();
        this.site = registrar.site();
        this.heartbeats = registrar.heartbeatInstances();
    }

    /** Returns the definitions, for reading. */
    public ExternalServices services() {
        return services;
    }

    /** Registers a service without a node, or replaces its definition. */
    public Future<ServiceInstance> register(Permit permit, ServiceDefinition given) {
        return permit.require(List.of(given.name()))
                .compose(owner -> site.admit(given.name()))
                .compose(admitted ->
                        given.id() == null ? putWithDerivedId(permit, given) : put(permit, given, earlier -> true));
    }

    /**
     * Sets or removes a definition, unless it has changed since the caller has read it.
     *
     * @param given null to remove it
     * @param describe returns the setting of the current definition, or of null
     */
    public Future<?> apply(
            Permit permit,
            SettingChange change,
            @Nullable ServiceDefinition given,
            Function<@Nullable ExternalService, Setting> describe,
            Applying how) {
        String[] name = change.to().name().split("/", 2);
        String service = DnsLabel.require("service name", name[0]);
        String id = DnsLabel.require("id", name.length == 2 ? name[1] : "");
        StoreWriter writer = withReason(permit.writer(service), InstanceRecord.instanceKey(service, id), how.reason());
        Future<Void> permitted = permit.require(List.of(service));
        if (given == null) {
            Predicate<@Nullable ExternalService> isDue =
                    stored -> change.isDue(describe.apply(stored)) && !how.dryRun();
            return permitted.compose(may -> services.deregister(service, id, permit.userOrAgent(), isDue, writer));
        }
        ExternalService wanted = new ExternalService(given, ExternalService.DEFAULT_NODE, "", permit.userOrAgent());
        if (!wanted.key().equals(ExternalService.key(service, id))) {
            throw new InvalidServiceException("the definition is that of " + wanted.service() + "/" + wanted.id());
        }
        Function<@Nullable ExternalService, ExternalService> define = stored -> change.isDue(describe.apply(stored))
                ? (stored != null && change.keepsValue() ? stored : wanted)
                        .ownedBy(change.to().owner())
                : Objects.requireNonNull(stored);
        return permitted
                .compose(may -> site.admit(service))
                .compose(
                        admitted -> services.register(service, id, define, how.dryRun() ? writer.rehearsed() : writer));
    }

    /** The history reads the reason from the record. The next writer of that record drops it. */
    private static StoreWriter withReason(StoreWriter writer, String record, String reason) {
        UnaryOperator<KeyValue.Op> noted =
                op -> op instanceof KeyValue.Put put && put.key().equals(record)
                        ? new KeyValue.Put(
                                record,
                                new JsonObject(put.value())
                                        .put(AppliedMark.REASON, reason)
                                        .encode(),
                                put.lease())
                        : op;
        return reason.isEmpty()
                ? writer
                : (conditions, operations) ->
                        writer.write(conditions, operations.stream().map(noted).toList());
    }

    /** Two addresses or ports can have the same default id. The second one gets another id, and keeps it. */
    private Future<ServiceInstance> putWithDerivedId(Permit permit, ServiceDefinition given) {
        String id = given.distinctId("");
        ServiceDefinition distinct = given.toBuilder().id(id).build();
        Predicate<ServiceDefinition> same = earlier -> earlier.distinctId("").equals(id);
        return services.find(given.name(), id)
                .compose(found -> put(permit, found.isPresent() ? distinct : given, same))
                .recover(cause ->
                        cause instanceof IdTaken ? put(permit, distinct, any -> true) : Future.failedFuture(cause));
    }

    private static final class IdTaken extends RuntimeException {}

    private Future<ServiceInstance> put(Permit permit, ServiceDefinition given, Predicate<ServiceDefinition> replaces) {
        ExternalService service = new ExternalService(given, ExternalService.DEFAULT_NODE, "", permit.userOrAgent());
        Function<@Nullable ExternalService, ExternalService> define = earlier -> {
            if (earlier != null && !replaces.test(earlier.definition())) {
                throw new IdTaken();
            }
            return service;
        };
        return services.register(given.name(), service.id(), define, permit.writer(given.name()));
    }

    /** @param dryRun whether to fail as the request would, and write nothing */
    public Future<?> register(Permit permit, Request request, boolean dryRun) {
        Change change = new Change(permit, request, dryRun);
        return site.admit(change.name)
                .compose(admitted -> (request.serviceId().isEmpty() ? change.ofNode() : change.ofService()).mapEmpty());
    }

    /** The steps of one {@link Request}. */
    private final class Change {
        private final Permit permit;
        private final Request request;
        private final boolean dryRun;
        private final String name;

        Change(Permit permit, Request request, boolean dryRun) {
            this.permit = permit;
            this.request = request;
            this.dryRun = dryRun;
            this.name = request.node().name();
        }

        Future<?> ofNode() {
            return permit.requireAll()
                    .compose(owner -> nodes.find(name))
                    .compose(this::removeFormerNames)
                    .compose(removed -> writeNode())
                    .compose(written -> dryRun ? Future.succeededFuture() : nodes.copyToServices(name, permit::writer));
        }

        /** An id is unique on its node, so it leaves the service that has had it. That of another owner neither leaves nor blocks it. */
        Future<?> ofService() {
            ServiceDefinition given = request.service();
            if (given != null) {
                return permit.require(List.of(given.name()))
                        .compose(owner -> services.havingId(name, request.serviceId()))
                        .compose(found -> permit.select(found, Entry::service))
                        .compose(own -> ofService(given.name(), own));
            }
            return services.havingId(name, request.serviceId())
                    .compose(found -> permit.requireAny(found, Entry::service))
                    .compose(own -> {
                        if (own.isEmpty()) {
                            throw new InvalidServiceException("Unknown service ID \"" + request.serviceId()
                                    + "\" for the check: register the service first");
                        }
                        return ofService(own.get(0).service(), own);
                    });
        }

        private Future<Void> ofService(String service, List<Entry> sameId) {
            Optional<Entry> kept =
                    sameId.stream().filter(one -> one.service().equals(service)).findFirst();
            String id = kept.map(Entry::id).orElse(Labels.ofInstance(request.serviceId(), name));
            List<Entry> replaced = sameId.stream()
                    .filter(one -> !kept.equals(Optional.of(one)))
                    .toList();
            return nodes.find(name)
                    .compose(before -> known(service, before)
                            .compose(known -> define(service, id, request.after(known), replaced))
                            .compose(defined -> dryRun ? Future.succeededFuture() : finish(replaced, before)));
        }

        /** Returns the node as it is: its record, or else what this service or another one of the caller says. */
        private Future<Optional<ExternalNode>> known(String service, ExternalNodes.Stored stored) {
            if (stored.node().isPresent() || !request.keepNode()) {
                return Future.succeededFuture(stored.node());
            }
            return owned(one -> one.isOn(name))
                    .compose(own -> read(own.stream()
                            .max(Comparator.comparing(one -> one.service().equals(service)))))
                    .map(any -> any.map(one -> new ExternalNode(one.node(), one.nodeAddress(), one.nodeState())));
        }

        private Future<ServiceInstance> define(String service, String id, ExternalNode host, List<Entry> replaced) {
            return read(replaced.stream().findFirst()).compose(former -> {
                Function<@Nullable ExternalService, ExternalService> define =
                        stored -> placed(id, host, stored == null ? former : Optional.of(stored));
                return services.register(service, id, define, rehearsed(permit.writer(service)));
            });
        }

        private ExternalService placed(String id, ExternalNode host, Optional<ExternalService> earlier) {
            ServiceDefinition given = request.serviceAfter(earlier.map(ExternalService::definition));
            ServiceDefinition definition = given.toBuilder().id(id).build();
            if (!host.address().isEmpty()) {
                definition = definition.at(host.address()).requireUsable();
            }
            return new ExternalService(definition, name, host.address(), permit.userOrAgent(), host.state());
        }

        /** A caller who may not write the node, or whose node exceeds the limit, describes it for this service alone. */
        private Future<Void> finish(List<Entry> replaced, ExternalNodes.Stored before) {
            return removeAll(permit, replaced)
                    .compose(removed -> removeFormerNames(before))
                    .compose(removed -> permit.ownsAll())
                    .compose(ownsNode -> ownsNode ? publishNode(before) : Future.succeededFuture());
        }

        private Future<Void> publishNode(ExternalNodes.Stored before) {
            return needsRecord(before)
                    .compose(needed -> needed ? writeNode() : Future.succeededFuture())
                    .recover(ExternalRegistrar::unlessRefused)
                    .compose(done -> nodes.find(name))
                    .compose(after -> after.equals(before)
                            ? Future.succeededFuture()
                            : nodes.copyToServices(name, permit::writer));
        }

        /** A request that keeps its node may name an agent, which needs no record. */
        private Future<Boolean> needsRecord(ExternalNodes.Stored before) {
            boolean changes = !request.keepNode() || !request.nodeChecks().isEmpty();
            if (changes || before.node().isPresent() || request.node().address().isEmpty()) {
                return Future.succeededFuture(changes);
            }
            return listed.read().map(all -> !all.byName().containsKey(name));
        }

        /** A node that gets the id of another one replaces it. As in Consul, the services of the former name are removed. */
        private Future<Void> removeFormerNames(ExternalNodes.Stored before) {
            String id = request.after(before.node()).state().id();
            String stored = before.node().map(node -> node.state().id()).orElse("");
            if (dryRun || id.isEmpty() || id.equals(stored)) {
                return Future.succeededFuture();
            }
            return owned(one -> !one.isOn(name) && one.nodeState().id().equals(id))
                    .compose(own -> removeAll(permit, own))
                    .compose(removed -> listed.read())
                    .map(all -> all.byName().values().stream()
                            .filter(host -> host.state().id().equals(id) && !name.equalsIgnoreCase(host.name()))
                            .toList())
                    .compose(former ->
                            inTurn(former, host -> changeNode(permit, host.name(), any -> Optional.empty(), false)));
        }

        private Future<Void> writeNode() {
            return nodes.change(name, stored -> Optional.of(request.after(stored)), rehearsed(permit.nodeWriter()))
                    .compose(listed::awaitExternal);
        }

        private Future<List<Entry>> owned(Predicate<ExternalService> wanted) {
            return services.matching(wanted).compose(found -> permit.select(found, Entry::service));
        }

        private StoreWriter rehearsed(StoreWriter writer) {
            return dryRun ? writer.rehearsed() : writer;
        }
    }

    private Future<Optional<ExternalService>> read(Optional<Entry> entry) {
        return entry.map(one -> services.find(one.service(), one.id()))
                .orElse(Future.succeededFuture(Optional.empty()));
    }

    private static Future<Void> unlessRefused(Throwable cause) {
        boolean refused = cause instanceof RejectedException
                || (cause instanceof RequestFailedException failed
                        && failed.kind() == RequestFailedException.Kind.CONFLICT);
        return refused ? Future.succeededFuture() : Future.failedFuture(cause);
    }

    /** Removes an instance without an agent by its label or its registered id, and returns the label. */
    public Future<String> deregister(Permit permit, String service, String id) {
        return finder.label(permit, service, id)
                .compose(label -> heartbeats
                        .has(service, label)
                        .compose(sendsHeartbeats -> sendsHeartbeats
                                ? permit.register(
                                        service,
                                        () -> heartbeats.deregister(service, label, any -> true, permit.userOrAgent()))
                                : remove(permit, service, label))
                        .map(label));
    }

    /** Removes the caller's service with a registered id from a node. Any user can claim both, so it fails only if all are of others. */
    public Future<Void> deregisterService(Permit permit, String node, String id) {
        return services.havingId(node, id)
                .compose(found -> permit.requireAny(found, Entry::service))
                .compose(own -> removeAll(permit, own));
    }

    /** Removes a node, and the caller's services on it. */
    public Future<Void> deregisterNode(Permit permit, String node) {
        return services.matching(one -> one.isOn(node))
                .compose(found -> permit.requireAny(found, Entry::service))
                .compose(own -> removeAll(permit, own).map(own.isEmpty()))
                .compose(required -> changeNode(permit, node, any -> Optional.empty(), required));
    }

    /** Removes a check from a node, and from the caller's services on it. */
    public Future<Void> deregisterCheck(Permit permit, String node, String id) {
        Predicate<CheckDefinition> named = check -> check.id().equalsIgnoreCase(id);
        UnaryOperator<ExternalService> without = one -> {
            List<CheckDefinition> rest =
                    one.definition().checks().stream().filter(named.negate()).toList();
            ServiceDefinition changed = one.definition().withChecks(rest);
            return new ExternalService(changed, one.node(), one.nodeAddress(), permit.userOrAgent(), one.nodeState());
        };
        Function<Entry, Future<?>> change =
                one -> services.change(one.service(), one.id(), without, permit.writer(one.service()));
        return services.matching(one ->
                        one.isOn(node) && one.definition().checks().stream().anyMatch(named))
                .compose(found -> permit.requireAny(found, Entry::service))
                .compose(own -> inTurn(own, change).map(own.isEmpty()))
                .compose(required -> changeNode(permit, node, stored -> stored.map(one -> without(one, id)), required));
    }

    private static ExternalNode without(ExternalNode node, String checkId) {
        List<NodeState.Check> rest = node.state().checks().stream()
                .filter(check -> !check.id().equalsIgnoreCase(checkId))
                .toList();
        return new ExternalNode(node.name(), node.address(), node.state().withChecks(rest));
    }

    /** @param required whether the request has had no other effect, so that a missing permission is an error */
    private Future<Void> changeNode(
            Permit permit, String name, UnaryOperator<Optional<ExternalNode>> change, boolean required) {
        Future<Boolean> needed = nodes.find(name).compose(stored -> {
            if (change.apply(stored.node()).equals(stored.node())) {
                return Future.succeededFuture(false);
            }
            return required ? permit.requireAll().map(true) : permit.ownsAll();
        });
        return needed.compose(yes -> yes
                ? nodes.change(name, change, permit.nodeWriter())
                        .compose(listed::awaitExternal)
                        .compose(shown -> nodes.copyToServices(name, permit::writer))
                : Future.succeededFuture());
    }

    private Future<Void> removeAll(Permit permit, List<Entry> entries) {
        return inTurn(entries, one -> remove(permit, one.service(), one.id()));
    }

    private Future<Void> remove(Permit permit, String service, String label) {
        return services.deregister(service, label, permit.userOrAgent(), permit.writer(service));
    }

    private static <T> Future<Void> inTurn(List<T> elements, Function<T, Future<?>> step) {
        Future<Void> all = Future.succeededFuture();
        for (T element : elements) {
            all = all.compose(previous -> step.apply(element).mapEmpty());
        }
        return all;
    }
}
