package dev.rollcall.registry.model;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Applies the tags that checks decide, see {@link CheckDefinition#tag}. Neither a definition nor an override can set or remove them. */
public final class CheckTags {
    private CheckTags() {}

    /** Returns the instance with exactly those of these tags whose checks pass. */
    public static ServiceInstance apply(ServiceInstance instance, Predicate<String> passes) {
        if (of(instance).isEmpty()) {
            return instance;
        }
        List<String> tags = merged(instance.tags(), of(instance), passes);
        return instance.toBuilder().tags(tags).build();
    }

    /** Returns the instance as it is while nothing checks it. */
    public static ServiceInstance without(ServiceInstance instance) {
        return apply(instance, tag -> false);
    }

    /** Whether a check has given a tag to a stored instance that is at the address and port of a definition. */
    public static boolean continues(ServiceInstance stored, ServiceDefinition definition, String tag) {
        return stored.address().equals(definition.address())
                && stored.port() == definition.port()
                && of(stored).contains(tag)
                && stored.hasTag(tag);
    }

    /** Whether a stored instance has such a tag that the wanted one lacks. */
    public static boolean isAnyLost(ServiceInstance stored, ServiceInstance wanted) {
        return of(stored).stream().anyMatch(tag -> stored.hasTag(tag) && !wanted.hasTag(tag));
    }

    /** Splits {@code TAG=CHECK}. The error does not contain the text, which can have a secret. */
    public static Map.Entry<String, String> ofFlag(String text) {
        String[] parts = text.split("=", 2);
        if (parts.length < 2 || parts[0].isBlank() || parts[0].contains("://")) {
            throw new InvalidServiceException("a check with a tag has the form primary=http://127.0.0.1:8008/primary");
        }
        return Map.entry(parts[0].strip(), parts[1].strip());
    }

    static List<String> merged(List<String> tags, List<String> decided, Predicate<String> passes) {
        if (decided.isEmpty()) {
            return tags;
        }
        Stream<String> others = tags.stream().filter(tag -> decided.stream().noneMatch(tag::equalsIgnoreCase));
        return Stream.concat(others, decided.stream().filter(passes)).toList();
    }

    private static List<String> of(ServiceInstance instance) {
        return instance.details().attributes().checkTags();
    }
}
