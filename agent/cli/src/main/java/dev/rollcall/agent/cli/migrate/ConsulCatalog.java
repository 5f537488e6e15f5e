package dev.rollcall.agent.cli.migrate;

import dev.rollcall.agent.cli.migrate.ImportReport.Kind;
import dev.rollcall.agent.cli.migrate.ImportReport.Outcome;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Copies the nodes that have no agent, which lack the check {@code serfHealth}, with their services and checks. */
final class ConsulCatalog {
    private static final List<String> SERVICE_FIELDS = List.of(
            "ID",
            "Service",
            "Tags",
            "Address",
            "TaggedAddresses",
            "Port",
            "Ports",
            "SocketPath",
            "Meta",
            "Weights",
            "Locality",
            "EnableTagOverride");
    private static final List<String> CHECK_FIELDS =
            List.of("CheckID", "Name", "Status", "Notes", "Output", "ServiceID", "Definition");

    private static final String DEREGISTER_AFTER = "DeregisterCriticalServiceAfter";
    private static final String DRY_RUN = "RollcallDryRun";

    /** The limits of a cluster. An agent sees each item of a dry run alone, so the sum is counted here. */
    private static final Map<Kind, Integer> LIMITS = Map.of(Kind.SERVICE, 1_000, Kind.NODE, 2_000);

    private final Map<Kind, Integer> planned = new ConcurrentHashMap<>();
    private final ConsulImport job;
    private final ImportReport report;

    ConsulCatalog(ConsulImport job, ImportReport report) {
        this.job = job;
        this.report = report;
    }

    /** A node in the catalog of one side. */
    private record Node(JsonObject fields, JsonObject services, List<JsonObject> checks) {
        static @Nullable Node read(ConsulApi api, String name) {
            String path = "/v1/catalog/node/" + ConsulApi.escape(name) + "?consistent";
            if (!(api.get(path) instanceof JsonObject entry)) {
                return null;
            }
            List<JsonObject> checks = new ArrayList<>();
            api.forEachObject("/v1/health/node/" + ConsulApi.escape(name) + "?consistent", checks::add);
            return new Node(api.object(path, entry.getValue("Node")), object(entry, "Services"), checks);
        }

        boolean hasAgent() {
            return checks.stream().anyMatch(check -> text(check, "CheckID").equals("serfHealth"));
        }

        /** The checks of a service, or of the node for the empty id. */
        List<JsonObject> checksOf(String serviceId) {
            return checks.stream()
                    .filter(check -> text(check, "ServiceID").equals(serviceId))
                    .toList();
        }

        /** What clients see of the node. */
        List<Object> summary() {
            return List.of(text(fields, "Address"), object(fields, "Meta"));
        }

        /** What clients see of a service. */
        List<Object> summary(JsonObject service) {
            String address = text(service, "Address");
            JsonArray tags = Objects.requireNonNullElse(service.getJsonArray("Tags"), new JsonArray());
            return List.of(
                    text(service, "Service"),
                    address.isEmpty() ? text(fields, "Address") : address,
                    service.getInteger("Port", 0),
                    tags.stream().filter(tag -> !"".equals(tag)).collect(Collectors.toSet()),
                    object(service, "Meta"),
                    object(service, "Weights"));
        }

        /** Whether it has these checks. Rollcall finds the status of a check with a definition by itself. */
        boolean hasAll(List<JsonObject> wanted) {
            return wanted.stream()
                    .allMatch(check -> checks.stream()
                            .anyMatch(own -> text(own, "CheckID").equals(text(check, "CheckID"))
                                    && (isRun(check) || text(own, "Status").equals(text(check, "Status")))));
        }
    }

    void copy(Workers workers) {
        if (job.dryRun() && job.rollcall().get("/v1/external") instanceof JsonObject existing) {
            planned.put(Kind.SERVICE, existing.getJsonArray("instances").size());
        }
        job.consul()
                .forEachObject("/v1/catalog/nodes?consistent", node -> workers.submit(() -> copy(text(node, "Node"))));
        workers.await();
    }

