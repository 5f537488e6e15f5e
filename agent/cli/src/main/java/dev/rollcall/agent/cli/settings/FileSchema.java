package dev.rollcall.agent.cli.settings;

import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Spelling;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.registry.platform.settings.YamlNode;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The JSON Schema of the files, or a part of it. It also gives each value its type, so that YAML cannot turn a tag {@code 1.10} into a
 * number, and so that editors and commands know the same keys.
 */
public final class FileSchema {
    private static final String DEFINITIONS = "#/definitions/";
    private static final Pattern INTEGER = Pattern.compile("[-+]?[0-9]{1,9}");

    private final JsonReader definitions;
    private final JsonReader own;

    private FileSchema(JsonReader definitions, JsonReader own) {
        this.definitions = definitions;
        this.own = own.has("$ref") ? definitions.child(own.text("$ref").substring(DEFINITIONS.length())) : own;
    }

    /** Returns the text for editors. */
    public static String text() {
        try (InputStream file = Objects.requireNonNull(FileSchema.class.getResourceAsStream("schema.json"))) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static FileSchema ofFile() {
        JsonReader root = new JsonReader(new JsonObject(text()));
        return new FileSchema(root.child("definitions"), root);
    }

    /** Returns the keys of an object in their order; none if the user chooses them. */
    Set<String> keys() {
        return own.object("properties").fieldNames();
    }

    FileSchema of(String key) {
        return new FileSchema(
                definitions,
                keys().isEmpty()
                        ? own.child("additionalProperties")
                        : own.child("properties").child(key));
    }

    FileSchema items() {
        return new FileSchema(definitions, own.child("items"));
    }

    private boolean allows(String type) {
        Object given = own.source().getValue("type");
        return given instanceof JsonArray several ? several.contains(type) : type.equals(given);
    }

    /** Converts a node. The message of an exception begins with the line. */
    Object read(YamlNode node, String what) throws ConfigException {
        if (allows("object")) {
            return object(node.asMapping(what));
        }
        if (allows("array") && (node instanceof YamlNode.Sequence || !allows("string"))) {
            JsonArray list = new JsonArray();
            for (YamlNode item : node.asList(what)) {
                list.add(items().read(item, "an item of " + what));
            }
            return list;
        }
        String text = node.asTextOrEmpty(what);
        try {
            return scalar(text);
        } catch (ConfigException e) {
            throw new ConfigException(node.place() + ": " + what + ": " + e.line());
        }
    }

    private Object scalar(String text) throws ConfigException {
        if (allows("boolean")) {
            return Values.bool(text);
        }
        if (!allows("string")) {
            return Values.number(text, own.number("minimum"), own.number("maximum", Integer.MAX_VALUE));
        }
        if (own.has("enum") && !own.texts("enum").contains(text)) {
            throw new ConfigException("unknown value '" + text + "'" + advice(text, own.texts("enum")));
        }
        return allows("integer") && INTEGER.matcher(text).matches() ? Integer.valueOf(text) : text;
    }

    private JsonObject object(YamlNode.Mapping mapping) throws ConfigException {
        JsonObject json = new JsonObject();
        for (YamlNode.Entry entry : mapping.entries().values()) {
            String key = entry.key();
            if (!keys().isEmpty() && !keys().contains(key)) {
                if (own.has("patternProperties") && key.startsWith("x-")) {
                    continue;
                }
                throw new ConfigException(entry.place() + ": unknown key '" + key + "'" + advice(key, keys()));
            }
            FileSchema value = of(key);
            // A key without a value counts as missing, unless the user has chosen it for a plain value.
            if (!entry.isEmpty() || (keys().isEmpty() && !value.allows("object"))) {
                json.put(key, value.read(entry.value(), "'" + key + "'"));
            }
        }
        for (String key : own.texts("required")) {
            if (!json.containsKey(key)) {
                throw new ConfigException(mapping.place() + ": the key '" + key + "' is missing");
            }
        }
        return json;
    }

    private static String advice(String given, Collection<String> known) {
        String meant =
                Optional.ofNullable(Spelling.nearest(given, known)).orElseGet(() -> Spelling.variantOf(given, known));
        return meant != null
                ? ": did you mean '" + meant + "'?"
                : ": use " + known.stream().filter(key -> !key.startsWith("$")).collect(Collectors.joining(", "));
    }
}
