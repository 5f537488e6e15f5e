package dev.rollcall.registry.dns;

import dev.rollcall.common.text.Labels;

/**
 * Derives the DNS labels that the registry requires from names and ids of Consul clients, which may contain any
 * character. As in Consul, upper and lower case are not distinguished.
 */
public final class DerivedLabel {

    private DerivedLabel() {}

    /**
     * Returns the name in lower case if that is a DNS label. Otherwise returns its legal characters and a hash, so that
     * different names have different labels.
     */
    public static String of(String name) {
        return Labels.of(name);
    }

    /**
     * Returns the label of an instance. Consul's ids are unique on one agent only, often the name of the service, but
     * Rollcall's are unique among all instances of a service.
     */
    public static String ofInstance(String id, String agent) {
        return Labels.ofInstance(id, agent);
    }
}
