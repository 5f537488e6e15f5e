package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.heap.HeapShares;
import java.lang.ref.SoftReference;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link ServiceNames} of the services that were queried. They are softly referenced, because an outdated one holds
 * instances that the table has dropped. Thread-safe.
 */
final class ServiceNamesCache {
    /** Memory of records and indexes. All are dropped when this much has been built. */
    static final long MAX_BYTES = HeapShares.ofThisProcess().dnsCacheBytes();

    static final int SERVICE_BYTES = 400;

    private static final int SPARE_CHANGES = 64;

    /** Suffix of service names, for example {@code service.rollcall.} */
    final String serviceSuffix;

    private final DnsBalance balance;
    private final Map<String, SoftReference<ServiceNames>> byLabel = new ConcurrentHashMap<>();
    private final AtomicLong builtBytes = new AtomicLong();

    private long clearedAtSerial;
    private long changesLeft = SPARE_CHANGES;

    ServiceNamesCache(String serviceSuffix, DnsBalance balance) {
        this.balance = balance;
        this.serviceSuffix = serviceSuffix;
    }

    /** Returns the service of a label, which may be the name that a Consul client has registered, such as {@code my_app}. */
    static String service(String label) {
        return Labels.of(DnsQuery.unescaped(label));
    }

    /** Returns null if the service has no instances. */
    @Nullable
    ServiceNames get(QueryData data, String label) {
        String key = data.site().isEmpty() ? label : label + " " + data.site();
        SoftReference<ServiceNames> kept = byLabel.get(key);
        ServiceNames names = kept == null ? null : kept.get();
        ServiceView view =
                data.service(names == null ? service(label) : names.service()).view();
        if (data.site().isEmpty() ? !view.exists() : view.instances().isEmpty()) {
            byLabel.remove(key);
            return null;
        }
        if (names == null || !names.isOf(view)) {
            limitOutdated(view, data.serial);
            built(SERVICE_BYTES);
            Target target = new Target(view.name(), List.of(), List.of(), List.of(), "", data.site());
            names = new ServiceNames(view, target, this);
            byLabel.put(key, new SoftReference<>(names));
        }
        return names;
    }

    /**
     * Nothing reports that a service is gone. So all are dropped when new and changed services outnumber the others, which at most
     * doubles the work of building them.
     */
    private synchronized void limitOutdated(ServiceView added, long serial) {
        changesLeft += added.index() > clearedAtSerial ? -1 : 1;
        if (changesLeft < 0) {
            clearedAtSerial = serial;
            clear();
        }
    }

    private synchronized void clear() {
        changesLeft = SPARE_CHANGES;
        byLabel.clear();
        builtBytes.set(0);
    }

    EndpointGroup newGroup(List<ServiceInstance> endpoints, EndpointGroup.Service service) {
        return new EndpointGroup(endpoints, service, serviceSuffix, balance, this::built);
    }

    /** Counts the memory of records and indexes that are kept. */
    void built(long bytes) {
        if (builtBytes.addAndGet(bytes) > MAX_BYTES) {
            clear();
        }
    }
}
