package dev.rollcall.agent.cli;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.HostNames;
import dev.rollcall.client.wire.AgentRegistration;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.NamedPorts;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.WarmUp;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The service of {@code rollcall run}, with the names of an agent's flags, and its form in the services file. */
final class ServiceOptions {
    @Option(names = "--service", required = true, paramLabel = "NAME", description = "name of the service")
    private String name = "";

    @Option(
            names = "--service-port",
            required = true,
            paramLabel = "[NAME=]PORT",
            description = "port of the process; can be repeated with names")
    private List<String> ports = new ArrayList<>();

    @Option(names = "--service-id", paramLabel = "ID", description = "ID of the instance (default: from name and port)")
    private @Nullable String id;

    @Option(names = "--service-address", paramLabel = "HOST", description = "address (default: that of this host)")
    private @Nullable String address;

    @Option(names = "--service-wan-address", paramLabel = "HOST[:PORT]", description = "address for other sites")
    private String wanAddress = "";

    @Option(names = "--service-tag", paramLabel = "TAG", description = "tag; can be repeated")
    private List<String> tags = new ArrayList<>();

    @Option(names = "--service-meta", paramLabel = "K=V", description = "metadata entry; can be repeated")
    private Map<String, String> meta = new LinkedHashMap<>();

    @Option(names = "--service-zone", paramLabel = "ZONE", description = "zone of the instance")
    private String zone = "";

    @Option(names = "--service-weight", paramLabel = "N", description = "relative weight (default: 100)")
    private int weight = ServiceDefinition.DEFAULT_WEIGHT;

    @Option(names = "--service-warm-up", paramLabel = "TIME", description = "time over which it rises to its weight")
    private Duration warmUp = Duration.ZERO;

    @Option(
            names = "--check",
            paramLabel = "URL",
            description = "health check: http://.., https://.., tcp://host:port, tls://.., grpc://.., grpcs://..,"
                    + " 'exec:PROGRAM ARGS' or ttl:30s; can be repeated (default: TCP on the port)")
    private List<String> checks = new ArrayList<>();

    @Option(
            names = "--check-interval",
            paramLabel = "TIME",
            description = "time between checks (default: 1s for HTTP and gRPC, else 2s)")
    private @Nullable Duration interval;

    @Option(
            names = "--check-timeout",
            paramLabel = "TIME",
            description = "time after which a check fails (default: 1s; 10s for commands)")
    private @Nullable Duration timeout;

    @Option(names = "--check-rise", paramLabel = "N", description = "passes until it gets traffic again (default: 2)")
    private @Nullable Integer rise;

    @Option(names = "--check-fall", paramLabel = "N", description = "failures until it gets no traffic (default: 3)")
    private @Nullable Integer fall;

    @Option(names = "--check-header", paramLabel = "HEADER", description = "'Name: value' for HTTP; can be repeated")
    private List<String> headers = new ArrayList<>();