    private void copy(String name) {
        Node node = Node.read(job.consul(), name);
        if (node == null) {
            return;
        }
        List<JsonObject> services = node.services.fieldNames().stream()
                .map(node.services::getJsonObject)
                .toList();
        if (node.hasAgent()) {
            report.leaveOut("nodes with an agent", name);
            services.stream()
                    .filter(service -> !text(service, "ID").equals("consul"))
                    .forEach(service -> report.leaveOut(
                            "services of agents (register them with the agents of Rollcall)",
                            text(service, "Service")));
            return;
        }
        Node existing = Node.read(job.rollcall(), name);
        if (existing != null && existing.hasAgent()) {
            report.add(
                    Kind.NODE,
                    name,
                    Outcome.REFUSED,
                    "an agent of Rollcall has this name; its services are left out too");
            return;
        }
        JsonObject request = only(node.fields, List.of("Node", "ID", "Address", "TaggedAddresses"))
                .put("NodeMeta", object(node.fields, "Meta"));
        List<JsonObject> checks = node.checksOf("");
        boolean same = existing != null && existing.summary().equals(node.summary()) && existing.hasAll(checks);
        Outcome outcome = register(Kind.NODE, name, existing != null, same, request.copy(), checks);
        for (JsonObject service : services) {
            String item = name + "/" + text(service, "ID");
            JsonObject known = existing == null ? null : existing.services.getJsonObject(text(service, "ID"));
            List<JsonObject> own = node.checksOf(text(service, "ID"));
            boolean equal = existing != null
                    && known != null
                    && existing.summary(known).equals(node.summary(service))
                    && existing.hasAll(own);
            if (!List.of("", "typical").contains(text(service, "Kind"))) {
                report.leaveOut("proxies and gateways of the mesh", item);
            } else if (!equal && (outcome == Outcome.REFUSED || outcome == Outcome.DIFFERENT)) {
                // It would get another address or status than in Consul.
                report.add(Kind.SERVICE, item, Outcome.REFUSED, "its node is not copied");
            } else {
                register(
                        Kind.SERVICE,
                        item,
                        known != null,
                        equal,
                        request.copy().put("Service", only(service, SERVICE_FIELDS)),
                        own);
                if (object(service, "Connect").getBoolean("Native", false)) {
                    report.leaveOut("the setting Connect.Native of services", item);
                }
            }
        }
    }

    /** The checks are in the same request, so that a failing service gets no traffic. */
    private Outcome register(
            Kind kind, String name, boolean exists, boolean same, JsonObject request, List<JsonObject> checks) {
        Outcome outcome = same
                ? Outcome.UNCHANGED
                : !exists ? Outcome.COPIED : job.overwrite() ? Outcome.REPLACED : Outcome.DIFFERENT;
        String reason = "";
        if (outcome == Outcome.COPIED || outcome == Outcome.REPLACED) {
            request.put(
                    "Checks",
                    new JsonArray(
                            checks.stream().map(check -> copyOf(check, name)).toList()));
            ConsulApi.Response response = send(request.put(DRY_RUN, job.dryRun()), name);
            outcome = response.ok() ? outcome : Outcome.REFUSED;
            reason = response.reason();
        }
        int limit = Objects.requireNonNull(LIMITS.get(kind));
        if (job.dryRun() && outcome == Outcome.COPIED && planned.merge(kind, 1, Integer::sum) > limit) {
            outcome = Outcome.REFUSED;
            reason = "a cluster has at most " + limit + " external " + kind.plural;
        }
        report.add(kind, name, outcome, reason);
        for (JsonObject check : outcome == Outcome.REFUSED ? List.<JsonObject>of() : checks) {
            report.note(
                    isRun(check)
                            ? "checks that a voter runs, so that each voter has to reach their targets"
                            : "checks that keep their status until a client registers them again",
                    name + "/" + text(check, "CheckID"));
        }
        return outcome;
    }

    private ConsulApi.Response send(JsonObject request, String name) {
        ConsulApi.Response response =
                job.rollcall().put("/v1/catalog/register", request.toBuffer().getBytes());
        if (job.dryRun() && response.body().contains(DRY_RUN)) {
            report.note("items that may be refused, which an agent before 0.3.0 cannot tell", name);
            return new ConsulApi.Response(200, "");
        }
        return response;
    }

    /** Consul itself does not run the checks of its catalog. Rollcall does, and would delete a service that nothing registers again. */
    private JsonObject copyOf(JsonObject check, String owner) {
        JsonObject copy = only(check, CHECK_FIELDS).copy();
        Object limit = object(copy, "Definition").remove(DEREGISTER_AFTER);
        if (limit != null && !List.of("", "0", "0s").contains(limit.toString())) {
            report.leaveOut("the setting " + DEREGISTER_AFTER + " of checks", owner + "/" + text(check, "CheckID"));
        }
        return copy;
    }

    /** Whether the definition of a check has a target. */
    private static boolean isRun(JsonObject check) {
        JsonObject definition = object(check, "Definition");
        return Stream.of("HTTP", "TCP", "GRPC")
                .anyMatch(field -> !text(definition, field).isEmpty());
    }

    private static JsonObject only(JsonObject all, List<String> fields) {
        JsonObject selected = new JsonObject();
        fields.stream()
                .filter(field -> all.getValue(field) != null)
                .forEach(field -> selected.put(field, all.getValue(field)));
        return selected;
    }

    private static String text(JsonObject object, String field) {
        return Objects.requireNonNullElse(object.getString(field), "");
    }

    private static JsonObject object(JsonObject object, String field) {
        return Objects.requireNonNullElse(object.getJsonObject(field), new JsonObject());
    }
}
