package dev.rollcall.spring;

import dev.rollcall.client.balance.Retries;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.client.loadbalancer.reactive.LoadBalancerClientRequestTransformer;
import org.springframework.cloud.client.loadbalancer.reactive.ReactorLoadBalancerExchangeFilterFunction;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.web.reactive.function.BodyInserters;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import reactor.core.publisher.Mono;

/** Retries the safe requests of a load-balanced {@code WebClient}. */
final class WebClientRetries extends ReactorLoadBalancerExchangeFilterFunction {
    private static final String CALL = WebClientRetries.class.getName();

    private final LoadBalancerClientFactory balancers;

    /** What the attempts of a request share. */
    private static final class Call {
        private final Retries retries = new Retries();
        private volatile @Nullable ServiceInstance instance;

        /** Whether the client has asked for the body. Reactor Netty does so once it has a connection, others at once. */
        private volatile boolean written;

        /** Reactor Netty never repeats a sent request by itself, as most other clients do. */
        private volatile boolean usesReactorNetty;
    }

    WebClientRetries(LoadBalancerClientFactory balancers, List<LoadBalancerClientRequestTransformer> transformers) {
        super(balancers, transformers);
        this.balancers = balancers;
    }

    @Override
    public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
        return Mono.defer(() -> attempt(request, next, new Call()));
    }

    private Mono<ClientResponse> attempt(ClientRequest request, ExchangeFunction next, Call call) {
        ClientRequest watched = ClientRequest.from(request)
                .attribute(CALL, call)
                .body((message, context) -> {
                    call.written = true;
                    call.usesReactorNetty = message.getClass().getSimpleName().startsWith("Reactor");
                    return request.body().insert(message, context);
                })
                .build();
        return super.filter(watched, next).onErrorResume(thrown -> {
            CallFailure failure = CallFailure.of(thrown);
            // A body may be a stream that can be read only once.
            boolean repeatable = Retries.isIdempotent(request.method().name())
                    && request.body().equals(BodyInserters.empty());
            boolean safe = failure.isOfConnect()
                    ? repeatable || !call.written
                    : repeatable && (call.usesReactorNetty || !call.written);
            boolean again = safe
                    && call.instance instanceof BalancedInstance failed
                    && failed.retriesAreEnabled(balancers)
                    && failed.mayRetry(call.retries, failure, !call.written);
            return again ? attempt(request, next, call) : Mono.error(thrown);
        });
    }

    @Override
    protected Mono<Response<ServiceInstance>> choose(String service, Request<RequestDataContext> request) {
        Call call = (Call) Objects.requireNonNull(
                RollcallLoadBalancer.attributesOf(request).get(CALL));
        Mono<Response<ServiceInstance>> chosen = call.instance instanceof BalancedInstance failed
                ? failed.balancer.chooseAgain(request, call.written && !call.usesReactorNetty)
                : super.choose(service, request);
        return chosen.doOnNext(response -> call.instance = response.getServer());
    }
}
