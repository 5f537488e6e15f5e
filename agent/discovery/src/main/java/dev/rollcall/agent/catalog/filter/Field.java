package dev.rollcall.agent.catalog.filter;

import dev.rollcall.registry.model.Instance;
import java.util.Arrays;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Fields of an instance record that a filter can test, named as in its JSON. */
public enum Field {
    SERVICE("service", Kind.TEXT),
    ID("id", Kind.TEXT),
    ADDRESS("address", Kind.TEXT),
    PORT("port", Kind.NUMBER),
    STATUS("status", Kind.TEXT),
    ZONE("zone", Kind.TEXT),
    TAGS("tags", Kind.LIST),
    META("meta", Kind.MAP),
    WEIGHT("weight", Kind.NUMBER),
    TTL("ttl", Kind.NUMBER),
    AGENT_ID("agent.id", Kind.TEXT),
    AGENT_EPOCH("agent.epoch", Kind.NUMBER);

    /** Type of a field, which determines the valid operators. */
    enum Kind {
        TEXT("text", "==, !=, contains, in, matches or is empty"),
        NUMBER("a number", "== or !="),
        LIST("a list", "contains, in or is empty"),
        MAP("a map", "contains, in or is empty, or name a key: meta[\"version\"]");

        final String noun;
        final String operators;

        Kind(String noun, String operators) {
            this.noun = noun;
            this.operators = operators;
        }
    }

    final String path;
    final Kind kind;

    Field(String path, Kind kind) {
        this.path = path;
        this.kind = kind;
    }

    static @Nullable Field named(String path) {
        for (Field field : values()) {
            if (field.path.equals(path)) {
                return field;
            }
        }
        return null;
    }

    /** Returns all names, for error messages. */
    static String names() {
        return Arrays.stream(values()).map(field -> field.path).collect(Collectors.joining(", "));
    }

    /** Returns the value of a {@link Kind#TEXT} field. */
    String text(Instance instance) {
        return switch (this) {
            case SERVICE -> instance.service();
            case ID -> instance.id();
            case ADDRESS -> instance.address();
            case STATUS -> instance.status().text();
            case ZONE -> instance.zone();
            case AGENT_ID -> instance.agent().id();
            default -> throw new IllegalStateException(path + " is not text");
        };
    }

    /** Returns the value of a {@link Kind#NUMBER} field. */
    long number(Instance instance) {
        return switch (this) {
            case PORT -> instance.port();
            case WEIGHT -> instance.weight();
            case TTL -> instance.ttlSeconds();
            case AGENT_EPOCH -> instance.agent().epoch();
            default -> throw new IllegalStateException(path + " is not a number");
        };
    }
}
