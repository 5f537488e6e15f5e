package dev.rollcall.agent.discovery.catalog;

import dev.rollcall.registry.model.ServiceInstance;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Value of the Hazelcast map. Hazelcast reads the indexed attributes through its getters. */
public final class IndexedInstance {
    private final ServiceInstance instance;

    public IndexedInstance(ServiceInstance instance) {
        this.instance = instance;
    }

    /** Returns the key in the map. */
    public static String key(ServiceInstance instance) {
        return instance.service() + "/" + instance.id();
    }

    /**
     * Encodes a metadata pair as one value. The encoding is ambiguous if a key contains {@code =}, so results have to
     * be checked.
     */
    public static String pair(String key, String value) {
        return key + "=" + value;
    }

    public ServiceInstance instance() {
        return instance;
    }

    public String getService() {
        return instance.service();
    }

    public List<String> getIds() {
        String registered = instance.registeredId().toLowerCase(Locale.ROOT);
        return registered.equals(instance.id()) ? List.of(registered) : List.of(instance.id(), registered);
    }

    public String getAddress() {
        return instance.address();
    }

    public int getPort() {
        return instance.port();
    }

    public String getStatus() {
        return instance.status().text();
    }

    public String getZone() {
        return instance.zone();
    }

    public List<String> getTags() {
        return instance.tags();
    }

    /** Returns each metadata pair as one string. */
    public List<String> getMeta() {
        List<String> pairs = new ArrayList<>(instance.meta().size());
        instance.meta().forEach((key, value) -> pairs.add(pair(key, value)));
        return pairs;
    }
}
