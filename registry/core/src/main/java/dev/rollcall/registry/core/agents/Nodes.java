package dev.rollcall.registry.core.agents;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;
import java.util.SortedMap;

/**
 * The hosts of a cluster at one point in time.
 *
 * @param byName in any case
 * @param servers the agents that hold the store
 * @param revision of the last change in the store. Members and this agent can change without one
 * @param changes increases with each change
 * @param incomplete whether hosts are missing, because the list has reached its limit in bytes
 */
public record Nodes(
        SortedMap<String, Nodes.Host> byName,
        List<Nodes.Server> servers,
        long revision,
        long changes,
        boolean incomplete) {

    /** The service that lists the servers in Consul's API and in DNS. */
    public static final String SERVICE = "consul";

    /** Whether a host has an agent. */
    public enum Agent {
        ALIVE,
        VANISHED,
        NONE
    }

    /** @param revision of its last change; 0 if it has no record */
    public record Host(String name, String address, Agent agent, NodeState state, long revision) {}

    /** A member, with the address and the port of its first peer URL. */
    public record Server(String name, String address, int port, boolean responds) {
        /** Returns its instance of {@link #SERVICE}, which has no record. */
        public ServiceInstance instance() {
            return ServiceInstance.builder(SERVICE, Labels.of(name), new AgentIdentity(name, 0))
                    .address(address, port)
                    .build();
        }
    }
}
