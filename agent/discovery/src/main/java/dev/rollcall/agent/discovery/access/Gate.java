package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.discovery.access.Identities.Asks;
import dev.rollcall.agent.transport.call.BasicCredentials;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.agent.transport.net.RelayHeaders;
import dev.rollcall.agent.transport.server.ServerCall;
import dev.rollcall.registry.core.register.RegistrationRefusedException;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.TrustErrors;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides for each request to discovery who asks, and refuses it with status 401 or 403; with 503 while the store has not said
 * whether authentication is enabled. The agent reads and writes services as its own user, so this check is all that stands between
 * a caller and them. Thread-safe.
 */
public final class Gate {

    final Vertx vertx;
    private final AccessPolicy policy;
    final AgentUsers users;
    private final Identities identities;
    private final Logins logins;
    private final Refusals refusals;

    public Gate(Vertx vertx, AccessPolicy policy, AgentUsers users, Metrics metrics) {
        this.vertx = vertx;
        this.policy = policy;
        this.users = users;
        this.identities = new Identities(vertx, users);
        this.logins = new Logins(vertx, users.clients(), identities);
        this.refusals = new Refusals(metrics, System::nanoTime);
        metrics.gauge("rollcall_access_callers", identities::size)
                .help("Tokens and certificates whose permissions this agent keeps.");
    }

    /**
     * An HTTP request or a gRPC call.
     *
     * @param isTrusted whether it comes from one of the {@link AccessPolicy#anonymous} hosts
     * @param isCertified whether its connection has a verified certificate, with or without the name of a user
     * @param challenge asks the client for credentials
     * @param isDirect whether a {@link DirectRoute} tries it, so that the store is not asked and no refusal counts
     */
    record Request(
            Caller caller,
            boolean isTrusted,
            boolean isCertified,
            Supplier<String> route,
            Runnable challenge,
            boolean isDirect) {
        Request(Caller caller, boolean isTrusted, boolean isCertified, Supplier<String> route, Runnable challenge) {
            this(caller, isTrusted, isCertified, route, challenge, false);
        }

        Asks asks() {
            return isDirect ? Asks.NEVER : Asks.IF_OLD;
        }

        /** Whether it may look up without being a user, unless lookups need read permission. */
        boolean isInsider() {
            return isTrusted || isCertified;
        }

        boolean isTrustedAnonymous() {
            return isTrusted && !caller.hasCredentials();
        }
    }

    private Request request(ApiRequest http) {
        return new Request(caller(http), isTrusted(http), isCertified(http), http::route, http::challenge);
    }

    private boolean isTrusted(ApiRequest http) {
        return isTrusted(http.head());
    }

    private boolean isTrusted(RequestHead head) {
        return policy.trusts(head.isLocal(), head::hasHeader);
    }

    private boolean isInsider(ApiRequest http) {
        return isTrusted(http) || isCertified(http);
    }

    private boolean isCertified(ApiRequest http) {
        return http.head().isCertified(policy.certificates());
    }

    /** Like {@link #identifyLookup}, for a {@link DirectRoute}. Returns null unless the caller is known to be admitted. */
    public @Nullable ReadScope directScope(RequestHead head) {
        boolean trusted = isTrusted(head);
        boolean certified = head.isCertified(policy.certificates());
        if (!policy.readPermission() && (trusted || certified)) {
            return ReadScope.OPEN;
        }
        Request request = new Request(caller(head), trusted, certified, head::path, () -> {}, true);
        Future<Rights> rights = readRights(request);
        return rights.succeeded() ? new ReadScope(this, request, () -> true, rights) : null;
    }

    boolean actsAsAgent(Request request) {
        return policy.lendsUser() && request.isTrustedAnonymous();
    }

    /** Returns the services that a gRPC call may read. */
    public ReadScope scopeOf(ServerCall call, Http2Headers headers) {
        Caller given = Caller.ofGrpc(headers, call.remoteAddress(), call.commonName(), false);
        // No agent forwards these calls, and the store would report the rights of any user that one names.
        Caller caller = given.token() == null && given.claim() == null
                ? given
                : Caller.ofGrpc(headers, call.remoteAddress(), null, false);
        boolean trusted = policy.trusts(call.isLocal(), RelayHeaders.withoutEnvoysOwn(name -> headers.getAll(name)));
        Request request = new Request(caller, trusted, call.isCertified(), headers.path()::toString, () -> {});
        return request.isInsider() && !policy.readPermission()
                ? ReadScope.OPEN
                : new ReadScope(this, request, call::isClosed);
    }

