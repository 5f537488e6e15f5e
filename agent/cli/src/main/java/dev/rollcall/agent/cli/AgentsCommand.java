package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.storage.api.DescribeResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "agents",
        description = {
            "Lists all agents, with their roles, versions and services. An operator also sees the rights and the certificate of each host.",
            "An agent that vanished without stopping in order stays in the list for an hour."
        },
        footer = {"", "Example: rollcall agents"})
final class AgentsCommand extends RemoteCommand implements Runnable {
    @Override
    public void run() {
        list(this, "/v1/agents", "no agent is listed yet", describeIfOperator());
    }

    /** Adds to each agent its identity, and to the list the hosts that have no record. */
    private static void addIdentities(JsonReader body, DescribeResponse cluster) {
        Map<String, JsonObject> hosts = IdentityRows.hosts(cluster);
        Set<String> offline = new TreeSet<>(hosts.keySet());
        JsonArray all = new JsonArray();
        for (JsonReader agent : body.children("agents")) {
            offline.remove(agent.text("id"));
            JsonObject identity = hosts.get(agent.text("id"));
            all.add(identity == null ? agent.source() : agent.source().put("identity", identity));
        }
        hosts.forEach((name, identity) -> {
            if (offline.contains(name)) {
                all.add(JsonObject.of(
                        "id",
                        name,
                        "address",
                        identity.getString("address"),
                        "state",
                        "offline",
                        "identity",
                        identity));
            }
        });
        body.source().put("agents", new JsonArray(all.encode()));
    }

    private static void list(RemoteCommand command, String path, String ifEmpty, @Nullable DescribeResponse cluster) {
        JsonReader body = command.agentHttp().lookup(path, "agents", command::report);
        if (cluster != null) {
            addIdentities(body, cluster);
        }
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
        Table table = new Table(
                "ID",
                "ADDRESS",
                "ROLE",
                "ZONE",
                "VERSION",
                "STATE",
                "SINCE",
                "INSTANCES",
                "SERVICES",
                "RIGHTS",
                "AUTHORITY",
                "EXPIRES");
        for (JsonReader agent : agents) {
            String state = agent.text("state");
            JsonReader identity = agent.child("identity");
            table.row(
                    agent.text("id"),
                    agent.text("address"),
                    agent.text("role"),
                    agent.text("zone"),
                    agent.text("version"),
                    identity.has("copyAt") ? "copied" : state,
                    Times.local(agent.text(state.equals("vanished") ? "vanished" : "started")),
                    agent.source().getValue("instances"),
                    agent.texts("services").stream()
                            .map(label -> names.getOrDefault(label, label))
                            .collect(Collectors.joining(",")),
                    String.join(",", identity.texts("rights")),
                    identity.source().getValue("authority"),
                    Times.local(identity.text("expires")));
        }
        return table.omitEmpty("RIGHTS", "AUTHORITY", "EXPIRES");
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
            list(this, name.servicePath() + "/consumers", "no client has used '" + name + "' in the last hour", null);
        }
    }
}
