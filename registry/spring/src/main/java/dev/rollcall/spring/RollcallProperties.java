package dev.rollcall.spring;

import java.io.File;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.core.env.Environment;

/**
 * The {@code rollcall.*} properties. The descriptions below are plain text, because IDEs show them.
 *
 * @param enabled Whether the application uses Rollcall.
 * @param agents Agents as host:port or https://host:port. An instance with its own address uses the first one that works.
 * @param token Long-lived token for agents that require authentication.
 * @param caFile PEM file with the CA of the agents. Defaults to the trust store of the JVM.
 * @param certFile PEM file with the client certificate.
 * @param keyFile PEM file with the key of the client certificate.
 * @param zone Zone of this instance, which its clients also prefer. Defaults to spring.cloud.loadbalancer.zone.
 * @param cacheDirectory Directory that keeps the last lists of instances for a start without an agent.
 * @param firstListTimeout How long the first lookup of a name waits for an agent.
 * @param maxTargets Number of names that are followed. The least recently used one is evicted.
 * @param resilience Whether load-balanced calls are retried where that is safe, avoid failing instances, and use the standby.
 * @param registration The instance that this application registers.
 */
@ConfigurationProperties(prefix = "rollcall", ignoreUnknownFields = false)
public record RollcallProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("127.0.0.1:2379") List<String> agents,
        @Nullable String token,
        @Nullable File caFile,
        @Nullable File certFile,
        @Nullable File keyFile,
        @Nullable String zone,
        @Nullable File cacheDirectory,
        @DefaultValue("5s") Duration firstListTimeout,
        @DefaultValue("1000") int maxTargets,
        @DefaultValue("true") boolean resilience,
        @DefaultValue Service registration) {

    public RollcallProperties {
        if ((certFile == null) != (keyFile == null)) {
            throw new IllegalArgumentException("set both rollcall.cert-file and rollcall.key-file, or neither");
        }
    }

    /** Returns the zone of this application, or an empty text if it has none. */
    String effectiveZone(Environment environment) {
        return (zone != null ? zone : environment.getProperty("spring.cloud.loadbalancer.zone", "")).strip();
    }

    /** Leaves out the token. */
    @Override
    public String toString() {
        return "RollcallProperties[agents=" + agents + ", registration=" + registration + "]";
    }

    /**
     * The {@code rollcall.registration.*} properties.
     *
     * @param enabled Whether the application registers itself.
     * @param name Name of the service. Defaults to spring.application.name.
     * @param address Address that clients connect to. Defaults to server.address, or to that of this host.
     * @param wanAddress Host or host:port that clients at other sites connect to.
     * @param port Port that clients connect to. Defaults to that of the embedded web server.
     * @param ports Further ports by name.
     * @param weight Relative share of the traffic.
     * @param warmUp Time over which a new or recovered instance rises to its weight.
     * @param tags Tags, which targets and splits select.
     * @param meta Metadata of the instance.
     * @param ttl Time without a heartbeat after which the instance gets no traffic.
     * @param drainDelay How long the web server keeps running after the deregistration.
     */
    public record Service(
            @DefaultValue("true") boolean enabled,
            @Nullable String name,
            @Nullable String address,
            @DefaultValue("") String wanAddress,
            @Nullable Integer port,
            @DefaultValue Map<String, Integer> ports,
            @DefaultValue("100") int weight,

            @DefaultValue("0s") @DurationUnit(ChronoUnit.SECONDS)
            Duration warmUp,

            @DefaultValue List<String> tags,
            @DefaultValue Map<String, String> meta,
            @DefaultValue("10s") Duration ttl,
            @DefaultValue("3s") Duration drainDelay) {}
}
