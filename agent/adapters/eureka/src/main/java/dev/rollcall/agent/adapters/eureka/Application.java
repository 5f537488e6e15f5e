package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A service in a list of Eureka's API.
 *
 * @param service its label
 * @param name in upper case
 */
record Application(String service, String name, List<Listed> instances) {

    /** Translates a service, with the instances of other sites while it fails over. */
    static Application of(ServiceView whole) {
        ServiceView view = whole.routed();
        Map<String, ServiceInstance> endpoints = new HashMap<>();
        view.endpoints().forEach(endpoint -> endpoints.put(endpoint.id(), endpoint));
        // The metadata of Eureka's own clients stays as it is, and weights for only some instances would distort the
        // shares.
        boolean weighted = view.instances().stream()
                        .allMatch(one ->
                                one.details().attributes().eurekaExtension().isEmpty())
                && view.endpoints().stream().anyMatch(one -> one.effectiveWeight() != ServiceDefinition.DEFAULT_WEIGHT);
        List<Listed> listed = new ArrayList<>(view.instances().size());
        for (ServiceInstance instance : view.instances()) {
            ServiceInstance endpoint = endpoints.get(instance.id());
            listed.add(
                    endpoint == null
                            ? Listed.withoutTraffic(instance, view.rules().split())
                            : new Listed(
                                    instance,
                                    EurekaStatus.UP,
                                    weighted ? endpoint.effectiveWeight() : 0,
                                    Listed.Action.ADDED));
        }
        return new Application(whole.name(), whole.registeredName().toUpperCase(Locale.ROOT), listed);
    }

    Application only(Predicate<Listed> wanted) {
        return new Application(service, name, instances.stream().filter(wanted).toList());
    }
}
