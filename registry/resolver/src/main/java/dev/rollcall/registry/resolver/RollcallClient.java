package dev.rollcall.registry.resolver;

import dev.rollcall.client.Rollcall;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * A {@link Rollcall} with the options and the endpoints of the Vert.x resolver. An application without Vert.x uses that class directly,
 * from the artifact {@code rollcall-client}, which brings no other libraries. Thread-safe.
 */
public final class RollcallClient implements AutoCloseable {
    private final Rollcall client;

    private RollcallClient(Rollcall client) {
        this.client = client;
    }

    /** Creates a client, which connects when it is first used. Registrations use only the first agent of the options. */
    public static RollcallClient create(RollcallOptions options) {
        return new RollcallClient(options.toBuilder()
                .logger(new Slf4jLogger(RollcallClient.class))
                .build());
    }

    /**
     * Registers an instance, and keeps it registered. Blocks until the agent has responded. If the agent is unavailable, this
     * returns as well: the registration is retried in the background, and {@link ServiceRegistration#problem} has the reason.
     *
     * @throws RegistrationException if the agent refuses the instance, or its certificate cannot be verified
     * @throws IllegalStateException if this client is closed, or has an instance with the same service, address and port
     */
    public ServiceRegistration register(RegistrationOptions instance) {
        try {
            return new ServiceRegistration(client.register(instance.instance));
        } catch (dev.rollcall.client.RegistrationException e) {
            throw new RegistrationException(e);
        }
    }

    /**
     * Calls the callback with the endpoints of a service, first with the current list and then after each change. Does not
     * block. A list is complete, immutable and sorted by ID, and may be empty. While no agent responds, the last list stays valid.
     *
     * <p>Calls run one at a time and in order, on a thread that is no event loop. A slow callback skips lists and gets the latest.
     * An exception is logged. Neither affects other subscriptions or registrations.
     *
     * @param service a name, or a target such as {@code primary.db}, {@code web:grpc} or {@code db?zone=a}
     * @throws IllegalArgumentException if the name is blank
     * @throws IllegalStateException if this client is closed, or follows {@link RollcallOptions#maxServices} other services
     */
    public ServiceSubscription subscribe(String service, Consumer<List<ServiceEndpoint>> callback) {
        return new ServiceSubscription(client, service, Objects.requireNonNull(callback, "callback"));
    }

    /**
     * Drains all instances like {@link ServiceRegistration#close}, then ends the subscriptions and the threads. Subscriptions get
     * lists until the drain delays, which run at the same time, have passed.
     */
    @Override
    public void close() {
        client.close();
    }
}
