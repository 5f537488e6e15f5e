package dev.rollcall.registry.model;

import java.util.List;

/**
 * The parts of an instance record beside its address and status.
 *
 * @param reason why the instance has its status: the first line of a check's output, or what an operator has given;
 *     empty for none
 * @param checks status of each health check. The current output is not included, because it changes with each probe
 * @param attributes from the definition; the weights include the override
 * @param agentAddress host name or IP address of the agent that wrote the record; empty if it is unknown
 * @param override what operators have set; status, weight and tags of the instance include it
 * @param node the metadata and the checks of its host, as {@link NodeState#encode} returns them; the status includes these checks
 */
public record InstanceDetails(
        String reason,
        List<CheckSummary> checks,
        ServiceAttributes attributes,
        String agentAddress,
        InstanceUsers users,
        InstanceOverride override,
        InstanceOrigin origin,
        String node,
        Liveness liveness) {
    public static final InstanceDetails NONE = new InstanceDetails(
            "",
            List.of(),
            ServiceAttributes.NONE,
            "",
            InstanceUsers.NONE,
            InstanceOverride.NONE,
            InstanceOrigin.AGENT,
            "");

    public InstanceDetails {
        checks = List.copyOf(checks);
        if (!agentAddress.isEmpty()) {
            agentAddress = HostPort.requireHost("agent address", agentAddress);
        }
    }

    /** Creates the details of a record that tells nothing of its process. */
    public InstanceDetails(
            String reason,
            List<CheckSummary> checks,
            ServiceAttributes attributes,
            String agentAddress,
            InstanceUsers users,
            InstanceOverride override,
            InstanceOrigin origin,
            String node) {
        this(reason, checks, attributes, agentAddress, users, override, origin, node, Liveness.NONE);
    }

    public boolean external() {
        return origin == InstanceOrigin.EXTERNAL;
    }

    public boolean imported() {
        return origin == InstanceOrigin.IMPORTED;
    }

    public InstanceDetails withLiveness(Liveness newLiveness) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, users, override, origin, node, newLiveness);
    }

    public InstanceDetails withOrigin(InstanceOrigin newOrigin) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, users, override, newOrigin, node, liveness);
    }

    public InstanceDetails withChecks(List<CheckSummary> newChecks) {
        return new InstanceDetails(
                reason, newChecks, attributes, agentAddress, users, override, origin, node, liveness);
    }

    public InstanceDetails withAttributes(ServiceAttributes newAttributes) {
        return new InstanceDetails(
                reason, checks, newAttributes, agentAddress, users, override, origin, node, liveness);
    }

    public InstanceDetails withUsers(InstanceUsers newUsers) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, newUsers, override, origin, node, liveness);
    }

    public InstanceDetails withOverride(InstanceOverride newOverride) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, users, newOverride, origin, node, liveness);
    }

    /** Returns the details with another reason. */
    public InstanceDetails withReason(String newReason) {
        return new InstanceDetails(
                newReason, checks, attributes, agentAddress, users, override, origin, node, liveness);
    }
}
