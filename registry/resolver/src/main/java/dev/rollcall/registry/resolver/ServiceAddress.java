package dev.rollcall.registry.resolver;

import dev.rollcall.net.text.HostNames;
import io.vertx.core.net.Address;

/**
 * Vert.x address of a service, for {@code RequestOptions.setServer(ServiceAddress.of("orders"))}.
 *
 * @param name service name: a lower-case DNS label of at most 63 characters
 */
public record ServiceAddress(String name) implements Address {

    /** Validates the name, because it becomes part of the request path to the agent. */
    public ServiceAddress {
        if (!isValidName(name)) {
            throw invalid(HostNames.noLabel("service name", name));
        }
    }

    /**
     * Returns the address of a service.
     *
     * @throws IllegalArgumentException if the name is not a DNS label; {@code InvalidServiceException} if the application
     *     has the artifact {@code rollcall-registry}
     */
    public static ServiceAddress of(String name) {
        return new ServiceAddress(name);
    }

    /** Whether the text is a valid service name. */
    public static boolean isValidName(String name) {
        return HostNames.isLabel(name);
    }

    @Override
    public String toString() {
        return "service " + name;
    }

    /** Programs that were written against a release catch an exception of {@code rollcall-registry}. */
    private static RuntimeException invalid(String message) {
        try {
            return Class.forName("dev.rollcall.registry.model.InvalidServiceException")
                    .asSubclass(RuntimeException.class)
                    .getConstructor(String.class)
                    .newInstance(message);
        } catch (ReflectiveOperationException withoutRegistry) {
            return new IllegalArgumentException(message);
        }
    }
}
