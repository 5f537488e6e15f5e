package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.model.ServiceDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Separates the configured services of one agent whose default ids are cut to the same text. The first one keeps that id. */
public final class DefaultIds {
    private DefaultIds() {}

    public static List<ServiceDefinition> distinct(
            List<ServiceDefinition> services, String agent, List<String> warnings) {
        if (services.size() < 2) {
            return services;
        }
        // Saved state has the id at the wildcard address, and the store has the one at the address of this host.
        List<String> hosts = List.of("0.0.0.0", HostAddress.primary().orElse("127.0.0.1"));
        Map<String, String> owners = new HashMap<>();
        List<ServiceDefinition> all = new ArrayList<>();
        for (ServiceDefinition service : services) {
            boolean taken = false;
            for (String host : service.id() == null ? hosts : List.<String>of()) {
                String own = service.distinctId(host);
                String key =
                        host + "/" + service.name() + "/" + service.at(host).id();
                taken |= !owners.computeIfAbsent(key, first -> own).equals(own);
            }
            if (taken) {
                warnings.add("the default ids of " + service.name()
                        + " depend on the order of its instances: give each an id");
            }
            all.add(taken ? service.toBuilder().id(service.distinctId(agent)).build() : service);
        }
        return all;
    }
}
