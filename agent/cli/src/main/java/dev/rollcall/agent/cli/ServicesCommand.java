package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

@Command(
        name = "services",
        description = "Lists the services with their number of endpoints and instances.",
        subcommands = ServicesCommand.Confirm.class,
        footer = {"", "Example: rollcall services -w json"})
final class ServicesCommand extends RemoteCommand implements Runnable {
    @Mixin
    private FilterOption filter = new FilterOption();

    @Override
    public void run() {
        AgentHttp http = agentHttp();
        JsonReader list = http.lookup(filter.addTo(http, "/v1/services"), "services", this::report);
        if (json()) {
            out().println(list.source().encode());
            return;
        }
        List<JsonReader> services = list.children("services");
        Table table = new Table(
                "SERVICE",
                "ENDPOINTS",
                "INSTANCES",
                "SUSPECTS",
                "KEPT",
                "SPLIT",
                "FAILED OVER TO",
                "UNCONFIRMED",
                "UNREACHABLE");
        for (JsonReader service : services) {
            table.row(
                    RegisteredNames.ofSummary(service),
                    service.source().getValue("endpoints"),
                    service.source().getValue("instances"),
                    service.source().getValue("suspects"),
                    service.has("kept") ? service.number("kept") : "",
                    Table.pairs(service.object("split")),
                    String.join(",", service.texts("failedOverTo")),
                    Table.pairs(service.object("unconfirmed")),
                    service.source().getValue("unreachable"));
        }
        table.omitEmpty("KEPT", "SPLIT", "FAILED OVER TO", "UNCONFIRMED", "UNREACHABLE")
                .print(out());
        UnconfirmedNotes.explain(
                        services.stream().flatMap(service -> service.object("unconfirmed").fieldNames().stream()))
                .forEach(out()::println);
        services.stream().filter(service -> service.has("suspects")).forEach(this::explain);
        out().flush();
        services.forEach(this::warnIfCritical);
        services.forEach(
                service -> SplitCommand.warnIfIgnored(RegisteredNames.ofSummary(service), service, this::report));
    }

    private void warnIfCritical(JsonReader service) {
        int critical = service.child("statuses").number("critical");
        if (critical > 0) {
            String name = RegisteredNames.ofSummary(service) + (filter.site.isBlank() ? "" : "@" + filter.site);
            report(name + " has " + critical + " critical " + (critical == 1 ? "instance" : "instances")
                    + (service.has("kept")
                            ? ", and 'rollcall protect' keeps " + service.number("kept") + " in the lists"
                            : "")
                    + ": see rollcall instances " + name);
        }
    }

    private void explain(JsonReader service) {
        String name = RegisteredNames.ofSummary(service);
        out().println(PlainText.escape(
                name + " is PROTECTED: " + service.source().getValue("suspects")
                        + " endpoints lost their registration together and are kept for up to 10 minutes;"
                        + " if they are gone: rollcall services confirm " + name
                        + (filter.site.isBlank() ? "" : " at that site")));
    }

    @Command(
            name = "confirm",
            description = {
                "Confirms that the suspect instances of a service are gone. All agents remove them.",
                "An instance that still runs is listed again as soon as its agent renews the registration."
            },
            footer = {"", "Example: rollcall services confirm orders"})
    static final class Confirm extends RemoteCommand implements Runnable {
        private static final Duration TIMEOUT = Duration.ofSeconds(20);

        @Parameters(index = "0", paramLabel = "SERVICE", description = "name of the service")
        private String service = "";

        @ParentCommand
        private @Nullable ServicesCommand parent;

        @Override
        public void run() {
            boolean filtered = parent != null && parent.filter.isGiven();
            refuseIf(filtered, "confirm takes no --filter: it removes all suspects of the service");
            refuseIf(parent != null && !parent.filter.site.isBlank(), "confirm takes no --site: run it at that site");
            InstanceName name = InstanceName.ofService(this, service);
            AgentHttp http = agentHttp();
            String path = name.requireWhole(http).servicePath() + "/confirm";
            JsonReader result = http.send("POST", path, "", "removed", TIMEOUT);
            String text = service + ": " + result.number("removed") + " suspect instances removed";
            printResult(result.source(), PlainText.escape(text));
        }
    }
}
