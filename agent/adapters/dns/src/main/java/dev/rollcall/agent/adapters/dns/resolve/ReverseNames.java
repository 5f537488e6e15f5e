package dev.rollcall.agent.adapters.dns.resolve;

import io.netty.util.NetUtil;
import org.jspecify.annotations.Nullable;

/** Parses reverse names such as {@code 7.0.0.10.in-addr.arpa.}. */
final class ReverseNames {
    private static final String IPV4 = ".in-addr.arpa.";
    private static final String IPV6 = ".ip6.arpa.";
    private static final int IPV4_LABELS = 4;
    private static final int IPV6_LABELS = 32;

    private ReverseNames() {}

    static boolean isReverse(String name) {
        return name.endsWith(IPV4) || name.endsWith(IPV6);
    }

    /** Returns the address of a reverse name in its canonical form; null if it is not a valid reverse name. */
    static @Nullable String address(String name) {
        boolean ipv4 = name.endsWith(IPV4);
        if (!ipv4 && !name.endsWith(IPV6)) {
            return null;
        }
        String[] labels =
                name.substring(0, name.length() - (ipv4 ? IPV4 : IPV6).length()).split("\\.", -1);
        if (labels.length != (ipv4 ? IPV4_LABELS : IPV6_LABELS)) {
            return null;
        }
        StringBuilder address = new StringBuilder();
        for (int i = labels.length - 1; i >= 0; i--) {
            address.append(labels[i]);
            if (i > 0 && (ipv4 || i % 4 == 0)) {
                address.append(ipv4 ? '.' : ':');
            }
        }
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(address.toString());
        return bytes == null ? null : DnsRecord.canonical(bytes);
    }
}
