package dev.rollcall.spring;

import static org.springframework.cloud.gateway.support.RouteMetadataUtils.CONNECT_TIMEOUT_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.CLIENT_RESPONSE_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_LOADBALANCER_RESPONSE_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_REQUEST_URL_ATTR;
import static org.springframework.cloud.gateway.support.ServerWebExchangeUtils.GATEWAY_ROUTE_ATTR;

import dev.rollcall.client.balance.Retries;
import java.net.URI;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerUriTools;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.gateway.filter.GatewayFilter;
import org.springframework.cloud.gateway.filter.GatewayFilterChain;
import org.springframework.cloud.gateway.filter.GlobalFilter;
import org.springframework.cloud.gateway.filter.OrderedGatewayFilter;
import org.springframework.cloud.gateway.filter.ReactiveLoadBalancerClientFilter;
import org.springframework.cloud.gateway.route.Route;
import org.springframework.cloud.gateway.support.ServerWebExchangeUtils;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.core.Ordered;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Gives the WebFlux gateway's requests to Rollcall's instances a short connect timeout, and retries those that are safe. */
final class WebFluxGatewayRetries implements GlobalFilter, Ordered {
    /** Marks an exchange that has passed this filter. If it comes again, a filter of the application is retrying it. */
    private static final String SEEN = WebFluxGatewayRetries.class.getName();

    /** The gateway's connect timeout if nothing sets one, which is that of Netty. */
    private static final int DEFAULT_CONNECT_TIMEOUT_MS = 30_000;

    private final LoadBalancerClientFactory balancers;
    private final boolean ownConnectSettings;

    /** @param ownConnectSettings whether the application has set a connect timeout or a proxy for all routes */
    WebFluxGatewayRetries(LoadBalancerClientFactory balancers, boolean ownConnectSettings) {
        this.balancers = balancers;
        this.ownConnectSettings = ownConnectSettings;
    }

    /** Returns a filter that runs before the load balancer, and tells it for which requests to use probes. */
    GlobalFilter probeSwitch() {
        return new ProbeSwitch();
    }

    private final class ProbeSwitch implements GlobalFilter, Ordered {
        @Override
        public int getOrder() {
            return ReactiveLoadBalancerClientFilter.LOAD_BALANCER_CLIENT_FILTER_ORDER - 1;
        }

        @Override
        public Mono<Void> filter(ServerWebExchange exchange, GatewayFilterChain chain) {
            if (hasConnectSettings(exchange.getRequiredAttribute(GATEWAY_ROUTE_ATTR))) {
                exchange.getAttributes().put(RollcallLoadBalancer.NO_PROBE, true);
            } else if (exchange.getRequest().getHeaders().getFirst("Sec-WebSocket-Key") != null) {
                // The gateway accepts a WebSocket before it connects to the instance, and then cannot retry.
                exchange.getAttributes().put(RollcallLoadBalancer.PROBE, true);
            }
            return chain.filter(exchange);
        }
    }

    private boolean hasConnectSettings(Route route) {
        return ownConnectSettings || route.getMetadata().containsKey(CONNECT_TIMEOUT_ATTR);
    }

    @Override
    public int getOrder() {
        return ReactiveLoadBalancerClientFilter.LOAD_BALANCER_CLIENT_FILTER_ORDER + 1;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, GatewayFilterChain chain) {
        Response<ServiceInstance> chosen = exchange.getAttribute(GATEWAY_LOADBALANCER_RESPONSE_ATTR);
        if (chosen == null
                || !(chosen.getServer() instanceof BalancedInstance instance)
                || !instance.isAt(exchange.getRequiredAttribute(GATEWAY_REQUEST_URL_ATTR))) {
            return chain.filter(exchange);
        }
        Route route = exchange.getRequiredAttribute(GATEWAY_ROUTE_ATTR);
        if (exchange.getAttributes().put(SEEN, true) != null
                || route.getFilters().stream().anyMatch(WebFluxGatewayRetries::isRetry)
                || !instance.retriesAreEnabled(balancers)) {
            return chain.filter(exchange);
        }
        if (hasConnectSettings(route)) {
            return attempt(exchange, chain, instance, new Retries());
        }
        // The short timeout is only for attempts that this filter can repeat.
        exchange.getAttributes().put(GATEWAY_ROUTE_ATTR, withConnectTimeout(route));
        return attempt(exchange, chain, instance, new Retries(System.nanoTime(), DEFAULT_CONNECT_TIMEOUT_MS))
                .doOnTerminate(() -> exchange.getAttributes().put(GATEWAY_ROUTE_ATTR, route));
    }

