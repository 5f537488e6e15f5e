package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.LocalViews;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.registration.Registrar.IdScope;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.LocalCommand;
import dev.rollcall.registry.core.register.LocalRegistrar;
import dev.rollcall.registry.core.register.LocalService;
import dev.rollcall.registry.core.register.RegistrationRefusedException;
import dev.rollcall.registry.core.register.RegistrationState;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.StatusWeights;
import dev.rollcall.registry.model.WarmUp;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * One request to register an instance, by a caller that may write its service. A single command on the registry's loop derives the id,
 * changes the instance, and waits for the disk and the store.
 *
 * @param given the definition with the address of its caller
 * @param zone that of this agent
 * @param agent the name of this agent
 */
record Registration(
        Permit permit, ServiceDefinition given, String zone, String agent, IdScope scope, boolean keepChecks) {

    private sealed interface Outcome {}

    /** Nothing has changed, because the instance would replace one of these other services. */
    private record NeedsPermission(List<String> services) implements Outcome {}

    /** The store has refused an instance that did not exist before. */
    private record RefusedNew(String label, Throwable refusal) implements Outcome {}

    /**
     * @param written empty if another request has deregistered it meanwhile
     * @param revision of its record; 0 if the store has not confirmed one
     * @param replaced the other instances that had its id
     */
    private record Done(Optional<LocalService> written, long revision, List<ServiceInstance> replaced)
            implements Outcome {}

    /** Deregisters an instance by its service and its label. */
    interface Removal extends BiFunction<String, String, Future<Void>> {}

    /** Completes when lookups show the instance. */
    Future<Optional<ServiceInstance>> run(LocalRegistrar registrar, TableSync table, Removal removal) {
        return run(registrar, table, removal, List.of(given.name()));
    }

    private Future<Optional<ServiceInstance>> run(
            LocalRegistrar registrar, TableSync table, Removal removal, List<String> permitted) {
        return registrar
                .command(given.name(), own -> apply(own, permitted, table.isCurrent()))
                .compose(outcome -> {
                    if (outcome instanceof NeedsPermission needs) {
                        List<String> all = new ArrayList<>(permitted);
                        all.addAll(needs.services());
                        return permit.requireAffected(all).compose(owner -> run(registrar, table, removal, all));
                    }
                    if (outcome instanceof RefusedNew refused) {
                        return removal.apply(given.name(), refused.label())
                                .transform(undone -> Future.failedFuture(refused.refusal()));
                    }
                    Done done = (Done) outcome;
                    Future<?> removed = Future.join(done.replaced().stream()
                            .map(other -> removal.apply(other.service(), other.id()))
                            .toList());
                    return removed.compose(gone -> done.revision() == 0
                                    ? Future.succeededFuture()
                                    : table.awaitRevision(given.name(), done.revision()))
                            .map(done.written().map(LocalService::instance));
                });
    }

    /** Runs on the registry's loop. */
    private Future<Outcome> apply(LocalCommand own, List<String> permitted, boolean awaitsStore) {
        List<LocalService> same = own.withId(given.registeredId());
        ServiceDefinition definition =
                Registrar.withDefaults(withId(keepChecks ? merged(given, same) : given, same), zone);
        List<LocalService> replaced = replacedBy(definition, same);
        List<String> services = replaced.stream().map(LocalViews::name).toList();
        if (!permitted.containsAll(services)) {
            return Future.succeededFuture(new NeedsPermission(services));
        }
        replaced.forEach(Registration::requireNotConfigured);
        String label = Objects.requireNonNull(definition.id());
        return own.register(definition, keepChecks, permit.user())
                .compose(saved -> (awaitsStore
                                ? own.awaitWritten(given.name(), label, TableSync.MAX_WAIT_MS)
                                : Future.succeededFuture(0L))
                        .recover(cause -> cause instanceof RegistrationRefusedException
                                ? Future.failedFuture(cause)
                                : Future.succeededFuture(0L))
                        .map(revision -> done(own, definition, revision, permitted))
                        .recover(refusal -> services.contains(given.name())
                                ? Future.failedFuture(refusal)
                                : Future.succeededFuture(new RefusedNew(label, refusal))));
    }

    /** Another request may have registered the id meanwhile, so this looks for it again. */
    private static Outcome done(LocalCommand own, ServiceDefinition definition, long revision, List<String> permitted) {
        List<LocalService> same = own.withId(definition.registeredId());
        Predicate<LocalService> isSelf = one -> LocalViews.name(one).equals(definition.name())
                && one.instance().id().equals(definition.id());
        Optional<LocalService> written = same.stream().filter(isSelf).findFirst();
        written.ifPresent(found -> requireOwned(found, definition));
        List<ServiceInstance> replaced = replacedBy(definition, same).stream()
                .filter(one -> !isSelf.test(one) && !one.configured() && permitted.contains(LocalViews.name(one)))
                .map(LocalService::instance)
                .toList();
        return new Done(written, revision, replaced);
    }

    /** Keeps what a client cannot write back if it knows only weights by status: a finer weight, the TTL, the warm-up, named ports, and the default check. */
    private static ServiceDefinition merged(ServiceDefinition sent, List<LocalService> sameId) {
        ServiceDefinition.Builder merged = sent.toBuilder();
        for (LocalService same : sameId) {
            ServiceInstance earlier = same.instance();
            if (LocalViews.sharesIds(same) && earlier.service().equals(sent.name())) {
                merged.ttl(Duration.ofSeconds(earlier.ttlSeconds()));
                if (!sent.attributes().warmUp().isSet()) {
                    merged.warmUp(WarmUp.of(earlier).time());
                }
                merged.portCheck(sent.port() != 0 && !earlier.details().checks().isEmpty());
                if (sent.port() == earlier.port() && sent.attributes().ports().isEmpty()) {
                    merged.attributes(attributes -> attributes.withPorts(earlier.ports()));
                }
                if (StatusWeights.of(earlier.weight()).equals(sent.attributes().weights())) {
                    merged.weight(earlier.weight());
                }
            }
        }
        return merged.build();
    }

    /** An instance keeps its label, and so its traffic and its drain, if it is registered again in the other scope or by label. */
    private ServiceDefinition withId(ServiceDefinition sent, List<LocalService> same) {
        String id = sent.registeredId();
        String ofService = Labels.of(id);
        Supplier<String> ofAgent = () -> Labels.ofInstance(id, agent);
        Optional<ServiceInstance> earlier = same.stream()
                .map(LocalService::instance)
                .filter(one -> one.service().equals(sent.name()))
                .filter(one -> one.id().equals(ofService) || one.id().equals(ofAgent.get()))
                .findFirst();
        String label =
                earlier.map(ServiceInstance::id).orElseGet(() -> scope == IdScope.AGENT ? ofAgent.get() : ofService);
        String registeredId = earlier.map(ServiceInstance::registeredId)
                .filter(Predicate.not(id::equalsIgnoreCase))
                .orElse(id);
        String name = earlier.map(ServiceInstance::registeredName)
                .filter(known -> sent.attributes().name().isEmpty() && !known.equalsIgnoreCase(sent.name()))
                .orElse(sent.attributes().name());
        return sent.toBuilder()
                .id(label)
                .attributes(all -> all.withNames(name, registeredId.equals(label) ? "" : registeredId))
                .build();
    }

    private static IdScope scopeOf(ServiceDefinition definition) {
        return Labels.of(definition.registeredId()).equals(definition.id()) ? IdScope.SERVICE : IdScope.AGENT;
    }

    private static List<LocalService> replacedBy(ServiceDefinition definition, List<LocalService> sameId) {
        return sameId.stream()
                .filter(other -> other.instance().registeredId().equalsIgnoreCase(definition.registeredId()))
                .filter(other -> LocalViews.name(other).equals(definition.name())
                        || (scopeOf(definition) == IdScope.AGENT && !LocalViews.sharesIds(other)))
                .toList();
    }

    private static void requireNotConfigured(LocalService service) {
        if (service.configured()) {
            throw new InvalidServiceException(
                    "service ID \"" + service.instance().registeredId()
                            + "\" is defined by the agent's flags or services file: change it there, or use another ID");
        }
    }

    /** In the scope of an agent, only agents with one name conflict. The caller cannot correct that, so its instance waits. */
    private static void requireOwned(LocalService written, ServiceDefinition definition) {
        if (written.state() == RegistrationState.CONFLICT && scopeOf(definition) == IdScope.SERVICE) {
            String taken = "another agent or an external service has the id " + definition.registeredId();
            String nat = written.ownAddress() || definition.id() != null
                    ? ""
                    : "; in a container behind NAT, register the address of its host and the published port instead";
            throw new RejectedException(
                    409, taken + " in this service: deregister that instance, or use another id" + nat);
        }
    }
}
