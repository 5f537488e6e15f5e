package dev.rollcall.agent.adapters.http.discovery;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.core.table.Suspects;
import dev.rollcall.registry.model.InstanceRecord;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Confirms that the lost instances of a protected service are gone, so that all agents remove them. */
record LossConfirmationHandler(Suspects suspects) {
    private static final Logger LOG = LoggerFactory.getLogger(LossConfirmationHandler.class);

    void confirm(RoutingContext context) {
        String service = DiscoveryRoutes.serviceOf(context);
        String key = InstanceRecord.INSTANCES + service;
        Permit permit = Permit.of(ApiRequest.of(context));
        permit.require(List.of(service))
                .compose(owner -> permit.write(backend -> suspects.confirmLosses(
                        service, permit.userOrAgent(), new EtcdKeyValue(new EtcdClient(context.vertx(), backend)))))
                .onSuccess(removed -> {
                    LOG.info(
                            "{}: the loss of instances was confirmed by a request, {} suspects removed",
                            service,
                            removed);
                    DiscoveryRoutes.json(context, JsonObject.of("service", service, "removed", removed));
                })
                .onFailure(cause -> DiscoveryRoutes.failInStore(
                        context, "the store has not recorded the confirmation in the key " + key, cause));
    }
}
