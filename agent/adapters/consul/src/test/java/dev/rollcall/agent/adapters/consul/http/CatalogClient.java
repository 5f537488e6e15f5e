package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A client of Consul's API at a port of this host. It describes the catalog without the {@link #DIFFERENCES}. */
record CatalogClient(ConsulFixture http, int port) {
    /** What {@link #describe} leaves out, in the words of the manual. */
    static final List<String> DIFFERENCES = List.of(
            "`ServiceAddress` is never empty",
            "a service without checks has a passing one",
            "`CreateIndex` and `ModifyIndex` are those of the service",
            "is the first line of the result",
            "An IPv6 address is shown without brackets",
            "A node without `ID` or `TaggedAddresses` gets derived ones",
            "A service shows the name of its node in the spelling of its own request",
            "Lists of checks are in the order of their registration",
            "`Definition` shows the values in effect",
            "`Type` is never empty for a registered check of a service, and only `agent/checks` has its `Notes`");

    /** The ids that requests give to nodes, without the last digit. */
    static final String NODE_ID = "40e4a748-2192-161a-0510-9bf59fe950b";

    Response send(HttpMethod method, String path, String body) {
        RequestOptions options = new RequestOptions()
                .setMethod(method)
                .setHost("127.0.0.1")
                .setPort(port)
                .setURI("/v1/" + path);
        return Await.value(http.send(options, Buffer.buffer(body.replace('`', '"'))));
    }

    /** @param body with backticks for quotes */
    Response put(String path, String body) {
        return send(HttpMethod.PUT, path, body);
    }

    Response get(String path) {
        return send(HttpMethod.GET, path, "");
    }

    List<JsonObject> list(String path) {
        return objects(get(path).array());
    }

    static List<JsonObject> objects(JsonArray array) {
        return array.stream().map(JsonObject.class::cast).toList();
    }

    /** Registers an element of {@code health/service} in the catalog, with one more tag. */
    Response writeBack(JsonObject entry, String tag) {
        JsonObject node = entry.getJsonObject("Node");
        JsonObject service = entry.getJsonObject("Service");
        // Consul refuses a check that spells its node in another way.
        objects(entry.getJsonArray("Checks")).forEach(check -> check.remove("Node"));
        service.put("Tags", tags(service, "Tags").add(tag));
        return put(
                "catalog/register",
                JsonObject.of(
                                "ID",
                                node.getString("ID"),
                                "Node",
                                node.getString("Node"),
                                "Address",
                                node.getString("Address"),
                                "NodeMeta",
                                node.getValue("Meta"),
                                "Service",
                                service,
                                "Checks",
                                entry.getValue("Checks"))
                        .encode());
    }

    /** Returns the responses by path. The service {@code consul} and the node of the fixture's member are left out. */
    Map<String, Object> describe() {
        Map<String, Object> all = new TreeMap<>();
        JsonObject names = get("catalog/services").object();
        names.remove("consul");
        for (String name : names.fieldNames()) {
            all.put(
                    "catalog/services " + name,
                    tags(names, name).stream().sorted().toList());
            all.put(
                    "health/service/" + name,
                    list("health/service/" + name).stream()
                            .map(CatalogClient::entry)
                            .toList());
            all.put(
                    "passing " + name,
                    list("health/service/" + name + "?passing").size());
            all.put(
                    "catalog/service/" + name,
                    list("catalog/service/" + name).stream()
                            .map(one -> fields(one, "Address", "ServiceID", "ServicePort") + tags(one, "ServiceTags"))
                            .toList());
        }
        all.put(
                "catalog/nodes",
                list("catalog/nodes").stream()
                        .filter(node -> !nodeName(node).equals("m1"))
                        .map(CatalogClient::node)
                        .toList());
        all.put(
                "health/state/any",
                checks(list("health/state/any")).stream()
                        .filter(check -> !check.startsWith("m1"))
                        .toList());
        all.put(
                "agent/checks",
                values("agent/checks")
                        .map(check -> fields(check, "CheckID", "Name", "Status", "ServiceID"))
                        .toList());
        all.put(
                "agent/services",
                values("agent/services")
                        .map(service -> fields(service, "ID", "Service", "Address", "Port"))
                        .toList());
        return all;
    }

    private Stream<JsonObject> values(String path) {
        return get(path).object().stream().map(field -> (JsonObject) field.getValue());
    }

    private static String entry(JsonObject entry) {
        JsonObject node = entry.getJsonObject("Node");
        JsonObject service = entry.getJsonObject("Service");
        String address = (service.getString("Address").isEmpty() ? node : service).getString("Address");
        return node(node)
                + fields(service, "ID", "Service", "Port", "Weights", "EnableTagOverride")
                + address.replaceAll("[\\[\\]]", "")
                + tags(service, "Tags")
                + map(service, "Meta")
                + map(service, "TaggedAddresses")
                + checks(objects(entry.getJsonArray("Checks")));
    }

    private static String node(JsonObject node) {
        String id = node.getString("ID").startsWith(NODE_ID) ? node.getString("ID") : "";
        return nodeName(node) + fields(node, "Address") + id + " "
                + map(node, "Meta").get("rack");
    }

    static String nodeName(JsonObject json) {
        return json.getString("Node").toLowerCase(Locale.ROOT);
    }

    private static List<String> checks(List<JsonObject> checks) {
        return checks.stream()
                .filter(check -> !(check.getString("CheckID").startsWith("service:")
                        && check.getString("Status").equals("passing")))
                .map(check -> nodeName(check)
                        + fields(check, "CheckID", "Name", "Status", "ServiceID")
                        + fields(check.getJsonObject("Definition"), "TCP", "HTTP", "Interval"))
                .sorted()
                .toList();
    }

    private static String fields(JsonObject json, String... names) {
        return Stream.of(names).map(json::getValue).toList().toString();
    }

    private static JsonArray tags(JsonObject json, String field) {
        return Objects.requireNonNullElse(json.getJsonArray(field), new JsonArray());
    }

    private static Map<String, Object> map(JsonObject json, String field) {
        return new TreeMap<>(Objects.requireNonNullElse(json.getJsonObject(field), new JsonObject())
                .getMap());
    }
}
