package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.Flapping;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Target;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Lists the instances of a service. Records have the names of failing checks and a reason; the queried agent also has the
 * output of its own checks.
 */
@Command(
        name = "instances",
        description = {
            "Lists the instances of a service, or of all services, in any status. Exit code 1 if there are none.",
            "Overrides and checks that do not pass follow the table. rollcall checks shows the whole output."
        },
        footer = {
            "",
            "Example: rollcall instances orders --watch",
            "         rollcall instances --filter 'zone == \"eu-1\" and meta.version != \"7\"'"
        })
final class InstancesCommand extends RemoteCommand implements Runnable {
    /** The history needs the store, and the list must not wait long for it. */
    private static final Duration HISTORY_TIMEOUT = Duration.ofSeconds(2);

    /** A live table reads the history less often than the list. */
    private static final Duration HISTORY_INTERVAL = Duration.ofSeconds(15);

    private static final String NO_MATCH = EmptyReason.Kind.NO_SUCH_SUBSET.text();

    @Parameters(
            arity = "0..1",
            paramLabel = "SERVICE",
            description = "a service, or a target such as primary.db, web:grpc or web@west (default: all services)")
    private String service = "";

    @Mixin
    private FilterOption filter = new FilterOption();

    @Option(
            names = "--watch",
            description = "keeps the table up to date until interrupted; as JSON, prints one line for each change")
    private boolean watch;

    private List<Flapping> flapping = List.of();
    private long nextHistoryNanos = System.nanoTime();

    @Override
    public void run() {
        if (watch) {
            new LiveView(out(), err(), json()).follow(this::frame);
            return;
        }
        JsonReader listing = read(this::report);
        boolean none = listing.children("instances").isEmpty();
        if (json() || !none) {
            out().println(format(listing));
        }
        if (none) {
            throw new CommandException(none(listing));
        }
    }

    /** Returns the response of the agent, with the results of its own checks. */
    private JsonReader read(Consumer<String> warnings) {
        AgentHttp http = agentHttp();
        JsonReader listing = service.isEmpty()
                ? http.lookup(filter.addTo(http, "/v1/instances"), "instances", warnings)
                : http.instances(service, filter, warnings);
        SplitCommand.warnIfIgnored(RegisteredNames.service(listing), listing, warnings);
        if (listing.has("message") && !json() && !listing.children("instances").isEmpty()) {
            warnings.accept("'" + service + "' has no endpoints: " + listing.text("message"));
        }
        addChecks(listing.children("instances"), http);
        addFlapping(listing, http);
        return listing;
    }

    private String format(JsonReader listing) {
        if (json()) {
            return listing.source().encode();
        }
        List<JsonReader> instances = listing.children("instances");
        boolean ofSites = !filter.site.isBlank() || listing.has("failedOverTo");
        if (!instances.isEmpty() && !ofSites && !Target.namesSite(service)) {
            instances.forEach(local -> local.source().remove("site"));
        }
        return instances.isEmpty() ? none(listing) : InstanceTable.of(instances, service.isEmpty());
    }

    private String none(JsonReader listing) {
        if (listing.has("message")
                && !(filter.isGiven() && listing.text("reason").equals(NO_MATCH))) {
            return "no instance of '" + service + "': " + listing.text("message");
        }
        return "no instance" + (service.isEmpty() ? "" : " of '" + service + "'")
                + (filter.isGiven() ? " matches the filter" : " is registered");
    }

    private LiveView.Frame frame() {
        List<String> warnings = new ArrayList<>();
        JsonReader listing;
        try {
            listing = read(warnings::add);
        } catch (CommandException e) {
            if (e.httpStatus() == 401) {
                forgetToken();
            }
            throw e;
        }
        Map<String, Integer> statuses = new TreeMap<>();
        for (JsonReader instance : listing.children("instances")) {
            boolean unreachable = instance.has("reachable") && !instance.flag("reachable");
            String doubt = unreachable ? " but unreachable" : instance.has("unconfirmed") ? " but unconfirmed" : "";
            statuses.merge(instance.text("status") + doubt, 1, Integer::sum);
        }
        StringBuilder summary = new StringBuilder();
        statuses.forEach((status, count) -> summary.append(count + " " + status + ", "));
        return new LiveView.Frame(format(listing), summary + "Ctrl-C ends", String.join("; ", warnings));
    }

    /** Marks the instances of this site whose checks keep changing. */
    private void addFlapping(JsonReader listing, AgentHttp http) {
        List<JsonReader> local = AgentHttp.localInstances(listing).toList();
        if (local.isEmpty() || !filter.site.isBlank() || Target.namesSite(service)) {
            return;
        }
        boolean withoutStore =
                local.stream().anyMatch(one -> List.of("no-store", "saved").contains(one.text("unconfirmed")));
        if (!withoutStore && System.nanoTime() - nextHistoryNanos >= 0) {
            flapping = readFlapping(listing.text("service"), http);
            nextHistoryNanos = System.nanoTime() + HISTORY_INTERVAL.toNanos();
        }
        for (Flapping found : flapping) {
            local.stream().filter(found::concerns).forEach(one -> one.source().put("flapping", found.describe()));
        }
    }

    /** @param label empty for all services */
    private static List<Flapping> readFlapping(String label, AgentHttp http) {
        String path = (label.isEmpty() ? "/v1" : "/v1/services/" + label) + "/history?since=1h&limit=1000";
        try {
            return Flapping.find(
                    http.send("GET", path, "", null, HISTORY_TIMEOUT).children("events"), Instant.now());
        } catch (CommandException unknown) {
            return List.of();
        }
    }

    /** Adds the check results to the instances that the queried agent registered. */
    private void addChecks(List<JsonReader> instances, AgentHttp http) {
        List<JsonReader> own;
        try {
            own = instances.isEmpty() ? List.of() : http.list("/v1/agent", "services");
        } catch (CommandException unknown) {
            return; // The list is complete without check results.
        }
        for (JsonReader local : own) {
            for (JsonReader instance : instances) {
                if (sameRecord(instance, local) && local.has("checks")) {
                    addNames(instance.children("checks"), local.children("checks"));
                    instance.source().put("checks", local.source().getValue("checks"));
                }
            }
        }
    }

    /** The record has the names of the checks that decide the status, in the same order. */
    private static void addNames(List<JsonReader> ofRecord, List<JsonReader> all) {
        var ofAgent = all.stream().filter(check -> !check.has("tag")).toList();
        for (int i = 0; i < ofAgent.size() && ofRecord.size() == ofAgent.size(); i++) {
            ofAgent.get(i).source().put("name", ofRecord.get(i).text("name"));
        }
    }

    /** Whether the queried agent wrote the instance's record, rather than another agent that uses the same ID. */
    private static boolean sameRecord(JsonReader instance, JsonReader local) {
        JsonReader writer = instance.child("agent");
        JsonReader queried = local.child("agent");
        // The names of agents are unique only within a site.
        return InstanceName.of(instance).equals(InstanceName.of(local))
                && writer.text("id").equals(queried.text("id"))
                && (!instance.has("site") || writer.longNumber("epoch") == queried.longNumber("epoch"));
    }
}