    public boolean isAuthenticationEnabled() {
        return users.authentication().isEnabled();
    }

    public Refusals refusals() {
        return refusals;
    }

    /** Returns the caller that a login has attached, or else that of the request's credentials. */
    public Caller caller(ApiRequest http) {
        Caller loggedIn = http.attached(Caller.class);
        return loggedIn != null ? loggedIn : caller(http.head());
    }

    /** On a voter, the programs of the host act as its user, and not as that of the agent. */
    private Caller caller(RequestHead head) {
        Caller given = Caller.ofDiscovery(head, policy.certificates());
        String host = policy.hostUser();
        return host != null && !policy.lendsUser() && !given.hasCredentials() && isTrusted(head)
                ? given.as(host)
                : given;
    }

    /** Whether a request to Consul's keys has no credentials, and gets a user of this agent also for changes. */
    public boolean actsAsAgent(ApiRequest http) {
        return (policy.lendsUser() || users.reader() != null) && request(http).isTrustedAnonymous();
    }

    /**
     * Refuses a stranger, before any route but the open ones. The routes check what the others may do.
     *
     * @param reads whether the request only reads
     */
    public Future<?> admit(ApiRequest http, boolean reads) {
        if (isTrusted(http) || (reads && isCertified(http))) {
            return Future.succeededFuture();
        }
        if (reads) {
            return attachScope(http);
        }
        return users.authentication().isDisabled() ? Future.succeededFuture() : rights(request(http), false);
    }

    /**
     * Checks basic authentication for the routes that take it, before their caller is identified. Elsewhere that scheme belongs to a proxy.
     *
     * @param forChange false for a lookup, which may need no caller
     */
    public Future<?> logIn(ApiRequest http, boolean forChange) {
        BasicCredentials credentials = BasicCredentials.of(http.head());
        if (credentials == null
                || http.attached(Caller.class) != null
                || users.authentication().isDisabled()
                || (!forChange && !policy.readPermission() && isInsider(http))) {
            return Future.succeededFuture();
        }
        Request request = request(http);
        return logins.logIn(request.caller(), credentials)
                .map(http::attach)
                .recover(cause -> Future.failedFuture(
                        EtcdError.AUTH_FAILED.matches(cause)
                                ? refuse(
                                        request,
                                        401,
                                        "",
                                        "the user or the password is wrong: correct them, or send a long-lived token as the password")
                                : failure(request, cause)));
    }

    /** Handler of routes that change something: identifies the caller before the body is read, for {@link Permit#of}. */
    public void identifyWriter(ApiRequest http) {
        Request request = request(http);
        // The store checks what the agent writes. It must be able to drain and remove a service that the store denies.
        Future<Rights> caller =
                isUnchecked(request) ? Future.succeededFuture(GrantedRights.UNLIMITED) : rights(request, true);
        http.proceed(caller.map(rights -> http.attach(new Permit(this, http, request, rights))));
    }

    private boolean isUnchecked(Request request) {
        return actsAsAgent(request)
                || (request.isTrustedAnonymous() && users.authentication().isDisabled());
    }

    /** Handler of reads that the store checks itself: refuses a caller that needs credentials and has none. */
    public void identifyReader(ApiRequest http) {
        http.proceed(rights(request(http), false));
    }

    /** Handler of lookups: identifies the caller, for {@link ReadScope#of}. */
    public void identifyLookup(ApiRequest http) {
        http.proceed(attachScope(http));
    }

    /** Returns what a request for metrics may read. One without credentials is usual there, so its failure is no refusal. */
    public Future<ReadScope> scopeOfScrape(ApiRequest http) {
        if (caller(http).hasCredentials() || isTrusted(http)) {
            return attachScope(http).map(attached -> ReadScope.of(http));
        }
        ReadScope known = directScope(http.head());
        return known == null ? Future.failedFuture("no credentials") : Future.succeededFuture(known);
    }

