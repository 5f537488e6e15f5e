package dev.rollcall.agent.discovery.catalog.filter;

import com.google.re2j.Pattern;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Fields of instance records, as {@link Expression}s. */
final class InstanceFields implements FilterFields<Selector, ServiceInstance> {
    @Override
    public Selector selector(List<String> path, int position) {
        if (path.get(0).equals(Field.META.path) && path.size() > 1) {
            if (path.size() > 2) {
                String quoted = "meta[\"" + String.join(".", path.subList(1, path.size())) + "\"]";
                throw new FilterException(
                        position, "a key with dots or other special characters has to be written as " + quoted);
            }
            return new Selector(Field.META, path.get(1));
        }
        String name = String.join(".", path);
        Field field = Field.named(name);
        if (field == null) {
            throw new FilterException(position, "unknown field '" + name + "': valid fields are " + names());
        }
        return new Selector(field, null);
    }

    @Override
    public String names() {
        return Arrays.stream(Field.values()).map(field -> field.path).collect(Collectors.joining(", "));
    }

    @Override
    public void require(Selector selector, Operator operator, int position) {
        if (!selector.kind().allows(operator)) {
            String advice = switch (selector.kind()) {
                case NUMBER -> "a number: use == or !=";
                case LIST -> "a list: use contains, in or is empty";
                default -> "a map: use contains, in or is empty, or name a key: meta[\"version\"]";
            };
            throw new FilterException(position, selector + " is " + advice);
        }
    }

    @Override
    public Expression<ServiceInstance> equal(Selector selector, String value, int position) {
        if (selector.kind() == Kind.TEXT) {
            return new Expression.TextEqual(selector, selector.field() == Field.SERVICE ? Labels.of(value) : value);
        }
        try {
            return new Expression.NumberEqual(selector.field(), Long.parseLong(value));
        } catch (NumberFormatException notWhole) {
            throw new FilterException(position, selector + " is an integer, but '" + value + "' is not");
        }
    }

    @Override
    public Expression<ServiceInstance> contains(Selector selector, String value) {
        return new Expression.Contains(selector, value);
    }

    /** True if a regular expression matches a part of a text. */
    @Override
    public Expression<ServiceInstance> matches(Selector selector, Pattern pattern) {
        return (instance, checkpoint) -> {
            checkpoint.run();
            return selector.hasText(
                    instance,
                    text -> pattern.matcher(InterruptibleText.of(text, checkpoint))
                            .find());
        };
    }

    /** True if a text, the tags or the metadata are empty, or if the metadata key is missing. */
    @Override
    public Expression<ServiceInstance> empty(Selector selector) {
        return (instance, checkpoint) -> {
            checkpoint.run();
            return switch (selector.kind()) {
                case LIST -> instance.tags().isEmpty();
                case MAP -> instance.meta().isEmpty();
                default -> !selector.hasText(instance, text -> !text.isEmpty());
            };
        };
    }
}
