package dev.rollcall.agent.cli.migrate;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.cli.migrate.ImportReport.Kind;
import dev.rollcall.agent.cli.migrate.ImportReport.Outcome;
import dev.rollcall.registry.model.JsonReader;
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
    private record Node(JsonReader fields, JsonReader services, List<JsonReader> checks) {
        static @Nullable Node read(ConsulApi api, String name) {
            String path = "/v1/catalog/node/" + HttpCall.escape(name) + "?consistent";
            if (!(api.get(path) instanceof JsonObject entry)) {
                return null;
            }
            List<JsonReader> checks = new ArrayList<>();
            api.forEachObject("/v1/health/node/" + HttpCall.escape(name) + "?consistent", checks::add);
            return new Node(api.object(path, entry.getValue("Node")), new JsonReader(entry).child("Services"), checks);
        }

        boolean hasAgent() {
            return checks.stream().anyMatch(check -> check.text("CheckID").equals("serfHealth"));
        }

        /** The checks of a service, or of the node for the empty id. */
        List<JsonReader> checksOf(String serviceId) {
            return checks.stream()
                    .filter(check -> check.text("ServiceID").equals(serviceId))
                    .toList();
        }

        /** What clients see of the node. */
        List<Object> summary() {
            return List.of(fields.text("Address"), fields.object("Meta"));
        }

        /** What clients see of a service. */
        List<Object> summary(JsonReader service) {
            String address = service.text("Address");
            Stream<String> tags = service.texts("Tags").stream().filter(tag -> !"".equals(tag));
            return List.of(
                    service.text("Service"),
                    address.isEmpty() ? fields.text("Address") : address,
                    service.number("Port"),
                    tags.collect(Collectors.toSet()),
                    service.object("Meta"),
                    service.object("Weights"));
        }

        /** Whether it has these checks. Rollcall finds the status of a check with a definition by itself. */
        boolean hasAll(List<JsonReader> wanted) {
            return wanted.stream()
                    .allMatch(check -> checks.stream()
                            .anyMatch(own -> own.text("CheckID").equals(check.text("CheckID"))
                                    && (isRun(check) || own.text("Status").equals(check.text("Status")))));
        }
    }

    void copy(Workers workers) {
        if (job.dryRun() && job.rollcall().get("/v1/external") instanceof JsonObject existing) {
            planned.put(Kind.SERVICE, existing.getJsonArray("instances").size());
        }
        job.consul()
                .forEachObject("/v1/catalog/nodes?consistent", node -> workers.submit(() -> copy(node.text("Node"))));
        workers.await();
    }

    private void copy(String name) {
        Node node = Node.read(job.consul(), name);
        if (node == null) {
            return;
        }
        List<JsonReader> services = node.services.source().fieldNames().stream()
                .map(node.services::child)
                .toList();
        if (node.hasAgent()) {
            report.leaveOut("nodes with an agent", name);
            services.stream()
                    .filter(service -> !service.text("ID").equals("consul"))
                    .forEach(service -> report.leaveOut(
                            "services of agents (register them with the agents of Rollcall)", service.text("Service")));
            return;
        }
        Node existing = Node.read(job.rollcall(), name);
        if (existing != null && existing.hasAgent()) {
            String reason = "an agent of Rollcall has this name; its services are left out too";
            report.add(Kind.NODE, name, Outcome.REFUSED, reason);
            return;
        }
        JsonObject request = only(node.fields, List.of("Node", "ID", "Address", "TaggedAddresses"))
                .put("NodeMeta", node.fields.object("Meta"));
        // Rollcall runs only checks of services. That of a node counts for all its services, so each gets a copy.
        List<JsonReader> probes =
                node.checksOf("").stream().filter(ConsulCatalog::isRun).toList();
        List<JsonReader> checks =
                node.checksOf("").stream().filter(check -> !isRun(check)).toList();
        if (services.isEmpty()) {
            probes.forEach(
                    probe -> report.leaveOut("probes of nodes without services", name + "/" + probe.text("CheckID")));
        }
        boolean same = existing != null && existing.summary().equals(node.summary()) && existing.hasAll(checks);
        Outcome outcome = register(Kind.NODE, name, existing != null, same, request.copy(), checks);
        for (JsonReader service : services) {
            String id = service.text("ID");
            String item = name + "/" + id;
            boolean known = existing != null && existing.services.has(id);
            List<JsonReader> own =
                    Stream.concat(node.checksOf(id).stream(), probes.stream()).toList();
            boolean equal = existing != null
                    && known
                    && existing.summary(existing.services.child(id)).equals(node.summary(service))
                    && existing.hasAll(own);
            if (!List.of("", "typical").contains(service.text("Kind"))) {
                report.leaveOut("proxies and gateways of the mesh", item);
            } else if (!equal && (outcome == Outcome.REFUSED || outcome == Outcome.DIFFERENT)) {
                // It would get another address or status than in Consul.
                report.add(Kind.SERVICE, item, Outcome.REFUSED, "its node is not copied");
            } else {
                JsonObject withService = request.copy().put("Service", only(service, SERVICE_FIELDS));
                register(Kind.SERVICE, item, known, equal, withService, own);
                if (service.child("Connect").flag("Native")) {
                    report.leaveOut("the setting Connect.Native of services", item);
                }
            }
        }
    }

    /** The checks are in the same request, so that a failing service gets no traffic. */
    private Outcome register(
            Kind kind, String name, boolean exists, boolean same, JsonObject request, List<JsonReader> checks) {
        Outcome outcome = same
                ? Outcome.UNCHANGED
                : !exists ? Outcome.COPIED : job.overwrite() ? Outcome.REPLACED : Outcome.DIFFERENT;
        String reason = "";
        if (outcome == Outcome.COPIED || outcome == Outcome.REPLACED) {
            var copies = checks.stream().map(check -> copyOf(check, name)).toList();
            request.put("Checks", new JsonArray(copies)).put(DRY_RUN, job.dryRun());
            HttpResult response = job.rollcall()
                    .put("/v1/catalog/register", request.toBuffer().getBytes());
            outcome = response.ok() ? outcome : Outcome.REFUSED;
            reason = response.reason();
        }
        int limit = Objects.requireNonNull(LIMITS.get(kind));
        if (job.dryRun() && outcome == Outcome.COPIED && planned.merge(kind, 1, Integer::sum) > limit) {
            outcome = Outcome.REFUSED;
            reason = "a cluster has at most " + limit + " external " + kind.plural;
        }
        report.add(kind, name, outcome, reason);
        for (JsonReader check : outcome == Outcome.REFUSED ? List.<JsonReader>of() : checks) {
            String what = isRun(check)
                    ? "checks that a voter runs, so that each voter has to reach their targets"
                    : "checks that keep their status until a client registers them again";
            report.note(what, name + "/" + check.text("CheckID"));
        }
        return outcome;
    }

    /** Consul itself does not run the checks of its catalog. Rollcall does, and would delete a service that nothing registers again. */
    private JsonObject copyOf(JsonReader check, String owner) {
        JsonObject copy = only(check, CHECK_FIELDS).copy();
        Object limit = new JsonReader(copy).object("Definition").remove(DEREGISTER_AFTER);
        if (limit != null && !List.of("", "0", "0s").contains(limit.toString())) {
            report.leaveOut("the setting " + DEREGISTER_AFTER + " of checks", owner + "/" + check.text("CheckID"));
        }
        return copy;
    }

    /** Whether the definition of a check has a target. */
    private static boolean isRun(JsonReader check) {
        JsonReader definition = check.child("Definition");
        return Stream.of("HTTP", "TCP", "GRPC")
                .anyMatch(field -> !definition.text(field).isEmpty());
    }

    private static JsonObject only(JsonReader all, List<String> fields) {
        JsonObject selected = new JsonObject();
        JsonObject source = all.source();
        fields.stream().filter(all::has).forEach(field -> selected.put(field, source.getValue(field)));
        return selected;
    }
}
