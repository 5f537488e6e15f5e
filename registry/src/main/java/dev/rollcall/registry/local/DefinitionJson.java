package dev.rollcall.registry.local;

import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusCodes;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Encodes service definitions for {@link SavedServices} and {@link ExternalService}. */
final class DefinitionJson {
    private DefinitionJson() {}

    static JsonObject encode(ServiceDefinition service) {
        JsonArray checks = new JsonArray();
        service.checks().forEach(check -> checks.add(encode(check)));
        JsonObject meta = new JsonObject();
        service.meta().forEach(meta::put);
        return new JsonObject()
                .put("name", service.name())
                .put("id", service.id())
                .put("address", service.address())
                .put("port", service.port())
                .put("zone", service.zone())
                .put("weight", service.weight())
                .put("tags", new JsonArray(service.tags()))
                .put("meta", meta)
                .put("ttl", service.ttlSeconds())
                .put("checks", checks)
                .put("portCheck", service.portCheck())
                .put("consul", service.consul());
    }

    /** @throws RuntimeException if a field is missing or invalid */
    static ServiceDefinition decode(JsonObject json) {
        List<CheckDefinition> checks =
                objects(json, "checks").map(DefinitionJson::decodeCheck).toList();
        return new ServiceDefinition(
                json.getString("name"),
                json.getString("id"),
                json.getString("address"),
                json.getInteger("port"),
                json.getString("zone"),
                json.getInteger("weight"),
                texts(json.getJsonArray("tags")),
                texts(json, "meta"),
                json.getInteger("ttl"),
                checks,
                json.getBoolean("portCheck"),
                json.getString("consul"));
    }

    static JsonObject encode(CheckDefinition check) {
        Duration deregisterAfter = check.deregisterAfter();
        return new JsonObject()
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

    static CheckDefinition decodeCheck(JsonObject json) {
        Long deregisterAfterMs = json.getLong("deregisterAfterMs");
        return CheckDefinition.of(decodeAction(json))
                .id(json.getString("id"))
                .name(json.getString("name"))
                .notes(json.getString("notes"))
                .interval(Duration.ofMillis(json.getLong("intervalMs")))
                .timeout(Duration.ofMillis(json.getLong("timeoutMs")))
                .rise(json.getInteger("rise"))
                .fall(json.getInteger("fall"))
                .refusedIsCritical(json.getBoolean("refusedIsCritical", false))
                .warnAfter(json.getInteger("warnAfter", 0))
                .initialStatus(Status.parse(json.getString("initialStatus")))
                .deregisterAfter(deregisterAfterMs == null ? null : Duration.ofMillis(deregisterAfterMs))
                .build();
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
            json.put("args", new JsonArray(command.args()));
        } else if (action instanceof CheckAction.Ttl reports) {
            json.put("ms", reports.ttl().toMillis());
        }
        CheckTls tls = action.tls();
        return tls == null
                ? json
                : json.put(
                        "tls",
                        new JsonObject()
                                .put("caFile", tls.caFile())
                                .put("verify", tls.verify())
                                .put("serverName", tls.serverName()));
    }

    private static CheckAction decodeAction(JsonObject check) {
        for (CheckAction.Type type : CheckAction.Type.values()) {
            JsonObject json = check.getJsonObject(type.text());
            if (json != null) {
                return decodeAction(type, json);
            }
        }
        throw new InvalidServiceException("a check has no known type");
    }

    private static CheckAction decodeAction(CheckAction.Type type, JsonObject json) {
        return switch (type) {
            case HTTP -> {
                Map<String, List<String>> headers = new LinkedHashMap<>();
                JsonObject encoded = json.getJsonObject("headers");
                encoded.fieldNames().forEach(name -> headers.put(name, texts(encoded.getJsonArray(name))));
                yield new CheckAction.Http(
                        json.getString("url"),
                        json.getString("method"),
                        headers,
                        json.getString("body"),
                        StatusCodes.parse(json.getString("status")),
                        json.getBoolean("followRedirects"),
                        tls(json));
            }
            case TCP -> new CheckAction.Tcp(HostPort.parse(json.getString("address")), tls(json));
            case GRPC ->
                new CheckAction.Grpc(HostPort.parse(json.getString("address")), json.getString("service"), tls(json));
            case COMMAND -> new CheckAction.Command(texts(json.getJsonArray("args")));
            case TTL -> new CheckAction.Ttl(Duration.ofMillis(json.getLong("ms")));
        };
    }

    private static @Nullable CheckTls tls(JsonObject json) {
        JsonObject tls = json.getJsonObject("tls");
        return tls == null
                ? null
                : new CheckTls(tls.getString("caFile"), tls.getBoolean("verify"), tls.getString("serverName"));
    }

    static Stream<JsonObject> objects(JsonObject json, String key) {
        JsonArray array = json.getJsonArray(key);
        return IntStream.range(0, array.size()).mapToObj(array::getJsonObject);
    }

    private static List<String> texts(JsonArray array) {
        return IntStream.range(0, array.size()).mapToObj(array::getString).toList();
    }

    static Map<String, String> texts(JsonObject json, String key) {
        Map<String, String> texts = new LinkedHashMap<>();
        JsonObject object = json.getJsonObject(key);
        object.fieldNames().forEach(name -> texts.put(name, object.getString(name)));
        return texts;
    }
}
