package dev.rollcall.registry.dns;

import dev.rollcall.registry.table.ServiceView;
import dev.rollcall.registry.table.TableSnapshot;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Keeps the {@link ServiceNames} of the services that were queried. Thread-safe. */
final class ServiceNamesCache {
    private static final int MAX_SERVICES = 10_000;

    /** An outdated entry holds instances that the table has dropped. Such entries are removed after this many new bytes. */
    private static final long SWEEP_BYTES = Runtime.getRuntime().maxMemory() / 32;

    private final String serviceSuffix;
    private final Map<String, ServiceNames> byLabel = new ConcurrentHashMap<>();
    private final AtomicLong addedBytes = new AtomicLong();

    ServiceNamesCache(String serviceSuffix) {
        this.serviceSuffix = serviceSuffix;
    }

    /** Returns the service of a label, which may be the name that a Consul client has registered, such as {@code my_app}. */
    static String service(String label) {
        return DerivedLabel.of(DnsQuery.unescaped(label));
    }

    /** Returns null if the service has no instances. */
    @Nullable
    ServiceNames get(TableSnapshot snapshot, String label) {
        ServiceNames names = byLabel.get(label);
        ServiceView view = snapshot.service(names == null ? service(label) : names.service());
        if (view.instances().isEmpty()) {
            byLabel.remove(label);
            return null;
        }
        if (names == null || !names.isOf(view)) {
            makeRoom(snapshot, view);
            names = new ServiceNames(view, serviceSuffix);
            byLabel.put(label, names);
        }
        return names;
    }

    private void makeRoom(TableSnapshot snapshot, ServiceView added) {
        if (byLabel.size() >= MAX_SERVICES) {
            byLabel.clear();
        } else if (addedBytes.addAndGet(added.heapBytes()) > SWEEP_BYTES) {
            addedBytes.set(0);
            byLabel.values().removeIf(names -> !names.isOf(snapshot.service(names.service())));
        }
    }
}
