package dev.rollcall.agent.adapters.consul.http.kv;

import dev.rollcall.agent.adapters.consul.Session;
import dev.rollcall.agent.adapters.consul.Sessions;
import dev.rollcall.agent.adapters.consul.StoreKeys;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Handlers of {@code /v1/session}. */
record SessionHandlers(Sessions sessions, QueryRunner queries, BodyMemory memory, BodyReader bodies) {
    private static final String PATH = "/v1/session/";

    void create(RoutingContext context) {
        Future<String> created = bodies.read(context, body -> sessions.create(parse(body)));
        ConsulResponse.result(context, created.map(id -> JsonObject.of("ID", id)));
    }

    private static JsonObject parse(byte[] body) {
        try {
            return JsonInput.objectOfRequest(body);
        } catch (InvalidServiceException malformed) {
            throw new RejectedException(400, "Request decode failed: " + malformed.getMessage());
        }
    }

    void renew(RoutingContext context) {
        String id = name(context, "renew/", "Missing session");
        ConsulResponse.result(context, sessions.renew(id).map(session -> {
            if (session == null) {
                throw new RejectedException(404, "Session id '" + id + "' not found");
            }
            return List.of(session.toJson());
        }));
    }

    void destroy(RoutingContext context) {
        String id = name(context, "destroy/", "Missing session");
        ConsulResponse.result(context, sessions.destroy(id).map(true));
    }

    void info(RoutingContext context) {
        String id = name(context, "info/", "Missing session");
        QueryRunner.Query query = mode -> sessions.find(id, mode.stale()).map(found -> {
            mode.setHeaders(context, found.revision());
            Session session = found.session();
            ConsulResponse.json(context, session == null ? List.of() : List.of(session.toJson()));
            return null;
        });
        queries.run(context, List.of(KeyRange.key(StoreKeys.session(id))), query);
    }

    void ofNode(RoutingContext context) {
        list(context, name(context, "node/", "Missing node name"));
    }

    /** @param node null for all */
    void list(RoutingContext context, @Nullable String node) {
        List<KeyRange> all = List.of(KeyRange.prefix(StoreKeys.SESSIONS));
        queries.run(
                context, all, mode -> StoreList.send(context, mode, sessions.list(node, mode.stale()), memory, true));
    }

    private static String name(RoutingContext context, String path, String missing) {
        String name = RequestPath.after(PATH + path, context).toStringUtf8();
        if (name.isEmpty()) {
            throw new RejectedException(400, missing);
        }
        return name;
    }
}
