package dev.rollcall.registry.dns;

import dev.rollcall.registry.model.Instance;
import dev.rollcall.registry.table.ServiceView;
import dev.rollcall.registry.table.SnapshotIndex;
import dev.rollcall.registry.table.TableSnapshot;
import io.netty.util.NetUtil;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Indexes the addresses and the tags of a snapshot, each on the first query that needs it. */
final class TableNames implements DnsCatalog {
    private final Supplier<TableSnapshot> table;
    private final SnapshotIndex<Map<String, List<Instance>>> byAddress = new SnapshotIndex<>(TableNames::index);
    private final SnapshotIndex<Set<String>> tags = new SnapshotIndex<>(TableNames::tags);

    TableNames(Supplier<TableSnapshot> table) {
        this.table = table;
    }

    @Override
    public Future<List<Instance>> at(String address) {
        return Future.succeededFuture(byAddress.of(table.get()).getOrDefault(address, List.of()));
    }

    @Override
    public Future<Boolean> hasTag(String tag) {
        return Future.succeededFuture(tags.of(table.get()).contains(tag));
    }

    private static Map<String, List<Instance>> index(TableSnapshot snapshot) {
        Map<String, List<Instance>> instances = new HashMap<>();
        for (ServiceView service : snapshot.services()) {
            for (Instance instance : service.instances()) {
                byte[] address = NetUtil.createByteArrayFromIpAddressString(instance.address());
                if (address != null) {
                    String canonical = DnsRecord.canonical(address);
                    String key = canonical.equals(instance.address()) ? instance.address() : canonical;
                    instances
                            .computeIfAbsent(key, ignored -> new ArrayList<>(1))
                            .add(instance);
                }
            }
        }
        return instances;
    }

    private static Set<String> tags(TableSnapshot snapshot) {
        return snapshot.services().stream()
                .flatMap(service -> service.instances().stream())
                .flatMap(instance -> Stream.concat(instance.tags().stream(), instance.ports().keySet().stream()))
                .distinct()
                .filter(DnsRecord::isDomainName)
                .map(DnsQuery::normalizedName)
                .collect(Collectors.toSet());
    }
}
