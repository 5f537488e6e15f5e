package dev.rollcall.registry.core.sim;

/** An effect that the simulator has observed in the product. An injected fault alone does not show that an invariant was tested. */
enum Feature {
    SUSPECT,
    PROBE_TAKEOVER,
    STATUS_KEPT_IN_TAKEOVER,
    OWN_OVERRIDE,
    REMOTE_OVERRIDE,
    EXTERNAL_OVERRIDE,
    SERVICE_LOADED_ON_DEMAND,
    RELOAD_ADDED,
    RELOAD_CHANGED,
    RELOAD_REMOVED,
    TRAFFIC_KEPT_IN_RELOAD,
    TRAFFIC_KEPT_IN_HANDOVER,
    DELETED_FROM_FULL_STORE,
    LOST_TAG_IN_FULL_STORE,
    OWN_CHECK_WITHOUT_STORE,
    LOST_TAG_WITHOUT_STORE,
    PROPER_SUBSET,
    WARM_UP_AFTER_KILL,
    WARM_UP_AFTER_HANDOVER,
    SPLIT_IN_EFFECT
}
