package dev.rollcall.agent.cli;

import static dev.rollcall.agent.cli.JsonResponse.text;

import io.vertx.core.json.JsonObject;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "agents",
        description = {
            "Lists all agents, with their roles, versions and services.",
            "An agent that vanished without stopping in order stays in the list for an hour."
        },
        footer = {"", "Example: rollcall agents"})
final class AgentsCommand extends RemoteCommand {
    @Override
    public Integer call() {
        list(this, "/v1/agents", "no agent is listed yet");
        return 0;
    }

    private static void list(RemoteCommand command, String path, String ifEmpty) {
        AgentHttp.Lookup lookup = command.agentHttp().lookup(path, "agents");
        JsonObject body = new JsonObject(lookup.body());
        lookup.warnIfUnreliable(body, command.err());
        List<JsonObject> agents = JsonResponse.list(body, "agents");
        if (command.json()) {
            command.out().println(lookup.body());
        } else if (agents.isEmpty()) {
            command.err().println("rollcall: " + ifEmpty);
        } else {
            table(agents).print(command.out());
        }
    }

    private static Table table(List<JsonObject> agents) {
        Table table = new Table("ID", "ADDRESS", "ROLE", "ZONE", "VERSION", "STATE", "SINCE", "INSTANCES", "SERVICES");
        for (JsonObject agent : agents) {
            String state = text(agent, "state");
            table.row(
                    text(agent, "id"),
                    text(agent, "address"),
                    text(agent, "role"),
                    text(agent, "zone"),
                    text(agent, "version"),
                    state,
                    Times.local(text(agent, state.equals("vanished") ? "vanished" : "started")),
                    agent.getValue("instances"),
                    JsonResponse.words(agent, "services"));
        }
        return table;
    }

    @Command(
            name = "consumers",
            description = {
                "Lists the agents whose clients have used a service in the last hour.",
                "SERVICES are the services beside each agent, which a change is likely to affect."
            },
            footer = {"", "Example: rollcall consumers orders"})
    static final class Consumers extends RemoteCommand {
        @Parameters(paramLabel = "SERVICE", description = "name of the service")
        private String service = "";

        @Override
        public Integer call() {
            InstanceName name = InstanceName.parse(this, service, null);
            if (name.hasId()) {
                throw usage("consumers are known for a service, not for an instance: omit /" + name.id());
            }
            list(this, name.servicePath() + "/consumers", "no client has used '" + name + "' in the last hour");
            return 0;
        }
    }
}
