package dev.rollcall.agent.discovery.catalog.filter;

import dev.rollcall.agent.discovery.catalog.filter.FilterFields.Kind;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Fields of an instance record that a filter can test, named as in its JSON. */
public enum Field {
    SERVICE("service", Kind.TEXT, ServiceInstance::service),
    ID("id", Kind.TEXT, ServiceInstance::id),
    ADDRESS("address", Kind.TEXT, ServiceInstance::address),
    PORT("port", Kind.NUMBER, ServiceInstance::port),
    STATUS("status", Kind.TEXT, instance -> instance.status().text()),
    ZONE("zone", Kind.TEXT, ServiceInstance::zone),
    TAGS("tags", Kind.LIST, ServiceInstance::tags),
    META("meta", Kind.MAP, ServiceInstance::meta),
    WEIGHT("weight", Kind.NUMBER, ServiceInstance::weight),
    TTL("ttl", Kind.NUMBER, ServiceInstance::ttlSeconds),
    AGENT_ID("agent.id", Kind.TEXT, instance -> instance.agent().id()),
    AGENT_EPOCH("agent.epoch", Kind.NUMBER, instance -> instance.agent().epoch());

    private static final Map<String, Field> SYNONYMS = Map.of("name", SERVICE, "registeredId", ID);

    final String path;
    final Kind kind;

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    private final Function<ServiceInstance, Object> value;

    Field(String path, Kind kind, Function<ServiceInstance, Object> value) {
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
    String text(ServiceInstance instance) {
        return (String) value.apply(instance);
    }

    /** Returns the value of a {@link Kind#NUMBER} field. */
    long number(ServiceInstance instance) {
        return ((Number) value.apply(instance)).longValue();
    }
}
