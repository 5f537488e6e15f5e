package dev.rollcall.spring;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.EndpointPicker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.EmptyResponse;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.util.ConcurrentLruCache;
import reactor.core.publisher.Mono;

/** Chooses among Rollcall's instances by weight and zone, and among those of other registries in turn. */
final class RollcallLoadBalancer implements ReactorServiceInstanceLoadBalancer {
    private static final int MAX_PICKERS = 16;

    private record Choice(List<ServiceInstance> instances, EndpointPicker picker, Map<String, ServiceInstance> byId) {}

    private final ServiceInstanceListSupplier supplier;
    private final AtomicInteger position = new AtomicInteger();

    /** A retry gets the list without the failed instance. Each such list keeps its picker, and so its proportions. */
    private final ConcurrentLruCache<List<Endpoint>, EndpointPicker> pickers;

    private volatile @Nullable Choice latest;

    RollcallLoadBalancer(ServiceInstanceListSupplier supplier, String zone) {
        this.supplier = supplier;
        this.pickers = new ConcurrentLruCache<>(MAX_PICKERS, endpoints -> new EndpointPicker(endpoints, zone));
    }

    @Override
    @SuppressWarnings("rawtypes") // Spring's signature
    public Mono<Response<ServiceInstance>> choose(Request request) {
        return supplier.get(request)
                .next()
                .map(instances -> instances.isEmpty() ? new EmptyResponse() : new DefaultResponse(pick(instances)));
    }

    @SuppressWarnings("ReferenceEquality") // The supplier returns the same list until a change.
    private ServiceInstance pick(List<ServiceInstance> instances) {
        Choice choice = latest;
        if (choice == null || choice.instances() != instances) {
            if (!instances.stream().allMatch(EndpointInstance.class::isInstance)) {
                return instances.get(Math.floorMod(position.getAndIncrement(), instances.size()));
            }
            choice = prepare(instances);
            latest = choice;
        }
        return Objects.requireNonNull(choice.byId().get(choice.picker().next().id()));
    }

    private Choice prepare(List<ServiceInstance> instances) {
        List<Endpoint> endpoints = new ArrayList<>();
        Map<String, ServiceInstance> byId = new HashMap<>();
        for (ServiceInstance instance : instances) {
            Endpoint endpoint = ((EndpointInstance) instance).endpoint();
            endpoints.add(endpoint);
            byId.put(endpoint.id(), instance);
        }
        return new Choice(instances, pickers.get(endpoints), byId);
    }
}
