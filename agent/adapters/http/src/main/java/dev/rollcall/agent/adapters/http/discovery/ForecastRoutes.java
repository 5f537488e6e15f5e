package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.discovery.catalog.ZoneForecast;
import dev.rollcall.agent.discovery.catalog.ZoneLoss;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.core.table.TableStatus;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Locale;

/**
 * The route {@code /v1/forecast}: what the loss of some zones would do to the services. It is never passed to a voter.
 */
public final class ForecastRoutes {
    private static final String LOST = "lost";

    private final TableStatus table;
    private final Sites sites;
    private final Catalog catalog;
    private final AgentListRoutes agents;
    private final Gate gate;
    private final ListResponses responses = new ListResponses(AgentListRoutes.MAX_LISTS);

    public ForecastRoutes(TableStatus table, Sites sites, Catalog catalog, AgentListRoutes agents, Gate gate) {
        this.table = table;
        this.sites = sites;
        this.catalog = catalog;
        this.agents = agents;
        this.gate = gate;
    }

    public void mountOn(Router router) {
        new ApiRoutes(router, gate).readOnly("/v1/forecast", Parameters.NONE.andRepeatable(List.of(LOST)), this::show);
    }

    private void show(RoutingContext context) {
        List<String> lost = context.queryParam(LOST);
        if (lost.isEmpty() || lost.contains("") || lost.size() > ZoneForecast.MAX_ZONES) {
            throw new RejectedException(400, "name 1 to " + ZoneForecast.MAX_ZONES + " zones: ?lost=eu-1&lost=eu-2");
        }
        agents.withAll(
                        context,
                        all -> new ZoneForecast.Query(table, sites, catalog, ApiRequest.of(context), lost).run(all))
                .onComplete(forecast -> send(context, forecast), context::fail);
    }

    private void send(RoutingContext context, ZoneForecast forecast) {
        JsonObject head =
                JsonObject.of("zones", forecast.zones(), "examined", forecast.examined(), "gaps", forecast.gaps());
        ListBody<?> body = new ListBody<>(head, "services", forecast.effects(), ForecastRoutes::encodeEffect);
        DiscoveryRoutes.jsonHead(context);
        if (!responses.send(context, body.parts("", ""))) {
            Problem.send(context, 503, "too many forecasts are being sent: try again");
        }
    }

    private static JsonObject encodeEffect(ZoneLoss.Effect effect) {
        JsonObject json = JsonObject.of("service", effect.target().service());
        effect.target().tags().forEach(tag -> json.put("tag", tag).put("splitOnly", effect.splitOnly()));
        json.put("endpoints", effect.now().endpoints()).put("expected", encodeResult(effect.expected()));
        List<String> risks =
                effect.risks().stream().map(ForecastRoutes::explain).toList();
        return risks.isEmpty()
                ? json
                : json.put("worst", encodeResult(effect.worst())).put("risks", risks);
    }

    private static JsonObject encodeResult(ZoneLoss.Result result) {
        String outcome = result.outcome().name().toLowerCase(Locale.ROOT).replace('_', '-');
        return JsonObject.of("outcome", outcome, "endpoints", result.endpoints(), "failedOverTo", result.sites());
    }

    private static String explain(ZoneLoss.Risk risk) {
        return switch (risk) {
            case NO_ZONE -> "instances have no zone";
            case AGENT_LOST -> "instances have their agent in a lost zone";
            case SUSPECT -> "instances are suspects";
            case LINK_LOST -> "a link is not up";
        };
    }
}
