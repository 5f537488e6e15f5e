package dev.rollcall.agent.discovery.catalog.filter;

import dev.rollcall.agent.discovery.catalog.filter.FilterFields.Kind;
import dev.rollcall.registry.model.Instance;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Fields of an instance record that a filter can test, named as in its JSON. */
public enum Field {
    SERVICE("service", Kind.TEXT, Instance::service),
    ID("id", Kind.TEXT, Instance::id),
    ADDRESS("address", Kind.TEXT, Instance::address),
    PORT("port", Kind.NUMBER, Instance::port),
    STATUS("status", Kind.TEXT, instance -> instance.status().text()),
    ZONE("zone", Kind.TEXT, Instance::zone),
    TAGS("tags", Kind.LIST, Instance::tags),
    META("meta", Kind.MAP, Instance::meta),
    WEIGHT("weight", Kind.NUMBER, Instance::weight),
    TTL("ttl", Kind.NUMBER, Instance::ttlSeconds),
    AGENT_ID("agent.id", Kind.TEXT, instance -> instance.agent().id()),
    AGENT_EPOCH("agent.epoch", Kind.NUMBER, instance -> instance.agent().epoch());

    private static final Map<String, Field> SYNONYMS = Map.of("name", SERVICE, "registeredId", ID);

    final String path;
    final Kind kind;

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    private final Function<Instance, Object> value;

    Field(String path, Kind kind, Function<Instance, Object> value) {
        this.path = path;
        this.kind = kind;
        this.value = value;
    }

    static @Nullable Field named(String path) {
        for (Field field : values()) {
            if (field.path.equals(path)) {
                return field;
            }
        }
        return SYNONYMS.get(path);
    }

    /** Returns the value of a {@link Kind#TEXT} field. */
    String text(Instance instance) {
        return (String) value.apply(instance);
    }

    /** Returns the value of a {@link Kind#NUMBER} field. */
    long number(Instance instance) {
        return ((Number) value.apply(instance)).longValue();
    }
}
