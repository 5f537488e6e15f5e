package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.StatusReason;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Formats instances as a table, followed by their overrides, the checks that do not pass and the doubts. */
final class InstanceTable {
    private static final Pattern LONG_META = Pattern.compile("(?s)^(.{60}).{3,}");
    /** The reason that agents record instead of a check's output while authentication is enabled. */
    private static final Pattern WITHHELD_OUTPUT = Pattern.compile("the \\S+ check (does not pass|warns)");

    private InstanceTable() {}

    /** Returns the lines, without a final line break. */
    static String of(List<JsonReader> instances, boolean withService) {
        Table table = new Table(
                "SERVICE",
                "ID",
                "ADDRESS",
                "STATUS",
                "UNCONFIRMED",
                "REACHABLE",
                "ZONE",
                "WEIGHT",
                "TAGS",
                "EXTERNAL",
                "IMPORTED FROM",
                "REGISTERED ID",
                "SHARE",
                "PORTS",
                "SITE",
                "META");
        StringBuilder notes = new StringBuilder();
        for (JsonReader instance : instances) {
            String address = instance.text("address");
            int port = instance.number("port");
            table.row(
                    withService ? RegisteredNames.service(instance) : "",
                    instance.text("id"),
                    port == 0 ? address : new Authority(address, port),
                    instance.text("status"),
                    instance.text("unconfirmed"),
                    instance.has("reachable") ? (instance.flag("reachable") ? "yes" : "no") : "",
                    instance.text("zone"),
                    instance.number("effectiveWeight", instance.number("weight")),
                    String.join(",", instance.texts("tags")),
                    instance.flag("external") ? "yes" : "",
                    instance.flag("imported") ? instance.child("agent").text("id") : "",
                    instance.text("registeredId"),
                    Table.percent(instance.source().getNumber("share")),
                    Table.pairs(instance.object("ports")),
                    instance.text("site"),
                    LONG_META.matcher(Table.pairs(instance.object("meta"))).replaceFirst("$1.."));
            notes(instance).forEach(note -> notes.append("\n" + PlainText.escape(instance.text("id") + ": " + note)));
        }
        table.omitEmpty("SERVICE", "EXTERNAL", "IMPORTED FROM", "REGISTERED ID", "SHARE", "PORTS", "SITE", "META");
        UnconfirmedNotes.explain(instances.stream().map(instance -> instance.text("unconfirmed")))
                .forEach(line -> notes.append("\n" + line));
        return table.omitEmpty("UNCONFIRMED", "REACHABLE").text() + notes;
    }

    private static List<String> notes(JsonReader instance) {
        List<String> notes = new ArrayList<>(describe(instance.child("override")));
        if (instance.has("noTraffic")) {
            notes.add(0, "no traffic: " + instance.text("noTraffic"));
        } else if (instance.has("kept")) {
            notes.add(0, "gets traffic by 'rollcall protect': " + instance.text("kept"));
        } else if (instance.has("share") && instance.has("reachable") && !instance.flag("reachable")) {
            notes.add(0, "unreachable, and listed as the last resort because there is no better endpoint");
        }
        if (instance.has("flapping")) {
            notes.add("flapping: " + instance.text("flapping"));
        }
        String status = instance.text("status");
        // The reason of such a record repeats that of the override.
        String recorded = instance.child("override").flag("drain") ? "" : instance.text("reason");
        List<JsonReader> checks = instance.children("checks");
        if (checks.stream().anyMatch(check -> check.has("target"))) {
            if (status.equals("draining") && !recorded.isEmpty()) {
                notes.add(recorded);
            }
            for (JsonReader check : checks) {
                String output = check.text("output").strip();
                if (!check.text("problem").isEmpty()) {
                    notes.add(checkState(check));
                } else if (!check.text("status").equals("passing") && !check.has("tag")) {
                    notes.add(checkState(check) + (output.isEmpty() ? "" : ": " + output));
                }
            }
            return notes;
        }
        String agent = instance.child("agent").text("id");
        String reason = StatusReason.of(checks, recorded);
        if (!reason.isEmpty()) {
            notes.add(reason);
        }
        boolean lacksCause = reason.isEmpty()
                ? status.equals("starting") || status.equals("critical")
                : WITHHELD_OUTPUT.matcher(recorded).matches();
        if (lacksCause && !agent.isEmpty()) {
            notes.add("agent " + agent + " runs the checks: see rollcall checks " + RegisteredNames.service(instance)
                    + " " + instance.text("id") + prefixed(" at the site ", instance.text("site")));
        }
        return notes;
    }

    /** Names a check that its agent has reported, with its status or the reason why it cannot run. */
    static String checkState(JsonReader check) {
        String name = check.text("name");
        String target = check.text("target");
        String problem = check.text("problem");
        String status = check.text("status");
        String state = check.has("tag")
                ? (status.equals("passing") ? " sets" : " does not set") + " the tag " + check.text("tag")
                : " is " + status;
        return "check " + (name.isEmpty() || name.equals(target) ? target : name + " (" + target + ")")
                + (problem.isEmpty() ? state : " cannot be run by the agent: " + problem);
    }

    /** Returns one line for the parts that were set together. Each part has its own user, reason and end. */
    private static List<String> describe(JsonReader override) {
        Map<String, String> changes = new LinkedHashMap<>();
        if (override.flag("drain")) {
            changes.put("drain", "draining");
        }
        if (override.has("weight")) {
            changes.put("weight", "weight " + override.number("weight"));
        }
        if (override.has("tags")) {
            String tags = String.join(",", override.texts("tags"));
            changes.put("tags", tags.isEmpty() ? "no tags" : "tags " + tags);
        }
        JsonReader parts = override.child("parts");
        Map<String, String> byOrigin = new LinkedHashMap<>();
        changes.forEach((part, change) -> byOrigin.merge(
                origin(parts.has(part) ? parts.child(part) : override), change, (one, next) -> one + ", " + next));
        return byOrigin.entrySet().stream()
                .map(line -> line.getValue() + "; " + line.getKey())
                .toList();
    }

    private static String origin(JsonReader override) {
        return "set"
                + prefixed(" by ", override.text("user"))
                + prefixed(" at agent ", override.text("agent"))
                + prefixed(" on ", Times.local(override.text("since")))
                + prefixed(", until ", Times.local(override.text("until")))
                + prefixed(": ", override.text("reason"));
    }

    private static String prefixed(String prefix, String text) {
        return text.isEmpty() ? "" : prefix + text;
    }
}
