package dev.rollcall.agent.adapters.http.instances;

import dev.rollcall.agent.adapters.http.discovery.DiscoveryRoutes;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.register.external.ExternalServices;
import dev.rollcall.registry.core.register.external.ExternalServices.Entry;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.function.Function;

/** Responds to {@code GET /v1/external} and {@code /v1/settings/external}. Definitions can be large, so only those of one part are in memory at a time. */
record ExternalList(ExternalServices stored, Gate gate) {
    private static final int PER_PART = 16;

    void send(RoutingContext context) {
        ApiRequest request = ApiRequest.of(context);
        String service = context.request().getParam("service");
        (service == null ? stored.matching(one -> true) : stored.ofService(Labels.of(service)))
                .compose(all -> ReadScope.of(request).filter(all, Entry::service))
                .compose(readable -> gate.owned(
                                request,
                                readable.stream().map(Entry::service).distinct().toList())
                        .onSuccess(owned ->
                                send(context, readable, one -> ExternalBody.encode(one, owned.test(one.service())))))
                .onFailure(context::fail);
    }

    /** Responds with the whole definitions, to a caller who could read them in the store. */
    void sendSettings(RoutingContext context) {
        Permit.of(ApiRequest.of(context))
                .requireReadable(ExternalService.PREFIX)
                .compose(may -> stored.matching(one -> true))
                .onComplete(all -> send(context, all, SettingHandlers::encode), context::fail);
    }

    private void send(RoutingContext context, List<Entry> entries, Function<ExternalService, JsonObject> encode) {
        ApiRequest request = ApiRequest.of(context);
        DiscoveryRoutes.jsonHead(context);
        request.respond(() -> request.send(() -> false, new Parts(stored, entries, encode)));
    }

    private static final class Parts implements PartStream.Source {
        private final ExternalServices stored;
        private final List<Entry> entries;
        private final Function<ExternalService, JsonObject> encode;
        private int position;
        private String separator = "";

        Parts(ExternalServices stored, List<Entry> entries, Function<ExternalService, JsonObject> encode) {
            this.stored = stored;
            this.entries = entries;
            this.encode = encode;
        }

        @Override
        public Future<Void> next(PartStream stream) {
            Buffer part = Buffer.buffer(position == 0 ? "{\"instances\":[" : "");
            List<Entry> some = entries.subList(position, Math.min(entries.size(), position + PER_PART));
            position += some.size();
            Future<List<ExternalService>> read =
                    some.isEmpty() ? Future.succeededFuture(List.of()) : stored.definitions(some);
            return read.compose(definitions -> {
                for (ExternalService one : definitions) {
                    part.appendString(separator).appendBuffer(encode.apply(one).toBuffer());
                    separator = ",";
                }
                boolean last = position == entries.size();
                return stream.write(last ? part.appendString("]}") : part, last);
            });
        }
    }
}
