package dev.rollcall.agent.cli.settings;

import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Setting;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Writes settings as one file. Equal settings give equal bytes. */
public final class SettingsText {
    private SettingsText() {}

    public static String json(Collection<Setting> settings) {
        return new JsonObject(document(settings)).encodePrettily() + "\n";
    }

    public static String yaml(Collection<Setting> settings) {
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
        options.setSplitLines(false);
        options.setIndicatorIndent(2);
        options.setIndentWithIndicator(true);
        return settings.isEmpty() ? "# The cluster has no settings.\n" : new Yaml(options).dump(document(settings));
    }

    private static Map<String, Object> document(Collection<Setting> settings) {
        JsonObject all = new JsonObject();
        settings.stream().sorted(Comparator.comparing(Setting::name)).forEach(setting -> add(all, setting));
        return sorted(all, FileSchema.ofFile());
    }

    private static void add(JsonObject all, Setting setting) {
        JsonObject value = Objects.requireNonNull(setting.value());
        switch (setting.kind()) {
            case LINK -> child(all, "links").put(setting.name(), value);
            case GRANT -> Grants.addTo(child(child(all, "grants"), value.getString("user")), new JsonReader(value));
            case EXTERNAL -> list(all, "external").add(value);
            case KEYS -> list(all, "keys").add(value);
            case SPLIT, PROTECT, FAILOVER -> {
                if (setting.name().isEmpty()) {
                    all.put("defaultFailover", value);
                } else {
                    child(child(all, "services"), setting.name())
                            .put(setting.kind().text(), value);
                }
            }
        }
    }

    static JsonObject child(JsonObject parent, String key) {
        return (JsonObject) parent.getMap().computeIfAbsent(key, missing -> new JsonObject());
    }

    static JsonArray list(JsonObject parent, String key) {
        return (JsonArray) parent.getMap().computeIfAbsent(key, missing -> new JsonArray());
    }

    /** Known keys have the order of the schema, and those of users that of the alphabet. */
    private static Map<String, Object> sorted(JsonObject json, FileSchema schema) {
        Map<String, Object> ordered = new LinkedHashMap<>();
        for (String key : schema.keys().isEmpty() ? new TreeSet<>(json.fieldNames()) : schema.keys()) {
            if (json.containsKey(key)) {
                ordered.put(key, plain(json.getValue(key), schema.of(key)));
            }
        }
        return ordered;
    }

    private static Object plain(Object value, FileSchema schema) {
        if (value instanceof JsonArray list) {
            // SnakeYAML would write an alias for a list that occurs twice, such as a shared empty one.
            return list.stream()
                    .map(item -> plain(item, schema.items()))
                    .collect(Collectors.toCollection(ArrayList::new));
        }
        return value instanceof JsonObject json ? sorted(json, schema) : value;
    }
}
