package dev.rollcall.registry.resolver;

/**
 * What a resolver knows about a service, for status pages and metrics.
 *
 * @param endpoints number of endpoints, including ejected ones
 * @param ejected number of endpoints that get no requests for a while, because they failed
 * @param cached whether the list is one from the cache, because no agent has responded since the start
 * @param ageMs for how long the list may have been outdated; 0 while an agent keeps it up to date
 */
public record ServiceStatus(String service, int endpoints, int ejected, boolean cached, long ageMs) {}
