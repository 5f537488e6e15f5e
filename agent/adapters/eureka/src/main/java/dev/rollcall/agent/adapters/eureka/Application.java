package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A service in a list of Eureka's API. Thread-safe. */
final class Application {
    private final String service;
    private final String name;
    private final List<Listed> instances;
    private volatile @Nullable Set<String> vips;

    /**
     * @param service its label
     * @param name in upper case
     */
    Application(String service, String name, List<Listed> instances) {
        this.service = service;
        this.name = name;
        this.instances = instances;
    }

    /**
     * Translates a service, with the instances of other sites while it fails over.
     *
     * @param ownNamesOnly see {@link Encoding}. Only then the copies under aliases are listed, in place of the virtual addresses
     */
    static Application of(ServiceView whole, boolean ownNamesOnly) {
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
            if (!ownNamesOnly && InstanceInfo.isAlias(instance)) {
                continue;
            }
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

    String service() {
        return service;
    }

    String name() {
        return name;
    }

    List<Listed> instances() {
        return instances;
    }

    /** Whether any client can see this virtual address at one of the instances. Only the first call reads them. */
    boolean mayHaveVip(String vip) {
        Set<String> known = vips;
        if (known == null) {
            known = instances.stream()
                    .flatMap(one -> InstanceInfo.of(one.instance()).possibleVips())
                    .collect(Collectors.toUnmodifiableSet());
            vips = known;
        }
        return known.contains(vip);
    }

    Application only(Predicate<Listed> wanted) {
        return new Application(service, name, instances.stream().filter(wanted).toList());
    }
}
