package dev.rollcall.agent.cli;

import static dev.rollcall.agent.cli.JsonResponse.text;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Lists the instances of a service. Records have the names of failing checks and a reason; the queried agent also has the
 * output of its own checks.
 */
@Command(
        name = "instances",
        description = {
            "Lists the instances of a service, or of all services, in any status. Exit code 1 if there are none.",
            "Overrides and checks that do not pass follow the table. rollcall checks shows the whole output."
        },
        footer = {
            "",
            "Example: rollcall instances orders --watch",
            "         rollcall instances --filter 'zone == \"eu-1\" and meta.version != \"7\"'"
        })
final class InstancesCommand extends RemoteCommand {
    @Parameters(arity = "0..1", paramLabel = "SERVICE", description = "name of the service (default: all services)")
    private String service = "";

    @Mixin
    private FilterOption filter = new FilterOption();

    @Option(
            names = "--watch",
            description = "keeps the table up to date until interrupted; as JSON, prints one line for each change")
    private boolean watch;

    /** The response of the agent, with the results of its own checks. */
    private record Listing(JsonObject body, List<JsonObject> instances, List<String> warnings) {}

    @Override
    public Integer call() {
        if (watch) {
            new LiveView(out(), err(), json()).follow(this::frame);
            return 0;
        }
        Listing listing = read();
        listing.warnings().forEach(warning -> err().println("rollcall: " + warning));
        if (json() || !listing.instances().isEmpty()) {
            out().println(format(listing));
        }
        if (listing.instances().isEmpty()) {
            throw new CommandException(none());
        }
        return 0;
    }

    private Listing read() {
        AgentHttp http = agentHttp();
        String path = service.isEmpty()
                ? "/v1/instances"
                : "/v1/services/" + URLEncoder.encode(service, StandardCharsets.UTF_8) + "?all=true";
        AgentHttp.Lookup lookup = http.lookup(filter.addTo(path), "instances");
        JsonObject body = new JsonObject(lookup.body());
        List<JsonObject> instances = JsonResponse.list(body, "instances");
        if (!instances.isEmpty()) {
            addChecks(instances, http);
        }
        return new Listing(body, instances, lookup.warnings(body));
    }

    private String format(Listing listing) {
        if (json()) {
            return listing.body().encode();
        }
        return listing.instances().isEmpty() ? none() : InstanceTable.of(service, listing.instances());
    }

    private String none() {
        return "no instance" + (service.isEmpty() ? "" : " of '" + service + "'")
                + (filter.isGiven() ? " matches the filter" : " is registered");
    }

    private LiveView.Frame frame() {
        Listing listing;
        try {
            listing = read();
        } catch (CommandException e) {
            if (e.httpStatus() == 401) {
                forgetToken();
            }
            throw e;
        }
        Map<String, Integer> statuses = new TreeMap<>();
        listing.instances().forEach(instance -> statuses.merge(text(instance, "status"), 1, Integer::sum));
        StringBuilder summary = new StringBuilder();
        statuses.forEach((status, count) -> summary.append(count + " " + status + ", "));
        return new LiveView.Frame(format(listing), summary + "Ctrl-C ends", String.join("; ", listing.warnings()));
    }

    /** Adds the check results to the instances that the queried agent registered. */
    private void addChecks(List<JsonObject> instances, AgentHttp http) {
        JsonObject agent;
        try {
            agent = new JsonObject(http.get("/v1/agent", "services"));
        } catch (CommandException unknown) {
            return; // The list is complete without check results.
        }
        for (JsonObject local : JsonResponse.list(agent, "services")) {
            for (JsonObject instance : instances) {
                if (sameRecord(instance, local) && local.getValue("checks") instanceof JsonArray checks) {
                    addNames(JsonResponse.list(instance, "checks"), JsonResponse.list(checks));
                    instance.put("checks", checks);
                }
            }
        }
    }

    /** The record has the names of the checks, in the same order. */
    private static void addNames(List<JsonObject> ofRecord, List<JsonObject> ofAgent) {
        for (int i = 0; i < ofAgent.size() && ofRecord.size() == ofAgent.size(); i++) {
            ofAgent.get(i).put("name", text(ofRecord.get(i), "name"));
        }
    }

    /** Whether the queried agent wrote the instance's record, rather than another agent that uses the same ID. */
    private boolean sameRecord(JsonObject instance, JsonObject local) {
        return (service.isEmpty() ? text(instance, "service") : service).equals(text(local, "service"))
                && text(instance, "id").equals(text(local, "id"))
                && InstanceTable.agentOf(instance).equals(InstanceTable.agentOf(local));
    }
}
