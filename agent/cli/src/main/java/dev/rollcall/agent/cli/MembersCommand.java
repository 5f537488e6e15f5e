package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "members",
        description = "Shows the state of the cluster members. Unreachable members have no term and applied index.",
        footer = {"", "Example: rollcall members --endpoints n1:2379,n2:2379"})
final class MembersCommand extends RemoteCommand implements Runnable {
    @Override
    public void run() {
        JsonReader body = agentHttp().get("/v1/members", HttpResult.ARRAY);
        if (json()) {
            out().println(body.source().getJsonArray(HttpResult.ARRAY).encode());
            return;
        }
        Table table = new Table("ID", "NAME", "ROLE", "LEADER", "TERM", "APPLIED", "PEER URLS", "CLIENT URLS");
        List<JsonReader> members = body.children(HttpResult.ARRAY);
        for (JsonReader member : members) {
            table.row(
                    member.text("id"),
                    member.text("name"),
                    member.text("role"),
                    member.flag("leader") ? "yes" : "",
                    member.source().getValue("term"),
                    member.source().getValue("applied"),
                    String.join(",", member.texts("peerUrls")),
                    String.join(",", member.texts("clientUrls")));
        }
        table.print(out());
        for (JsonReader member : members) {
            String change = member.text("plannedChange");
            if (!change.isEmpty()) {
                out().println("\nAutopilot: " + PlainText.escape(change));
            }
        }
    }
}
