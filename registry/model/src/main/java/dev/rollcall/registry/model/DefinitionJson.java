package dev.rollcall.registry.model;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Encodes service definitions, for the file of an agent and for the keys of external services. */
public final class DefinitionJson {
    /** Stored form: the definition of an external service has {@link CheckAction.Fixed} as this TTL. */
    public static final CheckAction STORED_FIXED_STATUS = new CheckAction.Ttl(Duration.ofDays(3_650));

    private static final String ONE_IS_WARNING = "oneIsWarning";

    private DefinitionJson() {}

    public static JsonObject encode(ServiceDefinition service) {
        for (CheckDefinition check : service.checks()) {
            if (check.action() instanceof CheckAction.Refused refused && refused.ofService()) {
                return new JsonObject(refused.saved());
            }
        }
        JsonArray checks = new JsonArray();
        service.checks().forEach(check -> checks.add(encode(check)));
        JsonObject json = new JsonObject()
                .put("name", service.name())
                .put("id", service.id())
                .put("address", service.address())
                .put("port", service.port())
                .put("zone", service.zone())
                .put("weight", service.weight())
                .put("tags", new JsonArray(service.tags()))
                .put("meta", InstanceRecord.json(service.meta()))
                .put("ttl", service.ttlSeconds())
                .put("checks", checks)
                .put("portCheck", service.portCheck())
                .put("consul", AttributesJson.consulText(service.attributes()));
        return AttributesJson.store(service.attributes(), json);
    }

    /** @throws InvalidServiceException if a field is missing or invalid */
    public static ServiceDefinition decode(JsonObject encoded) {
        JsonReader json = new JsonReader(encoded).require("port", "checks", "portCheck");
        boolean mayBeOfConsul = !json.text("consul").isEmpty();
        return new ServiceDefinition(
                json.text("name"),
                json.textOrNull("id"),
                json.textOrNull("address"),
                json.number("port"),
                json.text("zone"),
                json.number("weight"),
                json.texts("tags"),
                json.textMap("meta"),
                json.number("ttl"),
                // Stored form: up to 0.5.0, the checks that set a tag have a list of their own.
                Stream.of("checks", "tagChecks")
                        .flatMap(list -> json.objects(list, check -> decodeCheck(check, mayBeOfConsul)).stream())
                        .toList(),
                json.flag("portCheck"),
                AttributesJson.withConsul(AttributesJson.read(encoded), json.text("consul")));
    }

    public static JsonObject encode(CheckDefinition check) {
        if (check.action() instanceof CheckAction.Refused refused) {
            return new JsonObject(refused.saved());
        }
        Duration deregisterAfter = check.deregisterAfter();
        return (check.setsTag() ? JsonObject.of("tag", check.tag()) : new JsonObject())
                .put("id", check.id())
                .put("name", check.name())
                .put("notes", check.notes())
                .put(check.type().text(), encode(check.action()))
                .put("intervalMs", check.interval().toMillis())
                .put("timeoutMs", check.timeout().toMillis())
                .put("rise", check.rise())
                .put("fall", check.fall())
                .put("refusedIsCritical", check.refusedIsCritical())
                .put("warnAfter", check.warnAfter())
                .put("initialStatus", check.initialStatus().text())
                .put("deregisterAfterMs", deregisterAfter == null ? null : deregisterAfter.toMillis());
    }

    public static CheckDefinition decodeCheck(JsonObject encoded) {
        return decodeCheck(encoded, true);
    }

    /** @param serviceMayBeOfConsul false if the service of the check lacks what Consul's API always sets */
    private static CheckDefinition decodeCheck(JsonObject encoded, boolean serviceMayBeOfConsul) {
        JsonReader json = new JsonReader(encoded);
        CheckDefinition check = CheckDefinition.of(decodeAction(json))
                .id(json.text("id"))
                .name(json.text("name"))
                .notes(json.text("notes"))
                .tag(json.text("tag"))
                .interval(Duration.ofMillis(json.longNumber("intervalMs")))
                .timeout(Duration.ofMillis(json.longNumber("timeoutMs")))
                .rise(json.number("rise"))
                .fall(json.number("fall"))
                .refusedIsCritical(json.flag("refusedIsCritical"))
                .warnAfter(json.number("warnAfter"))
                .initialStatus(Status.parse(json.text("initialStatus")))
                .deregisterAfter(
                        json.has("deregisterAfterMs") ? Duration.ofMillis(json.longNumber("deregisterAfterMs")) : null)
                .build();
        if (check.action() instanceof CheckAction.Command command
                && !json.child("command").has(ONE_IS_WARNING)
                && isOfConsul(check, serviceMayBeOfConsul)) {
            return check.toBuilder()
                    .action(CheckAction.Command.ofConsul(command.args()))
                    .build();
        }
        return json.child("ttl").has("heartbeat") ? check : withHeartbeatByName(check);
    }

