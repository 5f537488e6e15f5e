package dev.rollcall.registry.table;

/** A subscription to a service of the endpoint table. */
public interface Subscription {
    /** Cancels the subscription. If called on the subscriber's context, no delivery follows. */
    void close();
}
