package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.RuleChecks;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "protect",
        description = {
            "Keeps failing instances in the lists while too few instances of a service pass their checks.",
            "It keeps those that had passed and still accept connections. Without options, the rule is shown."
        },
        footer = {"", "Example: rollcall protect web --below 50%%", "         rollcall protect web --undo"})
final class ProtectCommand extends RemoteCommand implements Runnable {
    private static final Pattern PERCENT = Pattern.compile("(100|[1-9][0-9]?) ?%");

    @Parameters(arity = "0..1", paramLabel = "SERVICE", description = "name of the service (default: lists all rules)")
    private @Nullable String service;

    @Option(
            names = "--below",
            paramLabel = "PERCENT",
            description = "applies while a smaller share of the instances pass, 1%% to 100%%")
    private @Nullable String below;

    @Option(
            names = {"--undo", "--off"},
            description = "removes the rule")
    private boolean off;

    @Override
    public void run() {
        refuseIf(off && below != null, "use only one of --below and --undo");
        refuseIf(service == null && (off || below != null), "name the service, as in rollcall protect web --below 50%");
        if (service == null) {
            list();
        } else {
            print(service, send(InstanceName.ofService(this, service)));
        }
    }

    /** The percent sign is required, because {@code failover --below} takes a number of endpoints. */
    private int percent(String text) {
        Matcher percent = PERCENT.matcher(text);
        refuseIf(
                !percent.matches(),
                "--below '" + text
                        + "' is not a whole percentage from 1% to 100%, such as 50%; --undo removes the rule");
        return Integer.parseInt(percent.group(1));
    }

    private JsonReader send(InstanceName name) {
        String method = below != null ? "PUT" : off ? "DELETE" : "GET";
        String body =
                below == null ? "" : JsonObject.of("below", percent(below)).encode();
        AgentHttp http = agentHttp();
        String path = name.requireWhole(http).servicePath() + "/protect";
        return http.send(method, path, body, "below", AgentHttp.OWNER_TIMEOUT);
    }

    private void print(String name, JsonReader result) {
        int percent = result.number("below");
        Table table = new Table("SERVICE", "BELOW", "HEALTHY", "CRITICAL", "KEPT");
        table.row(
                name,
                Table.percent(percent),
                result.number("healthy"),
                result.number("critical"),
                result.number("kept"));
        printResult(
                result.source(), percent == 0 ? PlainText.escape(name) + " keeps no failing instances" : table.text());
        out().flush();
        SplitCommand.warnIfIgnored(name, result, this::report);
        if (below != null && result.number("healthy") + result.number("critical") == 0) {
            report("the service has no healthy or critical instances: check its name with 'rollcall services'");
        }
    }

    private void list() {
        Table table = new Table("SERVICE", "BELOW", "KEPT");
        JsonArray found = new JsonArray();
        JsonReader all = agentHttp().lookup(RuleChecks.ALL_RULES, "services", this::report);
        for (JsonReader summary : all.children("services")) {
            String name = RegisteredNames.ofSummary(summary);
            SplitCommand.warnIfIgnored(name, summary, this::report);
            if (summary.has("protectBelow")) {
                table.row(name, Table.percent(summary.number("protectBelow")), summary.number("kept"));
                found.add(summary.source());
            }
        }
        printResult(all.source().put("services", found), table.text());
    }
}