    private Future<?> attachScope(ApiRequest http) {
        if (http.attached(ReadScope.class) != null || (!policy.readPermission() && isInsider(http))) {
            return Future.succeededFuture();
        }
        Request request = request(http);
        return readRights(request).map(rights -> http.attach(new ReadScope(this, request, http::isOver)));
    }

    /** Whether a caller that is no insider may get some services and not others. */
    boolean filters(Request request) {
        return policy.readPermission()
                || (users.reader() != null && !request.caller().hasCredentials());
    }

    /** Returns what the lookups of a request may show. Fails with a {@link RejectedException} if it may not look up. */
    Future<Rights> readRights(Request request) {
        if (policy.readPermission()) {
            return request.isTrustedAnonymous() ? trustedRights(request) : lookupRights(request);
        }
        if (users.authentication().isDisabled()) {
            return Future.succeededFuture(GrantedRights.UNLIMITED);
        }
        return filters(request) ? readerRights(request) : lookupRights(request).map(GrantedRights.UNLIMITED);
    }

    private Future<Rights> lookupRights(Request request) {
        return requireUser(request, identities.ofLookup(request.caller(), request.asks()));
    }

    private Future<Rights> trustedRights(Request request) {
        if (!isAuthenticationEnabled()) {
            return Future.succeededFuture(GrantedRights.UNLIMITED);
        }
        // Without --read-user, what the agent holds was read as its user.
        return users.reader() == null
                ? identities.ofTrusted(request.asks()).otherwise(GrantedRights.UNLIMITED)
                : identities.ofTrusted(request.asks()).recover(cause -> Future.failedFuture(failure(request, cause)));
    }

    /** A {@code --read-user} for Consul's keys alone admits no one, because empty lists would pass for true. */
    private Future<Rights> readerRights(Request request) {
        return identities.ofReader(request.asks()).transform((rights, cause) -> {
            if (cause != null) {
                return Future.failedFuture(
                        StoreErrors.isDenied(cause) ? withoutCredentials(request) : failure(request, cause));
            }
            Map<String, String> ranges = rights.readRanges();
            return ranges != null && ranges.isEmpty()
                    ? Future.failedFuture(withoutCredentials(request))
                    : answered(request, rights);
        });
    }

    /** Returns the rights of the caller itself. Fails with a {@link RejectedException} unless it has valid credentials or needs none. */
    Future<Rights> rights(Request request, boolean forChange) {
        return requireUser(request, identities.of(request.caller(), forChange));
    }

    @SuppressWarnings("ReferenceEquality")
    private Future<Rights> requireUser(Request request, Future<Rights> identified) {
        return identified.transform((rights, cause) -> cause == null && rights != GrantedRights.NONE
                ? answered(request, rights)
                : Future.failedFuture(cause == null ? withoutCredentials(request) : failure(request, cause)));
    }

    private Future<Rights> answered(Request request, Rights rights) {
        return request.isTrusted() || users.authentication().hasAnswer()
                ? Future.succeededFuture(rights)
                : Future.failedFuture(unanswered());
    }

    private static RejectedException unanswered() {
        return new RejectedException(
                503,
                "this agent has reached no voter, so it does not know whether authentication is enabled:"
                        + " try again, or ask from its own host");
    }

    /** Asks what lookups without credentials may read, because the first one may come while the store is away. */
    public void learnOwnAccess() {
        if (policy.readPermission()) {
            var unusedTrusted = identities.ofTrusted(Asks.IF_OLD);
        }
        if (policy.readPermission() || users.reader() != null) {
            var unusedReader = identities.ofReader(Asks.IF_OLD).compose(rights -> rights.coversAll(Rights.Action.READ));
        }
    }

    /** Returns whether authentication is enabled, and what lookups may read. Of tokens it has only hashes. */
    public JsonObject ownAccess() {
        return JsonObject.of("authentication", isAuthenticationEnabled(), "reads", identities.ownReads());
    }

