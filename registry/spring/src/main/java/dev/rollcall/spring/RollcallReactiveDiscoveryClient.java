package dev.rollcall.spring;

import dev.rollcall.client.syntax.Labels;
import java.util.regex.Pattern;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Spring Cloud's reactive view of Rollcall. Each subscriber gets the list that is current when it subscribes.
 *
 * @param forLocator whether a gateway makes a URI, a path pattern and a regular expression of each name. One invalid name fails all
 *     its routes, so such a service is listed by its label
 */
record RollcallReactiveDiscoveryClient(Lookups lookups, boolean forLocator) implements ReactiveDiscoveryClient {
    private static final Pattern PLAIN_NAME = Pattern.compile("\\w[\\w.-]*");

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
        return Mono.fromFuture(lookups::services)
                .flatMapMany(Flux::fromIterable)
                .map(name -> !forLocator || PLAIN_NAME.matcher(name).matches() ? name : Labels.of(name));
    }

    @Override
    public Mono<Void> reactiveProbe() {
        return Mono.empty();
    }

    @Override
    public int getOrder() {
        return RollcallDiscoveryClient.ORDER;
    }
}
