package dev.rollcall.agent.cli.settings;

import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What makes the settings of a cluster equal to those of files.
 *
 * @param changes in the order in which they are made: removals come last, and in the reverse order of their kinds
 * @param problems why the files cannot be applied
 */
public record Plan(List<SettingChange> changes, List<String> problems) {
    /**
     * The options of a command.
     *
     * @param owner takes over the declared settings; empty for none
     * @param prune whether the other settings of that owner are removed
     * @param force whether it also takes over those of other owners
     */
    public record Options(String owner, boolean prune, boolean force) {}

    /** @param current the settings of the cluster */
    public static Plan of(List<Declared> declared, Collection<Setting> current, Options options) {
        Map<Setting, Setting> rest = new HashMap<>();
        current.forEach(one -> rest.put(one.absent(), one));
        Map<Setting, String> places = new HashMap<>();
        List<SettingChange> changes = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        String owner = options.owner();
        for (Declared one : declared) {
            Setting to = one.setting().ownedBy(owner);
            Setting from = Objects.requireNonNullElse(rest.remove(to.absent()), to.absent());
            String earlier = places.putIfAbsent(to.absent(), one.place());
            boolean isForeign = !options.force()
                    && !owner.isEmpty()
                    && !from.owner().isEmpty()
                    && !from.owner().equals(owner);
            if (earlier != null) {
                problems.add(one.place() + ": " + to.title() + " is given twice, first in " + earlier);
            } else if (isForeign && !from.hasValueOf(to)) {
                problems.add(one.place() + ": " + to.title() + " belongs to the owner " + from.owner()
                        + ": remove it here, or take it over with --force");
            } else if (!from.hasValueOf(to) || !(isForeign || owner.isEmpty() || from.equals(to))) {
                changes.add(new SettingChange(from, to));
            }
        }
        rest.values().stream()
                .filter(one ->
                        options.prune() && !owner.isEmpty() && one.owner().equals(owner))
                .forEach(one -> changes.add(new SettingChange(one, one.absent())));
        changes.sort(Comparator.comparing(Plan::step)
                .thenComparing(change -> change.to().name()));
        return new Plan(changes, problems);
    }

    /** Changes with the same number do not depend on each other. */
    public static int step(SettingChange change) {
        int kind = List.of(Setting.Kind.values()).indexOf(change.to().kind());
        return change.to().value() == null ? 2 * Setting.Kind.values().length - kind : kind;
    }

    /** Returns the changes of values, without those of owners. */
    public List<SettingChange> drift() {
        return changes.stream().filter(change -> !change.keepsValue()).toList();
    }

    /** Returns {@code add}, {@code change} or {@code remove}. */
    public static String action(SettingChange change) {
        return change.from().value() == null ? "add" : change.to().value() == null ? "remove" : "change";
    }

    /** Returns one line, with the fields that differ. */
    public static String describe(SettingChange change) {
        JsonObject from = change.from().value();
        JsonObject to = change.to().value();
        String title = change.to().title();
        if (from == null || to == null) {
            JsonObject shown = Objects.requireNonNull(from == null ? to : from);
            boolean titleSuffices = change.to().kind() == Setting.Kind.GRANT && !shown.containsKey("services");
            return (from == null ? "+ " : "- ") + title + (titleSuffices ? "" : ": " + shown.encode());
        }
        return Stream.concat(from.fieldNames().stream(), to.fieldNames().stream())
                .distinct()
                .filter(field -> !Objects.equals(from.getValue(field), to.getValue(field)))
                .map(field -> field + " " + text(from.getValue(field)) + " -> " + text(to.getValue(field)))
                .collect(Collectors.joining(", ", "~ " + title + ": ", ""));
    }

    private static String text(@Nullable Object value) {
        return value == null ? "none" : Json.encode(value);
    }
}
