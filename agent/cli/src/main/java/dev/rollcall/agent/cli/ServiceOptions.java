package dev.rollcall.agent.cli;

import dev.rollcall.net.Authority;
import dev.rollcall.net.text.HostNames;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The service of {@code rollcall run}, with the names of an agent's flags, and its form in Consul's API. */
final class ServiceOptions {
    private static final int MAX_PORT = 65_535;
    private static final int MAX_WEIGHT = 65_535;
    private static final int MAX_COUNT = 100;
    /** Rollcall's weight for each unit of Consul's. */
    private static final int WEIGHT_UNIT = 100;

    private static final Duration MIN_TTL = Duration.ofSeconds(2);

    @Option(names = "--service", required = true, paramLabel = "NAME", description = "name of the service")
    private String name = "";

    @Option(names = "--service-port", required = true, paramLabel = "PORT", description = "port of the process")
    private int port;

    @Option(names = "--service-id", paramLabel = "ID", description = "ID of the instance (default: from name and port)")
    private @Nullable String id;

    @Option(names = "--service-address", paramLabel = "HOST", description = "address (default: that of the agent)")
    private @Nullable String address;

    @Option(names = "--service-tag", paramLabel = "TAG", description = "tag; can be repeated")
    private List<String> tags = new ArrayList<>();

    @Option(names = "--service-meta", paramLabel = "K=V", description = "metadata entry; can be repeated")
    private Map<String, String> meta = new LinkedHashMap<>();

    @Option(names = "--service-zone", paramLabel = "ZONE", description = "zone of the instance")
    private String zone = "";

    @Option(names = "--service-weight", paramLabel = "N", description = "relative weight (default: 100)")
    private int weight = WEIGHT_UNIT;

    @Option(
            names = "--check",
            paramLabel = "URL",
            description = "health check: http://.., https://.., tcp://host:port, tls://.., grpc://.., grpcs://..,"
                    + " 'exec:PROGRAM ARGS' or ttl:30s; can be repeated (default: TCP on the port)")
    private List<String> checks = new ArrayList<>();

    @Option(
            names = "--check-interval",
            paramLabel = "TIME",
            converter = LastingCommand.Time.class,
            description = "time between checks (default: 2s)")
    private @Nullable Duration interval;

    @Option(
            names = "--check-timeout",
            paramLabel = "TIME",
            converter = LastingCommand.Time.class,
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
            converter = LastingCommand.Time.class,
            description = "time until the instance gets no traffic if Rollcall is killed (default: 10s)")
    private Duration ttl = Duration.ofSeconds(10);

    @Option(
            names = "--drain-delay",
            paramLabel = "TIME",
            converter = LastingCommand.Time.class,
            description = "time between the drain and the signal to the process (default: 3s)")
    private Duration drainDelay = Duration.ofSeconds(3);

    /** Returns an ID that is unique on this host. */
    String id() {
        return id != null
                ? id
                : name + (address == null ? "" : "-" + address.replaceAll("[^A-Za-z0-9]", "-")) + "-" + port;
    }

    Duration ttl() {
        return ttl;
    }

    Duration drainDelay() {
        return drainDelay;
    }

    /**
     * Returns the body of Consul's registration. The agent validates the rest.
     *
     * @param agentAddress target of the default check if the service has no address
     * @throws IllegalArgumentException if an option is invalid
     */
    JsonObject definition(String agentAddress) {
        require(HostNames.isLabel(name), HostNames.noLabel("--service", name));
        require(id == null || HostNames.isLabel(id), HostNames.noLabel("--service-id", id()));
        requireRange("--service-port", port, MAX_PORT);
        requireRange("--service-weight", weight, MAX_WEIGHT);
        requireRange("--check-rise", rise, MAX_COUNT);
        requireRange("--check-fall", fall, MAX_COUNT);
        require(ttl.compareTo(MIN_TTL) >= 0, "--ttl must be at least 2s");
        require(!tags.contains(""), "--service-tag must not be empty");
        require(!Duration.ZERO.equals(timeout), "--check-timeout must not be 0");
        String host = address == null ? agentAddress : HostNames.require("--service-address", address);
        List<JsonObject> all = (checks.isEmpty() ? Stream.of("tcp://" + new Authority(host, port)) : checks.stream())
                .map(this::check)
                .toList();
        require(
                headers.isEmpty() || all.stream().anyMatch(check -> check.containsKey("HTTP")),
                "--check-header is for http:// and https:// checks");
        require(
                verify || checks.stream().anyMatch(check -> check.matches("(?is)(https|tls|grpcs)://.*")),
                "--check-tls-verify is for https://, tls:// and grpcs:// checks");
        JsonObject service = new JsonObject()
                .put("Name", name)
                .put("ID", id())
                .put("Address", address == null ? "" : host)
                .put("Port", port)
                .put("Tags", new JsonArray(tags))
                .put("Meta", new JsonObject(new LinkedHashMap<>(meta)))
                .put("Locality", JsonObject.of("Zone", zone))
                .put("Checks", new JsonArray(new ArrayList<>(all)));
        // Agents of earlier releases refuse the second form.
        return weight % WEIGHT_UNIT == 0
                ? service.put(
                        "Weights", JsonObject.of("Passing", weight / WEIGHT_UNIT, "Warning", weight / WEIGHT_UNIT))
                : service.put("RollcallWeight", weight);
    }

    private JsonObject check(String text) {
        String[] parts = text.split(text.startsWith("exec:") || text.startsWith("ttl:") ? ":" : "://", 2);
        String kind = parts.length == 2 ? parts[0].toLowerCase(Locale.ROOT) : "";
        JsonObject check = switch (kind) {
            case "http", "https" -> JsonObject.of("HTTP", text, "Header", headers(), "DisableRedirects", true);
            case "tcp", "tls" -> JsonObject.of("TCP", parts[1], "TCPUseTLS", kind.equals("tls"));
            case "grpc", "grpcs" -> JsonObject.of("GRPC", parts[1], "GRPCUseTLS", kind.equals("grpcs"));
            case "exec" -> JsonObject.of("Args", JsonArray.of("sh", "-c", parts[1]));
            case "ttl" -> JsonObject.of("TTL", parts[1]);
            // The message must not contain the text, which can have a secret.
            default ->
                throw new IllegalArgumentException(
                        "--check must begin with http://, https://, tcp://, tls://, grpc://, grpcs://, exec: or ttl:");
        };
        return check.put("Name", kind)
                .put("Interval", interval == null ? "2s" : interval.toMillis() + "ms")
                .put("Timeout", timeout != null ? timeout.toMillis() + "ms" : kind.equals("exec") ? "10s" : "1s")
                .put("SuccessBeforePassing", rise == null ? 2 : rise)
                .put("FailuresBeforeCritical", fall == null ? 3 : fall)
                .put("TLSSkipVerify", !verify);
    }

    private JsonObject headers() {
        JsonObject byName = new JsonObject();
        for (String header : headers) {
            int colon = header.indexOf(':');
            require(colon > 0, "--check-header is not of the form 'Name: value'");
            String key = header.substring(0, colon).strip();
            byName.put(
                    key,
                    byName.getJsonArray(key, new JsonArray())
                            .add(header.substring(colon + 1).strip()));
        }
        return byName;
    }

    private static void requireRange(String option, @Nullable Integer value, int max) {
        require(value == null || (value >= 1 && value <= max), option + " must be 1 to " + max);
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
