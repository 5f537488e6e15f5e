package dev.rollcall.registry.resolver;

import dev.rollcall.client.Instance;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/** The instance that {@link RollcallClient#register} registers. Immutable: each {@code with} method returns a copy. */
public final class RegistrationOptions {
    final Instance instance;

    private RegistrationOptions(Instance instance) {
        this.instance = instance;
    }

    /**
     * Returns the options of a passing instance at the address of its agent.
     *
     * @param service a name such as {@code orders} or {@code Order_Service.v2}
     * @param port the port on which the service already accepts connections
     * @throws IllegalArgumentException if the name or the port is invalid
     */
    public static RegistrationOptions of(String service, int port) {
        return new RegistrationOptions(Instance.of(service, port));
    }

    /** Sets the host name or IP address that clients connect to; by default that of the agent's host. */
    public RegistrationOptions withAddress(String host) {
        return new RegistrationOptions(instance.withAddress(host));
    }

    /** Sets the {@code HOST} or {@code HOST:PORT} that clients at other sites connect to. */
    public RegistrationOptions withWanAddress(String address) {
        return new RegistrationOptions(instance.withWanAddress(address));
    }

    /** Adds a port that clients select by its name, such as {@code grpc}. The port of {@link #of} stays the default. */
    public RegistrationOptions withPort(String name, int number) {
        return new RegistrationOptions(instance.withPort(name, number));
    }

    /** Sets the zone; by default that of {@link RollcallOptions#withZone}. */
    public RegistrationOptions withZone(String name) {
        return new RegistrationOptions(instance.withZone(name));
    }

    /** Sets the relative share of the traffic, 1 to 65535; 100 by default. */
    public RegistrationOptions withWeight(int share) {
        return new RegistrationOptions(instance.withWeight(share));
    }

    /** Sets the time over which the instance rises to its weight when it is new or has recovered: whole seconds up to 1 h; none by default. */
    public RegistrationOptions withWarmUp(Duration time) {
        return new RegistrationOptions(instance.withWarmUp(time));
    }

    /** Sets all tags. */
    public RegistrationOptions withTags(String... all) {
        return new RegistrationOptions(instance.withTags(all));
    }

    /** Sets all metadata. */
    public RegistrationOptions withMeta(Map<String, String> all) {
        return new RegistrationOptions(instance.withMeta(all));
    }

    /**
     * Sets a source of the health, which is called before the registration and before each heartbeat, never concurrently. An
     * exception counts as critical. While it blocks, no heartbeat is sent, so the instance expires after its TTL.
     */
    public RegistrationOptions withHealth(Supplier<HealthReport> supplier) {
        Objects.requireNonNull(supplier, "supplier");
        return new RegistrationOptions(instance.withHealth(() ->
                Objects.requireNonNull(supplier.get(), "the result is null").toClient()));
    }

    /**
     * Sets the time without a heartbeat after which the instance gets no traffic, 2 s to 1 h; 10 s by default. It is
     * deregistered after a second TTL. Four heartbeats are sent in each TTL.
     */
    public RegistrationOptions withTtl(Duration time) {
        return new RegistrationOptions(instance.withTtl(time));
    }

    /** Sets how long {@link ServiceRegistration#close} waits after the deregistration, at most 1 h; 3 s by default. */
    public RegistrationOptions withDrainDelay(Duration delay) {
        return new RegistrationOptions(instance.withDrainDelay(delay));
    }
}
