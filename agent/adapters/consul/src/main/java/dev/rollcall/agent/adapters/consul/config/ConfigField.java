package dev.rollcall.agent.adapters.consul.config;

import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A named value in a JSON or HCL file. The elements of a list have the name of the list.
 *
 * @param value a string, a number, a boolean, a {@link Block} or {@link Items}
 */
record ConfigField(String name, Object value, Path file, int line) {
    /** Limit of nested blocks and lists, which are parsed recursively. */
    static final int MAX_DEPTH = 64;

    private static final int MAX_SHOWN = 64;

    /** An object. In HCL, a name can occur several times. */
    record Block(List<ConfigField> fields) {}

    record Items(List<ConfigField> items) {}

    /** The name in a form that is the same for snake case and camel case. */
    String key() {
        return JsonBody.normalized(name);
    }

    /** The name for messages, which never show values, because these can be secrets. */
    String shown() {
        return "'" + (name.length() > MAX_SHOWN ? name.substring(0, MAX_SHOWN) + ".." : name) + "'";
    }

    String place() {
        return place(file, line);
    }

    static String place(Path file, int line) {
        return file + ": line " + line;
    }

    ConfigException wrong(String what) {
        return new ConfigException(place() + ": " + what);
    }

    ConfigException repeated() {
        return wrong(shown() + " is repeated, so that a value would be lost: give it once");
    }

    /** Returns this block, or the blocks of this list. Consul takes both forms for most fields. */
    List<ConfigField> blocks() throws ConfigException {
        List<ConfigField> blocks = value instanceof Items list ? list.items() : List.of(this);
        for (ConfigField block : blocks) {
            if (!(block.value() instanceof Block)) {
                throw block.wrong(shown() + " has to be an object in braces");
            }
        }
        return blocks;
    }

    /** Returns the fields of all {@link #blocks}. */
    List<ConfigField> fields() throws ConfigException {
        List<ConfigField> fields = new ArrayList<>();
        for (ConfigField block : blocks()) {
            fields.addAll(((Block) block.value()).fields());
        }
        return fields;
    }

    String text() throws ConfigException {
        return as(String.class, "a string in quotes");
    }

    List<String> texts() throws ConfigException {
        List<String> texts = new ArrayList<>();
        for (ConfigField item :
                as(Items.class, "a list of strings, such as [\"a\"]").items()) {
            texts.add(item.as(String.class, "a list of strings in quotes"));
        }
        return texts;
    }

    boolean flag() throws ConfigException {
        return as(Boolean.class, "true or false, without quotes");
    }

    int number() throws ConfigException {
        Number number = as(Number.class, "a number without quotes");
        if (number.doubleValue() != number.intValue()) {
            throw wrong(shown() + " has to be a whole number of at most " + Integer.MAX_VALUE);
        }
        return number.intValue();
    }

    /** Whether the value is not the default of its type. Tools that generate files write all fields. */
    boolean isSet() {
        if (value instanceof Block block) {
            // An empty sidecar_service asks for a proxy.
            return block.fields().stream().anyMatch(field -> field.key().equals("sidecarservice") || field.isSet());
        }
        if (value instanceof Items list) {
            return !list.items().isEmpty();
        }
        return value instanceof Number number ? number.doubleValue() != 0 : !value.equals("") && !value.equals(false);
    }

    private <T> T as(Class<T> type, String expected) throws ConfigException {
        if (!type.isInstance(value)) {
            throw wrong(shown() + " has to be " + expected);
        }
        return type.cast(value);
    }
}
