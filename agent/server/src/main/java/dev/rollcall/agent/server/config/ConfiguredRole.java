package dev.rollcall.agent.server.config;

/** Role that the configuration gives an agent. */
public enum ConfiguredRole {
    /** Stores the data and counts towards the quorum. */
    VOTER,
    /** Forwards requests like a client, and becomes a voter when the cluster needs one. */
    AUTO,
    /** Has no store and forwards requests to a member. */
    CLIENT
}
