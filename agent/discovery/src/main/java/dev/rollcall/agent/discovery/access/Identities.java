package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.IdentifyRequest;
import dev.rollcall.storage.api.IdentifyResponse;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks the store for the rights of callers, and keeps them. Lookups use them for a few seconds; changes ask again. While no
 * member responds, the last rights hold; so that those are recent, idle ones are checked or dropped each minute. Refused credentials are not kept, so that they cannot displace valid ones. Thread-safe.
 */
final class Identities {
    static final int MAX_CALLERS = 1_000;
    static final int MAX_PENDING = 1_000;
    static final long TIMEOUT_MS = 5_000;
    /** How long the store may take if there are earlier rights. */
    static final long FALLBACK_MS = 1_000;
    /** Older rights are asked for in the background. */
    static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Older rights are not used before the store was asked. */
    private static final long USABLE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long REVIEW_MS = 60_000;
    private static final int MAX_TOKEN = 4_096;
    private static final int MAX_SAVED_TOKENS = 100;
    private static final String SAVED_TOKENS = "tokens";
    private static final Caller ANONYMOUS = new Caller(Caller.Kind.CLIENT, "", null, null);

    private final Vertx vertx;
    private final AgentUsers users;
    private final Map<Object, Known> known = new ConcurrentHashMap<>();
    private final AtomicInteger pending = new AtomicInteger();

    private final AtomicBoolean reviewed = new AtomicBoolean();
    private volatile boolean referred;
    /** Until when the store is taken to lack {@link EtcdMethod#IDENTIFY}. */
    private volatile long probedUntilNanos = System.nanoTime();

    /** When the store is asked for the rights of a caller. */
    enum Asks {
        /** For a change. */
        ALWAYS,
        IF_OLD,
        /** The result never completes unless it is current, and can be applied without a call. */
        NEVER
    }

    private enum Own {
        AGENT,
        /** Trusted callers without credentials, which read what the user of the agent may. */
        TRUSTED,
        READER
    }

    /** A long-lived token of an earlier run. Its rights are those to read. */
    private record SavedToken(String hash) {
        static SavedToken of(String token) {
            return new SavedToken(
                    HexFormat.of().formatHex(Sha256.create().digest(token.getBytes(StandardCharsets.UTF_8))));
        }
    }

    /**
     * @param expiresMs end of the token; 0 for none
     * @param confirmed false if the store has not responded to the last question
     */
    private record Known(Rights rights, long expiresMs, boolean confirmed, long askedNanos, AtomicBoolean refreshing) {
        Known(Rights rights, long expiresMs, boolean confirmed) {
            this(rights, expiresMs, confirmed, System.nanoTime(), new AtomicBoolean());
        }

        boolean isExpired() {
            return expiresMs != 0 && expiresMs <= System.currentTimeMillis();
        }
    }

    Identities(Vertx vertx, AgentUsers users) {
        this.vertx = vertx;
        this.users = users;
    }

    /** Makes the next request with these credentials ask the store. */
    void forget(Caller caller) {
        known.remove(TokenBackend.credentialsOf(caller));
    }

    int size() {
        return known.size();
    }

    /**
     * Fails with the error of the store if it refuses the credentials, or cannot be asked. An agent without a user that has no
     * {@linkplain AuthenticationState#hasAnswer answer} grants everything, which only callers on its host may get.
     */
    Future<Rights> of(Caller caller, boolean forChange) {
        return of(caller, forChange ? Asks.ALWAYS : Asks.IF_OLD);
    }

    private Future<Rights> of(Caller caller, Asks asks) {
        String token = caller.token();
        // The store would report the rights of any user that such a token names.
        if (token != null && (!isHeaderValue(token) || TokenFormats.Forwarded.parse(token) != null)) {
            return of(ANONYMOUS, asks)
                    .compose(anonymous -> anonymous.equals(GrantedRights.UNLIMITED)
                            ? Future.succeededFuture(anonymous)
                            : Future.failedFuture(EtcdError.INVALID_AUTH_TOKEN.exception()));
        }
        Caller key = TokenBackend.credentialsOf(caller);
        return of(key, () -> new TokenBackend(users.clients(), key), asks);
    }

