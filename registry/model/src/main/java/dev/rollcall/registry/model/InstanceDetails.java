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
 * @param doubt what the agent that holds the instance thinks of its record
 * @param failure whether a critical instance may still serve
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
        Doubt doubt,
        Failure failure) {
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

    /** Creates the details of a confirmed record. */
    public InstanceDetails(
            String reason,
            List<CheckSummary> checks,
            ServiceAttributes attributes,
            String agentAddress,
            InstanceUsers users,
            InstanceOverride override,
            InstanceOrigin origin,
            String node) {
        this(reason, checks, attributes, agentAddress, users, override, origin, node, Doubt.NONE, Failure.NONE);
    }

    public boolean external() {
        return origin == InstanceOrigin.EXTERNAL;
    }

    public boolean imported() {
        return origin == InstanceOrigin.IMPORTED;
    }

    public InstanceDetails withDoubt(Doubt newDoubt) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, users, override, origin, node, newDoubt, failure);
    }

    public InstanceDetails withFailure(Failure newFailure) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, users, override, origin, node, doubt, newFailure);
    }

    public InstanceDetails withOrigin(InstanceOrigin newOrigin) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, users, override, newOrigin, node, doubt, failure);
    }

    public InstanceDetails withChecks(List<CheckSummary> newChecks) {
        return new InstanceDetails(
                reason, newChecks, attributes, agentAddress, users, override, origin, node, doubt, failure);
    }

    public InstanceDetails withAttributes(ServiceAttributes newAttributes) {
        return new InstanceDetails(
                reason, checks, newAttributes, agentAddress, users, override, origin, node, doubt, failure);
    }

    public InstanceDetails withUsers(InstanceUsers newUsers) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, newUsers, override, origin, node, doubt, failure);
    }

    public InstanceDetails withOverride(InstanceOverride newOverride) {
        return new InstanceDetails(
                reason, checks, attributes, agentAddress, users, newOverride, origin, node, doubt, failure);
    }

    /** Returns the details with another reason. */
    public InstanceDetails withReason(String newReason) {
        return new InstanceDetails(
                newReason, checks, attributes, agentAddress, users, override, origin, node, doubt, failure);
    }
}
