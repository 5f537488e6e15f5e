package dev.rollcall.agent.cli;

import dev.rollcall.net.Authority;
import io.vertx.core.json.DecodeException;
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
 * Lists the instances of a service. Only the agent that runs a health check knows its result, so the command shows check
 * results for instances of the queried agent and names the agent of the others.
 */
@Command(
        name = "instances",
        description = {
            "Lists the instances of a service, or of all services that match a filter, in any status. Exit code 1 if"
                    + " there are none.",
            "Only the agent that runs a health check knows why it fails: select that agent with --endpoints."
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
        AgentHttp http = new AgentHttp(endpoints(), tls());
        String path = service.isEmpty()
                ? "/v1/instances"
                : "/v1/services/" + URLEncoder.encode(service, StandardCharsets.UTF_8) + "?all=true";
        AgentHttp.Lookup lookup = http.lookup(filter.addTo(path));
        lookup.warnIfOld(err());
        JsonObject body = new JsonObject(lookup.body());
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
            agent = new JsonObject(http.get("/v1/agent"));
        } catch (CommandException | DecodeException unknown) {
            return; // The list is complete without check results.
        }
        for (JsonObject local : JsonResponse.list(agent, "services")) {
            for (JsonObject instance : instances) {
                if (sameRecord(instance, local) && local.getValue("checks") instanceof JsonArray checks) {
                    instance.put("checks", checks);
                }
            }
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

    /** Prints one line for each check that fails or cannot run, or the name of the agent that runs the checks. */
    private void printChecks(JsonObject instance) {
        String id = text(instance, "id");
        String status = text(instance, "status");
        if (instance.getValue("checks") == null
                && !agentOf(instance).isEmpty()
                && (status.equals("starting") || status.equals("critical"))) {
            line(id + ": agent " + agentOf(instance)
                    + " runs the checks: query that agent with --endpoints for the reason");
        }
        for (JsonObject check : JsonResponse.list(instance, "checks")) {
            String problem = text(check, "problem");
            if (!problem.isEmpty()) {
                line(id + ": check " + text(check, "target") + " cannot be run by the agent: " + problem);
            } else if (!text(check, "status").equals("passing")) {
                line(id + ": check " + text(check, "target") + " is " + text(check, "status") + ": "
                        + text(check, "output"));
            }
        }
    }

    private void line(String text) {
        out().println(Table.plain(text));
    }
}
