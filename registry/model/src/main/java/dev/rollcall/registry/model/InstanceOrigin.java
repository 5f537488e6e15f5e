package dev.rollcall.registry.model;

/** What keeps an instance registered. */
public enum InstanceOrigin {
    /** The agent beside the service, under its lease. */
    AGENT,

    /** A definition in the store. The instance has no lease, and an elected agent runs its checks. */
    EXTERNAL,
    /** An importer, which copies it from an outside source. The instance has no lease, and its agent's id names the source. */
    IMPORTED
}
