package dev.rollcall.registry.resolver;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.PemFiles;
import dev.rollcall.registry.balance.EjectionPolicy;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.HostAndPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Agents, timeouts and limits of a {@link RollcallResolver}. Immutable: each {@code with} method returns a copy. */
public final class RollcallOptions {

    private static final String HTTPS = "https://";

    // Modified only while a copy is created.
    private List<Authority> agents = List.of();
    private @Nullable PemFiles tls;
    private Duration firstListTimeout = Duration.ofSeconds(5);
    private Duration silenceTimeout = Duration.ofSeconds(40);
    private Duration maxBackoff = Duration.ofSeconds(5);
    private int maxServices = 1_000;
    private String zone = "";
    private boolean resilience = true;
    private @Nullable EjectionPolicy ejection;
    // Off by default: a library should not write files unasked, and no directory suits all hosts.
    private @Nullable Path cacheDirectory;
    private Duration cacheMaxAge = Duration.ofHours(1);
    private RequestObserver observer = RequestObserver.NONE;

    private @Nullable String token;

    private RollcallOptions() {}

    /**
     * Returns options with default limits, without a zone and a cache.
     *
     * @param agents client addresses of agents, in order of preference; at least one. {@code host:port}, IPv6 addresses in
     *     brackets; the default port is 2379. Either all or none begin with {@code https://}
     */
    public static RollcallOptions of(String... agents) {
        RollcallOptions options = new RollcallOptions();
        options.agents = HttpAgent.parseAddresses(agents);
        options.tls = agents[0].startsWith(HTTPS) ? new PemFiles(null, null, null) : null;
        return options;
    }

    private RollcallOptions with(Consumer<RollcallOptions> change) {
        RollcallOptions copy = new RollcallOptions();
        copy.agents = agents;
        copy.tls = tls;
        copy.firstListTimeout = firstListTimeout;
        copy.silenceTimeout = silenceTimeout;
        copy.maxBackoff = maxBackoff;
        copy.maxServices = maxServices;
        copy.zone = zone;
        copy.resilience = resilience;
        copy.ejection = ejection;
        copy.cacheDirectory = cacheDirectory;
        copy.cacheMaxAge = cacheMaxAge;
        copy.observer = observer;
        copy.token = token;
        change.accept(copy);
        return copy;
    }

    /** Sets the CA certificates that agents are verified with, in PEM; by default those of the JVM. Read for each connection. */
    public RollcallOptions withCaFile(Path file) {
        PemFiles files = requireTls();
        return with(copy -> copy.tls = new PemFiles(file, files.certificate(), files.key()));
    }

    /** Sets the client certificate and its private key, in PEM, for agents that require one. Read for each connection. */
    public RollcallOptions withCertificate(Path certificate, Path key) {
        PemFiles files = requireTls();
        return with(copy -> copy.tls = new PemFiles(files.ca(), certificate, key));
    }

    /** Sets the token for lookups in a cluster with authentication. Surrounding white space is ignored. */
    public RollcallOptions withToken(String text) {
        return with(copy -> copy.token = HttpAgent.parseToken(text));
    }

    /** Adds the token to a request, if there is one. */
    RequestOptions authorize(RequestOptions request) {
        return token == null ? request : request.putHeader(HttpHeaders.AUTHORIZATION, "Bearer " + token);
    }

    private PemFiles requireTls() {
        if (tls == null) {
            throw new IllegalArgumentException("certificates need agents that begin with https://");
        }
        return tls;
    }

    /** Sets how long a request waits for the first endpoint list of a service; 5 s by default. */
    public RollcallOptions withFirstListTimeout(Duration timeout) {
        return with(copy -> copy.firstListTimeout = requirePositive("firstListTimeout", timeout));
    }

    /**
     * Sets the time without received data after which a stream is considered dead; 40 s by default. Agents send a comment
     * every 15 s.
     */
    public RollcallOptions withSilenceTimeout(Duration timeout) {
        return with(copy -> copy.silenceTimeout = requirePositive("silenceTimeout", timeout));
    }

    /** Sets the maximum delay before the next agent is tried; 5 s by default. */
    public RollcallOptions withMaxBackoff(Duration backoff) {
        return with(copy -> copy.maxBackoff = requirePositive("maxBackoff", backoff));
    }

