package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.BudgetShares;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.settings.Spelling;
import io.netty.util.NetUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** A question about all services that has a short answer, and needs no index. */
public record InstanceSearch(By by, String value) {
    /** Limit of the instances in an answer: the services of one agent. */
    static final int MAX_INSTANCES = 1_000;

    static final long MAX_BYTES = 1 << 20;

    private static final int MAX_NEAR = 8;

    /** The field that is compared. */
    public enum By {
        ADDRESS,
        AGENT,
        /** A tag or the name of a port, which DNS writes alike. Finds one instance at most. */
        TAG,
        /** The name of the service, which may be misspelt. Finds one instance of each of the nearest names. */
        NEAR;

        /** Returns the name of the query parameter. */
        public String parameter() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Whether the text of a record can be that of a match. An IPv4 address has one spelling, and needs no escapes. */
    boolean mayMatch(String stored) {
        return by != By.ADDRESS || value.contains(":") || stored.contains(value);
    }

    private boolean matches(ServiceInstance instance) {
        return switch (by) {
            case ADDRESS ->
                instance.address().equals(value)
                        || (value.contains(":") && instance.address().contains(":") && isSame(instance.address()));
            case AGENT -> instance.agent().id().equalsIgnoreCase(value);
            case TAG -> instance.hasTag(value) || instance.ports().containsKey(value);
            case NEAR -> throw new IllegalStateException("names are compared with each other");
        };
    }

    private boolean isSame(String address) {
        byte[] bytes = NetUtil.createByteArrayFromIpAddressString(value);
        return bytes != null && Arrays.equals(bytes, NetUtil.createByteArrayFromIpAddressString(address));
    }

    /** Collects the first matches, up to the limits. Any record can claim an address or an agent, so the largest service gives way. */
    final class Matches {
        final List<ServiceInstance> found = new ArrayList<>();
        long bytes;
        private final BudgetShares shares = new BudgetShares();

        Matches add(List<ServiceView> services) {
            if (by == By.NEAR) {
                return addNearest(services);
            }
            for (ServiceView service : services) {
                for (ServiceInstance instance : service.instances()) {
                    if (by == By.TAG && !found.isEmpty()) {
                        return this;
                    }
                    if (matches(instance) && makeRoomFor(instance)) {
                        found.add(instance);
                        count(instance, 1);
                    }
                }
            }
            return this;
        }

        private Matches addNearest(List<ServiceView> services) {
            Map<String, ServiceInstance> byName = new LinkedHashMap<>();
            services.stream()
                    .flatMap(service -> service.instances().stream().limit(1))
                    .forEach(instance -> byName.put(instance.registeredName(), instance));
            Spelling.similar(value, byName.keySet()).stream()
                    .limit(MAX_NEAR)
                    .map(byName::get)
                    .forEach(found::add);
            return this;
        }

        private boolean makeRoomFor(ServiceInstance instance) {
            long size = instance.heapBytes();
            while (found.size() >= MAX_INSTANCES || bytes > MAX_BYTES) {
                String larger = shares.givingWayTo(instance.service(), size);
                if (larger == null) {
                    return false;
                }
                int last = found.stream().map(ServiceInstance::service).toList().lastIndexOf(larger);
                count(found.remove(last), -1);
            }
            return true;
        }

        private void count(ServiceInstance instance, int sign) {
            long size = sign * instance.heapBytes();
            bytes += size;
            shares.add(instance.service(), size);
        }
    }
}
