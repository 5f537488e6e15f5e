package dev.rollcall.registry.resolver;

import dev.rollcall.net.text.HostNames;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The instance that {@link RollcallClient#register} registers. Immutable: each {@code with} method returns a copy. */
public final class RegistrationOptions {
    private static final int MAX_PORT = 65_535;
    private static final int MAX_WEIGHT = 65_535;
    /** Rollcall's weight for each unit of Consul's. */
    private static final int WEIGHT_UNIT = 100;

    private static final Duration MIN_TTL = Duration.ofSeconds(2);
    private static final Duration MAX_TIME = Duration.ofHours(1);

    private final String service;
    private final int port;

    // Modified only while a copy is created.
    private String address = "";
    private String zone = "";
    private int weight = WEIGHT_UNIT;
    private List<String> tags = List.of();
    private Map<String, String> meta = Map.of();
    private Supplier<HealthReport> health = HealthReport::passing;
    private Duration ttl = Duration.ofSeconds(10);
    private Duration drainDelay = Duration.ofSeconds(3);

    private RegistrationOptions(String service, int port) {
        this.service = service;
        this.port = port;
    }

    /**
     * Returns the options of a passing instance at the address of its agent.
     *
     * @param service a lower-case DNS label of at most 63 characters
     * @param port the port on which the service already accepts connections
     * @throws IllegalArgumentException if the name or the port is invalid
     */
    public static RegistrationOptions of(String service, int port) {
        require(HostNames.isLabel(service), HostNames.noLabel("service name", service));
        require(port >= 1 && port <= MAX_PORT, "port must be 1 to " + MAX_PORT + ": " + port);
        return new RegistrationOptions(service, port);
    }

    private RegistrationOptions with(Consumer<RegistrationOptions> change) {
        RegistrationOptions copy = new RegistrationOptions(service, port);
        copy.address = address;
        copy.zone = zone;
        copy.weight = weight;
        copy.tags = tags;
        copy.meta = meta;
        copy.health = health;
        copy.ttl = ttl;
        copy.drainDelay = drainDelay;
        change.accept(copy);
        return copy;
    }

    /** Sets the host name or IP address that clients connect to; by default that of the agent's host. */
    public RegistrationOptions withAddress(String host) {
        return with(copy -> copy.address = HostNames.require("address", host));
    }

    /** Sets the zone; by default that of {@link RollcallOptions#withZone}. */
    public RegistrationOptions withZone(String name) {
        return with(copy -> copy.zone = Objects.requireNonNull(name, "zone"));
    }

    /** Sets the relative share of the traffic, 1 to 65535; 100 by default. */
    public RegistrationOptions withWeight(int share) {
        require(share >= 1 && share <= MAX_WEIGHT, "weight must be 1 to " + MAX_WEIGHT + ": " + share);
        return with(copy -> copy.weight = share);
    }

    /** Sets all tags. */
    public RegistrationOptions withTags(String... all) {
        require(!List.of(all).contains(""), "a tag must not be empty");
        return with(copy -> copy.tags = List.of(all));
    }

    /** Sets all metadata. */
    public RegistrationOptions withMeta(Map<String, String> all) {
        return with(copy -> copy.meta = Map.copyOf(all));
    }

    /**
     * Sets a source of the health, which is called before the registration and before each heartbeat, never concurrently. An
     * exception counts as critical. While it blocks, no heartbeat is sent, so the instance expires after its TTL.
     */
    public RegistrationOptions withHealth(Supplier<HealthReport> supplier) {
        return with(copy -> copy.health = Objects.requireNonNull(supplier, "supplier"));
    }

    /**
     * Sets the time without a heartbeat after which the instance gets no traffic, 2 s to 1 h; 10 s by default. It is
     * deregistered after a second TTL. Four heartbeats are sent in each TTL.
     */
    public RegistrationOptions withTtl(Duration time) {
        require(time.compareTo(MIN_TTL) >= 0 && time.compareTo(MAX_TIME) <= 0, "ttl must be 2 s to 1 h: " + time);
        return with(copy -> copy.ttl = time);
    }

    /** Sets how long {@link ServiceRegistration#close} waits after the deregistration, at most 1 h; 3 s by default. */
    public RegistrationOptions withDrainDelay(Duration delay) {
        require(!delay.isNegative() && delay.compareTo(MAX_TIME) <= 0, "drainDelay must be 0 to 1 h: " + delay);
        return with(copy -> copy.drainDelay = delay);
    }

    /** Returns an ID that is unique at the agent, and the same after a restart. */
    String id() {
        return service + (address.isEmpty() ? "" : "-" + address.replaceAll("[^A-Za-z0-9]", "-")) + "-" + port;
    }

    Supplier<HealthReport> health() {
        return health;
    }

    Duration ttl() {
        return ttl;
    }

    Duration drainDelay() {
        return drainDelay;
    }

    /** Returns the service in the format of Consul's API, without checks. The agent validates zone, tags and metadata. */
    JsonObject definition(String defaultZone) {
        JsonObject definition = new JsonObject()
                .put("Name", service)
                .put("ID", id())
                .put("Address", address)
                .put("Port", port)
                .put("Tags", new JsonArray(tags))
                .put("Meta", new JsonObject(new TreeMap<>(meta)))
                .put("Locality", JsonObject.of("Zone", zone.isEmpty() ? defaultZone : zone));
        // Agents of earlier releases refuse the second form.
        return weight % WEIGHT_UNIT == 0
                ? definition.put(
                        "Weights", JsonObject.of("Passing", weight / WEIGHT_UNIT, "Warning", weight / WEIGHT_UNIT))
                : definition.put("RollcallWeight", weight);
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
