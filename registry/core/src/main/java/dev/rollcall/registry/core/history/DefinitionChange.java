package dev.rollcall.registry.core.history;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.WarmUp;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Describes how zone, weight, named ports, tags and metadata of an instance have changed. */
final class DefinitionChange {
    /** Several changes have to fit into the reason of one event. */
    private static final int MAX_VALUE = 64;

    private DefinitionChange() {}

    static String describe(ServiceInstance before, ServiceInstance now) {
        StringJoiner text = new StringJoiner("; ");
        add(text, "zone", before.zone(), now.zone());
        add(text, "weight", String.valueOf(WarmUp.fullWeightOf(before)), String.valueOf(WarmUp.fullWeightOf(now)));
        if (!before.ports().equals(now.ports())) {
            add(text, "ports", before.ports().toString(), now.ports().toString());
        }
        if (!before.tags().equals(now.tags())) {
            text.add("tags from " + shown(tags(before, now)) + " to " + shown(tags(now, before)));
        }
        Set<String> keys = new TreeSet<>(before.meta().keySet());
        keys.addAll(now.meta().keySet());
        for (String key : keys) {
            String value = now.meta().get(key);
            add(text, "metadata " + shown(key), before.meta().get(key), value);
        }
        return PlainText.escape(text.toString());
    }

    /** A long list is reduced to the tags that the other instance lacks. */
    private static String tags(ServiceInstance instance, ServiceInstance other) {
        String all = String.join(",", instance.tags());
        Set<String> common = Set.copyOf(other.tags());
        List<String> own =
                instance.tags().stream().filter(tag -> !common.contains(tag)).toList();
        return all.length() <= MAX_VALUE || own.equals(instance.tags()) ? all : "..." + String.join(",", own);
    }

    private static void add(StringJoiner text, String what, @Nullable String before, @Nullable String now) {
        if (!Objects.equals(before, now)) {
            text.add(what + " from " + shown(before) + " to " + shown(now));
        }
    }

    private static String shown(@Nullable String value) {
        if (value == null || value.isEmpty()) {
            return "none";
        }
        return value.length() > MAX_VALUE ? value.substring(0, MAX_VALUE) + "..." : value;
    }
}