    /** Like {@link #of}. Until the store responds, a token has the rights that {@link #assumeOwnReads} has for it. */
    Future<Rights> ofLookup(Caller caller, Asks asks) {
        String token = caller.token();
        SavedToken saved = token == null || users.authentication().isKnown() ? null : SavedToken.of(token);
        return saved != null && known.containsKey(saved)
                ? of(saved, () -> new TokenBackend(users.clients(), TokenBackend.credentialsOf(caller)), asks)
                : of(caller, asks);
    }

    private static boolean isHeaderValue(String token) {
        for (int at = 0; at < token.length(); at++) {
            if (token.charAt(at) <= ' ' || token.charAt(at) > '~') {
                return false;
            }
        }
        return token.length() <= MAX_TOKEN;
    }

    Future<Rights> ofAgent(boolean forChange) {
        return of(Own.AGENT, users::agent, forChange ? Asks.ALWAYS : Asks.IF_OLD);
    }

    /** Returns the rights of trusted callers without credentials. They decide only about reads. */
    Future<Rights> ofTrusted(Asks asks) {
        return of(Own.TRUSTED, users::agent, asks);
    }

    /** Returns what {@link #ofTrusted}, {@code --read-user} and some long-lived tokens may read, as far as it is known. */
    JsonObject ownReads() {
        JsonObject all = new JsonObject();
        for (Own user : List.of(Own.TRUSTED, Own.READER)) {
            putReads(all, user.name(), user);
        }
        JsonObject tokens = new JsonObject();
        known.keySet().stream()
                .filter(key -> key instanceof Caller caller && TokenFormats.idOf(caller.token()) != null)
                .map(key -> Map.entry(
                        SavedToken.of(String.valueOf(((Caller) key).token())).hash(), key))
                .sorted(Map.Entry.comparingByKey())
                .limit(MAX_SAVED_TOKENS)
                .forEach(token -> putReads(tokens, token.getKey(), token.getValue()));
        // Without authentication, any text passes for a token.
        return tokens.isEmpty() || !users.authentication().isEnabled() ? all : all.put(SAVED_TOKENS, tokens);
    }

    private void putReads(JsonObject all, String name, Object key) {
        Known last = usable(key);
        Map<String, String> ranges = last == null ? null : last.rights().readRanges();
        if (last != null && ranges != null) {
            JsonObject read = new JsonObject(new TreeMap<String, Object>(ranges));
            all.put(name, JsonObject.of("user", last.rights().user(), "read", read, "expiresMs", last.expiresMs()));
        }
    }

    /** Takes the {@link #ownReads} of an earlier run as the last rights, which hold only while no member responds. */
    void assumeOwnReads(JsonReader all) {
        for (Own user : List.of(Own.TRUSTED, Own.READER)) {
            if (all.has(user.name())) {
                assumeReads(user, all.child(user.name()));
            }
        }
        JsonReader tokens = all.child(SAVED_TOKENS);
        tokens.source().fieldNames().forEach(hash -> assumeReads(new SavedToken(hash), tokens.child(hash)));
    }

    private void assumeReads(Object key, JsonReader saved) {
        Rights rights = GrantedRights.reading(saved.text("user"), saved.textMap("read"));
        long askedNanos = System.nanoTime() - 2 * USABLE_NANOS;
        known.put(key, new Known(rights, saved.longNumber("expiresMs"), false, askedNanos, new AtomicBoolean()));
    }

    /** Returns the rights of {@code --read-user}; without one, those of a caller without credentials. */
    Future<Rights> ofReader(Asks asks) {
        Backend reader = users.reader();
        return reader == null ? of(ANONYMOUS, asks) : of(Own.READER, () -> reader, asks);
    }

    /** Returns the rights of the user of those requests to Consul's keys that have no credentials. */
    Future<Rights> ofReaderOrAgent() {
        return users.reader() == null ? ofAgent(false) : ofReader(Asks.IF_OLD);
    }

    /** Whether an agent without a store has ever refused the question. */
    boolean wasReferred() {
        return referred;
    }

