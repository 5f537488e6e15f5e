package dev.rollcall.agent.cli;

import io.vertx.core.json.JsonObject;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "deregister",
        description = "Removes an external instance, which rollcall register has added.",
        footer = {"", "Example: rollcall deregister db"})
final class DeregisterCommand extends RemoteCommand {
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
    public Integer call() {
        InstanceName name = InstanceName.parse(this, service, id);
        AgentHttp http = agentHttp();
        String instance = name.hasId() ? name.id() : onlyId(http, name.service());
        http.delete("/v1/external/" + InstanceName.encode(name.service()) + "/" + InstanceName.encode(instance), null);
        printResult(
                new JsonObject().put("service", name.service()).put("id", instance),
                name.service() + "/" + instance + " is deregistered");
        return 0;
    }

    private static String onlyId(AgentHttp http, String service) {
        JsonObject list = new JsonObject(http.get("/v1/external?service=" + InstanceName.encode(service), "instances"));
        List<String> ids = JsonResponse.list(list, "instances").stream()
                .map(instance -> JsonResponse.text(instance, "id"))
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