    @Option(
            names = "--check-tls-verify",
            arity = "1",
            paramLabel = "true|false",
            description = "verifies the certificate of checks with TLS (default: true)")
    private boolean verify = true;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "time until the instance gets no traffic if Rollcall is killed (default: 10s)")
    private Duration ttl = Duration.ofSeconds(10);

    @Option(
            names = "--drain-delay",
            paramLabel = "TIME",
            description = "time between the drain and the signal to the process (default: 3s)")
    private Duration drainDelay = Duration.ofSeconds(3);

    /**
     * Prepares the options for an agent on another host, which other hosts may use too.
     *
     * @param own the address from which this host reaches that agent
     */
    void forRemoteAgent(String own) {
        require(
                checks.stream().noneMatch(check -> check.startsWith("exec:")),
                "an exec: check would run on the host of the agent: use --join, which starts an agent on this host");
        address = address == null ? own : address;
    }

    /** Returns an ID that is unique on this host. */
    String id() {
        return id != null ? id : AgentRegistration.defaultId(name, address == null ? "" : address, port());
    }

    private int port() {
        return NamedPorts.defaultOfFlag(ports);
    }

    String name() {
        return name;
    }

    Duration ttl() {
        return ttl;
    }

    Duration drainDelay() {
        return drainDelay;
    }

    /** Returns these options. Throws an {@link InvalidServiceException} or {@link IllegalArgumentException} if one is invalid. */
    ServiceOptions validate() {
        ServiceDefinition.Builder service = ServiceDefinition.registeredAs(name).registeredId(id());
        tags.forEach(service::tag);
        service.wanAddress(wanAddress);
        NamedPorts.ofFlag(ports).forEach(service::port);
        service.address(address).port(port()).weight(weight).warmUp(warmUp).build();
        WarmUp.of(warmUp).problemWith(weight).ifPresent(problem -> require(false, "--service-warm-up: " + problem));
        require(ttl.toSeconds() >= ServiceDefinition.MIN_TTL_SECONDS, "--ttl must be at least 2s");
        require(rise == null || (rise >= 1 && rise <= 100), "--check-rise must be 1 to 100");
        require(fall == null || (fall >= 1 && fall <= 100), "--check-fall must be 1 to 100");
        require(!Duration.ZERO.equals(timeout), "--check-timeout must not be 0");
        Set<String> keys = new HashSet<>();
        checks("localhost").forEach(check -> keys.addAll(check.keySet()));
        require(headers.isEmpty() || keys.contains("http"), "--check-header is for http:// and https:// checks");
        boolean tls = keys.contains("tls-verify");
        require(verify || tls, "--check-tls-verify is for https://, tls:// and grpcs:// checks");
        return this;
    }

    /** Returns the entry without ID and checks. */
    Map<String, Object> entry() {
        Map<String, Object> entry = new HashMap<>(Map.of("name", name, "port", port(), "zone", zone, "weight", weight));
        entry.put("address", address == null ? "" : address);
        entry.put("tags", tags.stream().distinct().toList());
        entry.put("wan-address", wanAddress);
        entry.put("warm-up", warmUp.isZero() ? "" : warmUp.toSeconds() + "s");
        entry.put("meta", meta);
        entry.put("ports", NamedPorts.ofFlag(ports));
        return entry;
    }

    /** @param agentAddress target of the default check if the service has no address */
    List<Map<String, Object>> checks(String agentAddress) {
        String host = address == null ? agentAddress : HostNames.require("--service-address", address);
        return checks.isEmpty()
                ? List.of(check("tcp://" + new Authority(host, port())))
                : checks.stream().map(this::check).toList();
    }

    /** Sets only the given options, so that the defaults are those of the agent's flags. */
    private Map<String, Object> check(String text) {
        String[] parts = text.split(":", 2);
        // The message must not contain the text, which can have a secret.
        require(text.matches("(?s)(exec:|ttl:|\\w+://).*"), "--check must be a URL, or begin with exec: or ttl:");
        if (parts[0].equals("ttl")) {
            return Map.of("name", "ttl", "ttl", parts[1]);
        }
        JsonObject check = new JsonObject()
                .put("name", parts[0].toLowerCase(Locale.ROOT))
                .put("interval", interval == null ? null : interval.toMillis() + "ms")
                .put("timeout", timeout == null ? null : timeout.toMillis() + "ms")
                .put("rise", rise)
                .put("fall", fall);
        if (parts[0].equals("exec")) {
            check.put("command", List.of("sh", "-c", parts[1]));
        } else {
            CheckAction action = CheckAction.parse(text);
            boolean http = action instanceof CheckAction.Http;
            check.put(action.type().text(), http ? text : action.target())
                    .put("headers", http ? headers() : null)
                    .put("tls-verify", action.tls() == null ? null : verify);
        }
        return AgentHttp.withoutNulls(check).getMap();
    }

    private Map<String, List<String>> headers() {
        Map<String, List<String>> byName = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String header : headers) {
            require(header.indexOf(':') > 0, "--check-header is not of the form 'Name: value'");
            String[] parts = header.split(":", 2);
            byName.computeIfAbsent(parts[0].strip(), key -> new ArrayList<>()).add(parts[1].strip());
        }
        return byName;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
