package dev.rollcall.agent.cli.migrate;

import dev.rollcall.agent.cli.http.HttpResult;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.function.Consumer;

/**
 * Copies the keys and the external services of a running Consul through the Consul API of an agent.
 *
 * @param prefix of the keys; if it is not empty, only keys are copied
 * @param overwrite whether what differs in Rollcall is replaced
 * @param dryRun whether nothing is written
 */
public record ConsulImport(ConsulApi consul, ConsulApi rollcall, String prefix, boolean overwrite, boolean dryRun) {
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
        // Consul says that it has filtered a list only from 1.11 on, and never to an anonymous caller.
        if (consul.send("/v1/acl/tokens", null, token -> {}).status() == 403) {
            throw filtered();
        }
        ImportReport report = new ImportReport(messages);
        try (Workers workers = new Workers()) {
            new ConsulKeys(this, report).copy(workers);
            if (prefix.isEmpty()) {
                new ConsulCatalog(this, report).copy(workers);
                listOthers(report);
            }
        }
        if (consul.wasFiltered()) {
            throw filtered();
        }
        return report;
    }

    private CopyException filtered() {
        return new CopyException(consul + " omits the keys, nodes and services that the token may not read, so the"
                + " copy would be incomplete: use a management token");
    }

    private void listOthers(ImportReport report) {
        list(report, "ACL tokens (create them with 'rollcall token create')", "/v1/acl/tokens", "AccessorID");
        list(report, "ACL policies (create roles with 'rollcall auth' or etcdctl)", "/v1/acl/policies", "Name");
        list(report, "prepared queries", "/v1/query", "Name");
        list(report, "intentions", "/v1/connect/intentions", "DestinationName");
        list(report, "namespaces", "/v1/namespaces", "Name");
        list(report, "peerings", "/v1/peerings", "Name");
        CONFIG_KINDS.forEach(kind -> list(report, "configuration entries of the mesh", "/v1/config/" + kind, "Name"));
        if (consul.get("/v1/catalog/datacenters") instanceof JsonArray names && names.size() > 1) {
            names.forEach(name ->
                    report.note("datacenters, of which one was copied (see --datacenter)", String.valueOf(name)));
        }
    }

    /** Reports what has no counterpart, given its description, the path of its list, and the field that names an element. */
    private void list(ImportReport report, String what, String path, String field) {
        Consumer<Object> leaveOut =
                element -> report.leaveOut(what, consul.object(path, element).text(field));
        // Other errors mean that this Consul lacks the feature.
        if (consul.send(path, null, leaveOut).status() == 403) {
            report.note("lists that the token may not read", path);
        }
    }
}
