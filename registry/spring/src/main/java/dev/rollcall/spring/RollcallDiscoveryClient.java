package dev.rollcall.spring;

import java.util.List;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/** Spring Cloud's blocking view of Rollcall. Only the first lookup of a name waits for an agent. */
record RollcallDiscoveryClient(Lookups lookups) implements DiscoveryClient {
    /** Before the default order, so that Spring prefers Rollcall to other registries, as the load balancer does. */
    static final int ORDER = DEFAULT_ORDER - 1;

    @Override
    public String description() {
        return "Rollcall";
    }

    @Override
    public List<ServiceInstance> getInstances(String serviceId) {
        return lookups.instances(serviceId).join();
    }

    @Override
    public List<String> getServices() {
        return lookups.services().join();
    }

    /** Lookups work without an agent, from the last lists. */
    @Override
    public void probe() {}

    @Override
    public int getOrder() {
        return ORDER;
    }
}
