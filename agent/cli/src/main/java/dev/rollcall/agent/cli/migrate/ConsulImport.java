package dev.rollcall.agent.cli.migrate;

import dev.rollcall.agent.cli.http.HttpResult;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.stream.Stream;

/**
 * Copies the keys and the external services of a running Consul through the Consul API of an agent.
 *
 * @param prefix of the keys; if it is not empty, only keys are copied
 * @param overwrite whether what differs in Rollcall is replaced
 * @param dryRun whether nothing is written
 */
public record ConsulImport(ConsulApi consul, ConsulApi rollcall, String prefix, boolean overwrite, boolean dryRun) {
    /** What has no counterpart: its description, the path of its list, and the field that names an element. */
    private record Feature(String what, String path, String field) {}

    private static final String MESH_SETTINGS = "configuration entries of the mesh";
    private static final List<Feature> FEATURES = List.of(
            new Feature("ACL tokens (create them with 'rollcall token create')", "/v1/acl/tokens", "AccessorID"),
            new Feature("ACL policies (create roles with 'rollcall auth' or etcdctl)", "/v1/acl/policies", "Name"),
            new Feature("prepared queries", "/v1/query", "Name"),
            new Feature("intentions", "/v1/connect/intentions", "DestinationName"),
            new Feature("namespaces", "/v1/namespaces", "Name"),
            new Feature("peerings", "/v1/peerings", "Name"));
    private static final List<String> CONFIG_KINDS = List.of(
            "proxy-defaults",
            "service-defaults",
            "service-resolver",
            "service-router",
            "service-splitter",
            "ingress-gateway",
            "terminating-gateway",
            "api-gateway",
            "exported-services",
            "mesh");

    /** @throws CopyException if either side fails; what was copied until then stays */
    public ImportReport run(Messages messages) {
        if (consul.isRollcall()) {
            throw new CopyException(consul + " is an agent of Rollcall: name Consul with --from");
        }
        HttpResult leader = consul.send("/v1/status/leader", null, null);
        if (!leader.ok() || !leader.body().startsWith("\"")) {
            throw new CopyException(consul + " returned " + leader.reason() + " for /v1/status/leader: check --from"
                    + " and its scheme, and --datacenter");
        }
        ImportReport report = new ImportReport(messages);
        try (Workers workers = new Workers()) {
            new ConsulKeys(this, report).copy(workers);
            if (prefix.isEmpty()) {
                new ConsulCatalog(this, report).copy(workers);
                listOthers(report);
            }
        }
        // Consul before 1.11 does not say that it has filtered a list.
        if (consul.wasFiltered()
                || consul.send("/v1/acl/tokens", null, token -> {}).status() == 403) {
            messages.warn(
                    "Consul omits keys, nodes and services that the token may not read: use a management token to get all");
        }
        return report;
    }

    private void listOthers(ImportReport report) {
        Stream.concat(
                        FEATURES.stream(),
                        CONFIG_KINDS.stream().map(kind -> new Feature(MESH_SETTINGS, "/v1/config/" + kind, "Name")))
                .forEach(feature -> {
                    // Other errors mean that this Consul lacks the feature.
                    HttpResult response = consul.send(
                            feature.path,
                            null,
                            element -> report.leaveOut(
                                    feature.what,
                                    consul.object(feature.path, element).text(feature.field)));
                    if (response.status() == 403) {
                        report.note("lists that the token may not read", feature.path);
                    }
                });
        if (consul.get("/v1/catalog/datacenters") instanceof JsonArray names && names.size() > 1) {
            names.forEach(name ->
                    report.note("datacenters, of which one was copied (see --datacenter)", String.valueOf(name)));
        }
    }
}
