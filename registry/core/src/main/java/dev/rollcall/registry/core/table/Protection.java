package dev.rollcall.registry.core.table;

/** What a table does about records that the store cannot confirm. */
public enum Protection {
    /** It keeps no suspects and probes nothing. */
    OFF,
    /** It keeps suspects after a mass loss, and probes the unconfirmed endpoints that its clients use. */
    ON,
    /** It also keeps the last endpoints of a service of any size, for as long as they accept connections. */
    ALWAYS
}