    /** Stored form: 0.2.0 marks the heartbeat of {@code rollcall run} and of the library only by the name of its check. */
    private static CheckDefinition withHeartbeatByName(CheckDefinition check) {
        boolean named = check.name().equals("rollcall run") || check.name().equals("rollcall library");
        return named && check.action() instanceof CheckAction.Ttl reports
                ? check.toBuilder()
                        .action(new CheckAction.Ttl(reports.ttl(), true))
                        .build()
                : check;
    }

    /**
     * Stored form: up to 0.5.0, a command check does not say what exit code 1 means, so its origin decides. Consul's API always sets
     * a name, a number of failures and an initial status, and has no tags. A check that it adds to another service has its own id.
     */
    private static boolean isOfConsul(CheckDefinition check, boolean serviceMayBeOfConsul) {
        return !check.name().isEmpty()
                && !check.refusedIsCritical()
                && check.initialStatus() != Status.STARTING
                && !check.setsTag()
                && (serviceMayBeOfConsul || !check.id().startsWith("service:"));
    }

    private static JsonObject encode(CheckAction action) {
        JsonObject json = new JsonObject();
        if (action instanceof CheckAction.Http http) {
            JsonObject headers = new JsonObject();
            http.headers().forEach((name, values) -> headers.put(name, new JsonArray(values)));
            json.put("url", http.url())
                    .put("method", http.method())
                    .put("headers", headers)
                    .put("body", http.body())
                    .put("status", http.passing().toString())
                    .put("followRedirects", http.followRedirects());
        } else if (action instanceof CheckAction.Tcp tcp) {
            json.put("address", tcp.address().toString());
        } else if (action instanceof CheckAction.Grpc grpc) {
            json.put("address", grpc.address().toString()).put("service", grpc.service());
        } else if (action instanceof CheckAction.Command command) {
            json.put("args", new JsonArray(command.args())).put(ONE_IS_WARNING, command.oneIsWarning());
        } else if (action instanceof CheckAction.Ttl reports) {
            json.put("ms", reports.ttl().toMillis()).put("heartbeat", reports.heartbeat());
        } else if (action instanceof CheckAction.Fixed) {
            return encode(STORED_FIXED_STATUS);
        }
        CheckTls tls = action.tls();
        if (tls != null) {
            var options = JsonObject.of("caFile", tls.caFile(), "verify", tls.verify(), "serverName", tls.serverName());
            json.put("tls", options);
        }
        return json;
    }

    private static CheckAction decodeAction(JsonReader check) {
        for (CheckAction.Type type : CheckAction.Type.values()) {
            if (check.has(type.text())) {
                return decodeAction(type, check.child(type.text()));
            }
        }
        throw new InvalidServiceException("a check has no known type");
    }

    private static CheckAction decodeAction(CheckAction.Type type, JsonReader json) {
        return switch (type) {
            case HTTP -> {
                Map<String, List<String>> headers = new LinkedHashMap<>();
                JsonReader given = json.child("headers");
                given.source().fieldNames().forEach(name -> headers.put(name, given.texts(name)));
                String url = json.text("url");
                String method = json.text("method");
                String body = json.text("body");
                StatusCodes codes = StatusCodes.parse(json.text("status"));
                yield new CheckAction.Http(url, method, headers, body, codes, json.flag("followRedirects"), tls(json));
            }
            case TCP -> new CheckAction.Tcp(HostPort.parse(json.text("address")), tls(json));
            case GRPC -> new CheckAction.Grpc(HostPort.parse(json.text("address")), json.text("service"), tls(json));
            case COMMAND -> new CheckAction.Command(json.texts("args"), json.flag(ONE_IS_WARNING));
            case TTL -> new CheckAction.Ttl(Duration.ofMillis(json.longNumber("ms")), json.flag("heartbeat"));
        };
    }

    private static @Nullable CheckTls tls(JsonReader json) {
        JsonReader tls = json.child("tls");
        return json.has("tls")
                ? new CheckTls(
                        tls.textOrNull("caFile"), tls.require("verify").flag("verify"), tls.textOrNull("serverName"))
                : null;
    }
}
