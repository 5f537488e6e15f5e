package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.RuleChecks;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.settings.Values;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "failover",
        description = {
            "Lets a service use the endpoints of other sites while it has too few of its own.",
            "A new rule replaces the old one; without options, the rule is shown."
        },
        footer = {"", "Example: rollcall failover web --to west,east --below 2"})
final class FailoverCommand extends RemoteCommand implements Runnable {
    @Parameters(arity = "0..1", paramLabel = "SERVICE", description = "name of the service (default: lists all rules)")
    private @Nullable String service;

    @Option(names = "--default", description = "in place of SERVICE: all services without a rule of their own")
    private boolean ofAll;

    @Option(
            names = "--to",
            split = Values.COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "SITE",
            description = "sites in the order of preference")
    private List<String> sites = new ArrayList<>();

    @Option(names = "--below", paramLabel = "N", description = "adds sites below so many endpoints (default: 1)")
    private int below = 1;

    @Option(names = "--return-after", paramLabel = "TIME", description = "delay until a site leaves (default: 30s)")
    private Duration delay = Failover.OFF.returnAfter();

    @Option(
            names = "--tags",
            split = Values.COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "TAG",
            description = "subsets that fail over too")
    private List<String> tags = new ArrayList<>();

    @Option(names = "--off", description = "exempts the service from the default rule")
    private boolean off;

    @Option(
            names = {"--undo", "--reset"},
            description = "removes the rule")
    private boolean reset;

    @Option(names = "--force", description = "accepts a site that has no link yet")
    private boolean force;

    @Override
    public void run() {
        Predicate<String> given = spec().commandLine().getParseResult()::hasMatchedOption;
        long changes =
                Stream.of(!sites.isEmpty(), off, reset).filter(chosen -> chosen).count();
        refuseIf(changes > 1, "use only one of --to, --off and --undo");
        Stream<String> ofRule = Stream.of("--to", "--below", "--return-after", "--tags", "--force");
        boolean incomplete = sites.isEmpty() && ofRule.anyMatch(given);
        refuseIf(incomplete, "name the sites with --to: a new rule replaces the whole old one");
        refuseIf(service == null ? changes > 0 && !ofAll : ofAll, "give either a service or --default");

        Failover rule =
                parse("", () -> new Failover(sites.stream().map(String::strip).toList(), below, delay, tags));
        AgentHttp http = agentHttp();
        JsonReader result = SiteCommand.read(http);
        List<JsonReader> rules = new ArrayList<>(result.children("failovers"));
        if (service != null || ofAll) {
            String path = service == null
                    ? "/v1"
                    : InstanceName.ofService(this, service).requireWhole(http).servicePath();
            String method = changes == 0 ? "GET" : reset ? "DELETE" : "PUT";
            String body =
                    method.equals("PUT") ? rule.encode().put("force", force).encode() : "";
            result = http.send(method, path + "/failover", body, "failover", AgentHttp.OWNER_TIMEOUT);
            rules = List.of(result);
        } else {
            addOmitted(http, rules);
            result.source()
                    .put("failovers", rules.stream().map(JsonReader::source).toList());
            if (!result.child("defaultFailover").texts("to").isEmpty()) {
                rules.add(0, new JsonReader(JsonObject.of("failover", result.object("defaultFailover"))));
            }
        }
        printResult(result.source(), table(rules));
        out().flush();
        rules.stream()
                .filter(one -> !one.child("failover").texts("to").isEmpty())
                .forEach(one -> RuleChecks.ofFailover(one, http::getOrEmpty).forEach(this::report));
        boolean unused = result.number("localEndpoints") == 0
                && result.texts("failedOverTo").isEmpty();
        if (service != null && !sites.isEmpty() && unused) {
            report("the service has no endpoints at this site: check its name with 'rollcall services'");
        }
    }

    /** The list of sites has a limit, and only the services that its agent holds. */
    private void addOmitted(AgentHttp http, List<JsonReader> rules) {
        Set<String> listed = rules.stream().map(one -> one.text("service")).collect(Collectors.toSet());
        for (JsonReader one :
                http.lookup(RuleChecks.ALL_RULES, "services", this::report).children("services")) {
            if (one.has("failover") && !listed.contains(one.text("name"))) {
                rules.add(
                        new JsonReader(JsonObject.of("service", one.text("name"), "failover", one.object("failover"))));
            }
        }
    }

    private static String table(List<JsonReader> rules) {
        Table table = new Table("SERVICE", "TO", "BELOW", "RETURN AFTER", "TAGS", "LOCAL", "USES NOW");
        for (JsonReader one : rules) {
            Failover rule = Failover.decode(one.child("failover"));
            boolean named = !one.text("service").isEmpty();
            String to = String.join(",", rule.to()) + (one.flag("default") ? " (default)" : "");
            table.row(
                    named ? one.text("service") : "(default)",
                    rule.to().isEmpty() ? "none" : to,
                    rule.below(),
                    rule.returnAfter().toSeconds() + "s",
                    String.join(",", rule.tags()),
                    named && one.has("localEndpoints") ? one.number("localEndpoints") : "",
                    String.join(",", one.texts("failedOverTo")));
        }
        return table.text();
    }
}
