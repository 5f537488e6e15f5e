package dev.rollcall.agent.catalog.filter;

import dev.rollcall.agent.catalog.filter.Field.Kind;
import dev.rollcall.registry.model.Instance;
import org.jspecify.annotations.Nullable;

/**
 * Left side of a test: a field, or one metadata value.
 *
 * @param key metadata key; null for a whole field
 */
public record Selector(Field field, @Nullable String key) {
    Kind kind() {
        return key == null ? field.kind : Kind.TEXT;
    }

    /** Returns the selected text; null if the instance does not have the key. */
    @Nullable
    String text(Instance instance) {
        return key == null ? field.text(instance) : instance.meta().get(key);
    }

    /** Returns the selector in filter syntax. */
    @Override
    public String toString() {
        return key == null ? field.path : field.path + "[\"" + key + "\"]";
    }
}
