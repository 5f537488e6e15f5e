package dev.rollcall.registry.model;

/**
 * Identifies the agent run that wrote an instance record.
 *
 * @param id agent name
 * @param epoch start time in milliseconds since 1970; of two runs of the same agent, the one with the higher epoch owns
 *     the record
 */
public record AgentIdentity(String id, long epoch) {
    /** Stands for the agent of an instance that has registered through Eureka's API. */
    public static final AgentIdentity EUREKA = new AgentIdentity("eureka", 0);

    /** The source of the instances that a program has registered by a key of its own. */
    public static final AgentIdentity ADOPTED = new AgentIdentity("etcd-keys", 0);

    public AgentIdentity {
        Validation.check(!id.isEmpty() && id.length() <= 255, "agent id '%s' must have 1 to 255 characters", id);
    }

    /** Whether this agent may replace a record of {@code other}: the same agent with the same or a lower epoch. */
    public boolean owns(AgentIdentity other) {
        return id.equals(other.id) && other.epoch <= epoch;
    }

    /**
     * Returns this identity with an epoch higher than {@code earlier}'s. Returns it unchanged if its epoch is already
     * higher, or if {@code earlier} is another agent.
     */
    public AgentIdentity after(AgentIdentity earlier) {
        return id.equals(earlier.id) && earlier.epoch >= epoch ? new AgentIdentity(id, earlier.epoch + 1) : this;
    }
}
