package dev.rollcall.agent.transport.http.request;

import dev.rollcall.agent.transport.call.BasicCredentials;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.tls.CertificateNames;
import dev.rollcall.storage.api.UserNames;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.RoutingContext;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An HTTP request as adapters pass it to discovery: who has sent it, and whether it is still open. */
public final class ApiRequest {
    private static final Logger LOG = LoggerFactory.getLogger(ApiRequest.class);

    final RoutingContext context;

    private ApiRequest(RoutingContext context) {
        this.context = context;
    }

    public static ApiRequest of(RoutingContext context) {
        return new ApiRequest(context);
    }

    public static Handler<RoutingContext> handler(Consumer<ApiRequest> handler) {
        return context -> handler.accept(of(context));
    }

    /** Passes the request to its next handler when its caller is identified, or fails it. */
    public void proceed(Future<?> identified) {
        if (identified.succeeded()) {
            context.next();
            return;
        }
        HttpServerRequest request = context.request();
        if (!identified.isComplete() && !request.isEnded()) {
            // The reader of the body resumes it. Without one, the body is dropped.
            request.pause();
            context.addHeadersEndHandler(sent -> {
                if (!request.isEnded()) {
                    request.resume();
                }
            });
        }
        identified.onComplete(known -> context.next(), context::fail);
    }

    /** Returns the caller that a login has attached, or else that of {@link Caller#ofDiscovery}. */
    public Caller caller(Function<SSLSession, @Nullable String> nameOf) {
        Caller loggedIn = attached(Caller.class);
        return loggedIn != null ? loggedIn : Caller.ofDiscovery(context.request(), nameOf);
    }

    /** See {@link BasicCredentials#of}. */
    public @Nullable BasicCredentials basicCredentials() {
        return BasicCredentials.of(context.request());
    }

    /** Whether the request comes from the loopback interface or a unix socket. */
    public boolean isLocal() {
        return Caller.isLocal(context.request());
    }

    /** Whether the client has presented a certificate that this agent has verified. Only the store can verify a key. */
    public boolean isCertified(Function<SSLSession, @Nullable String> nameOf) {
        SSLSession session = context.request().sslSession();
        return CertificateNames.isCertified(session) && !UserNames.isFingerprint(nameOf.apply(session));
    }

    /** Returns the caller's IP address, unless it is local or the address that it has connected to. */
    public Optional<String> otherHost() {
        HttpConnection connection = context.request().connection();
        return Optional.ofNullable(isLocal() ? null : connection.remoteAddress())
                .map(SocketAddress::hostAddress)
                .filter(host -> !host.equals(connection.localAddress().hostAddress()));
    }

    public boolean hasHeader(String name) {
        return context.request().headers().contains(name);
    }

    /** Returns method and path without the parameters, which can contain a token. */
    public String route() {
        return context.request().method() + " " + context.request().path();
    }

    /** Keeps one value of its class for the later handlers, and returns it. */
    public <T> T attach(T value) {
        context.put(value.getClass().getName(), value);
        return value;
    }

    public <T> @Nullable T attached(Class<T> type) {
        return context.get(type.getName());
    }

    /** Whether the response is complete, or the client is gone. */
    public boolean isOver() {
        return context.response().ended() || context.response().closed();
    }

    /** See {@link ClientConnections#closeOf}. */
    public @Nullable Future<Void> connectionClosed() {
        return ClientConnections.closeOf(context.request());
    }

    /** Breaks off a response that has begun. */
    public void reset() {
        var unused = context.response().reset();
    }

    /** See {@link ClientConnections#cacheResponse}. */
    public void cacheResponse(BooleanSupplier valid) {
        ClientConnections.cacheResponse(context.request(), valid);
    }

    /** Asks the client for a token. */
    public void challenge() {
        if (!context.response().headWritten()) {
            context.response().putHeader("WWW-Authenticate", "Bearer");
        }
    }

    /** Sends an error. If the response has begun, only the log can have the reason. */
    public void fail(Throwable cause) {
        if (context.response().headWritten()) {
            LOG.warn("HTTP API: the response to {} is cut off: {}", route(), cause.getMessage());
        } else {
            context.fail(cause);
        }
    }

    /** Runs a task that sends the body, unless the request asks only for headers. */
    public void respond(Supplier<Future<Void>> body) {
        (context.request().method().equals(HttpMethod.HEAD) ? context.response().end() : body.get())
                .onFailure(this::fail);
    }

    /** See {@link PartStream#send}. */
    public Future<Void> send(BooleanSupplier urgent, PartStream.Source source) {
        return PartStream.send(context, urgent, source);
    }
}
