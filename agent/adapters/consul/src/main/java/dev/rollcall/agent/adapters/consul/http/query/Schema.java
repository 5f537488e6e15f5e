package dev.rollcall.agent.adapters.consul.http.query;

import dev.rollcall.agent.discovery.catalog.filter.FilterFields.Kind;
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
            .add(Kind.LIST, "", "Checks");

    /** Elements of {@code /v1/catalog/service}. */
    public static final Schema CATALOG = new Schema().node("", "NodeMeta").service("Service", "Name");

    /** Elements of {@code /v1/catalog/nodes}. */
    public static final Schema NODES = new Schema().node("", "Meta");

    /** Health checks. */
    public static final Schema CHECKS = new Schema().check("");

    /** Elements of {@code /v1/agent/services}. */
    public static final Schema SERVICES = new Schema().service("", "Service");

    /** Elements of {@code /v1/agent/members}. */
    public static final Schema MEMBERS = new Schema()
            .add(Kind.TEXT, "", "Name", "Addr")
            .add(Kind.NUMBER, "", "Port", "Status")
            .add(Kind.MAP, "", "Tags");

    private final Map<String, Kind> fields = new TreeMap<>();

    private Schema() {}

    Map<String, Kind> fields() {
        return fields;
    }

    private Schema add(Kind kind, String prefix, String... names) {
        for (String name : names) {
            fields.put(prefix + name, kind);
        }
        return this;
    }

    private Schema node(String prefix, String meta) {
        return add(Kind.TEXT, prefix, "ID", "Node", "Address", "Datacenter")
                .add(Kind.MAP, prefix, "TaggedAddresses", meta);
    }

    private Schema service(String prefix, String name) {
        return add(Kind.TEXT, prefix, "ID", "Address", "Kind", name)
                .add(Kind.NUMBER, prefix, "Port", "Weights.Passing", "Weights.Warning")
                .add(Kind.LIST, prefix, "Tags")
                .add(Kind.MAP, prefix, "Meta")
                .add(Kind.OBJECTS, prefix, "TaggedAddresses")
                .add(Kind.BOOLEAN, prefix, "EnableTagOverride", "Connect.Native");
    }

    private Schema check(String prefix) {
        return add(Kind.TEXT, prefix, "CheckID", "Name", "Node", "Notes", "Output", "Status", "Type")
                .add(Kind.TEXT, prefix, "ServiceID", "ServiceName")
                .add(Kind.LIST, prefix, "ServiceTags");
    }
}
