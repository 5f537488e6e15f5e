package dev.rollcall.agent.http.consul.query;

import dev.rollcall.agent.catalog.filter.FilterFields.Kind;
import java.util.Map;
import java.util.TreeMap;

/**
 * Fields that a filter can test in one kind of JSON object, with their types. Source: the tables in Consul's API
 * documentation.
 */
public final class Schema {

    /** Elements of {@code /v1/health/service}. */
    public static final Schema HEALTH = new Schema()
            .node("Node.", "Meta")
            .service("Service.", "Service")
            .check("Checks.")
            .put("Checks", Kind.LIST);

    /** Elements of {@code /v1/catalog/service}. */
    public static final Schema CATALOG = new Schema().node("", "NodeMeta").service("Service", "ServiceName");

    /** Elements of {@code /v1/catalog/nodes}. */
    public static final Schema NODES = new Schema().node("", "Meta");

    /** Health checks. */
    public static final Schema CHECKS = new Schema().check("");

    /** Elements of {@code /v1/agent/services}. */
    public static final Schema SERVICES = new Schema().service("", "Service");

    /** Elements of {@code /v1/agent/members}. */
    public static final Schema MEMBERS = new Schema()
            .texts("", "Name", "Addr")
            .put("Port", Kind.NUMBER)
            .put("Status", Kind.NUMBER)
            .put("Tags", Kind.MAP);

    private final Map<String, Kind> fields = new TreeMap<>();

    private Schema() {}

    Map<String, Kind> fields() {
        return fields;
    }

    private Schema put(String path, Kind kind) {
        fields.put(path, kind);
        return this;
    }

    private Schema texts(String prefix, String... names) {
        for (String name : names) {
            put(prefix + name, Kind.TEXT);
        }
        return this;
    }

    private Schema node(String prefix, String meta) {
        return texts(prefix, "ID", "Node", "Address", "Datacenter")
                .put(prefix + "TaggedAddresses", Kind.MAP)
                .put(prefix + meta, Kind.MAP);
    }

    private Schema service(String prefix, String name) {
        return texts(prefix, "ID", "Address", "Kind")
                .put(name.startsWith(prefix) ? name : prefix + name, Kind.TEXT)
                .put(prefix + "Port", Kind.NUMBER)
                .put(prefix + "Tags", Kind.LIST)
                .put(prefix + "Meta", Kind.MAP)
                .put(prefix + "TaggedAddresses", Kind.OBJECTS)
                .put(prefix + "EnableTagOverride", Kind.BOOLEAN)
                .put(prefix + "Weights.Passing", Kind.NUMBER)
                .put(prefix + "Weights.Warning", Kind.NUMBER)
                .put(prefix + "Connect.Native", Kind.BOOLEAN);
    }

    private Schema check(String prefix) {
        return texts(prefix, "CheckID", "Name", "Node", "Notes", "Output", "ServiceID", "ServiceName", "Status", "Type")
                .put(prefix + "ServiceTags", Kind.LIST);
    }
}