    /** Applies the {@link #ownAccess} of an earlier run until the store responds. It never turns authentication off. */
    public void assumeOwnAccess(JsonObject saved) {
        JsonReader json = new JsonReader(saved);
        if (json.flag("authentication")) {
            users.authentication().assume(true);
        }
        identities.assumeOwnReads(json.child("reads"));
    }

    private RejectedException withoutCredentials(Request request) {
        String exempt;
        if (request.isTrusted()) {
            exempt = "A voter lends its own user to no caller: give it the user of its services as --agent-user";
        } else if (policy.anonymous() == AccessPolicy.Hosts.NONE) {
            exempt = "No caller may do without: see --anonymous-hosts";
        } else {
            exempt = "Only direct callers on the agent's host, not proxies and checks, may do without:"
                    + " see --anonymous-hosts";
        }
        String advice = "send a token (Authorization: Bearer, X-Consul-Token) or the certificate of a user. " + exempt;
        return refuse(request, 401, "", "authentication is enabled: " + advice);
    }

    /** Returns the response to an error of the store about the caller. */
    RejectedException failure(Request request, Throwable cause) {
        if (cause instanceof RejectedException rejected) {
            return rejected;
        }
        int status = StoreErrors.status(cause);
        String name = Objects.toString(request.caller().commonName(), "");
        if (!name.isEmpty() && EtcdError.USER_EMPTY.matches(cause)) {
            String reason = "this agent has no --agent-user, so it cannot ask for the permissions of a certificate";
            return refuse(request, 401, name, reason + ": send a token");
        }
        if (TrustErrors.isRevoked(cause) || TrustErrors.isUnknownKey(cause)) {
            return refuse(request, 401, "", String.valueOf(cause.getMessage()));
        }
        if (status == 401 && name.isEmpty()) {
            String reason = "the token is unknown, revoked or expired (" + cause.getMessage() + ")";
            return refuse(request, 401, "", reason + ": log in again, or see 'rollcall token create'");
        }
        if (status == 401 || status == 403) {
            String user = name.isEmpty() ? "the user" : "the user " + name + " of the certificate";
            return refuse(request, 403, name, "the store refuses " + user + ": " + cause.getMessage());
        }
        return new RejectedException(503, "the permissions cannot be checked (" + cause.getMessage() + "): try again");
    }

    /** Counts and logs a refusal. */
    RejectedException refuse(Request request, int status, String user, String reason) {
        if (!request.isDirect()) {
            String route = request.route().get();
            refusals.add(status, route, request.caller().address(), () -> Future.succeededFuture(user), reason);
        }
        if (status == 401) {
            request.challenge().run();
        }
        return new RejectedException(status, reason);
    }

    /** Fails unless the rights allow an action on all these services. */
    Future<Void> require(Request request, Rights rights, Rights.Action action, Collection<String> services) {
        return rights.select(action, services)
                .recover(cause -> Future.failedFuture(failure(request, cause)))
                .compose(allowed -> {
                    for (String service : services) {
                        if (!allowed.test(service)) {
                            return Future.failedFuture(denial(request, rights, action, service));
                        }
                    }
                    return Future.succeededFuture();
                });
    }

    RejectedException denial(Request request, Rights rights, Rights.Action action, String service) {
        String verb = action == Rights.Action.READ ? "read" : "write";
        String user = rights.user().isEmpty() ? "the user" : "user " + rights.user();
        String permission = verb + " permission on " + InstanceRecord.INSTANCES + service + "/";
        return refuse(request, 403, rights.user(), "Permission denied: " + user + " needs " + permission);
    }

    /**
     * Checks that the user of this agent may write a service, before any check of it runs. If the store does not respond, its
     * refusal comes later.
     */
    Future<Void> requireRegistrable(String service) {
        if (!users.authentication().isEnabled()) {
            return Future.succeededFuture();
        }
        return identities
                .ofAgent(true)
                .compose(own -> Identities.within(Identities.FALLBACK_MS, own.allows(Rights.Action.WRITE, service)))
                .transform((allowed, failure) -> {
                    Throwable cause = failure == null && !allowed ? EtcdError.PERMISSION_DENIED.exception() : failure;
                    if (cause == null || !StoreErrors.isDenied(cause)) {
                        return Future.succeededFuture();
                    }
                    String reason = RegistrationRefusedException.denial(
                            users.name(), service, String.valueOf(cause.getMessage()));
                    return Future.failedFuture(new RegistrationRefusedException(service, reason, true));
                });
    }

