package dev.rollcall.registry.model;

import java.util.List;

/**
 * Parts of an instance record that explain its status or belong to one API. They do not affect which instances receive
 * traffic.
 *
 * @param reason why the instance has its status: the first line of a check's output, or what an operator has given;
 *     empty for none
 * @param checks status of each health check. The current output is not included, because it changes with each probe
 * @param consul attributes that only the Consul API knows, as a JSON object; empty for none
 * @param agentAddress host name or IP address of the agent that wrote the record; empty if it is unknown
 * @param override what operators have set; status, weight and tags of the instance include it
 * @param external whether the instance has no agent and no lease: its definition is in the store
 * @param node the metadata and the checks of its host, as {@link NodeState#encode} returns them; the status includes these checks
 */
public record InstanceDetails(
        String reason,
        List<CheckSummary> checks,
        String consul,
        String agentAddress,
        InstanceUsers users,
        InstanceOverride override,
        boolean external,
        String node) {
    public static final InstanceDetails NONE = new InstanceDetails("", List.of(), "");

    public InstanceDetails {
        checks = List.copyOf(checks);
        if (!agentAddress.isEmpty()) {
            agentAddress = HostPort.requireHost("agent address", agentAddress);
        }
    }

    /** Creates the details of an instance of an agent, without an override. */
    public InstanceDetails(
            String reason, List<CheckSummary> checks, String consul, String agentAddress, InstanceUsers users) {
        this(reason, checks, consul, agentAddress, users, InstanceOverride.NONE, false, "");
    }

    /** Creates details without users. */
    public InstanceDetails(String reason, List<CheckSummary> checks, String consul, String agentAddress) {
        this(reason, checks, consul, agentAddress, InstanceUsers.NONE);
    }

    /** Creates details without the address of the agent. */
    public InstanceDetails(String reason, List<CheckSummary> checks, String consul) {
        this(reason, checks, consul, "");
    }

    /** Returns the details with another reason. */
    public InstanceDetails withReason(String newReason) {
        return new InstanceDetails(newReason, checks, consul, agentAddress, users, override, external, node);
    }

    /** Returns the details with another address of the agent; empty for none. */
    public InstanceDetails withAgentAddress(String host) {
        return new InstanceDetails(reason, checks, consul, host, users, override, external, node);
    }
}
