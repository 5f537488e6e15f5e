package dev.rollcall.agent.adapters.consul.http.query;

import com.google.re2j.Pattern;
import dev.rollcall.agent.adapters.consul.http.query.JsonFields.Selector;
import dev.rollcall.agent.discovery.catalog.filter.Expression;
import dev.rollcall.agent.discovery.catalog.filter.FilterException;
import dev.rollcall.agent.discovery.catalog.filter.FilterFields;
import dev.rollcall.agent.discovery.catalog.filter.InterruptibleText;
import dev.rollcall.registry.platform.settings.Booleans;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates filters on the JSON objects of responses, as Consul does. A selector that passes through a list, such as
 * {@code Checks.Status}, matches if any element of the list does, also with a negated operator.
 */
record JsonFields(Schema schema) implements FilterFields<Selector, JsonObject> {

    record Selector(List<String> path, Kind kind) {}

    /** @param test a condition on one selected value, which is null if the object does not have the field */
    private record FieldTest(Selector selector, BiPredicate<@Nullable Object, Runnable> test)
            implements Expression<JsonObject> {
        @Override
        public boolean test(JsonObject object, Runnable checkpoint) {
            return anyMatches(object, 0, checkpoint);
        }

        private boolean anyMatches(@Nullable Object value, int depth, Runnable checkpoint) {
            if (depth == selector.path().size()) {
                checkpoint.run();
                return test.test(value, checkpoint);
            }
            if (value instanceof JsonArray elements) {
                for (Object element : elements) {
                    if (anyMatches(element, depth, checkpoint)) {
                        return true;
                    }
                }
                return false;
            }
            String field = selector.path().get(depth);
            return anyMatches(value instanceof JsonObject json ? json.getValue(field) : null, depth + 1, checkpoint);
        }
    }

    @Override
    public Selector selector(List<String> path, int position) {
        String name = String.join(".", path);
        Kind kind = schema.fields().get(name);
        if (kind != null) {
            return new Selector(List.of(name.split("\\.", -1)), kind);
        }
        for (int length = path.size() - 1; length > 0; length--) {
            String map = String.join(".", path.subList(0, length));
            if (schema.fields().get(map) == Kind.MAP) {
                if (length == path.size() - 1) {
                    return new Selector(path, Kind.TEXT);
                }
                String key = String.join(".", path.subList(length, path.size()));
                throw new FilterException(
                        position, "a key with dots has to be written as " + map + "[\"" + key + "\"]");
            }
        }
        throw new FilterException(position, "unknown selector '" + name + "': valid selectors are " + names());
    }

    @Override
    public String names() {
        return String.join(", ", schema.fields().keySet());
    }

    @Override
    public void require(Selector selector, Operator operator, int position) {
        if (!selector.kind().allows(operator)) {
            String name = String.join(".", selector.path());
            String kind = selector.kind().name().toLowerCase(Locale.ROOT);
            throw new FilterException(position, name + " is a " + kind + ", to which this operator does not apply");
        }
    }

    @Override
    public Expression<JsonObject> equal(Selector selector, String value, int position) {
        String name = String.join(".", selector.path());
        if (selector.kind() == Kind.NUMBER) {
            try {
                long number = Long.parseLong(value);
                return new FieldTest(
                        selector, (actual, checkpoint) -> actual instanceof Number own && own.longValue() == number);
            } catch (NumberFormatException notWhole) {
                throw new FilterException(position, name + " is an integer, but '" + value + "' is not");
            }
        }
        if (selector.kind() == Kind.BOOLEAN) {
            Boolean expected = Booleans.parse(value);
            if (expected == null) {
                throw new FilterException(position, "expected true or false, found '" + value + "'");
            }
            return new FieldTest(selector, (actual, checkpoint) -> Boolean.TRUE.equals(actual) == expected);
        }
        // Consul omits some empty fields, but a missing metadata key differs from an empty value.
        Object missing = schema.fields().containsKey(name) ? "" : null;
        return new FieldTest(selector, (actual, checkpoint) -> value.equals(actual == null ? missing : actual));
    }

    @Override
    public Expression<JsonObject> contains(Selector selector, String value) {
        return new FieldTest(selector, (actual, checkpoint) -> {
            if (actual instanceof JsonArray list) {
                return list.contains(value);
            }
            if (actual instanceof JsonObject map) {
                return map.containsKey(value);
            }
            return actual instanceof String text && text.contains(value);
        });
    }

    @Override
    public Expression<JsonObject> matches(Selector selector, Pattern pattern) {
        return new FieldTest(
                selector,
                (actual, checkpoint) -> actual instanceof String text
                        && pattern.matcher(InterruptibleText.of(text, checkpoint))
                                .find());
    }

    @Override
    public Expression<JsonObject> empty(Selector selector) {
        return new FieldTest(selector, (actual, checkpoint) -> {
            if (actual instanceof JsonArray list) {
                return list.isEmpty();
            }
            return actual instanceof JsonObject map ? map.isEmpty() : actual == null || actual.equals("");
        });
    }

    @Override
    public Expression<JsonObject> negated(Expression<JsonObject> test) {
        // Applies to each element of a list, unlike negate().
        return test instanceof FieldTest field
                ? new FieldTest(
                        field.selector(), (value, checkpoint) -> !field.test().test(value, checkpoint))
                : test.negate();
    }
}
