package dev.rollcall.agent.cli.doctor;

import dev.rollcall.registry.model.JsonReader;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * An instance whose checks keep changing its status or its tags, as the history shows it. The rule counts changes, so it
 * does not depend on their period.
 *
 * @param last the event of the latest change
 * @param span the time from the first change until now
 */
public record Flapping(JsonReader last, int changes, Duration span) {
    /** Four failures and recoveries. A service that was restarted three times has fewer. */
    private static final int MIN_CHANGES = 8;

    /** Flapping has ended after this many of its average intervals without a change, but no sooner than {@link #MIN_QUIET}. */
    private static final int QUIET_INTERVALS = 4;

    private static final Duration MIN_QUIET = Duration.ofMinutes(5);
    private static final Set<String> FAILURES = Set.of("warning", "critical");

    /**
     * Returns the instances that flap now, those with the most changes first.
     *
     * @param events of the last hour, newest first
     */
    public static List<Flapping> find(List<JsonReader> events, Instant now) {
        Map<String, List<JsonReader>> byInstance = new TreeMap<>();
        for (JsonReader event : events) {
            String name = event.text("service") + "/" + event.text("instance");
            byInstance.computeIfAbsent(name, first -> new ArrayList<>()).add(event);
        }
        List<Flapping> found = new ArrayList<>();
        for (List<JsonReader> ofInstance : byInstance.values()) {
            List<JsonReader> flaps = causedByChecks(ofInstance);
            int changes =
                    flaps.stream().mapToInt(event -> event.number("count", 1)).sum();
            if (changes < MIN_CHANGES) {
                continue;
            }
            JsonReader last = flaps.get(0);
            Instant begin = flaps.get(flaps.size() - 1).time("time");
            Instant end = last.time(last.has("until") ? "until" : "time");
            Duration interval = Duration.between(begin, end).dividedBy(changes - 1);
            Duration quiet = Duration.between(end, now);
            if (quiet.compareTo(MIN_QUIET) < 0 || quiet.compareTo(interval.multipliedBy(QUIET_INTERVALS)) < 0) {
                found.add(new Flapping(last, changes, Duration.between(begin, now)));
            }
        }
        found.sort(Comparator.comparingInt(Flapping::changes).reversed());
        return found;
    }

    /** Leaves out registrations, drains, and the return to {@code passing} after either. */
    private static List<JsonReader> causedByChecks(List<JsonReader> events) {
        List<JsonReader> flaps = new ArrayList<>();
        for (int i = 0; i < events.size(); i++) {
            JsonReader event = events.get(i);
            String before = i + 1 < events.size() ? events.get(i + 1).text("status") : "";
            boolean counts = switch (event.text("event")) {
                case "warning", "critical" -> true;
                case "passing" -> FAILURES.contains(before) || event.has("count");
                case "changed" -> event.text("reason").startsWith("tags ");
                default -> false;
            };
            if (counts) {
                flaps.add(event);
            }
        }
        return flaps;
    }

    /** Whether this is the instance of a record. The events in the history of one service do not name it. */
    public boolean concerns(JsonReader instance) {
        return last.text("instance").equals(instance.text("id"))
                && (!last.has("service") || last.text("service").equals(instance.text("service")));
    }

    /** Returns a clause for operators. */
    public String describe() {
        long minutes = Math.max(1, span.plusSeconds(59).toMinutes());
        return (last.text("event").equals("changed") ? "its tags" : "its status") + " changed " + changes
                + " times in the last " + (minutes == 1 ? "minute" : minutes + " minutes");
    }
}
