package dev.rollcall.registry.dns;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.ServiceView;
import dev.rollcall.registry.table.TableSnapshot;
import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds instances by reverse names such as {@code 7.0.0.10.in-addr.arpa.}. A snapshot is indexed on its first reverse
 * query.
 */
final class ReverseNames {
    private static final String IPV4 = ".in-addr.arpa.";
    private static final String IPV6 = ".ip6.arpa.";
    private static final int IPV4_LABELS = 4;
    private static final int IPV6_LABELS = 32;

    private final SnapshotIndex<Map<String, List<Instance>>> byAddress = new SnapshotIndex<>(ReverseNames::index);

    static boolean isReverse(String name) {
        return name.endsWith(IPV4) || name.endsWith(IPV6);
    }

    /** Returns the instances with the address of a reverse name; empty if it is not a valid reverse name. */
    List<Instance> at(TableSnapshot snapshot, String name) {
        String address = address(name);
        return address == null ? List.of() : byAddress.of(snapshot).getOrDefault(address, List.of());
    }

    private static Map<String, List<Instance>> index(TableSnapshot snapshot) {
        Map<String, List<Instance>> instances = new HashMap<>();
        for (ServiceView service : snapshot.services()) {
            for (Instance instance : service.instances()) {
                byte[] address = NetUtil.createByteArrayFromIpAddressString(instance.address());
                if (address != null) {
                    String canonical = DnsRecord.canonical(address);
                    instances
                            .computeIfAbsent(
                                    canonical.equals(instance.address()) ? instance.address() : canonical,
                                    ignored -> new ArrayList<>(1))
                            .add(instance);
                }
            }
        }
        return instances;
    }

    private static @Nullable String address(String name) {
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
