package dev.rollcall.registry.resolver;

import dev.rollcall.common.text.Labels;
import dev.rollcall.common.text.TargetText;
import io.vertx.core.net.Address;

/**
 * Vert.x address of a service, for {@code RequestOptions.setServer(ServiceAddress.of("orders"))}.
 *
 * @param name the registered name of the service in any case, its label, or a target such as {@code primary.db},
 *     {@code web:grpc} or {@code db?zone=a}
 */
public record ServiceAddress(String name) implements Address {

    /** Validates the name. */
    public ServiceAddress {
        try {
            Labels.requireName("service name", TargetText.withoutParameters(name));
        } catch (IllegalArgumentException e) {
            throw invalid(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Returns the address of a service.
     *
     * @throws IllegalArgumentException if the name is not valid; {@code InvalidServiceException} if the application
     *     has the artifact {@code rollcall-registry}
     */
    public static ServiceAddress of(String name) {
        return new ServiceAddress(name);
    }

    /** Whether the text is a valid service name or target. The agent validates the parameters. */
    public static boolean isValidName(String name) {
        return Labels.isName(TargetText.withoutParameters(name));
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
