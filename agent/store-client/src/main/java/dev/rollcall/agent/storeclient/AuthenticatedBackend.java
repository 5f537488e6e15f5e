package dev.rollcall.agent.storeclient;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.agents.FollowResponse;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.WatchResponse;
import io.vertx.core.Future;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds a user's auth token to the calls of a backend. Logs in when the store requires it, and again when the token has
 * expired. A refused call had no effect and is repeated once. May be called from any event loop.
 */
public final class AuthenticatedBackend implements Backend {
    private static final Logger log = LoggerFactory.getLogger(AuthenticatedBackend.class);

    /** Errors that a new token can resolve. */
    private static final Set<EtcdError> LOGIN_REQUIRED =
            EnumSet.of(EtcdError.USER_EMPTY, EtcdError.INVALID_AUTH_TOKEN, EtcdError.AUTH_OLD_REVISION);

    private final Backend backend;
    private final String user;
    private final Supplier<String> password;
    private final String source;
    private final AtomicReference<@Nullable Future<String>> login = new AtomicReference<>();
    private final AtomicReference<@Nullable String> token;
    /** The password that was accepted last; at first, the initial one. */
    private volatile String acceptedPassword;
    /** The password whose refusal was logged. */
    private volatile @Nullable String refusedPassword;

    public AuthenticatedBackend(Backend backend, String user, String password) {
        this(backend, user, () -> password, "the configuration");
    }

    /**
     * Creates a backend whose password can change. While the store refuses a new password, logins use the previous one, so that
     * all clients can get the new password before the store does.
     *
     * @param password returns the current password without blocking
     * @param source where the password comes from, for the log
     */
    public AuthenticatedBackend(Backend backend, String user, Supplier<String> password, String source) {
        this.backend = backend;
        this.user = user;
        this.password = password;
        this.source = source;
        this.acceptedPassword = password.get();
        this.token = new AtomicReference<>();
    }

    private AuthenticatedBackend(Backend backend, AuthenticatedBackend other) {
        this.backend = backend;
        this.user = other.user;
        this.password = other.password;
        this.source = other.source;
        this.acceptedPassword = other.acceptedPassword;
        this.refusedPassword = other.refusedPassword;
        this.token = other.token;
    }

    /** Returns a backend for a few calls to another endpoint, which shares the token of this one. */
    public Backend via(Backend other) {
        return new AuthenticatedBackend(other, this);
    }

    /** Returns the token of the last login; null before the first. */
    public @Nullable String token() {
        return token.get();
    }

    @Override
    public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
        String used = token.get();
        return backend.unary(method, request, with(used, context))
                .recover(failure -> LOGIN_REQUIRED.contains(EtcdError.of(failure))
                        ? logIn(used, context).compose(now -> backend.unary(method, request, with(now, context)))
                        : Future.failedFuture(failure));
    }

    private static CallContext with(@Nullable String token, CallContext context) {
        return context.withCaller(context.caller().withToken(token));
    }

    /** Gets a new token, unless another call has replaced the refused one. Concurrent calls share a login. */
    private Future<String> logIn(@Nullable String refused, CallContext context) {
        String current = token.get();
        if (current != null && !current.equals(refused)) {
            return Future.succeededFuture(current);
        }
        Future<String> running = login.get();
        if (running != null) {
            return running;
        }
        String newest = password.get();
        String previous = acceptedPassword;
        Future<String> started = authenticate(newest, context).recover(failure -> {
            if (!EtcdError.AUTH_FAILED.matches(failure)) {
                return Future.failedFuture(failure);
            }
            if (!newest.equals(refusedPassword)) {
                refusedPassword = newest;
                log.warn(
                        "the store refuses user {} with the password in {}: correct the password or the user",
                        user,
                        source);
            }
            return previous.equals(newest) ? Future.failedFuture(failure) : authenticate(previous, context);
        });
        login.set(started);
        return started.onSuccess(token::set).onComplete(done -> login.compareAndSet(started, null));
    }

    private Future<String> authenticate(String tried, CallContext context) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword(tried);
        return backend.unary(EtcdMethod.AUTHENTICATE, request.build().toByteArray(), with(null, context))
                .compose(response -> {
                    acceptedPassword = tried;
                    return Requests.parseResponse(AuthenticateResponse.parser(), response)
                            .map(AuthenticateResponse::getToken);
                });
    }

    @Override
    public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
        String used = token.get();
        // Logs in when the stream is refused, so that its caller succeeds when it opens the stream again.
        return backend.open(method, with(used, context), new StreamSink() {
            // A refused watch is not an error of its stream, but the reason in its first response.
            private boolean awaitsWatch = method == EtcdMethod.WATCH || method == EtcdMethod.FOLLOW;

            private void refused(String reason) {
                if (needsLogin(reason)) {
                    var unused = logIn(used, context);
                }
            }

            @Override
            public void send(byte[] message) {
                if (awaitsWatch) {
                    awaitsWatch = false;
                    try {
                        WatchResponse first = method == EtcdMethod.FOLLOW
                                ? FollowResponse.parseFrom(message).getWatch()
                                : WatchResponse.parseFrom(message);
                        refused(first.getCancelReason());
                    } catch (InvalidProtocolBufferException e) {
                        // The receiver reports it.
                    }
                }
                sink.send(message);
            }

            @Override
            public boolean writable() {
                return sink.writable();
            }

            @Override
            public void onWritable(Runnable handler) {
                sink.onWritable(handler);
            }

            @Override
            public void end(@Nullable EtcdException error) {
                if (error != null) {
                    refused(error.text());
                }
                sink.end(error);
            }
        });
    }

    /** Whether a new token can resolve the refusal of a stream or a watch. That of a watch has no code, only this text. */
    public static boolean needsLogin(String reason) {
        return LOGIN_REQUIRED.stream().map(EtcdError::text).anyMatch(reason::endsWith);
    }
}