    /** Returns which services a request may write, and so see the targets and outputs of their checks. Never fails. */
    public Future<Predicate<String>> owned(ApiRequest http, Collection<String> services) {
        Request request = request(http);
        Future<Rights> caller = isUnchecked(request)
                ? Future.succeededFuture(GrantedRights.UNLIMITED)
                : identities.of(request.caller(), false).compose(rights -> answered(request, rights));
        return caller.compose(rights -> rights.select(Rights.Action.WRITE, services))
                .recover(cause -> Future.succeededFuture(service -> false));
    }

    /** Asks about the user with whose permissions a change would be made, and refuses no caller without credentials. */
    <T> Future<T> effectiveRights(ApiRequest http, BiFunction<String, Rights, Future<T>> question) {
        Request request = request(http);
        if (!isAuthenticationEnabled()) {
            return question.apply("", GrantedRights.UNLIMITED);
        }
        boolean asAgent = actsAsAgent(request);
        return (asAgent ? identities.ofAgent(false) : identities.of(request.caller(), false))
                .compose(rights -> question.apply(asAgent ? users.name() : rights.user(), rights))
                .recover(cause -> Future.failedFuture(failure(request, cause)));
    }

    /** Whether the DNS listeners show the metadata of instances to a client on this host, or to one on another. */
    public boolean showsMetadataByDns(boolean local) {
        return policy.trusts(local, header -> false)
                || (!isAuthenticationEnabled() && users.authentication().hasAnswer());
    }

    /** Returns the test of the services that DNS may show; null if it shows all. */
    public @Nullable Function<String, Future<Boolean>> readableByDns(Vertx vertx) {
        Context loop = vertx.getOrCreateContext();
        BiFunction<Asks, String, Future<Boolean>> allows = (asks, service) ->
                identities.ofReader(asks).compose(rights -> rights.allows(Rights.Action.READ, service));
        Function<String, Future<Boolean>> readable = service -> {
            Future<Boolean> known = allows.apply(Asks.NEVER, service);
            // The threads of DNS have no timers.
            return known.isComplete()
                    ? known
                    : Future.future(asked -> loop.runOnContext(
                            task -> allows.apply(Asks.IF_OLD, service).onComplete(asked)));
        };
        return policy.readPermission() ? readable : null;
    }

    /**
     * Fails unless the caller has the role {@code root}. No host is trusted without credentials. Until the store has answered,
     * callers on this host may look for the cause; not if an agent without a store has responded, because the store exists. A
     * response that lasts ends when the caller loses the role.
     */
    public Future<Void> requireRoot(ApiRequest http) {
        Request request = request(http);
        boolean local = AccessPolicy.DEFAULT.trusts(http.isLocal(), http::hasHeader);
        return identities
                .of(request.caller(), true)
                .compose(rights -> users.authentication().hasAnswer() || (local && !identities.wasReferred())
                        ? requireRoot(request, rights)
                        : Future.failedFuture(unanswered()))
                .recover(cause -> Future.failedFuture(failure(request, cause)))
                .onSuccess(permitted -> vertx.setTimer(ReadScope.RECHECK_MS, id -> {
                    if (!http.isOver()) {
                        requireRoot(http).onFailure(revoked -> http.reset());
                    }
                }));
    }

    @SuppressWarnings("ReferenceEquality")
    private Future<Void> requireRoot(Request request, Rights rights) {
        if (rights == GrantedRights.NONE) {
            String advice = "authentication is enabled: send the token or the certificate of a user with the role root";
            throw refuse(request, 401, "", advice);
        }
        String reason = "only users with the role root may read this";
        return rights.isRoot()
                .compose(root -> root
                        ? Future.succeededFuture()
                        : Future.failedFuture(refuse(request, 403, rights.user(), reason)));
    }

    /** Returns the recorder of the refusals that the store decides. */
    public StoreRefusals storeRefusals() {
        return new StoreRefusals(this, identities, refusals);
    }
}