    @SuppressWarnings("ReferenceEquality")
    private Future<Rights> of(Object key, Supplier<Backend> backend, Asks asks) {
        Known last = usable(key);
        long ageNanos = last == null ? Long.MAX_VALUE : System.nanoTime() - last.askedNanos();
        if (asks == Asks.NEVER) {
            return last != null && ageNanos <= CURRENT_NANOS && last.rights() instanceof GrantedRights
                    ? Future.succeededFuture(last.rights())
                    : Promise.<Rights>promise().future();
        }
        // Without authentication, a store that hangs must not delay each change.
        if (last == null
                || (asks == Asks.ALWAYS && (last.confirmed() || last.rights() != GrantedRights.UNLIMITED))
                || ageNanos > USABLE_NANOS) {
            return refresh(key, backend.get(), last);
        }
        if (ageNanos > CURRENT_NANOS && last.refreshing().compareAndSet(false, true)) {
            var unused = refresh(key, backend.get(), last);
        }
        return Future.succeededFuture(last.rights());
    }

    @SuppressWarnings("ReferenceEquality")
    private @Nullable Known usable(Object key) {
        Known last = known.get(key);
        boolean enabled = users.authentication().isEnabled();
        return last == null || last.isExpired() || (enabled && last.rights() == GrantedRights.UNLIMITED) ? null : last;
    }

