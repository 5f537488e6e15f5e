package dev.rollcall.agent.discovery.catalog.names;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.SnapshotIndex;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.model.ServiceInstance;
import io.netty.util.NetUtil;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Indexes the addresses and the tags of a snapshot, each on the first query that needs it. */
public record TableNames(Supplier<TableSnapshot> table) implements NameCatalog {
    private static final SnapshotIndex<Map<String, List<ServiceInstance>>> BY_ADDRESS =
            new SnapshotIndex<>(TableNames::index);
    private static final SnapshotIndex<Set<String>> TAGS = new SnapshotIndex<>(TableNames::tags);

    @Override
    public Future<List<ServiceInstance>> at(String address) {
        return Future.succeededFuture(BY_ADDRESS.of(table.get()).getOrDefault(address, List.of()));
    }

    @Override
    public Future<Boolean> hasTag(String tag) {
        return Future.succeededFuture(TAGS.of(table.get()).contains(tag.toLowerCase(Locale.ROOT)));
    }

    private static Map<String, List<ServiceInstance>> index(TableSnapshot snapshot) {
        Map<String, List<ServiceInstance>> index = new HashMap<>();
        for (ServiceView service : snapshot.services()) {
            for (ServiceInstance instance : service.instances()) {
                byte[] address = NetUtil.createByteArrayFromIpAddressString(instance.address());
                if (address != null) {
                    String canonical = NetUtil.bytesToIpAddress(address);
                    String key = canonical.equals(instance.address()) ? instance.address() : canonical;
                    index.computeIfAbsent(key, ignored -> new ArrayList<>(1)).add(instance);
                }
            }
        }
        return index;
    }

    private static Set<String> tags(TableSnapshot snapshot) {
        return snapshot.services().stream()
                .flatMap(service -> service.instances().stream())
                .flatMap(instance -> Stream.concat(instance.tags().stream(), instance.ports().keySet().stream()))
                .map(tag -> tag.toLowerCase(Locale.ROOT))
                .collect(Collectors.toSet());
    }
}
