package dev.rollcall.registry.core.table;

/** A subscription to a service of the endpoint table. */
public interface TableSubscription {
    /** Cancels the subscription. If called on the subscriber's context, no delivery follows. */
    void close();
}
