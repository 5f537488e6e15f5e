package dev.rollcall.agent.cli.doctor;

import dev.rollcall.registry.model.JsonReader;
import java.util.List;
import java.util.stream.Collectors;

/** Says why an instance has its status, from its record, which every agent has. */
public final class StatusReason {
    private StatusReason() {}

    /** Returns the checks that do not pass and the reason; empty if the record has neither. */
    public static String of(List<JsonReader> all, String recorded) {
        String checks = all.stream()
                .filter(check -> !"passing".equals(check.text("status")))
                .map(check -> "check " + name(check) + " is " + check.text("status"))
                .collect(Collectors.joining(", "));
        // The reason begins with the target, which is also the default name of a check.
        int end = recorded.indexOf(": ");
        boolean repeated = end > 0 && checks.startsWith("check " + recorded.substring(0, end) + " is ");
        String reason = repeated && !checks.contains(", check ") ? recorded.substring(end + 2) : recorded;
        return checks + (checks.isEmpty() || reason.isEmpty() ? "" : ": ") + reason;
    }

    private static String name(JsonReader check) {
        return check.text(check.text("name").isEmpty() ? "id" : "name");
    }
}
