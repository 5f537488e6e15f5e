package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.registry.core.agents.Nodes;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.SiteDirectory;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Properties of this agent and its cluster.
 *
 * @param name name of the agent
 * @param sites returns the sites, which Consul calls datacenters
 * @param server returns whether the agent is a member that holds the store
 * @param self returns the host of this agent
 * @param members returns the members in the format of {@code /v1/members}
 */
public record AgentInfo(
        String name,
        String hostName,
        Supplier<SiteDirectory> sites,
        BooleanSupplier server,
        Supplier<Nodes.Host> self,
        Supplier<Future<JsonArray>> members,
        List<HostPort> dnsAddresses,
        String dnsDomain) {
    String datacenter() {
        return sites.get().own();
    }

    Node node() {
        return Node.of(self.get(), datacenter());
    }
}
