package dev.rollcall.agent.adapters.http.instances;

import dev.rollcall.agent.adapters.http.discovery.ApiRoutes;
import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.imports.keys.ProgramKeys;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.TreeMap;

/** The route {@code /v1/services/{name}/keys}, which has the {@link ProgramKeys} of a service. */
public record ProgramKeyRoutes(Lookup table, KeyValue store, Gate gate) {

    public void mountOn(Router router) {
        ApiRoutes.ofInstances(router, gate).readOnly("/v1/services/:name/keys", Parameters.NONE, this::send);
    }

    private void send(RoutingContext context) {
        String service = DiscoveryRoutes.serviceOf(context);
        TimedStore timed = new TimedStore(new VertxEventLoop(context.vertx()), store);
        ReadScope.of(ApiRequest.of(context))
                .read(service, () -> table.inspect(service).compose(found -> ProgramKeys.of(timed, found.view())))
                .map(keys -> JsonObject.of("service", service)
                        .put("keys", new JsonObject(new TreeMap<>(keys.byInstance())))
                        .put("unread", new JsonArray(List.copyOf(keys.unread()))))
                .onComplete(json -> DiscoveryRoutes.json(context, json), context::fail);
    }
}
