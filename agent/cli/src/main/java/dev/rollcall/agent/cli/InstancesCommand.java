package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.StatusReason;
import dev.rollcall.net.Authority;
import dev.rollcall.net.text.PlainText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * Lists the instances of a service. Records have the names of failing checks and a reason; the queried agent also has the
 * output of its own checks.
 */
@Command(
        name = "instances",
        description = {
            "Lists the instances of a service, or of all services that match a filter, in any status. Exit code 1 if"
                    + " there are none.",
            "Failing checks are listed with the reason. For their whole output, select their agent with --endpoints."
        },
        footer = {
            "",
            "Example: rollcall instances orders",
            "         rollcall instances --filter 'zone == \"eu-1\" and meta.version != \"7\"'"
        })
final class InstancesCommand extends RemoteCommand {
    @Parameters(arity = "0..1", paramLabel = "SERVICE", description = "name of the service; optional with --filter")
    private String service = "";

    @Mixin
    private FilterOption filter = new FilterOption();

    @Override
    public Integer call() {
        if (service.isEmpty() && !filter.isGiven()) {
            throw usage("Missing required parameter: 'SERVICE'");
        }
        AgentHttp http = agentHttp();
        String path = service.isEmpty()
                ? "/v1/instances"
                : "/v1/services/" + URLEncoder.encode(service, StandardCharsets.UTF_8) + "?all=true";
        AgentHttp.Lookup lookup = http.lookup(filter.addTo(path), "instances");
        JsonObject body = new JsonObject(lookup.body());
        lookup.warnIfUnreliable(body, err());
        List<JsonObject> instances = JsonResponse.list(body, "instances");
        if (!instances.isEmpty()) {
            addChecks(instances, http);
        }
        if (json()) {
            out().println(body.encode());
        } else if (!instances.isEmpty()) {
            print(instances);
        }
        if (instances.isEmpty()) {
            throw new CommandException("no instance" + (service.isEmpty() ? "" : " of '" + service + "'")
                    + (filter.isGiven() ? " matches the filter" : " is registered"));
        }
        return 0;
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
                && agentOf(instance).equals(agentOf(local));
    }

    private static String agentOf(JsonObject instance) {
        return instance.getValue("agent") instanceof JsonObject agent ? text(agent, "id") : "";
    }

    private static String text(JsonObject object, String key) {
        return object.getValue(key) instanceof String text ? text : "";
    }

    private void print(List<JsonObject> instances) {
        Table table = service.isEmpty()
                ? new Table("SERVICE", "ID", "ADDRESS", "STATUS", "ZONE", "WEIGHT", "TAGS")
                : new Table("ID", "ADDRESS", "STATUS", "ZONE", "WEIGHT", "TAGS");
        for (JsonObject instance : instances) {
            String address = instance.getString("address", "");
            int port = instance.getInteger("port", 0);
            List<@Nullable Object> cells = new ArrayList<>();
            if (service.isEmpty()) {
                cells.add(instance.getString("service"));
            }
            cells.addAll(Arrays.asList(
                    instance.getString("id"),
                    port == 0 ? address : new Authority(address, port).toString(),
                    instance.getString("status"),
                    instance.getString("zone"),
                    instance.getValue("weight"),
                    JsonResponse.words(instance, "tags")));
            table.row(cells.toArray());
        }
        table.print(out());
        instances.forEach(this::printChecks);
    }

    /** Prints the checks that fail or cannot run, or the name of the agent that knows them. */
    private void printChecks(JsonObject instance) {
        String id = text(instance, "id");
        List<JsonObject> checks = JsonResponse.list(instance, "checks");
        if (checks.stream().noneMatch(check -> check.containsKey("target"))) {
            String reason = StatusReason.of(instance);
            String status = text(instance, "status");
            if (!reason.isEmpty()) {
                line(id + ": " + reason);
            } else if (!agentOf(instance).isEmpty() && (status.equals("starting") || status.equals("critical"))) {
                line(id + ": agent " + agentOf(instance)
                        + " runs the checks: query that agent with --endpoints for the reason");
            }
            return;
        }
        for (JsonObject check : checks) {
            String name = text(check, "name");
            String target = text(check, "target");
            String subject =
                    id + ": check " + (name.isEmpty() || name.equals(target) ? target : name + " (" + target + ")");
            String problem = text(check, "problem");
            String output = text(check, "output").strip();
            if (!problem.isEmpty()) {
                line(subject + " cannot be run by the agent: " + problem);
            } else if (!text(check, "status").equals("passing")) {
                line(subject + " is " + text(check, "status") + (output.isEmpty() ? "" : ": " + output));
            }
        }
    }

    private void line(String text) {
        out().println(PlainText.escape(text));
    }
}
