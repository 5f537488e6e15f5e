package dev.rollcall.agent.cli.doctor;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.stream.Collectors;

/** Says why an instance has its status, from its record, which every agent has. */
public final class StatusReason {
    private StatusReason() {}

    /** Returns the checks that do not pass and the reason; empty if the record has neither. */
    public static String of(JsonObject instance) {
        String checks = ListedMember.objects(instance.getJsonArray("checks", new JsonArray()))
                .filter(check -> !"passing".equals(check.getValue("status")))
                .map(check -> "check " + name(check) + " is " + check.getValue("status"))
                .collect(Collectors.joining(", "));
        String reason = instance.getString("reason", "");
        // The reason begins with the target, which is also the default name of a check.
        int end = reason.indexOf(": ");
        if (end > 0
                && checks.startsWith("check " + reason.substring(0, end) + " is ")
                && !checks.contains(", check ")) {
            reason = reason.substring(end + 2);
        }
        return checks + (checks.isEmpty() || reason.isEmpty() ? "" : ": ") + reason;
    }

    private static String name(JsonObject check) {
        return check.getValue("name") instanceof String name && !name.isEmpty() ? name : check.getString("id", "");
    }
}
