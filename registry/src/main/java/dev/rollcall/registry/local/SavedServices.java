package dev.rollcall.registry.local;

import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusCodes;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.Writer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the agent keeps across restarts: the services that were registered at runtime, maintenance modes, drains and
 * the statuses of TTL checks. Fields that not every release writes are optional.
 *
 * @param maintenance reason by service and id, for example {@code web/web-1}
 * @param agentMaintenance reason of the maintenance mode of the whole agent; null if it is off
 * @param instances by {@link Registration#stableName}
 */
record SavedServices(
        List<ServiceDefinition> services,
        Map<String, String> maintenance,
        @Nullable String agentMaintenance,
        Map<String, SavedInstance> instances) {
    static final SavedServices NONE = new SavedServices(List.of(), Map.of(), null, Map.of());

    private static final int VERSION = 1;

    SavedServices {
        services = List.copyOf(services);
        maintenance = Map.copyOf(maintenance);
        instances = Map.copyOf(instances);
    }

    /**
     * The new state of one instance.
     *
     * @param key see {@link Registration#stableName}
     * @param redefined whether {@code service} replaces the saved definition
     * @param service null if the instance is deregistered or configured, or is not redefined
     * @param maintenance reason of its maintenance mode; null if it is off
     */
    record Change(
            String key,
            boolean redefined,
            @Nullable ServiceDefinition service,
            @Nullable String maintenance,
            @Nullable SavedInstance instance) {
        JsonObject encode() {
            JsonObject json = new JsonObject().put("key", key);
            if (redefined) {
                json.put("service", service == null ? null : SavedServices.encode(service));
            }
            return json.put("maintenance", maintenance).put("instance", instance == null ? null : instance.encode());
        }

        /** @throws RuntimeException if a field is missing or invalid */
        static Change decode(JsonObject json) {
            JsonObject service = json.getJsonObject("service");
            JsonObject instance = json.getJsonObject("instance");
            return new Change(
                    Objects.requireNonNull(json.getString("key")),
                    json.containsKey("service"),
                    service == null ? null : decodeService(service),
                    json.getString("maintenance"),
                    instance == null ? null : SavedInstance.decode(instance));
        }
    }

    /** Returns the state after changes. */
    SavedServices with(List<Change> changes) {
        Map<String, ServiceDefinition> defined = new LinkedHashMap<>();
        services.forEach(service -> defined.put(service.name() + "/" + service.id(), service));
        Map<String, String> modes = new HashMap<>(maintenance);
        Map<String, SavedInstance> states = new HashMap<>(instances);
        for (Change change : changes) {
            if (change.redefined()) {
                defined.compute(change.key(), (key, earlier) -> change.service());
            }
            SavedInstance earlier = states.remove(change.key());
            modes.remove(earlier == null ? change.key() : earlier.name());
            SavedInstance instance = change.instance();
            if (instance != null) {
                states.put(change.key(), instance);
                modes.compute(instance.name(), (name, none) -> change.maintenance());
            }
        }
        return new SavedServices(List.copyOf(defined.values()), modes, agentMaintenance, states);
    }

    /**
     * Writes the JSON text in parts, because it can have many megabytes.
     *
     * @param id names this content in the {@link Journal}
     */
    void encode(Writer out, long id) throws IOException {
        out.write("{\n\"version\" : " + VERSION + ",\n\"id\" : " + id + ",\n\"services\" : [");
        String separator = " ";
        for (ServiceDefinition service : services) {
            out.write(separator + encode(service).encodePrettily());
            separator = ", ";
        }
        out.write(" ],\n\"maintenance\" : " + Json.encodePrettily(maintenance));
        out.write(",\n\"agentMaintenance\" : " + Json.encode(agentMaintenance));
        out.write(",\n\"instances\" : ");
        SavedInstance.encode(instances, out);
        out.write("\n}\n");
    }

    /** Returns the changes that follow the content with an id. */
    @FunctionalInterface
    interface Changes {
        List<Change> after(long id) throws IOException;
    }

    /** @throws InvalidServiceException if the text is damaged or has another version */
    static SavedServices decode(String text, Changes changes) throws IOException {
        try {
            JsonObject json = new JsonObject(text);
            Integer version = json.getInteger("version");
            if (version == null || version != VERSION) {
                throw new InvalidServiceException("its version is " + version + ", this agent reads " + VERSION);
            }
            return new SavedServices(
                            objects(json, "services")
                                    .map(SavedServices::decodeService)
                                    .toList(),
                            texts(json, "maintenance"),
                            json.getString("agentMaintenance"),
                            SavedInstance.decodeAll(json.getJsonObject("instances", new JsonObject())))
                    .with(changes.after(json.getLong("id", 0L)));
        } catch (DecodeException | ClassCastException | NullPointerException | IllegalArgumentException malformed) {
            // JsonObject reports nulls and values of the wrong type with these exceptions.
            throw new InvalidServiceException("it is not valid: " + malformed.getMessage());
        }
    }

    private static JsonObject encode(ServiceDefinition service) {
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

    private static ServiceDefinition decodeService(JsonObject json) {
        List<CheckDefinition> checks =
                objects(json, "checks").map(SavedServices::decodeCheck).toList();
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

    private static JsonObject encode(CheckDefinition check) {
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

    private static CheckDefinition decodeCheck(JsonObject json) {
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

    private static Stream<JsonObject> objects(JsonObject json, String key) {
        JsonArray array = json.getJsonArray(key);
        return IntStream.range(0, array.size()).mapToObj(array::getJsonObject);
    }

    private static List<String> texts(JsonArray array) {
        return IntStream.range(0, array.size()).mapToObj(array::getString).toList();
    }

    private static Map<String, String> texts(JsonObject json, String key) {
        Map<String, String> texts = new LinkedHashMap<>();
        JsonObject object = json.getJsonObject(key);
        object.fieldNames().forEach(name -> texts.put(name, object.getString(name)));
        return texts;
    }
}
