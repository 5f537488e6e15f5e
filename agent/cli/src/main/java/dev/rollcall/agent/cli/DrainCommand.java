package dev.rollcall.agent.cli;

import static dev.rollcall.agent.cli.JsonResponse.text;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "drain",
        description = {
            "Takes instances out of traffic: clients stop using them, but they keep running.",
            "With an ID, it drains that instance at any agent. Without one, it drains the instances of the agent in"
                    + " --endpoints."
        },
        footer = {
            "",
            "Example: rollcall drain --wait orders",
            "         rollcall drain orders/orders-2 --reason 'new disk' --for 2h"
        })
final class DrainCommand extends RemoteCommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    /** Longer than any reasonable drain delay. */
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(10);

    @Parameters(
            paramLabel = "SERVICE",
            arity = "0..1",
            description = "only this service, or SERVICE/ID (default: all services of the agent)")
    private @Nullable String service;

    @Option(names = "--id", paramLabel = "ID", description = "only this instance of the service, at any agent")
    private @Nullable String id;

    @Option(
            names = "--wait",
            description =
                    "waits for the drain delay of the instances' agent, until clients have stopped using the services")
    private boolean wait;

    @Option(names = "--undo", description = "ends draining")
    private boolean undo;

    @Mixin
    private OverrideOptions override = new OverrideOptions();

    @Override
    public Integer call() {
        if (wait && undo) {
            throw usage("--wait and --undo contradict each other");
        }
        if (undo && override.hasEnd()) {
            throw usage("--undo takes no --for or --until");
        }
        if (service == null && id != null) {
            throw usage("--id needs the name of the service");
        }
        JsonObject request = override.request(this).put("drain", !undo);
        InstanceName name = service == null ? null : InstanceName.parse(this, service, id);
        if (name != null && name.hasId()) {
            JsonObject instance = override(agentHttp(), name, request, wait);
            printResult(instance, InstanceTable.of(name.service(), List.of(instance)));
        } else if (endpoints().size() != 1) {
            throw usage("drain needs exactly one agent: set --endpoints");
        } else if (override.isGiven()) {
            overrideOwn(request);
        } else {
            drainOwn();
        }
        return 0;
    }

    private static JsonObject override(AgentHttp http, InstanceName name, JsonObject request, boolean wait) {
        String path = name.path() + "/override" + (wait ? "?wait=true" : "");
        return new JsonObject(http.post(path, request.encode(), "id", wait ? WAIT_TIMEOUT : AgentHttp.OWNER_TIMEOUT));
    }

    /** Changes the instances of the agent with overrides, which have a reason and an end. */
    private void overrideOwn(JsonObject request) {
        AgentHttp http = agentHttp();
        List<InstanceName> own =
                JsonResponse.list(new JsonObject(http.get("/v1/agent", "services")), "services").stream()
                        .filter(local -> !InstanceTable.isExternal(local))
                        .map(local -> new InstanceName(text(local, "service"), text(local, "id")))
                        .filter(local -> service == null || local.service().equals(service))
                        .toList();
        if (own.isEmpty()) {
            throw new CommandException(
                    "this agent has no instance" + (service == null ? "" : " of '" + service + "'") + elsewhere());
        }
        List<JsonObject> drained = new ArrayList<>();
        for (InstanceName name : own) {
            try {
                // All have the same drain delay, so it is enough to wait for the last one.
                boolean last = drained.size() == own.size() - 1;
                drained.add(override(http, name, request, wait && last).put("service", name.service()));
            } catch (CommandException e) {
                throw drained.isEmpty()
                        ? e
                        : new CommandException(
                                name + ": " + e.line() + "; already changed: " + own.subList(0, drained.size()));
            }
        }
        printResult(new JsonObject().put("services", new JsonArray(drained)), InstanceTable.of("", drained));
    }

    private String elsewhere() {
        String name = service == null ? "SERVICE" : service;
        return "; for an instance at another agent: rollcall drain " + name + " --id ID (rollcall instances " + name
                + " lists the IDs)";
    }

    private void drainOwn() {
        JsonObject request = new JsonObject();
        if (service != null) {
            request.put("service", service);
        }
        if (undo) {
            request.put("undo", true);
        }
        String body;
        try {
            body = agentHttp()
                    .post(
                            "/v1/agent/drain" + (wait ? "?wait=true" : ""),
                            request.encode(),
                            "services",
                            wait ? WAIT_TIMEOUT : TIMEOUT);
        } catch (CommandException e) {
            throw e.httpStatus() == 404 && service != null ? new CommandException(e.line() + elsewhere()) : e;
        }
        List<JsonObject> instances = JsonResponse.list(new JsonObject(body), "services");
        Table table = new Table("SERVICE", "ID", "STATUS", "STATE");
        for (JsonObject each : instances) {
            table.row(text(each, "service"), text(each, "id"), text(each, "status"), text(each, "state"));
        }
        out().println(json() ? body : String.join("\n", table.lines()));
        out().flush();
        if (undo) {
            instances.forEach(this::warnIfStillDraining);
        }
    }

    /** A script that restarts a service and calls {@code --undo} must not end the drain that an operator has set. */
    private void warnIfStillDraining(JsonObject instance) {
        InstanceName name = new InstanceName(text(instance, "service"), text(instance, "id"));
        if (text(instance, "status").equals("draining") && (service == null || service.equals(name.service()))) {
            err().println("rollcall: " + name + " is still draining, because of an override or maintenance mode:"
                    + " rollcall drain " + name + " --undo");
        }
    }
}
