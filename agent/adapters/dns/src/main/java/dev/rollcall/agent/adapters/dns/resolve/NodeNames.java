package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.HexFormat;
import java.util.List;

/**
 * Resolves Consul's names of hosts: {@code <name>.node} and {@code <hexadecimal address>.addr}, with an optional datacenter. In the
 * target of an SRV record, {@code <id>.<service>} or {@code <id>.<service>.<site>} precedes the address.
 */
final class NodeNames {
    private static final String NODE = "node";
    private static final String ADDRESS = "addr";
    private static final int IPV4_DIGITS = 8;
    private static final int IPV6_DIGITS = 32;
    private static final int MAX_PREFIX_LABELS = 3;

    private NodeNames() {}

    /** Returns the name of an IP address, without the domain. */
    static String ofAddress(byte[] address) {
        return HexFormat.of().formatHex(address) + "." + ADDRESS;
    }

    /** Returns the labels that name an instance before its address, each with its dot. */
    static String prefixOf(ServiceInstance instance) {
        return instance.id() + "." + instance.service() + "."
                + (instance.site().isEmpty() ? "" : instance.site() + ".");
    }

    /** Returns the labels before the address; none for the name of a node. */
    static List<String> prefix(List<String> labels, int kindAt) {
        return isAddress(labels, kindAt) ? labels.subList(0, kindAt - 1) : List.of();
    }

    static boolean isAddress(List<String> labels, int kindAt) {
        return kindAt > 0 && labels.get(kindAt).equals(ADDRESS);
    }

    /** Returns the index of the label {@code node} or {@code addr}; -1 if these labels are of another kind. */
    static int kindAt(List<String> labels) {
        int last = labels.size() - 1;
        int first = Math.max(0, last - (labels.get(last).equals("dc") ? 2 : 1));
        for (int at = last; at >= first; at--) {
            if (labels.get(at).equals("service")) {
                return -1;
            }
            if (labels.get(at).equals(NODE) || labels.get(at).equals(ADDRESS)) {
                return at;
            }
        }
        return -1;
    }

    /** Returns the host of the labels before the kind as an instance; none if there is no such host. */
    static List<ServiceInstance> find(QueryData data, List<String> labels, int kindAt) {
        int first = prefix(labels, kindAt).size();
        String name = DnsQuery.unescaped(String.join(".", labels.subList(first, kindAt)));
        if (labels.get(kindAt).equals(NODE)) {
            return data.node(name);
        }
        if (first > MAX_PREFIX_LABELS
                || (name.length() != IPV4_DIGITS && name.length() != IPV6_DIGITS)
                || !name.chars().allMatch(HexFormat::isHexDigit)) {
            return List.of();
        }
        return List.of(ServiceInstance.builder(ADDRESS, name, new AgentIdentity(name, 0))
                .address(DnsRecord.canonical(HexFormat.of().parseHex(name)), 0)
                .build());
    }
}
