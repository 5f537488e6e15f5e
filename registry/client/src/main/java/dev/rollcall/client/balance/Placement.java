package dev.rollcall.client.balance;

/** Where a server stands in the list of a service. */
public enum Placement {
    /** An endpoint at the caller's site. */
    LOCAL,
    /** An endpoint at a site to which the service has failed over. */
    REMOTE,
    /** A server at the next site, which gets requests only while no endpoint accepts connections. */
    STANDBY
}
