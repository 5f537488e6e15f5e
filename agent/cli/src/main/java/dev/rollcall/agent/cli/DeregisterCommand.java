package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.JsonReader;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "deregister",
        description = "Removes an external instance, which rollcall register has added.",
        footer = {"", "Example: rollcall deregister db"})
final class DeregisterCommand extends RemoteCommand implements Runnable {
    private static final int MAX_NAMED_IDS = 10;

    @Parameters(index = "0", paramLabel = "SERVICE", description = "name of the service, or SERVICE/ID")
    private String service = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "ID",
            description = "ID of the instance; needed if the service has several external ones")
    private @Nullable String id;

    @Override
    public void run() {
        InstanceName name = InstanceName.parse(this, service, id);
        AgentHttp http = agentHttp();
        name.requireWhole(http);
        String instance = name.hasId() ? name.id() : onlyId(http, name.service());
        String path = "/v1/external/" + name.label() + "/" + HttpCall.escape(instance);
        JsonReader removed = http.send("DELETE", path, "", "id", AgentHttp.OWNER_TIMEOUT);
        printResult(removed.source(), name.service() + "/" + instance + " is deregistered");
        out().flush();
        LastInstances.warn(http, List.of(new InstanceName(name.service(), removed.text("id"))), this::report);
    }

    private static String onlyId(AgentHttp http, String service) {
        List<String> ids = http.list("/v1/external?service=" + Labels.of(service), "instances").stream()
                .map(instance -> instance.text("id"))
                .toList();
        if (ids.isEmpty()) {
            throw new CommandException("'" + service + "' has no external instance: an instance with an agent ends"
                    + " with that agent, and rollcall drain takes it out of traffic");
        }
        if (ids.size() > 1) {
            throw new CommandException("'" + service + "' has " + ids.size() + " external instances, name one: "
                    + String.join(", ", ids.subList(0, Math.min(ids.size(), MAX_NAMED_IDS)))
                    + (ids.size() > MAX_NAMED_IDS ? ", .." : ""));
        }
        return ids.get(0);
    }
}
