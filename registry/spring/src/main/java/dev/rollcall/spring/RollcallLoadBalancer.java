package dev.rollcall.spring;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.balance.Placement;
import dev.rollcall.client.balance.Retries;
import dev.rollcall.client.balance.ServerSelection;
import dev.rollcall.client.balance.ServiceHealth;
import dev.rollcall.client.wire.ConnectProbe;
import dev.rollcall.client.wire.Listing;
import dev.rollcall.registry.balance.EjectionPolicy;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.EmptyResponse;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import reactor.core.publisher.Mono;

/** Chooses among Rollcall's instances by {@link ServerSelection}, and among those of other registries in turn. */
final class RollcallLoadBalancer implements ReactorServiceInstanceLoadBalancer {
    /** The attribute of requests for which the application has set a connect timeout or a proxy, which a probe would ignore. */
    static final String NO_PROBE = RollcallLoadBalancer.class.getName() + ".noProbe";

    /** The attribute of requests that cannot be retried, so that their instance has to accept a test connection first. */
    static final String PROBE = RollcallLoadBalancer.class.getName() + ".probe";

    /** @param instances the endpoints, followed by the standby */
    private record Choice(Listing<Endpoint> source, List<BalancedInstance> instances, ServerSelection selection) {}

    final ServiceHealth health = new ServiceHealth(EjectionPolicy.DEFAULT);

    private final ServiceInstanceListSupplier supplier;
    private final String zone;
    private final AtomicInteger position = new AtomicInteger();

    /** By authority. Guarded by this. */
    private final Map<String, ConnectProbe> probes = new HashMap<>();

    private volatile @Nullable Choice latest;

    RollcallLoadBalancer(ServiceInstanceListSupplier supplier, String zone) {
        this.supplier = supplier;
        this.zone = zone;
    }

    @Override
    @SuppressWarnings("rawtypes") // Spring's signature
    public Mono<Response<ServiceInstance>> choose(Request request) {
        return choose(request, false, attributesOf(request).containsKey(PROBE));
    }

    /**
     * Chooses for a request that has just failed at another instance.
     *
     * @param last whether the request may get no further attempt, so that the instance has to accept a test connection first
     */
    Mono<Response<ServiceInstance>> chooseAgain(Request<?> request, boolean last) {
        return choose(request, true, last);
    }

    private Mono<Response<ServiceInstance>> choose(Request<?> request, boolean retry, boolean alwaysProbe) {
        return supplier.get(request).next().flatMap(instances -> {
            if (instances.isEmpty()) {
                return Mono.just(new EmptyResponse());
            }
            if (!(instances.get(0) instanceof EndpointInstance first)) {
                int next = Math.floorMod(position.getAndIncrement(), instances.size());
                return Mono.just(new DefaultResponse(instances.get(next)));
            }
            Choice choice = choiceOf(first);
            BalancedInstance picked = pick(choice, instances, retry);
            return attributesOf(request).containsKey(NO_PROBE)
                    ? Mono.just(new DefaultResponse(picked))
                    : firstReachable(picked, () -> pick(choice, instances, true), new Retries(), alwaysProbe);
        });
    }

    Optional<BalancedInstance> instanceAt(URI url) {
        return Optional.ofNullable(latest)
                .flatMap(choice ->
                        choice.instances.stream().filter(one -> one.isAt(url)).findFirst());
    }

    /** Returns the attributes of the HTTP request, if there is one. */
    static Map<String, Object> attributesOf(@Nullable Request<?> request) {
        if (request != null
                && request.getContext() instanceof RequestDataContext context
                && context.getClientRequest() != null) {
            return Objects.requireNonNullElse(context.getClientRequest().getAttributes(), Map.of());
        }
        return Map.of();
    }

    private Mono<Response<ServiceInstance>> firstReachable(
            BalancedInstance picked, Supplier<BalancedInstance> others, Retries retries, boolean alwaysProbe) {
        if (!alwaysProbe && !picked.probe.isDue()) {
            return Mono.just(new DefaultResponse(picked));
        }
        return Mono.fromFuture(picked.probe::connects).flatMap(result -> {
            if (result != ConnectProbe.Result.CONNECTED) {
                picked.failed(
                        result == ConnectProbe.Result.TIMED_OUT
                                ? CallFailure.CONNECT_TIMEOUT
                                : CallFailure.NO_CONNECTION);
                if (retries.afterConnectFailure(health)) {
                    return firstReachable(others.get(), others, retries, alwaysProbe);
                }
            }
            return Mono.just(new DefaultResponse(picked));
        });
    }

    /** @param supplied for a retry by Spring, the endpoints without the one that has failed */
    private static BalancedInstance pick(Choice choice, List<ServiceInstance> supplied, boolean retry) {
        if (supplied.size() == choice.source.items().size()) {
            return choice.instances.get(retry ? choice.selection.forRetry("", i -> false) : choice.selection.next());
        }
        Set<ServiceInstance> allowed = Set.copyOf(supplied);
        return choice.instances.get(choice.selection.forRetry("", i -> !allowed.contains(choice.instances.get(i))));
    }

    @SuppressWarnings("ReferenceEquality") // The client returns the same listing until a change.
    private Choice choiceOf(EndpointInstance member) {
        Choice choice = latest;
        return choice != null && choice.source == member.source()
                ? choice
                : prepare(member.getServiceId(), member.source());
    }

    private synchronized Choice prepare(String target, Listing<Endpoint> source) {
        Map<String, Placement> placements = source.placements(Endpoint::authority, Endpoint::site);
        health.place(placements);
        ConnectProbe.retain(probes, placements.keySet());
        List<BalancedInstance> instances = new ArrayList<>();
        List<ServerSelection.Server> servers = new ArrayList<>();
        for (Endpoint endpoint : source.withStandby()) {
            ConnectProbe probe = probes.computeIfAbsent(
                    endpoint.authority(), key -> new ConnectProbe(endpoint.address(), endpoint.port()));
            BalancedInstance instance = new BalancedInstance(target, endpoint, source, this, probe);
            instances.add(instance);
            servers.add(new ServerSelection.Server(endpoint.id(), endpoint.zone(), endpoint.weight(), instance.health));
        }
        int firstPick = ThreadLocalRandom.current().nextInt(1 << 20);
        Choice choice =
                new Choice(source, instances, new ServerSelection(health, zone, servers, firstPick, System::nanoTime));
        latest = choice;
        return choice;
    }
}
