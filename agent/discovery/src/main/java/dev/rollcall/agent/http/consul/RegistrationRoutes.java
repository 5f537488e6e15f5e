package dev.rollcall.agent.http.consul;

import dev.rollcall.agent.http.Parameters;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.registry.Registry;
import dev.rollcall.registry.check.CheckView;
import dev.rollcall.registry.dns.DerivedLabel;
import dev.rollcall.registry.local.LocalService;
import dev.rollcall.registry.local.LocalServices;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.ext.web.RoutingContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Routes below {@code /v1/agent} that register services and checks with this agent, and change their status. */
final class RegistrationRoutes {
    /** If the store is unavailable, the instance expires by TTL. */
    private static final long STORE_WAIT_MS = 2_000;

    private final LocalServices services;
    private final TableSync table;
    private final String agent;

    /** @param agent name of this agent */
    RegistrationRoutes(Registry registry, String agent) {
        this.services = registry.services();
        this.table = new TableSync(registry);
        this.agent = agent;
    }

    /** A local service with the id that it was registered with. */
    private record Registered(LocalService service, String id) {
        String label() {
            return service.instance().id();
        }

        String name() {
            return service.instance().service();
        }
    }

    void register(RoutingContext context) {
        ServiceDefinition definition = ServiceBody.parse(JsonBody.of(context), agent);
        boolean replace = Parameters.flag(context, "replace-existing-checks");
        String label = Objects.requireNonNull(definition.id());
        Future<Void> registered = requireNotConfigured(label)
                .compose(ignored -> services.register(definition, !replace))
                .compose(ignored -> deregisterOthers(definition.name(), label))
                .compose(ignored -> table.await(definition.name(), label));
        respond(context, registered);
    }

    private Future<Void> requireNotConfigured(String label) {
        return services.list().map(all -> {
            for (LocalService other : all) {
                String id = other.instance().id();
                if (other.configured() && DerivedLabel.ofInstance(id, agent).equals(label)) {
                    throw new InvalidServiceException(
                            "service ID \"" + id
                                    + "\" is defined by the agent's flags or services file: change it there, or use another ID");
                }
            }
            return null;
        });
    }

    /** Deregisters the service that had the same id before: an id is unique on an agent, and not only in a service. */
    private Future<Void> deregisterOthers(String name, String label) {
        return registered()
                .compose(all -> Future.join(all.stream()
                                .filter(other -> DerivedLabel.ofInstance(other.id(), agent)
                                                .equals(label)
                                        && !(other.name().equals(name)
                                                && other.label().equals(label))
                                        && !other.service().configured())
                                .map(other -> withinTime(services.deregister(other.name(), other.label())))
                                .toList())
                        .mapEmpty());
    }

    void deregister(RoutingContext context) {
        withService(
                context,
                context.pathParam("id"),
                service -> withinTime(services.deregister(service.name(), service.label())));
    }

    void maintenance(RoutingContext context) {
        withService(
                context,
                context.pathParam("id"),
                service -> services.setMaintenance(
                        service.name(), service.label(), required(context, "enable"), reason(context)));
    }

    /** Maintenance mode of this agent, which applies to all its services. */
    void agentMaintenance(RoutingContext context) {
        boolean enable = required(context, "enable");
        Future<?> shown = services.setAgentMaintenance(enable, reason(context))
                .compose(ignored -> registered())
                .compose(all -> Future.join(all.stream()
                        .map(service -> table.await(service.name(), service.label()))
                        .toList()));
        respond(context, shown);
    }

    void registerCheck(RoutingContext context) {
        JsonBody body = JsonBody.of(context);
        String serviceId = body.text("ServiceID");
        if (body.text("Name").isEmpty()) {
            throw new InvalidServiceException("Missing check name");
        }
        if (serviceId.isEmpty()) {
            throw new InvalidServiceException(
                    "Missing ServiceID: checks of the node itself are not supported, only checks of a service");
        }
        CheckDefinition check = CheckBody.parse(body, body.text("Name"), "");
        withService(context, serviceId, service -> services.addCheck(service.name(), service.label(), check));
    }

