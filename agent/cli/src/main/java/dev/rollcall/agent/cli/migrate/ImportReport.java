package dev.rollcall.agent.cli.migrate;

import dev.rollcall.client.syntax.PlainText;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Counts what {@code import consul} has done and left out. Thread-safe. */
public final class ImportReport {
    private static final int EXAMPLES = 10;

    /** What is copied. */
    enum Kind {
        KEY,
        NODE,
        SERVICE;

        final String plural = lower(this) + "s";
    }

    /** What has happened to an item. */
    public enum Outcome {
        COPIED,
        UNCHANGED,
        /** It differed in Rollcall, and has Consul's content now. */
        REPLACED,
        /** It differs in Rollcall, and stays so. */
        DIFFERENT,
        REFUSED
    }

    private final Messages messages;
    private final Map<List<Enum<?>>, Long> counts = new HashMap<>();
    private final Map<String, Items> leftOut = new TreeMap<>();
    private final Map<String, Items> notes = new TreeMap<>();

    /** A number of items, and the names of the first. */
    private static final class Items {
        private final TreeSet<String> examples = new TreeSet<>();
        private long count;

        void add(String name) {
            count++;
            if (!name.isEmpty()) {
                examples.add(name);
            }
            if (examples.size() > EXAMPLES) {
                examples.pollLast();
            }
        }

        String text() {
            String more = examples.size() == EXAMPLES && count > EXAMPLES ? ", .." : "";
            return count + (examples.isEmpty() ? "" : " (" + String.join(", ", examples) + more + ")");
        }
    }

    ImportReport(Messages messages) {
        this.messages = messages;
    }

    /** Counts an item. One that is replaced or not copied is named on standard error. */
    synchronized void add(Kind kind, String name, Outcome outcome, String reason) {
        counts.merge(List.of(kind, outcome), 1L, Long::sum);
        String item = lower(kind) + " '" + name + "'";
        switch (outcome) {
            case REPLACED -> messages.warn(item + " differed in Rollcall: replaced with Consul's");
            case DIFFERENT -> messages.warn(item + " differs in Rollcall: not copied");
            case REFUSED -> messages.warn(item + " is left out: " + reason);
            case COPIED, UNCHANGED ->
                messages.progress(kind.plural, count(kind, Outcome.COPIED) + count(kind, Outcome.UNCHANGED));
        }
    }

    /** Counts something that is never copied. The name can be empty. */
    synchronized void leaveOut(String what, String name) {
        leftOut.computeIfAbsent(what, key -> new Items()).add(name);
    }

    /** Counts something that the operator must look at. */
    synchronized void note(String what, String name) {
        notes.computeIfAbsent(what, key -> new Items()).add(name);
    }

    /** Returns the number of items of all kinds with this outcome. */
    public synchronized long total(Outcome outcome) {
        return Arrays.stream(Kind.values())
                .mapToLong(kind -> count(kind, outcome))
                .sum();
    }

    private long count(Kind kind, Outcome outcome) {
        return counts.getOrDefault(List.of(kind, outcome), 0L);
    }

    public synchronized String text(boolean dryRun) {
        List<String> lines = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            lines.add((kind == Kind.KEY ? "" : "external ") + kind.plural + ": "
                    + Arrays.stream(Outcome.values())
                            .filter(outcome -> outcome == Outcome.COPIED || count(kind, outcome) > 0)
                            .map(outcome -> count(kind, outcome) + " " + (dryRun ? planned(outcome) : lower(outcome)))
                            .collect(Collectors.joining(", ")));
        }
        leftOut.forEach((what, items) -> lines.add("left out: " + what + ": " + items.text()));
        notes.forEach((what, items) -> lines.add("note: " + what + ": " + items.text()));
        return lines.stream().map(PlainText::escape).collect(Collectors.joining("\n"));
    }

    public synchronized JsonObject json() {
        JsonObject json = new JsonObject();
        for (Kind kind : Kind.values()) {
            JsonObject outcomes = new JsonObject();
            for (Outcome outcome : Outcome.values()) {
                outcomes.put(lower(outcome), count(kind, outcome));
            }
            json.put(kind.plural, outcomes);
        }
        return json.put("leftOut", json(leftOut)).put("notes", json(notes));
    }

    private static JsonArray json(Map<String, Items> groups) {
        JsonArray all = new JsonArray();
        groups.forEach((what, items) ->
                all.add(JsonObject.of("what", what, "count", items.count, "examples", List.copyOf(items.examples))));
        return all;
    }

    private static String planned(Outcome outcome) {
        return switch (outcome) {
            case COPIED -> "to copy";
            case REPLACED -> "to replace";
            case UNCHANGED, DIFFERENT, REFUSED -> lower(outcome);
        };
    }

    private static String lower(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