    @SuppressWarnings("ReferenceEquality")
    private Future<Rights> refresh(Object key, Backend backend, @Nullable Known last) {
        AuthenticationState state = users.authentication();
        boolean hasFallback = last != null
                || !state.isEnabled()
                || key == Own.AGENT
                || key == Own.TRUSTED
                || (key.equals(ANONYMOUS) && state.hasAnswer());
        // Unknown tokens must not keep the store from being asked about known ones.
        Future<Known> asked = pending.incrementAndGet() > MAX_PENDING && last == null
                ? Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception())
                : ask(key, new EtcdClient(vertx, backend), last);
        asked.onComplete(now -> {
            pending.decrementAndGet();
            if (now.succeeded()) {
                state.set(now.result().rights() != GrantedRights.UNLIMITED);
                keep(key, now.result());
            } else if (StoreErrors.isDenied(now.cause())) {
                state.set(true);
                known.remove(key);
            } else if (EtcdError.NOT_SUPPORTED_FOR_LEARNER.matches(now.cause())
                    || String.valueOf(now.cause().getMessage()).contains("no voter available")) {
                referred = true;
            }
        });
        return within(hasFallback ? FALLBACK_MS : TIMEOUT_MS, asked)
                .map(Known::rights)
                .recover(cause -> {
                    Known still = usable(key);
                    if (StoreErrors.isDenied(cause) || (still == null && state.isEnabled())) {
                        return key.equals(ANONYMOUS) && state.hasAnswer()
                                ? Future.succeededFuture(GrantedRights.NONE)
                                : Future.failedFuture(cause);
                    }
                    Known fallback = still == null
                            ? new Known(GrantedRights.UNLIMITED, 0, false)
                            : new Known(still.rights(), still.expiresMs(), false);
                    keep(key, fallback);
                    return Future.succeededFuture(fallback.rights());
                });
    }

    /** Limits the time of a call, whose future has no event loop of its own. The result completes on that of the caller. */
    static <T> Future<T> within(long timeoutMs, Future<T> call) {
        Context caller = Vertx.currentContext();
        if (caller == null || call.isComplete()) {
            return call;
        }
        Promise<T> outcome = Promise.promise();
        long timer = caller.owner().setTimer(timeoutMs, id -> outcome.tryFail(EtcdError.TIMEOUT.exception()));
        call.onComplete(outcome::tryComplete, outcome::tryFail);
        return outcome.future().onComplete(ended -> caller.owner().cancelTimer(timer));
    }

    /** Long-lived tokens and certificates are checked again. That would prolong the token of a login, which is dropped instead. */
    @SuppressWarnings("ReferenceEquality")
    void review(long idleNanos) {
        long now = System.nanoTime();
        List<Caller> idle = known.entrySet().stream()
                .filter(entry -> now - entry.getValue().askedNanos() >= idleNanos)
                .map(Map.Entry::getKey)
                .filter(Caller.class::isInstance)
                .map(Caller.class::cast)
                .toList();
        if (idle.isEmpty()) {
            return;
        }
        ask(ANONYMOUS, new EtcdClient(vertx, new TokenBackend(users.clients(), ANONYMOUS)), null)
                .onSuccess(anonymous -> {
                    Future<?> previous = Future.succeededFuture();
                    for (Caller caller : idle) {
                        boolean durable = caller.commonName() != null || TokenFormats.idOf(caller.token()) != null;
                        if (durable && anonymous.rights() != GrantedRights.UNLIMITED) {
                            previous = previous.transform(ended -> of(caller, true));
                        } else {
                            known.remove(caller);
                        }
                    }
                });
    }

    private void keep(Object key, Known now) {
        if (key instanceof Caller && reviewed.compareAndSet(false, true)) {
            vertx.setPeriodic(REVIEW_MS, id -> review(TimeUnit.MILLISECONDS.toNanos(REVIEW_MS)));
        }
        if (known.put(key, now) == null && known.size() > MAX_CALLERS) {
            known.entrySet().stream()
                    .filter(entry -> entry.getKey() instanceof Caller)
                    .min(Comparator.comparingLong(entry -> entry.getValue().askedNanos()))
                    .ifPresent(oldest -> known.remove(oldest.getKey()));
        }
    }

    private Future<Known> ask(Object key, EtcdClient client, @Nullable Known last) {
        if (key == Own.TRUSTED) {
            return askForTrusted(client);
        }
        Supplier<Future<Known>> probed = () -> probe(key, client, last).map(rights -> new Known(rights, 0, true));
        if (System.nanoTime() - probedUntilNanos < 0) {
            return probed.get();
        }
        IdentifyRequest.Builder request = IdentifyRequest.newBuilder().setRequireUser(!key.equals(ANONYMOUS));
        return client.call(EtcdMethod.IDENTIFY, request.build(), IdentifyResponse.parser())
                .map(identity -> new Known(rights(identity), identity.getExpiresMs(), true))
                .recover(cause -> {
                    if (cause instanceof EtcdException error && error.code() == GrpcStatus.UNIMPLEMENTED) {
                        probedUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(REVIEW_MS);
                        return probed.get();
                    }
                    return Future.failedFuture(cause);
                });
    }

    /** Trusted callers read all that the agent holds if it has no valid user, or if each question to etcd would need a quorum. */
    private Future<Known> askForTrusted(EtcdClient client) {
        Supplier<Known> all = () -> new Known(GrantedRights.root(users.name()), 0, true);
        return ask(Own.AGENT, client, null)
                .map(agent -> agent.rights() instanceof ProbedRights ? all.get() : agent)
                .recover(cause ->
                        StoreErrors.isDenied(cause) ? Future.succeededFuture(all.get()) : Future.failedFuture(cause));
    }

    private static Rights rights(IdentifyResponse identity) {
        return !identity.getEnabled()
                ? GrantedRights.UNLIMITED
                : identity.getUser().isEmpty() ? GrantedRights.NONE : GrantedRights.of(identity);
    }

    /** Asks without credentials first, because etcd refuses an unknown token even while authentication is disabled. */
    private Future<Rights> probe(Object key, EtcdClient client, @Nullable Known last) {
        EtcdClient anonymous = new EtcdClient(vertx, new TokenBackend(users.clients(), ANONYMOUS));
        return ProbedRights.read(anonymous, InstanceRecord.INSTANCES)
                .map(GrantedRights.UNLIMITED)
                .recover(cause ->
                        StoreErrors.isDenied(cause) ? probeUser(key, client, last) : Future.failedFuture(cause));
    }

    private Future<Rights> probeUser(Object key, EtcdClient client, @Nullable Known last) {
        if (key instanceof Caller caller && caller.token() == null) {
            return ofCertificate(caller.commonName());
        }
        String user = key instanceof Caller caller
                ? ProbedRights.userOf(caller.token())
                : key == Own.AGENT ? users.name() : "";
        Rights rights = last != null && last.rights() instanceof ProbedRights earlier
                ? earlier
                : new ProbedRights(client, user);
        return ProbedRights.read(client, InstanceRecord.INSTANCES)
                .map(rights)
                .recover(cause -> EtcdError.PERMISSION_DENIED.matches(cause)
                        ? Future.succeededFuture(rights)
                        : Future.failedFuture(cause));
    }

    /** etcd tells no agent the permissions of another user, but its user root always has all. */
    private Future<Rights> ofCertificate(@Nullable String name) {
        if (name == null) {
            return Future.succeededFuture(GrantedRights.NONE);
        }
        if (name.equals("root")) {
            return Future.succeededFuture(GrantedRights.root(name));
        }
        String reason = "this store does not tell an agent the permissions of a certificate: send a token";
        return name.equals(users.name())
                ? ofAgent(true)
                : Future.failedFuture(new EtcdException(GrpcStatus.PERMISSION_DENIED, reason));
    }
}
