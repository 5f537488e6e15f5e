package dev.rollcall.agent.adapters.consul.config;

import dev.rollcall.agent.adapters.consul.Scopes;
import dev.rollcall.agent.adapters.consul.http.CheckBody;
import dev.rollcall.agent.adapters.consul.http.ServiceBody;
import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.GoDuration;
import dev.rollcall.registry.platform.settings.Spelling;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Converts a service or a check of a file to the body of a request that would register it, and that body as the agent converts
 * a request. What a request may not have is an error.
 *
 * @param agent name of this agent
 */
record Definition(String agent) {
    private static final JsonObject DEFAULT_WEIGHTS = JsonObject.of("passing", 1, "warning", 1);

    private enum Type {
        TEXT,
        TEXTS,
        NUMBER,
        FLAG,
        DURATION,
        /** The caller reads it. */
        OTHER
    }

    /** The fields that a kind of block can have. */
    private static final class Schema {
        final List<String> names = new ArrayList<>();
        final Map<String, Type> types = new HashMap<>();

        Schema with(Type type, String list) {
            for (String name : list.split(" ", -1)) {
                names.add(name);
                types.put(JsonBody.normalized(name), type);
            }
            return this;
        }
    }

    private static final Schema SERVICE = new Schema()
            .with(Type.TEXT, "id name address socket_path")
            .with(Type.TEXTS, "tags")
            .with(Type.NUMBER, "port")
            .with(Type.FLAG, "enable_tag_override")
            .with(Type.OTHER, "meta tagged_addresses weights locality check checks")
            .with(Type.OTHER, "kind connect proxy proxy_destination ports token namespace partition");
    private static final Schema CHECK = new Schema()
            .with(Type.TEXT, "id check_id name notes service_id status http method body tcp grpc tls_server_name")
            .with(Type.TEXT, "docker_container_id")
            .with(Type.TEXTS, "args script_args")
            .with(Type.NUMBER, "success_before_passing failures_before_warning failures_before_critical")
            .with(Type.FLAG, "disable_redirects tcp_use_tls grpc_use_tls tls_skip_verify h2ping_use_tls")
            .with(Type.DURATION, "interval timeout ttl deregister_critical_service_after")
            .with(Type.OTHER, "header script udp h2ping os_service alias_node alias_service")
            .with(Type.OTHER, "shell output_max_size token namespace partition");
    private static final Schema WEIGHTS = new Schema().with(Type.NUMBER, "passing warning");
    private static final Schema LOCALITY = new Schema().with(Type.TEXT, "region zone");
    private static final Schema ADDRESS =
            new Schema().with(Type.TEXT, "address").with(Type.NUMBER, "port");
    private static final Schema PORT =
            new Schema().with(Type.TEXT, "name").with(Type.NUMBER, "port").with(Type.FLAG, "default");

    /**
     * A check that is not part of a service's block.
     *
     * @param serviceId empty for a check of the node
     */
    record Check(String serviceId, CheckDefinition definition) {}

    ServiceDefinition service(ConfigField block) throws ConfigException {
        List<ConfigField> others = new ArrayList<>();
        JsonObject body = read(block, SERVICE, others);
        String id = new JsonBody(body).firstText("id", "name");
        List<ConfigField> checks = new ArrayList<>();
        JsonArray ports = new JsonArray();
        List<ConfigField> lastChecks = new ArrayList<>();
        for (ConfigField field : others) {
            switch (field.key()) {
                case "checks" -> checks.addAll(field.blocks());
                // Unlike in a request, it counts after the list, which decides the default ids.
                case "check" -> lastChecks.addAll(field.blocks());
                case "meta" -> textMap(field).forEach(part(body, "meta")::put);
                case "locality" -> part(body, "locality").mergeIn(read(field, LOCALITY, List.of()));
                case "weights" -> {
                    JsonObject earlier = body.getJsonObject("weights", DEFAULT_WEIGHTS);
                    body.put("weights", earlier.copy().mergeIn(read(field, WEIGHTS, List.of())));
                }
                case "taggedaddresses" -> {
                    for (ConfigField address : field.fields()) {
                        part(body, "taggedaddresses").put(address.name(), read(address, ADDRESS, List.of()));
                    }
                }
                case "ports" -> {
                    for (ConfigField port : field.blocks()) {
                        ports.add(read(port, PORT, List.of()));
                    }
                }
                default -> refuseUnsupported(field);
            }
        }
        checks.addAll(lastChecks);
        body.put("checks", checksOfService(checks, id)).put("ports", ports);
        return convert(block, () -> ServiceBody.parse(new JsonBody(body), agent));
    }

