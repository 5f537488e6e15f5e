package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.check;

import dev.rollcall.client.syntax.Labels;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Defines a local service that the agent registers. {@link #at} fills in a missing id, address and check, and missing
 * check ids.
 *
 * @param name the label of the service, see {@link #registeredAs}
 * @param id unique among the instances of the service; null to derive it from name, address and port
 * @param address host name or IP address that the service listens on; null for the agent's address
 * @param port 1 to 65535; 0 for none, if {@code portCheck} is false
 * @param zone free text, empty for none
 * @param weight relative share of the traffic, 1 to 65535
 * @param ttlSeconds how long the instance stays registered after its agent stops renewing the lease
 * @param checks health checks; the worst status counts
 * @param portCheck whether a service without checks of its status gets a TCP check on its port; if not, it is always passing
 */
public record ServiceDefinition(
        String name,
        @Nullable String id,
        @Nullable String address,
        int port,
        String zone,
        int weight,
        List<String> tags,
        Map<String, String> meta,
        int ttlSeconds,
        List<CheckDefinition> checks,
        boolean portCheck,
        ServiceAttributes attributes) {
    public static final int DEFAULT_WEIGHT = 100;
    public static final int DEFAULT_TTL_SECONDS = 10;
    public static final int MIN_TTL_SECONDS = 2;
    public static final int MAX_TTL_SECONDS = 86_400;

    /** Maximum number of health checks of one service. */
    public static final int MAX_CHECKS = 128;

    public ServiceDefinition {
        DnsLabel.require("service name", name);
        if (id != null) {
            DnsLabel.require("service id", id);
        }
        if (address != null) {
            address = HostPort.requireHost("service address", address);
        }
        if (port != 0 || portCheck) {
            HostPort.requirePort("service port", port);
        }
        ServiceLimits.requireShortPairs(meta);
        List<String> decided = checks.stream()
                .filter(CheckDefinition::setsTag)
                .map(CheckDefinition::tag)
                .distinct()
                .toList();
        attributes =
                AttributesJson.withCheckedWanAddress(attributes.ofService(name).withCheckTags(decided));
        ServiceLimits.require(zone, weight, CheckTags.merged(tags, decided, any -> true), meta, attributes);
        for (String tag : decided) {
            boolean free = tags.stream().noneMatch(tag::equalsIgnoreCase);
            check(free, "a check decides the tag '%s': remove it from the tags", tag);
        }
        check(!tags.contains(""), "a tag must not be empty");
        tags = List.copyOf(tags);
        check(!meta.containsKey(""), "a metadata key must not be empty");
        meta = SmallMap.copyOf(meta);
        boolean inRange = ttlSeconds >= MIN_TTL_SECONDS && ttlSeconds <= MAX_TTL_SECONDS;
        check(inRange, "ttl of %ss is out of range: use whole seconds from 2s to 24h", ttlSeconds);
        ServiceLimits.requireChecks(checks);
        checks = List.copyOf(checks);
        requireDistinctIds(name, checks);
    }

    /** Like {@link #named}, for a name that need not be a DNS label, such as {@code Order_Service}. Keys use a derived label. */
    public static Builder registeredAs(String name) {
        return new Builder(labelOf("service name", name)).attributes(none -> none.withNames(name, ""));
    }

    private static String labelOf(String what, String name) {
        try {
            return Labels.of(Labels.requireName(what, name));
        } catch (IllegalArgumentException invalid) {
            throw new InvalidServiceException(String.valueOf(invalid.getMessage()));
        }
    }

    /** See {@link ServiceInstance#registeredId}. The definition must have an id. */
    public String registeredId() {
        return attributes.id().isEmpty() ? Objects.requireNonNull(id) : attributes.id();
    }

    /** Returns a builder with the values of this definition. */
    public Builder toBuilder() {
        Builder copy = named(name)
                .id(id)
                .address(address)
                .port(port)
                .zone(zone)
                .weight(weight)
                .checks(checks)
                .portCheck(portCheck);
        copy.tags.addAll(tags);
        copy.meta.putAll(meta);
        copy.ttlSeconds = ttlSeconds;
        copy.attributes = attributes;
        return copy;
    }

    /** Returns a builder with default values. */
    public static Builder named(String name) {
        return new Builder(name);
    }

    /**
     * Returns the definition with id, address and checks set.
     *
     * @param defaultAddress address to use if the definition has none
     */
    public ServiceDefinition at(String defaultAddress) {
        String host = address != null ? address : defaultAddress;
        String instance = id != null ? id : defaultId(name, host, port);
        List<CheckDefinition> probes = new ArrayList<>(checks);
        if (portCheck && checks.stream().allMatch(CheckDefinition::setsTag)) {
            probes.add(
                    0, CheckDefinition.tcp(new HostPort(host, port).toString()).build());
        }
        return toBuilder()
                .id(instance)
                .address(host)
                .checks(withIds(id == null ? instance : registeredId(), probes))
                .attributes(given -> address == null ? given.withAddressInherited(true) : given)
                .build();
    }

    /** Returns an estimate of the memory that an agent needs to register and check the service. Reads all its texts. */
    public long heapBytes() {
        return Footprint.of(this);
    }

    /**
     * Returns this definition, for a new registration. A stored one is not tested, so that it still opens.
     *
     * @throws InvalidServiceException if clients cannot use its address, or its weight is too small for its warm-up
     */
    public ServiceDefinition requireUsable() {
        attributes.warmUp().problemWith(weight).ifPresent(problem -> check(false, problem));
        Optional.ofNullable(address)
                .flatMap(HostPort::problemOf)
                .ifPresent(problem -> check(false, name + " " + problem));
        return this;
    }

    /** Returns the definition with another address. */
    public ServiceDefinition withAddress(String host) {
        return toBuilder().address(host).build();
    }

    /** Returns the definition with other checks. */
    public ServiceDefinition withChecks(List<CheckDefinition> newChecks) {
        return toBuilder().checks(newChecks).build();
    }

    /** Returns the definition with an id for each check, as {@link #at} sets them. The definition must have an id. */
    public ServiceDefinition withCheckIds() {
        return withChecks(withIds(registeredId(), checks));
    }

    /**
     * Returns the checks with ids. As in Consul, the default is {@code service:<instance id>} for a single check and
     * {@code service:<instance id>:<n>} for one of several. Checks with a tag are counted apart, after {@code :tag}.
     */
    private static List<CheckDefinition> withIds(String instance, List<CheckDefinition> checks) {
        Set<String> taken = new HashSet<>();
        checks.forEach(check -> taken.add(check.id()));
        List<CheckDefinition> named = new ArrayList<>(checks.size());
        for (CheckDefinition check : checks) {
            String id = check.id();
            Predicate<CheckDefinition> sameKind = other -> other.setsTag() == check.setsTag();
            for (long number = named.stream().filter(sameKind).count() + 1; id.isEmpty(); number++) {
                String base = "service:" + instance + (check.setsTag() ? ":tag" : "");
                boolean single = checks.stream().filter(sameKind).count() == 1 && !taken.contains(base);
                String candidate = single ? base : base + ":" + number;
                id = taken.add(candidate) ? candidate : "";
            }
            named.add(check.id().isEmpty() ? check.toBuilder().id(id).build() : check);
        }
        return named;
    }

    private static void requireDistinctIds(String name, List<CheckDefinition> checks) {
        Set<String> seen = new HashSet<>();
        for (CheckDefinition check : checks) {
            if (!check.id().isEmpty() && !seen.add(check.id())) {
                throw new InvalidServiceException(
                        "service " + name + " has two checks with id " + check.id() + ": give one of them another id");
            }
        }
    }

    /**
     * Returns the id for a definition without one, if its default id belongs to another address or port. Default ids are cut to the
     * length of a label and lose punctuation, but they are stored, so the first instance keeps its own.
     *
     * @param defaultAddress address to use if the definition has none
     */
    public String distinctId(String defaultAddress) {
        return Labels.of(name + "-" + (address != null ? address : defaultAddress) + ":" + port);
    }

    private static String defaultId(String name, String address, int port) {
        String host = address.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-");
        String id = name + "-" + host + "-" + port;
        return id.substring(0, Math.min(id.length(), DnsLabel.MAX_LENGTH)).replaceAll("-+$", "");
    }

    /** Builds a definition; {@link #build} validates it. */
    public static final class Builder {
        private final String name;
        private final List<String> tags = new ArrayList<>();
        private final Map<String, String> meta = new LinkedHashMap<>();
        private final List<CheckDefinition> checks = new ArrayList<>();
        private @Nullable String id;
        private @Nullable String address;
        private int port;
        private String zone = "";
        private int weight = DEFAULT_WEIGHT;
        private int ttlSeconds = DEFAULT_TTL_SECONDS;
        private boolean portCheck = true;
        private ServiceAttributes attributes = ServiceAttributes.NONE;

        private Builder(String name) {
            this.name = name;
        }

        public Builder id(@Nullable String newId) {
            id = newId;
            return this;
        }

        /** Sets an id that need not be a DNS label; null for the default. */
        public Builder registeredId(@Nullable String given) {
            id = given == null ? null : labelOf("service id", given);
            attributes = attributes.withNames(attributes.name(), given == null || given.equals(id) ? "" : given);
            return this;
        }

        public Builder address(@Nullable String newAddress) {
            address = newAddress;
            return this;
        }

        /** See {@link ServiceAttributes#wanAddress}. */
        public Builder wanAddress(String hostAndPort) {
            return attributes(given -> given.withWanAddress(hostAndPort));
        }

        public Builder port(int newPort) {
            port = newPort;
            return this;
        }

        /**
         * Adds a port that clients select by its name. Without {@link #port(int)}, the first one is the default.
         *
         * @throws InvalidServiceException if it is invalid, or its name is taken
         */
        public Builder port(String portName, int number) {
            attributes = attributes.withPorts(NamedPorts.with(attributes.ports(), portName, number));
            return port == 0 ? port(number) : this;
        }

        public Builder zone(String newZone) {
            zone = newZone;
            return this;
        }

        public Builder weight(int newWeight) {
            weight = newWeight;
            return this;
        }

        /**
         * Sets the time over which the instance rises to its weight when it is new or has recovered; zero for none.
         *
         * @throws InvalidServiceException unless the time is whole seconds up to 1 h
         */
        public Builder warmUp(Duration time) {
            return attributes(given -> given.withWarmUp(WarmUp.of(time)));
        }

        public Builder tag(String tag) {
            tags.add(tag);
            return this;
        }

        public Builder meta(String key, String value) {
            meta.put(key, value);
            return this;
        }

        /**
         * Sets the TTL in whole seconds, the unit of etcd leases.
         *
         * @throws InvalidServiceException if the TTL has a fraction of a second
         */
        public Builder ttl(Duration ttl) {
            if (ttl.getNano() != 0) {
                throw new InvalidServiceException("ttl of " + ttl.toMillis() + "ms is not whole seconds");
            }
            ttlSeconds = (int) Math.max(-1, Math.min(ttl.getSeconds(), Integer.MAX_VALUE));
            return this;
        }

        public Builder check(CheckDefinition check) {
            checks.add(check);
            return this;
        }

        private Builder checks(List<CheckDefinition> all) {
            checks.clear();
            checks.addAll(all);
            // A client that writes back what it has read also sends the tags from checks.
            all.forEach(check -> tags.removeIf(check.tag()::equalsIgnoreCase));
            return this;
        }

        /** Disables the TCP check that a service without checks gets, so that it is always passing. */
        public Builder withoutPortCheck() {
            return portCheck(false);
        }

        /** Sets whether a service without checks gets a TCP check of its port. */
        public Builder portCheck(boolean enabled) {
            portCheck = enabled;
            return this;
        }

        public Builder attributes(UnaryOperator<ServiceAttributes> change) {
            attributes = change.apply(attributes);
            return this;
        }

        public ServiceDefinition build() {
            return new ServiceDefinition(
                    name, id, address, port, zone, weight, tags, meta, ttlSeconds, checks, portCheck, attributes);
        }
    }
}
