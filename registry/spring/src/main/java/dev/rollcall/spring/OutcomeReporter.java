package dev.rollcall.spring;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.CompletionContext;
import org.springframework.cloud.client.loadbalancer.LoadBalancerLifecycle;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.client.loadbalancer.ResponseData;

/** Passes the outcome of each load-balanced request to its instance. */
final class OutcomeReporter implements LoadBalancerLifecycle<Object, Object, ServiceInstance> {
    private static final int OK = 200;

    @Override
    public void onStart(Request<Object> request) {}

    @Override
    public void onStartRequest(Request<Object> request, Response<ServiceInstance> chosen) {
        if (chosen.getServer() instanceof BalancedInstance instance) {
            instance.probe.requestStarted();
        }
    }

    @Override
    public void onComplete(CompletionContext<Object, ServiceInstance, Object> outcome) {
        Response<ServiceInstance> chosen = outcome.getLoadBalancerResponse();
        if (chosen == null || !(chosen.getServer() instanceof BalancedInstance instance)) {
            return;
        }
        if (outcome.getThrowable() != null) {
            instance.failed(CallFailure.of(outcome.getThrowable()));
        } else if (outcome.getClientResponse() instanceof ResponseData response && response.getHttpStatus() != null) {
            instance.responded(response.getHttpStatus().value());
        } else {
            instance.responded(OK);
        }
    }
}