    private Mono<Void> attempt(
            ServerWebExchange exchange, GatewayFilterChain chain, BalancedInstance instance, Retries retries) {
        URI url = exchange.getRequiredAttribute(GATEWAY_REQUEST_URL_ATTR);
        WatchedRequest request = new WatchedRequest(exchange.getRequest());
        ServerWebExchange watched = exchange.mutate().request(request).build();
        return chain.filter(watched).onErrorResume(thrown -> {
            CallFailure failure = CallFailure.of(thrown);
            boolean responded = exchange.getAttribute(CLIENT_RESPONSE_ATTR) != null
                    || exchange.getResponse().isCommitted();
            if (responded || !failure.allowsRetry() || !request.isSafeAfter(failure)) {
                return Mono.error(thrown);
            }
            // Spring reports only the last attempt, which then counts twice if it fails too.
            instance.failed(failure);
            if (!instance.mayRetry(retries, failure, !request.connected)) {
                return Mono.error(thrown);
            }
            var context = new RequestDataContext(new RequestData(exchange.getRequest(), exchange.getAttributes()));
            return instance.balancer
                    .chooseAgain(new DefaultRequest<>(context), false)
                    .flatMap(chosen -> {
                        if (!(chosen.getServer() instanceof BalancedInstance next)) {
                            return Mono.error(thrown);
                        }
                        ServerWebExchangeUtils.reset(exchange);
                        exchange.getAttributes().put(GATEWAY_LOADBALANCER_RESPONSE_ATTR, chosen);
                        exchange.getAttributes()
                                .put(GATEWAY_REQUEST_URL_ATTR, LoadBalancerUriTools.reconstructURI(next, url));
                        return attempt(watched, chain, next, retries);
                    });
        });
    }

    /** Spring's filter is an anonymous class of its factory. */
    private static boolean isRetry(GatewayFilter filter) {
        return filter instanceof OrderedGatewayFilter ordered
                ? isRetry(ordered.getDelegate())
                : filter.getClass().getName().contains("Retry");
    }

    private static Route withConnectTimeout(Route route) {
        return Route.async()
                .id(route.getId())
                .uri(route.getUri())
                .order(route.getOrder())
                .asyncPredicate(route.getPredicate())
                .filters(route.getFilters())
                .metadata(route.getMetadata())
                .metadata(CONNECT_TIMEOUT_ATTR, Retries.CONNECT_TIMEOUT_MS)
                .build();
    }

    /** Notes how far the body has been read. The gateway asks for it once it has a connection, and does not buffer it. */
    private static final class WatchedRequest extends ServerHttpRequestDecorator {
        private volatile boolean connected;
        private volatile boolean hasContent;
        private volatile boolean ended;

        WatchedRequest(ServerHttpRequest request) {
            super(request);
        }

        @Override
        public Flux<DataBuffer> getBody() {
            connected = true;
            if (ended && !hasContent) {
                // The server lets even an empty body be read only once.
                return Flux.empty();
            }
            return super.getBody().doOnNext(this::note).doOnComplete(() -> ended = true);
        }

        private void note(DataBuffer part) {
            if (part.readableByteCount() > 0) {
                hasContent = true;
            }
        }

        boolean isSafeAfter(CallFailure failure) {
            boolean idempotent = Retries.isIdempotent(getMethod().name());
            return connected ? idempotent && ended && !hasContent : idempotent || failure.isOfConnect();
        }
    }
}
