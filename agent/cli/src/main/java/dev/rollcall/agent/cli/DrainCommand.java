package dev.rollcall.agent.cli;

import static dev.rollcall.agent.cli.JsonResponse.text;

import dev.rollcall.agent.base.Booleans;
import dev.rollcall.net.text.PlainText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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
    private static final String UNTIL_RESTART = "ROLLCALL_DRAIN_UNTIL_RESTART";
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

    @Option(
            names = "--until-restart",
            description =
                    "also ends the drain when the agent restarts; for scripts that drain and then stop the host (default: $"
                            + UNTIL_RESTART + ")")
    private boolean untilRestart;

    @Spec
    private CommandSpec command = CommandSpec.create();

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
        if (untilRestart && (undo || override.isGiven() || (name != null && name.hasId()))) {
            throw usage("--until-restart takes no ID, --undo, --reason, --for or --until");
        }
        if (name != null && name.hasId()) {
            JsonObject instance = override(agentHttp(), name, request, wait);
            printResult(instance, InstanceTable.of(name.service(), List.of(instance)));
            if (undo) {
                warnIfStillDraining(name.service(), instance);
            }
        } else if (endpoints().size() != 1) {
            throw usage("drain needs exactly one agent: set --endpoints");
        } else if (override.isGiven()) {
            overrideOwn(request);
        } else {
            drainOwn(untilRestart || (!undo && untilRestartByDefault()));
        }
        return 0;
    }

    private boolean untilRestartByDefault() {
        String text = Commands.environment(command).getOrDefault(UNTIL_RESTART, "");
        Boolean value = Booleans.parseSetting(text.isBlank() ? "false" : text);
        if (value == null) {
            throw usage(UNTIL_RESTART + ": '" + text + "' has to be true or false");
        }
        return value;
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
        if (undo) {
            warnOfRemainingDrains(drained);
        }
    }

    private String elsewhere() {
        String name = service == null ? "SERVICE" : service;
        return "; for an instance at another agent: rollcall drain " + name + " --id ID (rollcall instances " + name
                + " lists the IDs)";
    }

    private void drainOwn(boolean endsWithAgent) {
        JsonObject request = new JsonObject();
        if (service != null) {
            request.put("service", service);
        }
        if (undo) {
            request.put("undo", true);
        }
        if (endsWithAgent) {
            request.put("untilRestart", true);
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
            if (endsWithAgent && e.httpStatus() == 400) {
                // The caller is about to stop its service, so a drain that lasts is better than none.
                err().println(
                                "rollcall: this agent is older than 0.3.0, so the drain may outlast its restart: end it with 'rollcall drain --undo'");
                drainOwn(false);
                return;
            }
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
            warnOfRemainingDrains(instances);
        }
    }

    /** A script that restarts a service and calls {@code --undo} must not end the drain that an operator has set. */
    private void warnOfRemainingDrains(List<JsonObject> own) {
        List<JsonObject> undone = own.stream()
                .filter(instance -> service == null || service.equals(text(instance, "service")))
                .toList();
        undone.forEach(instance -> warnIfStillDraining(text(instance, "service"), instance));
        String name = service;
        if (name == null) {
            return;
        }
        List<String> ids = undone.stream().map(instance -> text(instance, "id")).toList();
        try {
            JsonResponse.list(
                            new JsonObject(agentHttp().get("/v1/services/" + name + "?all=true", "instances")),
                            "instances")
                    .stream()
                    .filter(instance -> !ids.contains(text(instance, "id")))
                    .forEach(instance -> warnIfStillDraining(name, instance));
        } catch (CommandException e) {
            err().println("rollcall: cannot tell whether instances at other agents stay drained: "
                    + PlainText.escape(e.line()));
        }
    }

    private void warnIfStillDraining(String serviceName, JsonObject instance) {
        InstanceName name = new InstanceName(serviceName, text(instance, "id"));
        if (text(instance, "status").equals("draining")) {
            err().println("rollcall: " + name + " is still draining: rollcall drain " + name
                    + " --undo, or end the maintenance mode of its agent");
        }
    }
}
