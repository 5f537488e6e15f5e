package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.dialect.Dialects;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.http.HttpHeaders;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks requests and responses against an OpenAPI document, and records which of its operations and events have occurred. It
 * is stricter than the document, which allows the fields of later versions: a field, header or parameter that is not described
 * is an error.
 */
final class ApiDescription {
    private static final Set<String> GENERAL_HEADERS = Set.of(
            "content-type",
            "content-length",
            "transfer-encoding",
            "cache-control",
            "date",
            "vary",
            "x-content-type-options");
    /** The only status that may rely on the default response. */
    private static final int UNKNOWN_HOST = 421;

    private final JsonNode document;
    private final SchemaRegistry validator = SchemaRegistry.withDialect(
            Dialects.getOpenApi31(),
            registry -> registry.schemaRegistryConfig(
                    SchemaRegistryConfig.builder().formatAssertionsEnabled(true).build()));
    private final Map<JsonNode, Schema> schemas = new HashMap<>();
    private final List<Operation> operations = new ArrayList<>();
    private final Set<String> unexercised = new TreeSet<>();

    /** @param item the entry of the path, which has the parameters of all its methods */
    record Operation(String method, String path, JsonNode item, JsonNode node) {
        String route() {
            return method + " " + path;
        }

        String permission() {
            return node.required("x-permission").asText();
        }
    }

    ApiDescription(String json) throws JsonProcessingException {
        document = new ObjectMapper().readTree(json);
        document.at("/components/schemas").forEach(ApiDescription::closeMembers);
        document.required("paths")
                .forEachEntry((path, item) -> item.forEachEntry((method, node) -> {
                    if (!method.equals("parameters")) {
                        Operation operation = new Operation(method.toUpperCase(Locale.ROOT), path, item, node);
                        operations.add(operation);
                        unexercised.add(operation.route());
                        events(operation)
                                .forEachEntry((event, schema) -> unexercised.add(operation.route() + " " + event));
                    }
                }));
    }

    /** Forbids unknown fields in the values that a schema contains. A named schema stays open, because others extend it. */
    private static void closeMembers(JsonNode schema) {
        schema.path("allOf").forEach(ApiDescription::closeMembers);
        schema.path("properties").forEach(ApiDescription::close);
        close(schema.path("items"));
        close(schema.path("additionalProperties"));
    }

    private static void close(JsonNode schema) {
        if (schema instanceof ObjectNode object) {
            object.put("unevaluatedProperties", false);
            closeMembers(object);
        }
    }

    String version() {
        return document.at("/info/version").asText();
    }

    List<Operation> operations() {
        return operations;
    }

    /** Returns the operations that have not succeeded yet, and the events that have not arrived. */
    Set<String> unexercised() {
        return unexercised;
    }

    /** @param request method, path and an optional body, separated by spaces */
    Operation find(String request) {
        String[] parts = request.split("[ ?]", 3);
        return operations.stream()
                .filter(operation -> operation.method().equals(parts[0])
                        && parts[1].matches(operation.path().replaceAll("\\{\\w+}", "[^/]+")))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no operation for " + request));
    }

    /** Checks a response, and its request if that has succeeded. The body of an event stream is left to {@link #checkEvent}. */
    void check(String request, HttpResponse<?> response) {
        Operation operation = find(request);
        int status = response.statusCode();
        String what = request + ", status " + status;
        if (status == 200) {
            checkRequest(operation, request);
            unexercised.remove(operation.route());
        }
        boolean head = operation.method().equals("HEAD");
        JsonNode described = resolve((head ? operation.item().required("get") : operation.node())
                .path("responses")
                .path(status == UNKNOWN_HOST ? "default" : Integer.toString(status)));
        assertFalse(described.isMissingNode(), what + " is not described");
        checkHeaders(what, described.path("headers"), response.headers());
        String type = response.headers().firstValue("Content-Type").orElse("").split(";", 2)[0];
        JsonNode content = described.path("content").path(type);
        assertFalse(content.isMissingNode(), what + ": the type '" + type + "' is not described");
        if (!head && type.endsWith("json")) {
            validate(what, content.required("schema"), String.valueOf(response.body()));
        }
    }

    void checkEvent(String request, String event, String data) {
        Operation operation = find(request);
        assertTrue(events(operation).has(event), request + ": the event " + event + " is not described");
        validate(request + ", event " + event, events(operation).required(event), data);
        unexercised.remove(operation.route() + " " + event);
    }

    private static JsonNode events(Operation operation) {
        return operation.node().at("/responses/200/content/text~1event-stream/x-events");
    }

    private void checkRequest(Operation operation, String request) {
        String[] parts = request.split(" ", 3);
        Map<String, List<String>> query = new HashMap<>(new QueryStringDecoder(parts[1]).parameters());
        for (JsonNode owner : List.of(operation.item(), operation.node())) {
            for (JsonNode reference : owner.path("parameters")) {
                JsonNode parameter = resolve(reference);
                String name = parameter.required("name").asText();
                if (parameter.required("in").asText().equals("query")) {
                    checkValues(request + ": " + name, parameter, query.getOrDefault(name, List.of()));
                    query.remove(name);
                }
            }
        }
        assertEquals(Set.of(), query.keySet(), request + ": parameters that are not described");
        JsonNode body = operation.node().path("requestBody");
        assertTrue(parts.length == 3 ? body.isObject() : !body.path("required").asBoolean(), request + ": the body");
        if (parts.length == 3 && body.path("content").has("application/json")) {
            validate(request, body.requiredAt("/content/application~1json/schema"), parts[2]);
        }
    }

    private void checkHeaders(String what, JsonNode described, HttpHeaders headers) {
        Set<String> unknown = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        unknown.addAll(headers.map().keySet());
        GENERAL_HEADERS.forEach(unknown::remove);
        described.forEachEntry((name, header) -> {
            checkValues(what + ": " + name, resolve(header), headers.allValues(name));
            unknown.remove(name);
        });
        assertEquals(Set.of(), unknown, what + ": headers that are not described");
    }

    /** Checks the texts of a parameter or header. */
    private void checkValues(String what, JsonNode described, List<String> values) {
        assertFalse(values.isEmpty() && described.path("required").asBoolean(), what + " is missing");
        JsonNode schema = described.required("schema").has("items")
                ? described.requiredAt("/schema/items")
                : described.required("schema");
        boolean text = resolve(schema).required("type").asText().equals("string");
        values.forEach(value -> validate(what, schema, text ? new TextNode(value).toString() : value));
    }

    private void validate(String what, JsonNode schema, String json) {
        Schema compiled = schemas.computeIfAbsent(schema, open -> {
            ObjectNode root = open.deepCopy();
            close(root);
            root.set("components", document.required("components"));
            return validator.getSchema(root.toString());
        });
        assertEquals(List.of(), compiled.validate(json, InputFormat.JSON), () -> what + ": " + json);
    }

    private JsonNode resolve(JsonNode node) {
        return node.has("$ref")
                ? document.requiredAt(node.required("$ref").asText().substring(1))
                : node;
    }
}