    /** Sets the maximum number of services that can be followed at the same time; 1,000 by default. */
    public RollcallOptions withMaxServices(int services) {
        return with(copy -> copy.maxServices = requireServices(services));
    }

    /** Sets the zone of this process, whose endpoints the resolver prefers; empty for none. */
    public RollcallOptions withZone(String name) {
        return with(copy -> copy.zone = name);
    }

    /**
     * Sets whether the resolver retries requests, ejects failing endpoints and uses the standby; true by default. Without that,
     * the connect timeout is that of Vert.x. A policy that is set with {@link #withEjection} applies in any case.
     */
    public RollcallOptions withResilience(boolean on) {
        return with(copy -> copy.resilience = on);
    }

    /** Sets when failing endpoints get no requests for a while. */
    public RollcallOptions withEjection(EjectionPolicy policy) {
        return with(copy -> copy.ejection = policy);
    }

    /**
     * Sets a directory for the last endpoint lists, which are used if no agent responds at the start. Processes that share
     * an agent may share it.
     */
    public RollcallOptions withCacheDirectory(Path directory) {
        return with(copy -> copy.cacheDirectory = directory);
    }

    /** Sets the maximum age of a cached list; 1 h by default. */
    public RollcallOptions withCacheMaxAge(Duration age) {
        return with(copy -> copy.cacheMaxAge = requirePositive("cacheMaxAge", age));
    }

    /** Sets the receiver of the outcome of each request. */
    public RollcallOptions withObserver(RequestObserver other) {
        return with(copy -> copy.observer = other);
    }

    /** Returns the agents in order of preference, IPv6 addresses in brackets. */
    public List<HostAndPort> agents() {
        return agents.stream()
                .map(agent -> HostAndPort.create(bracketed(agent.host()), agent.port()))
                .toList();
    }

    List<Authority> agentAddresses() {
        return agents;
    }

    @Nullable
    PemFiles tls() {
        return tls;
    }

    /** See {@link #withFirstListTimeout}. */
    public Duration firstListTimeout() {
        return firstListTimeout;
    }

    /** See {@link #withSilenceTimeout}. */
    public Duration silenceTimeout() {
        return silenceTimeout;
    }

    /** See {@link #withMaxBackoff}. */
    public Duration maxBackoff() {
        return maxBackoff;
    }

    /** See {@link #withMaxServices}. */
    public int maxServices() {
        return maxServices;
    }

    String zone() {
        return zone;
    }

    EjectionPolicy ejection() {
        return Objects.requireNonNullElse(ejection, resilience ? EjectionPolicy.DEFAULT : EjectionPolicy.NEVER);
    }

    boolean resilience() {
        return resilience;
    }

    @Nullable
    Path cacheDirectory() {
        return cacheDirectory;
    }

    Duration cacheMaxAge() {
        return cacheMaxAge;
    }

    RequestObserver observer() {
        return observer;
    }

    /** Options are equal if all settings are. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RollcallOptions options && settings().equals(options.settings());
    }

    @Override
    public int hashCode() {
        return settings().hashCode();
    }

    @Override
    public String toString() {
        return "RollcallOptions[agents=" + agents + ", firstListTimeout=" + firstListTimeout + ", silenceTimeout="
                + silenceTimeout + ", maxBackoff=" + maxBackoff + ", maxServices=" + maxServices + "]";
    }

    private List<@Nullable Object> settings() {
        return Arrays.asList(
                agents,
                tls,
                firstListTimeout,
                silenceTimeout,
                maxBackoff,
                maxServices,
                zone,
                resilience,
                ejection(),
                cacheDirectory,
                cacheMaxAge,
                observer);
    }

    static String bracketed(String host) {
        return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    private static int requireServices(int services) {
        if (services < 1) {
            throw new IllegalArgumentException("maxServices must be at least 1: " + services);
        }
        return services;
    }

    private static Duration requirePositive(String name, Duration duration) {
        if (duration.toMillis() < 1) {
            throw new IllegalArgumentException(name + " must be at least 1 ms: " + duration);
        }
        return duration;
    }
}
