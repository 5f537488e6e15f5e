package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.resolve.DnsBalance;
import dev.rollcall.registry.model.HostPort;
import java.util.List;

/**
 * DNS server settings.
 *
 * @param listen addresses for UDP and TCP; empty disables both
 * @param domain suffix of all service names, in lower case and without the final dot
 * @param ttlSeconds TTL of records
 * @param recursors name servers that queries for other names are forwarded to; empty refuses such queries
 * @param balance selects and orders the records of endpoints
 * @param fallbacks name servers for the names of the domain that this agent does not know
 */
public record DnsConfig(
        List<HostPort> listen,
        String domain,
        int ttlSeconds,
        List<HostPort> recursors,
        DnsBalance balance,
        List<HostPort> fallbacks) {
    public DnsConfig {
        listen = List.copyOf(listen);
        recursors = List.copyOf(recursors);
        fallbacks = List.copyOf(fallbacks);
    }
}
