package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import java.time.Instant;
import java.util.List;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "history",
        description = {
            "Shows what happened to the instances of a service, or of all services: newest first, in local time.",
            "A time with ~ is the latest possible one: no agent recorded changes when it happened."
        },
        footer = {
            "",
            "Example: rollcall history orders --since 1h",
            "         rollcall history orders --since 03:00 --until 03:30"
        })
final class HistoryCommand extends RemoteCommand implements Runnable {
    /** Maximum number of events in one response. */
    private static final int PAGE = 1_000;

    @Parameters(
            arity = "0..1",
            paramLabel = "SERVICE",
            description = "only this service or subset (default: all services)")
    private String service = "";

    @Option(names = "--instance", paramLabel = "ID", description = "only this instance")
    private String instance = "";

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "only later events: a duration like 90s, 1h30m or 7d, a time like 03:12 or 2026-01-31T03:12,"
                    + " or RFC 3339")
    private String since = "";

    @Option(names = "--until", paramLabel = "TIME", description = "only earlier events")
    private String until = "";

    @Option(names = "--limit", paramLabel = "N", description = "maximum number of events (default: ${DEFAULT-VALUE})")
    private int limit = 100;

    @Override
    public void run() {
        refuseIf(limit < 1, "--limit must be at least 1");
        AgentHttp http = agentHttp();
        JsonReader history = read(http, Labels.of(service), event -> true);
        // A registered name has a history even if it has no instances.
        JsonReader subset = history.children("events").isEmpty() ? http.subset(service) : null;
        if (subset != null) {
            List<String> ids =
                    AgentHttp.localInstances(subset).map(one -> one.text("id")).toList();
            report("events have no tags, so these are of the current instances of '" + service + "'");
            history = read(http, subset.text("service"), event -> ids.contains(event.text("instance")));
        }
        if (history.flag("stale")) {
            report("the latest events may be missing: the agent has lost contact with the quorum");
        }
        List<JsonReader> events = history.children("events");
        if (json()) {
            out().println(history.source().encode());
        } else if (events.isEmpty()) {
            report("no events" + (service.isEmpty() ? "" : " of '" + service + "'"));
        } else {
            print(events);
        }
    }

    /** Reads as many pages as the limit needs, and returns them as one response. */
    private JsonReader read(AgentHttp http, String label, Predicate<JsonReader> wanted) {
        JsonArray events = new JsonArray();
        String path = (service.isEmpty() ? "/v1/history?" : "/v1/services/" + label + "/history?")
                + parameter("instance", instance)
                + parameter("since", absolute(since))
                + parameter("until", absolute(until));
        String before = "";
        while (true) {
            String page = "limit=" + Math.min(PAGE, limit - events.size());
            JsonReader response = http.get(path + parameter("before", before) + page, "events");
            response.children("events").stream().filter(wanted).forEach(event -> events.add(event.source()));
            Object next = response.source().getValue("next");
            if (next == null || events.size() >= limit) {
                return new JsonReader(response.source().put("events", events));
            }
            before = next.toString();
        }
    }

    private static String parameter(String name, String value) {
        return value.isEmpty() ? "" : name + "=" + HttpCall.escape(value) + "&";
    }

    /** Converts a local time, which only this host can interpret. The agent parses all other times. */
    private static String absolute(String text) {
        Instant local = Times.past(text);
        return local == null ? text : Long.toString(local.toEpochMilli());
    }

    private void print(List<JsonReader> events) {
        Table table = new Table("TIME", "SERVICE", "INSTANCE", "EVENT", "AGENT", "USER", "REGISTERED ID", "REASON");
        for (JsonReader event : events) {
            table.row(
                    (event.flag("late") ? "~" : "") + Times.local(event.text("time")),
                    service.isEmpty() ? RegisteredNames.service(event) : "",
                    event.text("instance"),
                    event.text("event"),
                    event.text("agent"),
                    event.text("user"),
                    event.text("registeredId"),
                    reason(event));
        }
        table.omitEmpty("SERVICE", "USER", "REGISTERED ID").print(out());
    }

    private static String reason(JsonReader event) {
        String reason = event.text("reason");
        if (!event.has("count")) {
            return reason;
        }
        return "last of " + event.number("count") + " changes until " + Times.local(event.text("until"))
                + (reason.isEmpty() ? "" : ": " + reason);
    }
}
