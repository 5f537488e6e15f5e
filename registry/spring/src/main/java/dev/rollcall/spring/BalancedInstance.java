package dev.rollcall.spring;

import dev.rollcall.client.Endpoint;
import dev.rollcall.client.balance.Retries;
import dev.rollcall.client.balance.ServerHealth;
import dev.rollcall.client.balance.ServiceHealth;
import dev.rollcall.client.wire.ConnectProbe;
import dev.rollcall.client.wire.Listing;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultRequest;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;

/** An instance that {@link RollcallLoadBalancer} can choose. It counts the outcomes of its requests. Thread-safe. */
final class BalancedInstance extends EndpointInstance {
    final RollcallLoadBalancer balancer;
    final ServerHealth health;
    final ConnectProbe probe;

    BalancedInstance(
            String target,
            Endpoint endpoint,
            Listing<Endpoint> source,
            RollcallLoadBalancer balancer,
            ConnectProbe probe) {
        super(target, endpoint, source);
        this.balancer = balancer;
        this.health = balancer.health.server(endpoint.authority());
        this.probe = probe;
    }

    /** Whether a request still goes to this instance. A filter or a fallback route can change the URL. */
    boolean isAt(URI url) {
        return url.getPort() == getPort() && getHost().equals(url.getHost());
    }

    void responded(int status) {
        long now = System.nanoTime();
        int generation = health.generation();
        probe.responded();
        balancer.health.responseBegan(health, generation, now);
        balancer.health.returned(health, status, now);
        // Spring does not tell when the request began, and a late error must not end an ejection for errors.
        if (status < 500) {
            balancer.health.responded(health, generation, now);
        }
    }

    void failed(CallFailure failure) {
        if (failure == CallFailure.NO_CONNECTION) {
            balancer.health.connectFailed(health, health.generation(), System.nanoTime());
        } else if (failure == CallFailure.CONNECT_TIMEOUT) {
            balancer.health.connectTimedOut(health, health.generation(), System.nanoTime());
        } else if (failure != CallFailure.OTHER) {
            balancer.health.requestFailed(health, health.generation(), System.nanoTime());
        }
    }

    /** Returns false if the application has turned Spring's retries off, for all services or for this one. */
    boolean retriesAreEnabled(LoadBalancerClientFactory balancers) {
        return balancers.getProperties(getServiceId()).getRetry().isEnabled();
    }

    /**
     * Returns whether a request that is safe to repeat gets another attempt. The failure has to be counted first.
     *
     * @param unsent whether it is certain that this attempt has sent nothing
     */
    boolean mayRetry(Retries retries, CallFailure failure, boolean unsent) {
        ServiceHealth service = balancer.health;
        long now = System.nanoTime();
        return switch (failure) {
            case NO_CONNECTION ->
                unsent ? retries.afterConnectFailure(service) : retries.afterUncertainFailure(service);
            case CONNECT_TIMEOUT ->
                unsent ? retries.afterConnectTimeout(service, now) : retries.afterUncertainFailure(service);
            case CONNECTION_LOST -> unsent ? retries.afterUnsentFailure() : retries.afterSentFailure(service, now);
            case RESPONSE_TIMEOUT, OTHER -> false;
        };
    }

    /**
     * Returns the instance for the second attempt of a blocking client; null if there is none. Such clients do not tell whether they
     * have sent a request, so there is no third attempt.
     *
     * @param repeatable whether the request is idempotent and can be sent again
     */
    @Nullable
    BalancedInstance nextAttempt(Retries retries, Throwable thrown, boolean repeatable) {
        CallFailure failure = CallFailure.of(thrown);
        boolean safe = failure.isOfConnect()
                ? repeatable || wasNotReached()
                : repeatable && CallFailure.isOfReactorNetty(thrown);
        if (!safe || !mayRetry(retries, failure, false)) {
            return null;
        }
        Response<ServiceInstance> chosen =
                balancer.chooseAgain(new DefaultRequest<>(), true).block();
        return chosen != null && chosen.getServer() instanceof BalancedInstance next ? next : null;
    }

    /**
     * Returns whether a request that got no connection has not reached this instance. Blocks. The exception alone is no proof,
     * because the instance may have executed the request and redirected the client to an unreachable address.
     */
    private boolean wasNotReached() {
        return probe.connects().join() != ConnectProbe.Result.CONNECTED;
    }
}
