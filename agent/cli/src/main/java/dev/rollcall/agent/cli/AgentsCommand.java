package dev.rollcall.agent.cli;

import dev.rollcall.registry.model.JsonReader;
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
        JsonReader body = command.agentHttp().lookup(path, "agents", command::report);
        List<JsonReader> agents = body.children("agents");
        if (command.json()) {
            command.out().println(body.source().encode());
        } else if (agents.isEmpty()) {
            command.report(ifEmpty);
        } else {
            table(agents).print(command.out());
        }
    }

    private static Table table(List<JsonReader> agents) {
        Table table = new Table("ID", "ADDRESS", "ROLE", "ZONE", "VERSION", "STATE", "SINCE", "INSTANCES", "SERVICES");
        for (JsonReader agent : agents) {
            String state = agent.text("state");
            table.row(
                    agent.text("id"),
                    agent.text("address"),
                    agent.text("role"),
                    agent.text("zone"),
                    agent.text("version"),
                    state,
                    Times.local(agent.text(state.equals("vanished") ? "vanished" : "started")),
                    agent.source().getValue("instances"),
                    String.join(",", agent.texts("services")));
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
            InstanceName name = InstanceName.ofService(this, service);
            list(this, name.servicePath() + "/consumers", "no client has used '" + name + "' in the last hour");
            return 0;
        }
    }
}
