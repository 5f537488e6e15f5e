package dev.rollcall.agent.cli;

import static dev.rollcall.agent.cli.JsonResponse.text;

import dev.rollcall.agent.cli.doctor.StatusReason;
import dev.rollcall.net.Authority;
import dev.rollcall.net.text.PlainText;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Formats instances as a table, followed by their overrides and the checks that do not pass. */
final class InstanceTable {
    private InstanceTable() {}

    /**
     * Returns the lines, without a final line break.
     *
     * @param service of all instances; empty if each names its own
     */
    static String of(String service, List<JsonObject> instances) {
        List<String> headings = new ArrayList<>(List.of("ID", "ADDRESS", "STATUS", "ZONE", "WEIGHT", "TAGS"));
        if (service.isEmpty()) {
            headings.add(0, "SERVICE");
        }
        boolean external = instances.stream().anyMatch(InstanceTable::isExternal);
        if (external) {
            headings.add("EXTERNAL");
        }
        Table table = new Table(headings.toArray(String[]::new));
        List<String> notes = new ArrayList<>();
        for (JsonObject instance : instances) {
            String address = instance.getString("address", "");
            int port = instance.getInteger("port", 0);
            List<@Nullable Object> cells = new ArrayList<>(Arrays.asList(
                    instance.getString("id"),
                    port == 0 ? address : new Authority(address, port).toString(),
                    instance.getString("status"),
                    instance.getString("zone"),
                    instance.getValue("weight"),
                    JsonResponse.words(instance, "tags")));
            if (service.isEmpty()) {
                cells.add(0, instance.getString("service"));
            }
            if (external) {
                cells.add(isExternal(instance) ? "yes" : "");
            }
            table.row(cells.toArray());
            for (String note : notes(service.isEmpty() ? text(instance, "service") : service, instance)) {
                notes.add(PlainText.escape(text(instance, "id") + ": " + note));
            }
        }
        notes.addAll(0, table.lines());
        return String.join("\n", notes);
    }

    static boolean isExternal(JsonObject instance) {
        return Boolean.TRUE.equals(instance.getValue("external"));
    }

    /** The ID of the agent that owns an instance; empty if it is unknown. */
    static String agentOf(JsonObject instance) {
        return instance.getValue("agent") instanceof JsonObject agent ? text(agent, "id") : "";
    }

    private static List<String> notes(String service, JsonObject instance) {
        List<String> notes = new ArrayList<>();
        JsonObject override = instance.getValue("override") instanceof JsonObject given ? given : null;
        if (override != null) {
            notes.addAll(describe(override));
        }
        List<JsonObject> checks = JsonResponse.list(instance, "checks");
        if (checks.stream().anyMatch(check -> check.containsKey("target"))) {
            for (JsonObject check : checks) {
                String output = text(check, "output").strip();
                if (!text(check, "problem").isEmpty()) {
                    notes.add(checkState(check));
                } else if (!text(check, "status").equals("passing")) {
                    notes.add(checkState(check) + (output.isEmpty() ? "" : ": " + output));
                }
            }
            return notes;
        }
        String status = text(instance, "status");
        // The reason of such a record repeats that of the override.
        boolean drained = override != null && Boolean.TRUE.equals(override.getValue("drain"));
        String reason = StatusReason.of(drained ? instance.copy().put("reason", "") : instance);
        if (!reason.isEmpty()) {
            notes.add(reason);
        } else if (!agentOf(instance).isEmpty() && (status.equals("starting") || status.equals("critical"))) {
            notes.add("agent " + agentOf(instance) + " runs the checks: see rollcall checks " + service + " "
                    + text(instance, "id"));
        }
        return notes;
    }

    /** Names a check that its agent has reported, with its status or the reason why it cannot run. */
    static String checkState(JsonObject check) {
        String name = text(check, "name");
        String target = text(check, "target");
        String problem = text(check, "problem");
        return "check " + (name.isEmpty() || name.equals(target) ? target : name + " (" + target + ")")
                + (problem.isEmpty() ? " is " + text(check, "status") : " cannot be run by the agent: " + problem);
    }

    /** Returns one line for the parts that were set together. Each part has its own user, reason and end. */
    private static List<String> describe(JsonObject override) {
        Map<String, String> changes = new LinkedHashMap<>();
        if (Boolean.TRUE.equals(override.getValue("drain"))) {
            changes.put("drain", "draining");
        }
        if (override.getValue("weight") != null) {
            changes.put("weight", "weight " + override.getValue("weight"));
        }
        if (override.getValue("tags") != null) {
            String tags = JsonResponse.words(override, "tags");
            changes.put("tags", tags.isEmpty() ? "no tags" : "tags " + tags);
        }
        JsonObject parts = override.getJsonObject("parts", new JsonObject());
        Map<String, String> byOrigin = new LinkedHashMap<>();
        changes.forEach((part, change) ->
                byOrigin.merge(origin(parts.getJsonObject(part, override)), change, (one, next) -> one + ", " + next));
        return byOrigin.entrySet().stream()
                .map(line -> line.getValue() + "; " + line.getKey())
                .toList();
    }

    private static String origin(JsonObject override) {
        return "set"
                + prefixed(" by ", text(override, "user"))
                + prefixed(" at agent ", text(override, "agent"))
                + prefixed(" on ", Times.local(text(override, "since")))
                + prefixed(", until ", Times.local(text(override, "until")))
                + prefixed(": ", text(override, "reason"));
    }

    private static String prefixed(String prefix, String text) {
        return text.isEmpty() ? "" : prefix + text;
    }
}
