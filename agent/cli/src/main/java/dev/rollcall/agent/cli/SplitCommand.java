package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.RuleChecks;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Split;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "split",
        description = {
            "Gives the instances with a tag a share of the traffic, whatever their number.",
            "The other instances get the rest. New shares replace the whole split; without any, it is shown."
        },
        footer = {"", "Example: rollcall split web canary=10", "         rollcall split web --undo"})
final class SplitCommand extends RemoteCommand implements Runnable {
    private static final Pattern SHARE = Pattern.compile("(.+)=(\\d{1,9})%?");

    /** Other commas belong to a tag. */
    private static final Pattern AFTER_SHARE = Pattern.compile("(?<==\\d{1,9}%?)[,\\s]+");

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "SERVICE",
            description = "name of the service (default: lists all splits)")
    private @Nullable String service;

    @Parameters(index = "1..*", paramLabel = "TAG=PERCENT", description = "share of a tag, 0 to 100")
    private List<String> shares = new ArrayList<>();

    @Option(
            names = {"--undo", "--reset"},
            description = "ends the split")
    private boolean reset;

    @Option(names = "--force", description = "accepts a tag that no instance has yet")
    private boolean force;

    @Override
    public void run() {
        refuseIf(reset && !shares.isEmpty(), "--undo takes no shares");
        boolean unnamed = service == null ? reset : SHARE.matcher(service).matches();
        refuseIf(unnamed, "name the service first, as in rollcall split web canary=10");
        refuseIf(force && shares.isEmpty(), "--force needs shares, such as canary=10");
        if (service == null) {
            list();
        } else {
            print(service, send(InstanceName.ofService(this, service)));
        }
    }

    private Split split() {
        Map<String, Integer> percents = new HashMap<>();
        for (String text : shares.stream().flatMap(AFTER_SHARE::splitAsStream).toList()) {
            Matcher share = SHARE.matcher(text);
            if (!share.matches()) {
                throw usage("'" + text + "' is not TAG=PERCENT with a whole number from 0 to 100, such as canary=10");
            }
            boolean repeated = percents.put(share.group(1), Integer.valueOf(share.group(2))) != null;
            refuseIf(repeated, "the tag '" + share.group(1) + "' is named twice: give it one share");
        }
        return parse("", () -> new Split(percents));
    }

    private JsonReader send(InstanceName name) {
        String method = reset ? "DELETE" : "GET";
        String body = "";
        if (!shares.isEmpty()) {
            method = "PUT";
            body = JsonObject.of("split", split().encode(), "force", force).encode();
        }
        AgentHttp http = agentHttp();
        String path = name.requireWhole(http).servicePath() + "/split";
        try {
            return http.send(method, path, body, "parts", AgentHttp.OWNER_TIMEOUT);
        } catch (CommandException e) {
            throw e.httpStatus() == 409 ? new CommandException(e.line() + " (--force)") : e;
        }
    }

    private void print(String name, JsonReader result) {
        Table table = new Table("TAG", "SPLIT", "ENDPOINTS", "SHARE");
        for (JsonReader part : result.children("parts")) {
            String tag = part.text("tag").equals(Split.REST) ? "(others)" : part.text("tag");
            String share = Table.percent(part.source().getNumber("share"));
            table.row(tag, Table.percent(part.number("percent")), part.number("endpoints"), share);
        }
        boolean none = result.object("split").isEmpty();
        printResult(result.source(), none ? PlainText.escape(name) + " has no split" : table.text());
        out().flush();
        result.texts("warnings").forEach(this::report);
        warnIfIgnored(name, result, this::report);
    }

    private void list() {
        Table table = new Table("SERVICE", "SPLIT");
        JsonArray found = new JsonArray();
        JsonReader all = agentHttp().lookup(RuleChecks.ALL_RULES, "services", this::report);
        for (JsonReader summary : all.children("services")) {
            warnIfIgnored(RegisteredNames.ofSummary(summary), summary, this::report);
            if (summary.has("split")) {
                table.row(RegisteredNames.ofSummary(summary), Table.pairs(summary.object("split")));
                found.add(summary.source());
            }
        }
        printResult(all.source().put("services", found), table.text());
    }

    /** Warns if a response about a service says that its stored rules cannot be read. */
    static void warnIfIgnored(String name, JsonReader service, Consumer<String> warnings) {
        if (service.has("rulesProblem")) {
            warnings.accept("the rules of " + name + " are ignored: " + service.text("rulesProblem")
                    + "; rollcall split " + name + " --undo removes them");
        }
    }
}
