package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.message.DirectRoute;
import dev.rollcall.agent.transport.http.message.Reply;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.handler.BodyHandler;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * DNS over HTTPS (RFC 8484) at {@code /dns-query}. Thread-safe: one object can serve the routers of several event
 * loops.
 */
public record DnsHttpRoute(DnsService service, Gate gate) {
    private static final String PATH = "/dns-query";
    private static final String MESSAGE = "application/dns-message";
    private static final int INITIAL_RESPONSE_BYTES = 512;
    private static final int BASE64_GROUP = 4;
    private static final int BASE64_GROUP_BYTES = 3;

    public void mountOn(Router router) {
        router.get(PATH)
                .method(HttpMethod.HEAD)
                .handler(ApiRequest.handler(gate::identifyLookup))
                .handler(this::get);
        router.post(PATH).handler(ApiRequest.handler(gate::identifyLookup));
        router.post(PATH)
                .failureHandler(DnsHttpRoute::fail)
                .handler(BodyHandler.create(false).setBodyLimit(DnsQuery.MAX_BYTES))
                .handler(this::post);
        router.route(PATH).handler(AllowedMethods.refuse("GET, HEAD, POST", Problem::send));
    }

    /** The {@link DirectRoute} of this path. */
    public @Nullable Reply direct(RequestHead request) {
        ReadScope scope = request.path().equals(PATH) ? gate.directScope(request) : null;
        String message = scope == null ? "" : request.param("dns", "");
        DnsQuery query = message.isEmpty() || isTooLong(message) ? null : read(decode(message));
        if (scope == null || query == null) {
            return null;
        }
        AtomicReference<@Nullable Reply> reply = new AtomicReference<>();
        service.handleDirectly(
                query,
                scope,
                Unpooled.buffer(INITIAL_RESPONSE_BYTES),
                (response, ttl) -> reply.set(replyOf(response, ttl)));
        return reply.get();
    }

    private static boolean isTooLong(String message) {
        return message.length() > DnsQuery.MAX_BYTES * BASE64_GROUP / BASE64_GROUP_BYTES + BASE64_GROUP;
    }

    private void get(RoutingContext context) {
        String message = context.request().getParam("dns");
        if (message == null || message.isEmpty()) {
            Problem.send(
                    context, 400, "the parameter dns is missing: send a base64url DNS message as " + PATH + "?dns=..");
        } else if (isTooLong(message)) {
            tooLarge(context);
        } else {
            respond(context, decode(message));
        }
    }

    private static @Nullable Buffer decode(String message) {
        try {
            return Buffer.buffer(Base64.getUrlDecoder().decode(message));
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
    }

    private void post(RoutingContext context) {
        if (isMessage(context)) {
            respond(context, context.body().buffer());
        } else {
            unsupported(context);
        }
    }

    private static boolean isMessage(RoutingContext context) {
        String type = context.request().getHeader(HttpHeaders.CONTENT_TYPE);
        return type != null && type.split(";", 2)[0].strip().equalsIgnoreCase(MESSAGE);
    }

    /** Returns null unless the message is a valid query. */
    private static @Nullable DnsQuery read(@Nullable Buffer message) {
        DnsQuery query = message == null ? null : DnsQuery.read(Unpooled.wrappedBuffer(message.getBytes()));
        return query != null && query.isWellFormed() ? query : null;
    }

    private void respond(RoutingContext context, @Nullable Buffer message) {
        DnsQuery query = read(message);
        if (query == null) {
            Problem.send(context, 400, "the message is not a valid DNS query");
            return;
        }
        Context loop = context.vertx().getOrCreateContext();
        ReadScope scope = ReadScope.of(ApiRequest.of(context));
        service.handle(query, scope, Unpooled.buffer(INITIAL_RESPONSE_BYTES), (response, ttl) -> {
            Reply reply = replyOf(response, ttl);
            loop.runOnContext(v -> send(context, reply));
        });
    }

    private static Reply replyOf(ByteBuf response, int ttlSeconds) {
        return Reply.of(Buffer.buffer(ByteBufUtil.getBytes(response)))
                .with(HttpHeaders.CONTENT_TYPE, MESSAGE)
                .with(HttpHeaders.CACHE_CONTROL, "max-age=" + ttlSeconds);
    }

    private static void send(RoutingContext context, Reply reply) {
        if (!context.response().closed()) {
            reply.putHeaders(context.response())
                    .end(Bodies.of(context, reply.parts().next()));
        }
    }

    private static void tooLarge(RoutingContext context) {
        Problem.send(context, 413, "the query is larger than " + DnsQuery.MAX_BYTES + " bytes");
    }

    private static void unsupported(RoutingContext context) {
        Problem.send(context, 415, "send a DNS message as " + MESSAGE);
    }

    /**
     * Handles failures of the body handler. Checks the content type first, because a body of another type can fail as
     * malformed: curl -d declares any body as a form.
     */
    private static void fail(RoutingContext context) {
        if (context.failure() instanceof RejectedException) {
            context.next();
        } else if (!isMessage(context)) {
            unsupported(context);
        } else if (context.statusCode() == 413) {
            tooLarge(context);
        } else {
            context.next();
        }
    }
}
