package dev.rollcall.spring;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Spring Cloud's reactive view of Rollcall. Each subscriber gets the list that is current when it subscribes. */
record RollcallReactiveDiscoveryClient(Lookups lookups) implements ReactiveDiscoveryClient {

    @Override
    public String description() {
        return "Rollcall";
    }

    @Override
    public Flux<ServiceInstance> getInstances(String serviceId) {
        return Mono.fromFuture(() -> lookups.instances(serviceId)).flatMapMany(Flux::fromIterable);
    }

    @Override
    public Flux<String> getServices() {
        return Mono.fromFuture(lookups::services).flatMapMany(Flux::fromIterable);
    }

    @Override
    public int getOrder() {
        return RollcallDiscoveryClient.ORDER;
    }
}
