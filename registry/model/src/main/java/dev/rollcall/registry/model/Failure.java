package dev.rollcall.registry.model;

/** What is known about a critical instance beyond its checks. It matters under {@link ServiceRules#protectBelow}. */
public enum Failure {
    /** The instance is not critical, has never passed its checks, or its port has closed since. */
    NONE,
    /** It has passed its checks, and its port has accepted connections ever since. Its agent stores this in the record. */
    PORT_OPEN,
    /** Like {@link #PORT_OPEN}, and the rule gives it traffic. Exists only in endpoint tables, never in the store. */
    KEPT
}
