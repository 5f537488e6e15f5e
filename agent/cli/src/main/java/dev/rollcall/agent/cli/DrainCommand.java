package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.settings.Booleans;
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
final class DrainCommand extends RemoteCommand implements Runnable {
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

    @Mixin
    private OverrideOptions override = new OverrideOptions();

    @Override
    public void run() {
        refuseIf(wait && undo, "--wait and --undo contradict each other");
        refuseIf(undo && override.hasEnd(), "--undo takes no --for or --until");
        refuseIf(service == null && id != null, "--id needs the name of the service");
        JsonObject request = override.request(this).put("drain", !undo);
        InstanceName name = service == null ? null : InstanceName.parse(this, service, id);
        boolean conflicting = undo || override.isGiven() || (name != null && name.hasId());
        refuseIf(untilRestart && conflicting, "--until-restart takes no ID, --undo, --reason, --for or --until");
        if (name != null && name.hasId()) {
            AgentHttp http = agentHttp();
            JsonReader instance = override(http, name.requireWhole(http), request, wait);
            printResult(instance.source(), InstanceTable.of(List.of(instance), false));
            if (undo && instance.text("status").equals("draining")) {
                report(InstanceName.of(instance) + " is still draining: " + maintenanceAdvice(instance));
            }
            warnOfLastInstances(List.of(new InstanceName(name.service(), instance.text("id"))));
            return;
        }
        requireOneAgent();
        if (override.isGiven()) {
            overrideOwn(request);
        } else {
            drainOwn(untilRestart || (!undo && untilRestartByDefault()));
        }
    }

    private boolean untilRestartByDefault() {
        String text = variable(UNTIL_RESTART);
        Boolean value = Booleans.parseSetting(text.isBlank() ? "false" : text);
        if (value == null) {
            throw usage(UNTIL_RESTART + ": '" + text + "' has to be true or false");
        }
        return value;
    }

    private static JsonReader override(AgentHttp http, InstanceName name, JsonObject request, boolean wait) {
        String path = name.path() + "/override" + (wait ? "?wait=true" : "");
        return http.send("POST", path, request.encode(), "id", wait ? WAIT_TIMEOUT : AgentHttp.OWNER_TIMEOUT);
    }

    /** Changes the instances of the agent with overrides, which have a reason and an end. */
    private void overrideOwn(JsonObject request) {
        AgentHttp http = agentHttp();
        List<InstanceName> own = http.list("/v1/agent", "services").stream()
                .filter(local -> !local.flag("external") && isSelected(local))
                .map(InstanceName::of)
                .toList();
        if (own.isEmpty()) {
            throw notHere("this agent has no instance" + (service == null ? "" : " of '" + service + "'"));
        }
        List<JsonReader> drained = new ArrayList<>();
        for (InstanceName name : own) {
            try {
                // All have the same drain delay, so it is enough to wait for the last one.
                boolean last = drained.size() == own.size() - 1;
                drained.add(override(http, name, request, wait && last));
            } catch (CommandException e) {
                List<InstanceName> done = own.subList(0, drained.size());
                throw done.isEmpty() ? e : new CommandException(name + ": " + e.line() + "; already changed: " + done);
            }
        }
        List<JsonObject> records = drained.stream().map(JsonReader::source).toList();
        printResult(JsonObject.of("services", records), InstanceTable.of(drained, true));
        warnOfRemainingDrains(drained);
        warnOfLastInstances(own);
    }

    private boolean isSelected(JsonReader instance) {
        return service == null || Labels.of(service).equals(instance.text("service"));
    }

    private CommandException notHere(String problem) {
        String name = service == null ? "SERVICE" : service;
        new InstanceName(name, "").requireWhole(agentHttp());
        return new CommandException(problem + "; for an instance at another agent: rollcall drain " + name
                + " --id ID (rollcall instances " + name + " lists the IDs)");
    }

    private void drainOwn(boolean endsWithAgent) {
        JsonObject request = AgentHttp.withoutNulls(new JsonObject()
                .put("service", service == null ? null : Labels.of(service))
                .put("undo", undo ? true : null)
                .put("untilRestart", endsWithAgent ? true : null));
        String path = "/v1/agent/drain" + (wait ? "?wait=true" : "");
        JsonReader result;
        try {
            result = agentHttp().send("POST", path, request.encode(), "services", wait ? WAIT_TIMEOUT : TIMEOUT);
        } catch (CommandException e) {
            throw e.httpStatus() == 404 && service != null ? notHere(e.line()) : e;
        }
        List<JsonReader> instances = result.children("services");
        Table table = new Table("SERVICE", "ID", "STATUS", "STATE", "REGISTERED ID");
        for (JsonReader each : instances) {
            String name = RegisteredNames.service(each);
            table.row(name, each.text("id"), each.text("status"), each.text("state"), each.text("registeredId"));
        }
        printResult(result.source(), table.omitEmpty("REGISTERED ID").text());
        out().flush();
        warnOfRemainingDrains(instances);
        warnOfLastInstances(instances.stream()
                .filter(one -> isSelected(one) && one.text("status").equals("draining"))
                .map(InstanceName::of)
                .toList());
    }

    private void warnOfLastInstances(List<InstanceName> drained) {
        if (!undo) {
            out().flush();
            LastInstances.warn(agentHttp(), drained, this::report);
            LastInstances.warnOfKeys(agentHttp(), drained, this::report);
        }
    }

    /** A script that restarts a service and calls {@code --undo} must not end the drain that an operator has set. */
    private void warnOfRemainingDrains(List<JsonReader> own) {
        if (!undo) {
            return;
        }
        List<JsonReader> undone = own.stream().filter(this::isSelected).toList();
        undone.forEach(this::warnIfStillDraining);
        if (service == null) {
            return;
        }
        List<String> ids = undone.stream().map(instance -> instance.text("id")).toList();
        try {
            agentHttp().list("/v1/services/" + Labels.of(service) + "?all=true", "instances").stream()
                    .filter(instance -> !ids.contains(instance.text("id")))
                    .forEach(this::warnIfStillDraining);
        } catch (CommandException e) {
            report("cannot tell whether instances at other agents stay drained: " + e.line());
        }
    }

    private void warnIfStillDraining(JsonReader instance) {
        InstanceName name = InstanceName.of(instance);
        if (instance.text("status").equals("draining")) {
            report(name + " is still draining: rollcall drain " + name + " --undo; " + maintenanceAdvice(instance));
        }
    }

    private static String maintenanceAdvice(JsonReader instance) {
        String agent = instance.child("agent").text("id");
        return "if its agent" + (agent.isEmpty() ? "" : " " + agent)
                + " is in maintenance mode, send PUT /v1/agent/maintenance?enable=false to that agent";
    }

    @Override
    SavedIdentity.Scope scope() {
        return id != null || (service != null && service.contains("/"))
                ? SavedIdentity.Scope.ANY
                : SavedIdentity.Scope.THIS_HOST;
    }
}
