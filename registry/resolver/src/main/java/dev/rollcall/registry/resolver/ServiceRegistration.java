package dev.rollcall.registry.resolver;

import dev.rollcall.client.Registration;
import java.util.Optional;

/**
 * An instance that {@link RollcallClient#register} keeps registered until {@link #close}. A daemon thread sends its heartbeats,
 * and registers it again if the agent has lost it. Thread-safe.
 */
public final class ServiceRegistration implements AutoCloseable {
    private final Registration registration;

    ServiceRegistration(Registration registration) {
        this.registration = registration;
    }

    /**
     * Sets the health until the next report, and returns without waiting for the agent. If there is also a {@linkplain
     * RegistrationOptions#withHealth supplier}, the worse level counts. Has no effect after {@link #close}.
     */
    public void report(HealthReport health) {
        registration.report(health.toClient());
    }

    /** Returns why the last registration or heartbeat has failed; empty if the agent has accepted it. Retries never end. */
    public Optional<RegistrationException> problem() {
        return registration.problem().map(RegistrationException::new);
    }

    /**
     * Deregisters the instance and waits for the {@linkplain RegistrationOptions#withDrainDelay drain delay}, in which gateways
     * stop using it. Stop the server afterwards. If the agent does not respond, this retries until the TTL has ended. An
     * interrupt does not shorten the wait.
     */
    @Override
    public void close() {
        registration.close();
    }
}
