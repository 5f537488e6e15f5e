package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.registry.model.JsonReader;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "agents",
        description = {
            "Lists all agents, with their roles, versions and services.",
            "An agent that vanished without stopping in order stays in the list for an hour."
        },
        footer = {"", "Example: rollcall agents"})
final class AgentsCommand extends RemoteCommand implements Runnable {
    @Override
    public void run() {
        list(this, "/v1/agents", "no agent is listed yet");
    }

    private static void list(RemoteCommand command, String path, String ifEmpty) {
        JsonReader body = command.agentHttp().lookup(path, "agents", command::report);
        List<JsonReader> agents = body.children("agents");
        if (command.json()) {
            command.out().println(body.source().encode());
        } else if (agents.isEmpty()) {
            command.report(ifEmpty);
        } else {
            table(agents, names(command)).print(command.out());
        }
    }

    /** Returns the registered names by label, because the records of agents have only labels. */
    private static Map<String, String> names(RemoteCommand command) {
        try {
            return command.agentHttp().list("/v1/services", "services").stream()
                    .collect(Collectors.toMap(service -> service.text("name"), RegisteredNames::ofSummary));
        } catch (CommandException unavailable) {
            return Map.of();
        }
    }

    private static Table table(List<JsonReader> agents, Map<String, String> names) {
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
                    agent.texts("services").stream()
                            .map(label -> names.getOrDefault(label, label))
                            .collect(Collectors.joining(",")));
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
    static final class Consumers extends RemoteCommand implements Runnable {
        @Parameters(paramLabel = "SERVICE", description = "name of the service")
        private String service = "";

        @Override
        public void run() {
            InstanceName name = InstanceName.ofService(this, service);
            JsonReader subset = agentHttp().subset(service);
            if (subset != null) {
                name = new InstanceName(RegisteredNames.service(subset), "");
                report("agents record only the service that a client uses, so this is for all of " + name);
            }
            list(this, name.servicePath() + "/consumers", "no client has used '" + name + "' in the last hour");
        }
    }
}
