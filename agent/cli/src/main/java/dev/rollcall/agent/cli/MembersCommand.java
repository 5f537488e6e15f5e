package dev.rollcall.agent.cli;

import dev.rollcall.net.text.PlainText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "members",
        description = "Shows the state of the cluster members. Unreachable members have no term and applied index.",
        footer = {"", "Example: rollcall members --endpoints n1:2379,n2:2379"})
final class MembersCommand extends RemoteCommand {
    @Override
    public Integer call() {
        String body = agentHttp().get("/v1/members", AgentHttp.ARRAY);
        if (json()) {
            out().println(body);
            return 0;
        }
        Table table = new Table("ID", "NAME", "ROLE", "LEADER", "TERM", "APPLIED", "PEER URLS", "CLIENT URLS");
        List<JsonObject> members = JsonResponse.list(new JsonArray(body));
        for (JsonObject member : members) {
            table.row(
                    member.getString("id"),
                    member.getString("name"),
                    member.getString("role"),
                    Boolean.TRUE.equals(member.getValue("leader")) ? "yes" : "",
                    member.getValue("term"),
                    member.getValue("applied"),
                    JsonResponse.words(member, "peerUrls"),
                    JsonResponse.words(member, "clientUrls"));
        }
        table.print(out());
        for (JsonObject member : members) {
            String change = member.getString("plannedChange", "");
            if (!change.isEmpty()) {
                out().println("\nAutopilot: " + PlainText.escape(change));
            }
        }
        return 0;
    }
}
