package dev.rollcall.agent.transport.http.request;

import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.server.ClientConnections;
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
import java.util.function.Supplier;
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

    public RequestHead head() {
        return RequestHead.of(context);
    }

    /** See {@link RequestHead#isLocal}. */
    public boolean isLocal() {
        return head().isLocal();
    }

    /** Returns the caller's IP address, unless it is local or the address that it has connected to. */
    public Optional<String> otherHost() {
        HttpConnection connection = context.request().connection();
        return Optional.ofNullable(isLocal() ? null : connection.remoteAddress())
                .map(SocketAddress::hostAddress)
                .filter(host -> !host.equals(connection.localAddress().hostAddress()));
    }

    public boolean hasHeader(CharSequence name) {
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
