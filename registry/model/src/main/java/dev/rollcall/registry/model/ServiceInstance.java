package dev.rollcall.registry.model;

import dev.rollcall.client.syntax.Authority;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A running instance of a service, as stored in its instance record.
 *
 * @param id unique within the service
 * @param port 1 to 65535, or 0 for a service without a port, which only the Consul API can register
 * @param ttlSeconds TTL of the lease that the record is attached to
 * @param agent the agent that wrote the record
 * @param evidence what the agent that lists the instance knows beyond the record; none in a record as it is stored
 */
public record ServiceInstance(
        String service,
        String id,
        String address,
        int port,
        Status status,
        String zone,
        List<String> tags,
        Map<String, String> meta,
        int weight,
        int ttlSeconds,
        AgentIdentity agent,
        InstanceDetails details,
        Evidence evidence) {
    public ServiceInstance {
        DnsLabel.require("service name", service);
        DnsLabel.require("service id", id);
        HostPort.requireHost("service address", address);
        if (port != 0) {
            HostPort.requirePort("service port", port);
        }
        tags = List.copyOf(tags);
        meta = SmallMap.copyOf(meta);
    }

    /** Starts an instance without address. The defaults are those of a service definition; the status is passing. */
    public static Builder builder(String service, String id, AgentIdentity agent) {
        return new Builder(service, id, agent);
    }

    /** Creates the instance for a definition that has its id and address (see {@link ServiceDefinition#at}). */
    public static ServiceInstance of(ServiceDefinition definition, Status status, AgentIdentity agent) {
        if (definition.id() == null || definition.address() == null) {
            throw new IllegalArgumentException("definition of " + definition.name() + " lacks its id or address");
        }
        return builder(definition.name(), definition.id(), agent)
                .address(definition.address(), definition.port())
                .status(status)
                .zone(definition.zone())
                .tags(definition.tags())
                .meta(definition.meta())
                .weight(definition.weight())
                .ttlSeconds(definition.ttlSeconds())
                .details(InstanceDetails.NONE.withAttributes(definition.attributes()))
                .build();
    }

    /** Returns a builder with the values of this instance. */
    public Builder toBuilder() {
        return toBuilder(id);
    }

    Builder toBuilder(String newId) {
        return toBuilder(service, newId);
    }

    /** Returns a builder with the values of this instance, for another key. */
    public Builder toBuilder(String newService, String newId) {
        return builder(newService, newId, agent)
                .address(address, port)
                .status(status)
                .zone(zone)
                .tags(tags)
                .meta(meta)
                .weight(weight)
                .ttlSeconds(ttlSeconds)
                .details(details)
                .evidence(evidence);
    }

    /** Returns the name of the service as registered. {@link #service} is its label. */
    public String registeredName() {
        String name = details.attributes().name();
        return name.isEmpty() ? service : name;
    }

    /** Returns the id as registered, which need not be unique among agents. {@link #id} is its label. */
    public String registeredId() {
        return details.attributes().id().isEmpty() ? id : details.attributes().id();
    }

    /** Returns the name of its host: that of its agent or source, or its address if it has registered itself without an agent. */
    public String node() {
        boolean byItself = agent.equals(AgentIdentity.EUREKA) || agent.equals(AgentIdentity.ADOPTED);
        return byItself && !details.external() ? address : agent.id();
    }

    /** Returns the ports that have names, which are in lower case. {@link #port} is the default. */
    public Map<String, Integer> ports() {
        return details.attributes().ports();
    }

    /** Returns the site that the instance is a copy from; empty for an instance of this site. */
    public String site() {
        return details.attributes().site();
    }

    /** Whether the instance has a tag. As in DNS, upper and lower case are the same. */
    public boolean hasTag(String tag) {
        return tags.stream().anyMatch(tag::equalsIgnoreCase);
    }

    /** Returns the instance with other details. */
    public ServiceInstance withDetails(InstanceDetails newDetails) {
        return toBuilder().details(newDetails).build();
    }

    public ServiceInstance withEvidence(Evidence newEvidence) {
        return newEvidence.equals(evidence)
                ? this
                : toBuilder().evidence(newEvidence).build();
    }

    public Liveness liveness() {
        return details.liveness();
    }

    public ServiceInstance withLiveness(Liveness next) {
        return next.equals(liveness()) ? this : withDetails(details.withLiveness(next));
    }

    /** Returns the instance with another status. */
    public ServiceInstance withStatus(Status newStatus) {
        return toBuilder().status(newStatus).build();
    }

    /** Returns the address, with the port if there is one. */
    public String hostPort() {
        return port == 0 ? address : new HostPort(address, port).toString();
    }

    /** Returns the address with each of its ports. Two instances of a service that share one are the same process. */
    public Stream<String> hostPorts() {
        return Stream.concat(
                Stream.of(hostPort()),
                ports().values().stream()
                        .filter(named -> named != port)
                        .map(named -> new Authority(address, named).toString()));
    }

    /** Whether the instance may receive traffic. */
    public boolean isEndpoint() {
        return Traffic.weightOf(this) > 0;
    }

    /** Returns the weight in the current status, 1 to 65535. See {@link StatusWeights}. */
    public int effectiveWeight() {
        int current = Traffic.weightOf(this);
        return current > 0 ? current : weight;
    }

    /** Returns an estimate of the memory that the instance takes in a table. Reads all its texts. */
    public long heapBytes() {
        return Footprint.of(this);
    }

    /** Creates an instance. The methods set the components of the same name. */
    public static final class Builder {
        private final String service;
        private final String id;
        private final AgentIdentity agent;
        private String address = "";
        private int port;
        private Status status = Status.PASSING;
        private String zone = "";
        private List<String> tags = List.of();
        private Map<String, String> meta = Map.of();
        private int weight = ServiceDefinition.DEFAULT_WEIGHT;
        private int ttlSeconds = ServiceDefinition.DEFAULT_TTL_SECONDS;
        private InstanceDetails details = InstanceDetails.NONE;
        private Evidence evidence = Evidence.NONE;

        private Builder(String service, String id, AgentIdentity agent) {
            this.service = service;
            this.id = id;
            this.agent = agent;
        }

        public Builder address(String host, int servicePort) {
            address = host;
            port = servicePort;
            return this;
        }

        public Builder status(Status value) {
            status = value;
            return this;
        }

        public Builder zone(String value) {
            zone = value;
            return this;
        }

        public Builder tags(List<String> value) {
            tags = value;
            return this;
        }

        public Builder meta(Map<String, String> value) {
            meta = value;
            return this;
        }

        public Builder weight(int value) {
            weight = value;
            return this;
        }

        public Builder ttlSeconds(int value) {
            ttlSeconds = value;
            return this;
        }

        public Builder details(InstanceDetails value) {
            details = value;
            return this;
        }

        public Builder evidence(Evidence value) {
            evidence = value;
            return this;
        }

        /**
         * Creates the instance.
         *
         * @throws InvalidServiceException if a name, the address or the port is invalid
         */
        public ServiceInstance build() {
            return new ServiceInstance(
                    service, id, address, port, status, zone, tags, meta, weight, ttlSeconds, agent, details, evidence);
        }
    }
}
