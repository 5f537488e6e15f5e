package dev.rollcall.registry.resolver;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.TargetText;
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
        Labels.requireName("service name", TargetText.withoutParameters(name));
    }

    /**
     * Returns the address of a service.
     *
     * @throws IllegalArgumentException if the name is not valid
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
}
