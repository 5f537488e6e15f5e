package dev.rollcall.agent.server.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import dev.rollcall.agent.adapters.consul.http.request.ConsulErrors;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.adapters.http.operator.DiagnosticsRoutes;
import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.ClientDisconnect;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.client.syntax.PlainText;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** {@code /v1/agent/monitor}: sends the log as it is written, for {@code consul monitor}. Like {@code /debug/log}, it is for root. */
public final class MonitorRoute {
    private static final String PATH = "/v1/agent/monitor";
    private static final int MAX_CLIENTS = 4;

    /** Limit of the lines of a client that wait for its event loop. Further ones are dropped, as for a client that does not read. */
    private static final int MAX_QUEUED = 256;

    private static final int MAX_LINE = 4 << 10;
    private static final Set<Client> CLIENTS = ConcurrentHashMap.newKeySet();

    private MonitorRoute() {}

    private record Client(Context loop, HttpServerResponse response, Level level, boolean json, AtomicInteger queued) {}

    /** @param requireRoot fails with a {@link RejectedException} for other callers */
    public static void mountOn(Router router, Function<RoutingContext, Future<Void>> requireRoot) {
        router.route(PATH)
                .method(HttpMethod.GET)
                .method(HttpMethod.HEAD)
                .failureHandler(context -> ConsulErrors.send(context, 0))
                .handler(context -> requireRoot
                        .apply(context)
                        .map(permitted -> open(context))
                        .onFailure(context::fail));
        router.route(PATH).handler(AllowedMethods.refuse("OPTIONS,GET", ConsulResponse::error));
    }

    private static synchronized Client open(RoutingContext context) {
        Parameters.of("loglevel", "logjson", "token").checkRead(context);
        String name = context.request().getParam("loglevel", "info");
        Level level = Level.toLevel(name.equalsIgnoreCase("err") ? "error" : name, null);
        if (level == null) {
            throw new RejectedException(400, "Unknown log level: use trace, debug, info, warn or error");
        }
        if (CLIENTS.size() >= MAX_CLIENTS) {
            throw new RejectedException(429, "too many clients read the log (limit " + MAX_CLIENTS + "): close one");
        }
        HttpServerResponse response = context.response();
        boolean json = context.request().params().contains("logjson");
        Client client = new Client(context.vertx().getOrCreateContext(), response, level, json, new AtomicInteger());
        response.putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                .putHeader("X-Content-Type-Options", "nosniff");
        if (context.request().method().equals(HttpMethod.HEAD)) {
            response.end();
        } else {
            CLIENTS.add(client);
            ClientDisconnect.handle(response, () -> CLIENTS.remove(client));
            response.setChunked(true).writeHead();
        }
        return client;
    }

    /** Passes a line on to the clients. Never blocks. */
    static void send(ILoggingEvent event) {
        for (Client client : CLIENTS) {
            if (event.getLevel().isGreaterOrEqual(client.level())
                    && client.queued().get() < MAX_QUEUED) {
                String line = line(event, client.json());
                client.queued().incrementAndGet();
                client.loop().runOnContext(task -> {
                    client.queued().decrementAndGet();
                    if (!client.response().closed() && !client.response().writeQueueFull()) {
                        client.response().write(line);
                    }
                });
            }
        }
    }

    private static String line(ILoggingEvent event, boolean json) {
        String text = DiagnosticsRoutes.withoutSecrets(String.valueOf(event.getFormattedMessage()));
        String message = PlainText.escape(text.substring(0, Math.min(text.length(), MAX_LINE)));
        String module = event.getLoggerName().substring(event.getLoggerName().lastIndexOf('.') + 1);
        String time = event.getInstant().toString();
        String level = event.getLevel().toString().toLowerCase(Locale.ROOT);
        return json
                ? JsonObject.of("@level", level, "@message", message, "@module", module, "@timestamp", time) + "\n"
                : time + " [" + event.getLevel() + "] " + module + ": " + message + "\n";
    }
}
