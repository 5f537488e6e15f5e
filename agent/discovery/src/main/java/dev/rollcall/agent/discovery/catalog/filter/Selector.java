package dev.rollcall.agent.discovery.catalog.filter;

import dev.rollcall.agent.discovery.catalog.filter.FilterFields.Kind;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.function.Predicate;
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

    /** Whether the selected text exists and passes a test. Service and id have two texts: the label and the registered one. */
    boolean hasText(ServiceInstance instance, Predicate<String> test) {
        String text = key == null ? field.text(instance) : instance.meta().get(key);
        String registered = switch (field) {
            case SERVICE -> instance.registeredName();
            case ID -> instance.registeredId();
            default -> text;
        };
        return text != null && (test.test(text) || (!text.equals(registered) && test.test(registered)));
    }

    /** Returns the selector in filter syntax. */
    @Override
    public String toString() {
        return key == null ? field.path : field.path + "[\"" + key + "\"]";
    }
}
