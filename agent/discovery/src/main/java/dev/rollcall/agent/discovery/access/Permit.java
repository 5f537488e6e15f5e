package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.register.RegistrationRefusedException;
import dev.rollcall.registry.core.register.StoreWriter;
import dev.rollcall.registry.model.InstanceRecord;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** What the caller of a request may change. Each check fails with a {@link RejectedException}. */
public final class Permit {

    private static final String NODES_DENIED =
            "Permission denied: a change of a node or of a default needs write permission on rollcall/";

    private final Gate gate;
    private final Gate.Request request;
    private final Rights rights;
    private final ApiRequest http;

    Permit(Gate gate, ApiRequest http, Gate.Request request, Rights rights) {
        this.http = http;
        this.gate = gate;
        this.request = request;
        this.rights = rights;
    }

    /** Returns the permit of a request that has passed {@link Gate#identifyWriter}. */
    public static Permit of(ApiRequest http) {
        return Objects.requireNonNull(http.attached(Permit.class), "the route does not identify its caller");
    }

    /** Returns the request of the caller. */
    public ApiRequest http() {
        return http;
    }

    /** Whether authentication is enabled, and the caller has credentials of its own. */
    public boolean isAuthenticated() {
        return gate.isAuthenticationEnabled() && request.caller().hasCredentials();
    }

    /** Returns the name for records and history; empty for the user of this agent. */
    @SuppressWarnings("ReferenceEquality")
    public String user() {
        return rights.user().isEmpty() && rights != GrantedRights.UNLIMITED ? "(token)" : rights.user();
    }

    /** Checks that the caller may write all these services. */
    public Future<Void> require(Collection<String> services) {
        return gate.require(request, rights, Rights.Action.WRITE, services);
    }

    /** Checks that the caller may write a service, or has been granted its rules. */
    public Future<Void> requireRules(String service) {
        return mayChangeRules(service).compose(may -> may ? Future.succeededFuture() : require(List.of(service)));
    }

    private Future<Boolean> mayChangeRules(String service) {
        return select(List.of(service, Roles.RULES_OF + service), Function.identity())
                .map(some -> !some.isEmpty());
    }

    /** Checks that the caller could read the keys with a prefix itself. */
    public Future<?> requireReadable(String prefix) {
        Backend own = request.caller().hasCredentials()
                ? new TokenBackend(gate.users.clients(), request.caller())
                : gate.users.agent();
        return ProbedRights.read(new EtcdClient(gate.vertx, own), prefix)
                .recover(cause -> Future.failedFuture(
                        StoreErrors.isDenied(cause)
                                ? forbidden("Permission denied: this needs read permission on " + prefix)
                                : cause));
    }

    /** Returns the elements whose service the caller may write. */
    public <T> Future<List<T>> select(List<T> elements, Function<T, String> service) {
        return rights.filter(Rights.Action.WRITE, elements, service)
                .recover(cause -> Future.failedFuture(gate.failure(request, cause)));
    }

    /** Returns the elements whose service the caller may write. Fails if there are some, and it may write none. */
    public <T> Future<List<T>> requireAny(List<T> elements, Function<T, String> service) {
        return select(elements, service)
                .compose(own -> own.isEmpty() && !elements.isEmpty()
                        ? deny(service.apply(elements.get(0)))
                        : Future.succeededFuture(own));
    }

    /** Like {@link #require}, for services that the request has not named, and whose names the caller may not know. */
    public Future<Void> requireAffected(List<String> services) {
        return select(services, Function.identity()).compose(own -> {
            List<String> others = new ArrayList<>(services);
            others.removeAll(Set.copyOf(own));
            return others.isEmpty() ? Future.succeededFuture() : deny(others.get(0));
        });
    }

    private RejectedException forbidden(String reason) {
        return gate.refuse(request, 403, rights.user(), reason);
    }

    /** The error names the service only if the caller may read it. */
    private <T> Future<T> deny(String service) {
        String unnamed = "Permission denied: this needs write permission for each service that it changes";
        return rights.allows(Rights.Action.READ, service)
                .otherwise(false)
                .compose(readable -> Future.failedFuture(
                        readable ? gate.denial(request, rights, Rights.Action.WRITE, service) : forbidden(unnamed)));
    }

