package dev.rollcall.spring;

import dev.rollcall.client.balance.Retries;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.HttpRequestLoadBalancerRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequest;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequestAdapter;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.loadbalancer.blocking.client.BlockingLoadBalancerClient;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpResponse;

/** Retries the safe requests of {@code RestTemplate} and {@code RestClient}. Spring Retry bypasses this, so the two do not multiply. */
final class BlockingClientRetries extends BlockingLoadBalancerClient {
    private final LoadBalancerClientFactory balancers;

    BlockingClientRetries(LoadBalancerClientFactory balancers) {
        super(balancers);
        this.balancers = balancers;
    }

    @Override
    public <T> T execute(String service, LoadBalancerRequest<T> request) throws IOException {
        if (!(request instanceof HttpRequestLoadBalancerRequest<T> http) || http.getHttpRequest() == null) {
            return super.execute(service, request);
        }
        Retries retries = new Retries();
        boolean idempotent =
                Retries.isIdempotent(http.getHttpRequest().getMethod().name());
        WatchedRequest<T> watched = new WatchedRequest<>(http);
        BalancedInstance next = null;
        while (true) {
            try {
                if (next == null) {
                    return super.execute(service, watched);
                }
                var context = new RequestDataContext(new RequestData(http.getHttpRequest()));
                return execute(service, next, new LoadBalancerRequestAdapter<>(watched, context));
            } catch (IOException thrown) {
                next = watched.instance instanceof BalancedInstance failed && failed.retriesAreEnabled(balancers)
                        ? failed.nextAttempt(retries, thrown, idempotent)
                        : null;
                if (next == null) {
                    throw thrown;
                }
            }
        }
    }

    /** Notes the instance of the last attempt. */
    private static final class WatchedRequest<T> implements HttpRequestLoadBalancerRequest<T> {
        private final HttpRequestLoadBalancerRequest<T> request;
        private @Nullable ServiceInstance instance;

        WatchedRequest(HttpRequestLoadBalancerRequest<T> request) {
            this.request = request;
        }

        @Override
        public HttpRequest getHttpRequest() {
            return request.getHttpRequest();
        }

        @Override
        public T apply(ServiceInstance chosen) throws Exception {
            instance = chosen;
            T result = request.apply(chosen);
            if (result instanceof ClientHttpResponse response) {
                // After a request with a body, HttpURLConnection waits for the response only here.
                var unused = response.getStatusCode();
            }
            return result;
        }
    }
}