    /** Each check is converted by itself too, so that an error has its line. */
    private static JsonArray checksOfService(List<ConfigField> blocks, String serviceId) throws ConfigException {
        List<ConfigField> checks = blocks.stream().filter(ConfigField::isSet).toList();
        JsonArray bodies = new JsonArray();
        for (int number = 1; number <= checks.size(); number++) {
            ConfigField block = checks.get(number - 1);
            JsonObject body = checkBody(block);
            String defaultId = ServiceBody.checkId(serviceId, number, checks.size());
            bodies.add(body.put("checkid", parseCheck(block, body, defaultId).id()));
        }
        return bodies;
    }

    Check check(ConfigField block) throws ConfigException {
        JsonObject body = checkBody(block);
        String id = new JsonBody(body).firstText("checkid", "id", "name");
        if (id.isEmpty()) {
            throw block.wrong("this check needs an 'id' or a 'name'");
        }
        return new Check(body.getString("serviceid", ""), parseCheck(block, body, id));
    }

    private static CheckDefinition parseCheck(ConfigField block, JsonObject body, String defaultId)
            throws ConfigException {
        return convert(block, () -> CheckBody.parse(new JsonBody(body), defaultId, ""));
    }

    private static JsonObject checkBody(ConfigField block) throws ConfigException {
        List<ConfigField> others = new ArrayList<>();
        JsonObject body = read(block, CHECK, others);
        for (ConfigField field : others) {
            if (field.key().equals("header")) {
                for (ConfigField header : field.fields()) {
                    part(body, "header").put(header.name(), new JsonArray(header.texts()));
                }
            } else {
                refuseUnsupported(field);
            }
        }
        return body;
    }

    /** Refuses a field that the agent cannot obey, unless it asks for nothing. */
    static void refuseUnsupported(ConfigField field) throws ConfigException {
        String advice = switch (field.key()) {
            // As in a request, these change no result.
            case "token", "shell", "outputmaxsize" -> null;
            case "namespace", "partition" -> Scopes.isDefault(field.value()) ? null : Scopes.ADVICE;
            case "kind" -> field.value().equals("typical") ? null : "there is no service mesh: remove this service";
            case "connect", "proxy", "proxydestination" -> "there is no service mesh: remove it";
            default -> "use a check with http, tcp, grpc, args or ttl";
        };
        if (advice != null && field.isSet()) {
            throw field.wrong(field.shown() + " is not supported: " + advice);
        }
    }

    /**
     * Returns the simple fields of a block, by their normalized names.
     *
     * @param others receives the other fields
     */
    private static JsonObject read(ConfigField block, Schema schema, List<ConfigField> others) throws ConfigException {
        JsonObject body = new JsonObject();
        for (ConfigField field : block.fields()) {
            Type type = schema.types.get(field.key());
            if (type == null) {
                String nearest = Spelling.nearest(field.name(), schema.names);
                throw field.wrong("unknown key " + field.shown() + " in " + block.shown()
                        + (nearest == null ? ": remove it" : ": did you mean '" + nearest + "'?"));
            }
            Object earlier = body.getValue(field.key());
            switch (type) {
                case TEXT -> body.put(field.key(), field.text());
                case TEXTS -> body.put(field.key(), new JsonArray(field.texts()));
                case NUMBER -> body.put(field.key(), field.number());
                case FLAG -> body.put(field.key(), field.flag());
                case DURATION -> body.put(field.key(), duration(field));
                case OTHER -> others.add(field);
            }
            if (earlier != null && !earlier.equals(body.getValue(field.key()))) {
                throw field.repeated();
            }
        }
        return body;
    }

    private static String duration(ConfigField field) throws ConfigException {
        if (field.value() instanceof String text && (text.isEmpty() || GoDuration.parse(text) != null)) {
            return text;
        }
        throw field.wrong(field.shown() + " has to be a number with a unit in quotes, such as \"10s\" or \"5m\"");
    }

    static Map<String, String> textMap(ConfigField field) throws ConfigException {
        Map<String, String> map = new LinkedHashMap<>();
        for (ConfigField entry : field.fields()) {
            map.put(entry.name(), entry.text());
        }
        return map;
    }

    private static JsonObject part(JsonObject body, String name) {
        if (!body.containsKey(name)) {
            body.put(name, new JsonObject());
        }
        return body.getJsonObject(name);
    }

    static <T> T convert(ConfigField block, Supplier<T> conversion) throws ConfigException {
        try {
            return conversion.get();
        } catch (InvalidServiceException e) {
            throw block.wrong(String.valueOf(e.getMessage()).replaceAll("://[^/@\\s]+@", "://(hidden)@"));
        }
    }
}