    /** Whether the caller may write every service that this agent can ever register. */
    public Future<Boolean> ownsAgent() {
        return rights.user().equals(gate.users.name()) ? Future.succeededFuture(true) : ownsAll();
    }

    /** Whether the caller may write all services, and so the nodes that they are on. */
    public Future<Boolean> ownsAll() {
        return rights.coversAll(Rights.Action.WRITE)
                .recover(cause -> Future.failedFuture(gate.failure(request, cause)));
    }

    /** Checks {@link #ownsAll}. */
    public Future<Void> requireAll() {
        return ownsAll().compose(all -> all ? Future.succeededFuture() : Future.failedFuture(forbidden(NODES_DENIED)));
    }

    /** Checks {@link #ownsAgent}. */
    public Future<Void> requireAgent() {
        return ownsAgent().compose(owner -> owner ? Future.succeededFuture() : Future.failedFuture(notOwnerOfAgent()));
    }

    /** Returns the error for a request that needs {@link #ownsAgent}. */
    public RejectedException notOwnerOfAgent() {
        return forbidden("Permission denied: this needs the user of the agent, or write permission on "
                + InstanceRecord.INSTANCES);
    }

    /**
     * Registers an instance if the caller and the user of this agent may write its service.
     *
     * @param registration may fail with {@link RegistrationRefusedException}
     */
    public <T> Future<T> register(String service, Supplier<Future<T>> registration) {
        return require(List.of(service))
                .compose(owner -> gate.requireRegistrable(service))
                .compose(permitted -> registration.get())
                .onSuccess(done -> gate.refusals().registered(service, null))
                .recover(cause -> {
                    if (cause instanceof RegistrationRefusedException refused && refused.isDenied()) {
                        gate.refusals().registered(service, refused.reason());
                        String user = gate.actsAsAgent(request) ? gate.users.name() : rights.user();
                        return Future.failedFuture(
                                gate.refuse(request, 403, user, "Permission denied: " + refused.reason()));
                    }
                    return Future.failedFuture(cause);
                });
    }

    /** Returns the name of the caller, also if it acts as the user of this agent; empty without authentication. */
    public String userOrAgent() {
        return user().isEmpty() && gate.isAuthenticationEnabled() ? gate.users.name() : user();
    }

    /** Returns a writer like {@link #write} that any thread may use. If the store denies both users, the caller is refused. */
    public StoreWriter writer(String service) {
        return writer(() -> deniedToBoth(request.caller(), service));
    }

    /** Like {@link #writer(String)}, for the records of nodes. */
    public StoreWriter nodeWriter() {
        return writer(() -> NODES_DENIED);
    }

    private StoreWriter writer(Supplier<String> denial) {
        return (conditions, operations) -> write(backend ->
                        new EtcdKeyValue(new EtcdClient(gate.vertx, backend)).txn(conditions, operations, List.of()))
                .recover(cause -> Future.failedFuture(
                        !StoreErrors.isDenied(cause) ? cause : gate.refuse(request, 403, userOrAgent(), denial.get())));
    }

    private static String deniedToBoth(Caller caller, String service) {
        String who = caller.token() == null && caller.commonName() != null
                ? "a client agent limits a certificate to the keys of its own user, so the caller may not"
                : "neither the caller nor the user of this agent may";
        return "Permission denied: " + who + " read and write all keys of " + service
                + ": send a token of its owner; 'rollcall auth grant-service " + service + " --for USER' grants them";
    }

    /**
     * Writes as the user of this agent, and as the caller if that user may not.
     *
     * @param write gets the backend of each attempt
     */
    public <T> Future<T> write(Function<Backend, Future<T>> write) {
        return write.apply(gate.users.agent())
                .recover(cause -> request.caller().hasCredentials() && StoreErrors.isDenied(cause)
                        ? write.apply(new TokenBackend(gate.users.clients(), request.caller()))
                        : Future.failedFuture(cause));
    }
}
