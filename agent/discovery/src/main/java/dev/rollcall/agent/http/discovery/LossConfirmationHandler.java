package dev.rollcall.agent.http.discovery;

import dev.rollcall.agent.http.StoreErrors;
import dev.rollcall.agent.http.body.RejectedException;
import dev.rollcall.registry.model.DnsLabel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Confirms that the lost instances of a protected service are gone, so that all agents remove them. */
final class LossConfirmationHandler {
    private static final Logger LOG = LoggerFactory.getLogger(LossConfirmationHandler.class);

    private final Function<String, Future<Integer>> confirmLosses;

    LossConfirmationHandler(Function<String, Future<Integer>> confirmLosses) {
        this.confirmLosses = confirmLosses;
    }

    void confirm(RoutingContext context) {
        String service = context.pathParam("name");
        if (!DnsLabel.isLegal(service)) {
            throw new RejectedException(400, "'" + service + "' is not a service name");
        }
        confirmLosses
                .apply(service)
                .onSuccess(removed -> {
                    LOG.info(
                            "{}: the loss of instances was confirmed by a request, {} suspects removed",
                            service,
                            removed);
                    DiscoveryRoutes.json(
                            context, new JsonObject().put("service", service).put("removed", removed));
                })
                .onFailure(cause -> StoreErrors.problem("the store has not recorded the confirmation", cause)
                        .send(context));
    }
}
