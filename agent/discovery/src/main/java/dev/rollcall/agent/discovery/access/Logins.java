package dev.rollcall.agent.discovery.access;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.BasicCredentials;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Exchanges the passwords of basic authentication for tokens. A login costs the store a bcrypt hash, so its token is kept until the store
 * refuses it, which it does after a change of the password. Thread-safe.
 */
final class Logins {

    private static final int MAX_PENDING = 64;

    private final Vertx vertx;
    private final Backend store;
    private final Identities identities;
    private final AtomicInteger pending = new AtomicInteger();

    /** By a hash of the credentials. */
    private final Cache<String, String> tokens = Caffeine.newBuilder()
            .maximumSize(Identities.MAX_CALLERS)
            .executor(Runnable::run)
            .build();

    /** @param store executes the calls of clients */
    Logins(Vertx vertx, Backend store, Identities identities) {
        this.vertx = vertx;
        this.store = store;
        this.identities = identities;
    }

    /** Returns the caller with a token, or as it is while authentication is disabled. Fails with the error of the store. */
    Future<Caller> logIn(Caller given, BasicCredentials credentials) {
        Function<String, Caller> withToken = token -> new Caller(given.kind(), given.address(), token, null);
        if (TokenFormats.idOf(credentials.password()) != null) {
            return Future.succeededFuture(withToken.apply(credentials.password()));
        }
        byte[] both = (credentials.user() + ':' + credentials.password()).getBytes(StandardCharsets.UTF_8);
        String key = HexFormat.of().formatHex(Sha256.create().digest(both));
        String known = tokens.getIfPresent(key);
        Future<String> token = known == null
                ? authenticate(key, credentials, given)
                : identities
                        .of(withToken.apply(known), false)
                        .map(known)
                        .recover(cause -> StoreErrors.isDenied(cause)
                                ? authenticate(key, credentials, given)
                                : Future.failedFuture(cause));
        return token.map(withToken)
                .recover(cause -> EtcdError.AUTH_NOT_ENABLED.matches(cause)
                        ? Future.succeededFuture(given)
                        : Future.failedFuture(cause));
    }

    private Future<String> authenticate(String key, BasicCredentials credentials, Caller given) {
        tokens.invalidate(key);
        if (pending.incrementAndGet() > MAX_PENDING) {
            pending.decrementAndGet();
            return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        var request =
                AuthenticateRequest.newBuilder().setName(credentials.user()).setPassword(credentials.password());
        Future<String> token = new EtcdClient(
                        vertx, new TokenBackend(store, new Caller(given.kind(), given.address(), null, null)))
                .call(EtcdMethod.AUTHENTICATE, request.build(), AuthenticateResponse.parser())
                .map(AuthenticateResponse::getToken)
                .onComplete(ended -> pending.decrementAndGet())
                .onSuccess(issued -> tokens.put(key, issued));
        return Identities.within(Identities.TIMEOUT_MS, token);
    }
}