    void deregisterCheck(RoutingContext context) {
        String id = context.pathParam("id");
        respond(context, withCheck(id, service -> services.removeCheck(service.name(), service.label(), id)));
    }

    /** Sets the status of a TTL check, with the parameter {@code note} as its output. */
    void report(RoutingContext context, Status status) {
        report(context, status, context.request().getParam("note", ""));
    }

    void update(RoutingContext context) {
        JsonBody body = JsonBody.of(context);
        Status status = switch (body.text("Status")) {
            case Check.PASSING -> Status.PASSING;
            case Check.WARNING -> Status.WARNING;
            case Check.CRITICAL -> Status.CRITICAL;
            default -> throw new InvalidServiceException("Invalid check status: use passing, warning or critical");
        };
        String output = body.text("Output");
        body.refuseUnread();
        report(context, status, output);
    }

    private void report(RoutingContext context, Status status, String output) {
        String id = context.pathParam("id");
        respond(
                context,
                withCheck(id, service -> services.report(service.name(), service.label(), id, status, output)));
    }

    private void withService(RoutingContext context, String id, Function<Registered, Future<Void>> change) {
        respond(context, change(service(id), change));
    }

    private Future<Void> change(Future<Registered> target, Function<Registered, Future<Void>> change) {
        return target.compose(
                service -> change.apply(service).compose(done -> table.await(service.name(), service.label())));
    }

    private Future<List<Registered>> registered() {
        return services.list().map(all -> {
            List<Registered> registered = new ArrayList<>();
            for (LocalService service : all) {
                Attributes attributes =
                        Attributes.parse(service.instance().details().consul());
                registered.add(new Registered(
                        service,
                        attributes.text(Attributes.ID, service.instance().id())));
            }
            return registered;
        });
    }

    private Future<Registered> service(String id) {
        return registered()
                .map(all -> all.stream()
                        .filter(service -> service.id().equals(id))
                        // A saved service can have an id that the configuration got later.
                        .min(Comparator.comparing(service -> service.service().configured()))
                        .orElseThrow(() -> new RejectedException(
                                404,
                                "Unknown service ID \"" + id
                                        + "\". Ensure that the service ID is passed, not the service name.")));
    }

    /** Changes each service that has a check with this id. */
    private Future<Void> withCheck(String id, Function<Registered, Future<Void>> change) {
        return registered().compose(all -> {
            List<Future<Void>> changes = all.stream()
                    .filter(service -> service.service().checks().stream()
                            .map(CheckView::id)
                            .anyMatch(id::equals))
                    .map(service -> change(Future.succeededFuture(service), change))
                    .toList();
            if (changes.isEmpty()) {
                throw new RejectedException(
                        404,
                        "Unknown check ID \"" + id + "\". Ensure that the check ID is passed, not the check name.");
            }
            return Future.join(changes).mapEmpty();
        });
    }

    private static Future<Void> withinTime(Future<Void> change) {
        return change.timeout(STORE_WAIT_MS, TimeUnit.MILLISECONDS)
                .recover(failure ->
                        failure instanceof TimeoutException ? Future.succeededFuture() : Future.failedFuture(failure));
    }

    private static String reason(RoutingContext context) {
        return context.request().getParam("reason", "");
    }

    private static boolean required(RoutingContext context, String name) {
        if (context.request().getParam(name, "").isEmpty()) {
            throw new InvalidServiceException("Missing value for " + name);
        }
        return Parameters.flag(context, name);
    }

    /** Sends an empty response when a change is done, or its error. */
    private static void respond(RoutingContext context, Future<?> change) {
        change.onSuccess(ignored -> context.response().end()).onFailure(context::fail);
    }
}
