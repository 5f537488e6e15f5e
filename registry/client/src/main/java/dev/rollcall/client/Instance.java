package dev.rollcall.client;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.HostNames;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.wire.AgentRegistration;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The instance that {@link Rollcall#register} registers. Immutable: each {@code with} method returns a copy. */
public final class Instance {
    private static final int MAX_PORT = 65_535;
    private static final int MAX_WEIGHT = 65_535;

    private static final Duration MIN_TTL = Duration.ofSeconds(2);
    private static final Duration MAX_TIME = Duration.ofHours(1);

    private final String service;
    private final int port;

    // Modified only while a copy is created. The entry has the format of the services file.
    private final Map<String, Object> entry = new HashMap<>();
    private final Map<String, Integer> ports = new LinkedHashMap<>();
    private Supplier<Health> health = Health::passing;
    private Duration ttl = Duration.ofSeconds(10);
    private Duration drainDelay = Duration.ofSeconds(3);

    private Instance(String service, int port) {
        this.service = service;
        this.port = port;
    }

    /**
     * Returns the options of a passing instance.
     *
     * @param service a name such as {@code orders} or {@code Order_Service.v2}
     * @param port the port on which the service already accepts connections
     * @throws IllegalArgumentException if the name or the port is invalid
     */
    public static Instance of(String service, int port) {
        Labels.requireName("service name", service);
        require(port >= 1 && port <= MAX_PORT, "port must be 1 to " + MAX_PORT + ": " + port);
        return new Instance(service, port);
    }

    private Instance with(Consumer<Instance> change) {
        Instance copy = new Instance(service, port);
        copy.entry.putAll(entry);
        copy.ports.putAll(ports);
        copy.health = health;
        copy.ttl = ttl;
        copy.drainDelay = drainDelay;
        change.accept(copy);
        return copy;
    }

    /** Sets the host name or IP address that clients connect to; by default that of this host, or of the agent's if it publishes the port. */
    public Instance withAddress(String host) {
        return with(copy -> copy.entry.put("address", HostNames.require("address", host)));
    }

    /** Sets the {@code HOST} or {@code HOST:PORT} that clients at other sites connect to. */
    public Instance withWanAddress(String address) {
        Authority.parseWan(address);
        return with(copy -> copy.entry.put("wan-address", address));
    }

    /** Adds a port that clients select by its name, such as {@code grpc}. The port of {@link #of} stays the default. */
    public Instance withPort(String name, int number) {
        require(!ports.containsKey(Objects.requireNonNull(name, "name")), "the port '" + name + "' is named twice");
        return with(copy -> copy.ports.put(name, number));
    }

    /** Sets the zone; by default that of {@link RollcallBuilder#zone}. */
    public Instance withZone(String name) {
        return with(copy -> copy.entry.put("zone", Objects.requireNonNull(name, "zone")));
    }

    /** Sets the relative share of the traffic, 1 to 65535; 100 by default. */
    public Instance withWeight(int share) {
        require(share >= 1 && share <= MAX_WEIGHT, "weight must be 1 to " + MAX_WEIGHT + ": " + share);
        return with(copy -> copy.entry.put("weight", share));
    }

    /** Sets the time over which the instance rises to its weight when it is new or has recovered: whole seconds up to 1 h; none by default. */
    public Instance withWarmUp(Duration time) {
        boolean valid = !time.isNegative() && time.toNanosPart() == 0 && time.compareTo(MAX_TIME) <= 0;
        require(valid, "warmUp must be whole seconds from 0 to 1 h: " + time);
        return with(copy -> copy.entry.put("warm-up", time.isZero() ? "" : time.toSeconds() + "s"));
    }

    /** Sets all tags. */
    public Instance withTags(String... all) {
        require(!List.of(all).contains(""), "a tag must not be empty");
        return with(copy -> copy.entry.put("tags", Stream.of(all).distinct().toList()));
    }

    /** Sets all metadata. */
    public Instance withMeta(Map<String, String> all) {
        return with(copy -> copy.entry.put("meta", new TreeMap<>(Map.copyOf(all))));
    }

    /**
     * Sets a source of the health, which is called before the registration and before each heartbeat, never concurrently. An
     * exception counts as critical. So does a call that blocks for most of the TTL.
     */
    public Instance withHealth(Supplier<Health> supplier) {
        return with(copy -> copy.health = Objects.requireNonNull(supplier, "supplier"));
    }

    /**
     * Sets the time without a heartbeat after which the instance gets no traffic, 2 s to 1 h; 10 s by default. It is
     * deregistered after a second TTL. Four heartbeats are sent in each TTL.
     */
    public Instance withTtl(Duration time) {
        require(time.compareTo(MIN_TTL) >= 0 && time.compareTo(MAX_TIME) <= 0, "ttl must be 2 s to 1 h: " + time);
        return with(copy -> copy.ttl = time);
    }

    /** Sets how long {@link Registration#close} waits after the deregistration, at most 1 h; 3 s by default. */
    public Instance withDrainDelay(Duration delay) {
        require(!delay.isNegative() && delay.compareTo(MAX_TIME) <= 0, "drainDelay must be 0 to 1 h: " + delay);
        return with(copy -> copy.drainDelay = delay);
    }

    @Override
    public String toString() {
        return id();
    }

    /** Returns an ID that is unique at the agent, and the same after a restart. */
    String id() {
        return AgentRegistration.defaultId(service, address(), port);
    }

    String address() {
        return (String) entry.getOrDefault("address", "");
    }

    int port() {
        return port;
    }

    String service() {
        return service;
    }

    Supplier<Health> health() {
        return health;
    }

    Duration ttl() {
        return ttl;
    }

    Duration drainDelay() {
        return drainDelay;
    }

    /** Returns the entry without ID and checks. The agent validates named ports, zone, tags and metadata. */
    Map<String, Object> entry(String defaultZone) {
        Map<String, Object> complete = new HashMap<>(entry);
        complete.putAll(Map.of("name", service, "port", port, "ports", ports));
        complete.merge("zone", defaultZone, (given, fallback) -> given.equals("") ? fallback : given);
        return complete;
    }

    static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
