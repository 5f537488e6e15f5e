package dev.rollcall.registry.dns;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Instance;
import java.util.HexFormat;
import java.util.List;

/** Resolves Consul's names of hosts: {@code <name>.node} and {@code <hexadecimal address>.addr}, with an optional datacenter. */
final class NodeNames {
    private static final String NODE = "node";
    private static final String ADDRESS = "addr";
    private static final int IPV4_DIGITS = 8;
    private static final int IPV6_DIGITS = 32;

    private NodeNames() {}

    /** Returns the name of an IP address, without the domain. */
    static String ofAddress(byte[] address) {
        return HexFormat.of().formatHex(address) + "." + ADDRESS;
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
    static List<Instance> find(QueryData data, List<String> labels, int kindAt) {
        String name = DnsQuery.unescaped(String.join(".", labels.subList(0, kindAt)));
        if (labels.get(kindAt).equals(NODE)) {
            return data.node(name);
        }
        if ((name.length() != IPV4_DIGITS && name.length() != IPV6_DIGITS)
                || !name.chars().allMatch(HexFormat::isHexDigit)) {
            return List.of();
        }
        return List.of(Instance.builder(ADDRESS, name, new AgentIdentity(name, 0))
                .address(DnsRecord.canonical(HexFormat.of().parseHex(name)), 0)
                .build());
    }
}
