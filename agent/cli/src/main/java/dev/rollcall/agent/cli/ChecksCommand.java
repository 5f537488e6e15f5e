package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "checks",
        description = {
            "Shows the current output of the health checks of instances at any agent.",
            "It needs the permission to change the service. Exit code 1 if an output is not available."
        },
        footer = {"", "Example: rollcall checks orders orders-2"})
final class ChecksCommand extends RemoteCommand implements Callable<Integer> {
    /** Each instance costs writes to the store. */
    private static final int MAX_INSTANCES = 20;

    @Parameters(
            index = "0",
            paramLabel = "SERVICE",
            description = "a service, a subset such as primary.db, or SERVICE/ID")
    private String service = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "ID",
            description = "only this instance; needed if the service has more than " + MAX_INSTANCES)
    private @Nullable String id;

    @Override
    public Integer call() {
        InstanceName name = InstanceName.parse(this, service, id);
        AgentHttp http = agentHttp();
        JsonArray results = new JsonArray();
        int exit = 0;
        JsonReader subset = http.subset(name.service());
        String label = subset == null ? name.label() : subset.text("service");
        for (JsonReader instance : instances(http, name, subset)) {
            JsonObject result = JsonObject.of("service", label, "id", instance.text("id"));
            String path = new InstanceName(label, instance.text("id")).path() + "/checks";
            try {
                JsonReader response = http.send("GET", path, "", "checks", AgentHttp.OWNER_TIMEOUT);
                result.mergeIn(response.source());
                print(RegisteredNames.instance(instance), response.children("checks"));
            } catch (CommandException e) {
                // A refused caller would be refused for the other instances too.
                if (name.hasId() || e.httpStatus() == 401 || e.httpStatus() == 403) {
                    throw e;
                }
                result.put("error", e.line());
                report(RegisteredNames.instance(instance) + ": " + e.line());
                exit = 1;
            }
            results.add(result);
        }
        if (json()) {
            out().println(new JsonObject().put("instances", results).encode());
        }
        return exit;
    }

    private static List<JsonReader> instances(AgentHttp http, InstanceName name, @Nullable JsonReader subset) {
        if (subset == null && name.hasId()) {
            return List.of(new JsonReader(JsonObject.of("id", name.id())));
        }
        JsonReader listing = subset == null ? http.get(name.servicePath() + "?all=true", "instances") : subset;
        List<JsonReader> all = AgentHttp.localInstances(listing)
                .filter(one -> !name.hasId()
                        || Stream.of("id", "registeredId").map(one::text).anyMatch(name.id()::equalsIgnoreCase))
                .toList();
        if (all.isEmpty()) {
            throw new CommandException("no instance of '" + name + "' is registered");
        }
        if (all.size() > MAX_INSTANCES) {
            throw new CommandException("'" + name + "' has " + all.size() + " instances, name one: rollcall instances "
                    + name + " lists the IDs");
        }
        return all;
    }

    private void print(String instance, List<JsonReader> checks) {
        if (json()) {
            return;
        }
        if (checks.isEmpty()) {
            out().println(PlainText.escape(instance + ": no checks"));
        }
        for (JsonReader check : checks) {
            out().println(PlainText.escape(instance + ": " + InstanceTable.checkState(check)));
            check.text("output").strip().lines().forEach(line -> out().println("    " + line));
        }
        out().flush();
    }
}
