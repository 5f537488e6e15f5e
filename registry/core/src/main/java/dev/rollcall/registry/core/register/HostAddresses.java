package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceDefinition;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The addresses of this host, which complete the definitions of its services. Confined to its loop. */
final class HostAddresses {
    /** Placeholder for an unknown address, to derive ids from; never written to the store. */
    static final String UNKNOWN = "0.0.0.0";

    private final Map<String, String> replacements = new HashMap<>();
    private @Nullable String host;
    private String lastKnown = "";
    private String seenAs = "";

    /** @param address address of services without a configured one; null while it is unknown */
    void setHost(@Nullable String address) {
        host = address;
        lastKnown = address == null ? lastKnown : address;
    }

    /** See {@link ServiceAttributes#seenAs}. */
    void setSeenAs(String address) {
        seenAs = address;
    }

    /** Returns the last known address of this host; empty if there has been none. */
    String lastKnown() {
        return lastKnown;
    }

    /** Replaces a configured address that this host has lost; {@code replacement} may be the configured one. */
    void replace(String configured, String replacement) {
        replacements.put(configured, replacement);
    }

    /** Returns the service and the id that a definition has now. */
    String nameOf(ServiceDefinition declared) {
        ServiceDefinition complete = complete(declared);
        return declared.name() + "/" + (complete != null ? complete : declared.at(UNKNOWN)).id();
    }

    boolean isKnownFor(ServiceDefinition declared) {
        return declared.address() != null || host != null;
    }

    /** Returns the definition with address, id and checks; null while the address is unknown. */
    @Nullable
    ServiceDefinition complete(ServiceDefinition declared) {
        String configured = declared.address();
        String address = configured == null ? host : replacements.getOrDefault(configured, configured);
        if (address == null) {
            return null;
        }
        ServiceDefinition placed = (configured == null ? declared : declared.withAddress(address)).at(address);
        // An application that names the address of its container has guessed it like the agent.
        return configured == null || (address.equals(host) && !seenAs.isEmpty())
                ? placed.toBuilder()
                        .attributes(given -> given.withSeenAs(seenAs))
                        .build()
                : placed;
    }
}
