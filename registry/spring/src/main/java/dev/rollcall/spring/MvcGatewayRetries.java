package dev.rollcall.spring;

import dev.rollcall.client.balance.Retries;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.LoadBalancerLifecycle;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.gateway.server.mvc.common.MvcUtils;
import org.springframework.cloud.gateway.server.mvc.filter.HttpHeadersFilter.RequestHttpHeadersFilter;
import org.springframework.cloud.gateway.server.mvc.filter.HttpHeadersFilter.ResponseHttpHeadersFilter;
import org.springframework.cloud.gateway.server.mvc.handler.ProxyExchange;
import org.springframework.cloud.gateway.server.mvc.handler.ProxyExchangeHandlerFunction;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.web.servlet.function.ServerRequest;
import org.springframework.web.servlet.function.ServerResponse;

/**
 * Forwards the requests of the MVC gateway, and retries those to Rollcall's instances that are safe. It also counts their outcomes,
 * because that gateway shows {@link OutcomeReporter} only a wrapper of the instance.
 */
final class MvcGatewayRetries extends ProxyExchangeHandlerFunction
        implements LoadBalancerLifecycle<Object, Object, ServiceInstance> {
    private static final String INSTANCE = MvcGatewayRetries.class.getName() + ".instance";

    /** Marks a request that has been forwarded. If it comes again, a filter of the application is retrying it. */
    private static final String SEEN = MvcGatewayRetries.class.getName() + ".seen";

    private final LoadBalancerClientFactory balancers;

    MvcGatewayRetries(
            LoadBalancerClientFactory balancers,
            ProxyExchange exchange,
            ObjectProvider<RequestHttpHeadersFilter> requestFilters,
            ObjectProvider<ResponseHttpHeadersFilter> responseFilters) {
        super(exchange, requestFilters, responseFilters);
        this.balancers = balancers;
    }

    @Override
    public ServerResponse handle(ServerRequest request) {
        if (!(request.attributes().get(INSTANCE) instanceof BalancedInstance first)
                || !(request.attributes().get(MvcUtils.GATEWAY_REQUEST_URL_ATTR) instanceof URI url)
                || !first.isAt(url)) {
            return super.handle(request);
        }
        boolean enabled = request.servletRequest().getAttribute(SEEN) == null && first.retriesAreEnabled(balancers);
        request.servletRequest().setAttribute(SEEN, true);
        boolean hadBody = hasBody(request);
        boolean repeatable = Retries.isIdempotent(request.method().name()) && !hadBody;
        Retries retries = new Retries();
        BalancedInstance instance = first;
        while (true) {
            try {
                instance.probe.requestStarted();
                ServerResponse response = super.handle(request);
                instance.responded(response.statusCode().value());
                return response;
            } catch (RuntimeException thrown) {
                instance.failed(CallFailure.of(thrown));
                // A client with interceptors reads the body before it connects.
                boolean bodyIsLost = hadBody && !hasBody(request);
                instance = enabled && !bodyIsLost ? instance.nextAttempt(retries, thrown, repeatable) : null;
                if (instance == null) {
                    throw thrown;
                }
                MvcUtils.setRequestUrl(request, instance.getUri());
            }
        }
    }

    /** Whether the request has a body that is not read yet. */
    private static boolean hasBody(ServerRequest request) {
        try {
            return !request.servletRequest().getInputStream().isFinished();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void onStart(Request<Object> request) {}

    @Override
    public void onStartRequest(Request<Object> request, Response<ServiceInstance> chosen) {
        Map<String, Object> attributes = RollcallLoadBalancer.attributesOf(request);
        if (attributes.get(MvcUtils.GATEWAY_REQUEST_URL_ATTR) instanceof URI url
                && chosen.getServer().getServiceId() != null
                && balancers.getInstance(chosen.getServer().getServiceId()) instanceof RollcallLoadBalancer balancer) {
            balancer.instanceAt(url).ifPresent(instance -> attributes.put(INSTANCE, instance));
        }
    }

    @Override
    public void onComplete(CompletionContext<Object, ServiceInstance, Object> outcome) {}
}
