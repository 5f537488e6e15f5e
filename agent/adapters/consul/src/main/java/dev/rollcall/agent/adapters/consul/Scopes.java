package dev.rollcall.agent.adapters.consul;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Consul's namespaces and partitions, of which only the default one exists. Another one would share its services and keys. */
public final class Scopes {
    /** The fields that name one. */
    public static final List<String> FIELDS = List.of("Namespace", "Partition");

    /** The end of each refusal. */
    public static final String ADVICE =
            "there are no namespaces and partitions: leave it out, and use a prefix in the names of keys and services";

    private Scopes() {}

    /** Whether a value names the default one, or none. */
    public static boolean isDefault(@Nullable Object value) {
        return value == null || (value instanceof String name && (name.isEmpty() || name.equalsIgnoreCase("default")));
    }
}
