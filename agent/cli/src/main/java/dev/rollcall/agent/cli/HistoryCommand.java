package dev.rollcall.agent.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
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
final class HistoryCommand extends RemoteCommand {
    /** Maximum number of events in one response. */
    private static final int PAGE = 1_000;

    @Parameters(arity = "0..1", paramLabel = "SERVICE", description = "only this service (default: all services)")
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
    public Integer call() {
        if (limit < 1) {
            throw usage("--limit must be at least 1");
        }
        JsonObject history = read();
        if (Boolean.TRUE.equals(history.getValue("stale"))) {
            err().println("rollcall: the latest events may be missing: the agent has lost contact with the quorum");
            err().flush();
        }
        List<JsonObject> events = JsonResponse.list(history, "events");
        if (json()) {
            out().println(history.encode());
        } else if (events.isEmpty()) {
            err().println("rollcall: no events" + (service.isEmpty() ? "" : " of '" + service + "'"));
            err().flush();
        } else {
            print(events);
        }
        return 0;
    }

    /** Reads as many pages as the limit needs, and returns them as one response. */
    private JsonObject read() {
        AgentHttp http = agentHttp();
        JsonArray events = new JsonArray();
        String path = (service.isEmpty() ? "/v1/history?" : "/v1/services/" + encode(service) + "/history?")
                + parameter("instance", instance)
                + parameter("since", absolute(since))
                + parameter("until", absolute(until));
        String before = "";
        while (true) {
            String page = "limit=" + Math.min(PAGE, limit - events.size());
            JsonObject response = new JsonObject(http.get(path + parameter("before", before) + page, "events"));
            JsonResponse.list(response, "events").forEach(events::add);
            Object next = response.getValue("next");
            if (next == null || events.size() >= limit) {
                return response.put("events", events);
            }
            before = next.toString();
        }
    }

    private static String parameter(String name, String value) {
        return value.isEmpty() ? "" : name + "=" + encode(value) + "&";
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    /** Converts a local time, which only this host can interpret. The agent parses all other times. */
    private static String absolute(String text) {
        Instant local = Times.past(text);
        return local == null ? text : Long.toString(local.toEpochMilli());
    }

    private void print(List<JsonObject> events) {
        List<String> headings = new ArrayList<>(List.of("TIME", "INSTANCE", "EVENT", "AGENT", "REASON"));
        if (service.isEmpty()) {
            headings.add(1, "SERVICE");
        }
        boolean users = events.stream().anyMatch(event -> event.containsKey("user"));
        if (users) {
            headings.add(headings.size() - 1, "USER");
        }
        Table table = new Table(headings.toArray(String[]::new));
        for (JsonObject event : events) {
            List<@Nullable Object> cells = new ArrayList<>();
            cells.add((Boolean.TRUE.equals(event.getValue("late")) ? "~" : "") + Times.local(event.getString("time")));
            if (service.isEmpty()) {
                cells.add(event.getString("service"));
            }
            cells.add(event.getString("instance"));
            cells.add(event.getString("event"));
            cells.add(event.getString("agent"));
            if (users) {
                cells.add(event.getString("user", ""));
            }
            cells.add(reason(event));
            table.row(cells.toArray());
        }
        table.print(out());
    }

    private static String reason(JsonObject event) {
        String reason = event.getString("reason", "");
        Object count = event.getValue("count");
        if (count == null) {
            return reason;
        }
        return "last of " + count + " changes until " + Times.local(event.getString("until"))
                + (reason.isEmpty() ? "" : ": " + reason);
    }
}
