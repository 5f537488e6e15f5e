package dev.rollcall.agent.discovery.definition;

import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A service as users write it: an entry of the services file, and the body of a registration.
 *
 * @param service another key for the name, which responses have
 * @param port the number or the name of the default port
 */
record ServiceForm(
        @Nullable String name,
        @Nullable String service,
        @Nullable String id,
        @Nullable String address,
        @Nullable String wanAddress,
        @Nullable String port,

        @JsonDeserialize(contentUsing = Scalars.UpTo65535.class) @Nullable
        Map<String, Integer> ports,

        @Nullable String zone,

        @JsonDeserialize(using = Scalars.UpTo65535.class) @Nullable
        Integer weight,

        @JsonDeserialize(using = Scalars.Seconds.class) @Nullable
        Duration warmUp,

        @Nullable List<String> tags,
        @Nullable Map<String, String> meta,

        @JsonDeserialize(using = Scalars.Seconds.class) @Nullable
        Duration ttl,

        @Nullable List<CheckForm> checks) {

    /** Returns the service of an entry that has its own name. */
    ServiceDefinition definition(boolean mayReadFiles) {
        String given = name != null ? name : service;
        if (given == null) {
            throw new FormException("this service has no 'name'");
        }
        return definition(given, id, mayReadFiles);
    }

    /** Returns the service of a request whose path has this name and id. */
    ServiceDefinition definitionAt(String pathName, String pathId) {
        return definition(
                agreed("name", name, "the path has", pathName), agreed("id", id, "the path has", pathId), false);
    }

    private static String agreed(String key, @Nullable String given, String source, String other) {
        return given == null
                ? other
                : FormException.value(key, given, text -> {
                    if (!Labels.of(text).equals(Labels.of(other))) {
                        throw new ConfigException(source + " '" + other + "': make them agree, or remove the key");
                    }
                    return text;
                });
    }

    private ServiceDefinition definition(String registeredName, @Nullable String registeredId, boolean mayReadFiles) {
        agreed("service", service, "the name is", registeredName);
        Map<String, Integer> named = Objects.requireNonNullElse(ports, Map.of());
        if (port == null && named.isEmpty()) {
            throw new FormException("this service has no 'port'");
        }
        ServiceDefinition.Builder built = ServiceDefinition.registeredAs(registeredName)
                .registeredId(registeredId)
                .address(address);
        named.forEach(built::port);
        Optional.ofNullable(port).ifPresent(given -> built.port(numberOf(given, named)));
        Optional.ofNullable(wanAddress).ifPresent(built::wanAddress);
        Optional.ofNullable(zone).ifPresent(built::zone);
        Optional.ofNullable(weight).ifPresent(built::weight);
        Optional.ofNullable(warmUp).ifPresent(built::warmUp);
        Optional.ofNullable(ttl).ifPresent(built::ttl);
        Optional.ofNullable(meta).ifPresent(pairs -> pairs.forEach(built::meta));
        for (int at = 0; tags != null && at < tags.size(); at++) {
            if (tags.get(at).isBlank()) {
                throw new FormException("a tag needs a value", "tags", Integer.toString(at));
            }
            built.tag(tags.get(at));
        }
        built.portCheck(checks == null || !checks.isEmpty());
        for (int at = 0; checks != null && at < checks.size(); at++) {
            CheckForm check = checks.get(at);
            built.check(FormException.within(() -> check.definition(mayReadFiles), "checks", Integer.toString(at)));
        }
        ServiceDefinition definition = built.build().requireUsable();
        requireDefaultPort(registeredName, List.copyOf(named.keySet()));
        return definition;
    }

    private static int numberOf(String port, Map<String, Integer> named) {
        return named.entrySet().stream()
                .filter(one -> one.getKey().equalsIgnoreCase(port))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElseGet(() -> FormException.value("port", port, Scalars.UpTo65535.READER));
    }

    /** Many programs sort the keys that they write, so sorted names do not say which one was first. */
    private void requireDefaultPort(String registeredName, List<String> names) {
        if (port == null
                && names.size() > 1
                && names.equals(names.stream().sorted().toList())) {
            throw new FormException("the default port of " + registeredName + " depends on the order of 'ports', which"
                    + " many tools sort: set 'port' to its name or number, as in 'port: " + names.get(0) + "'");
        }
    }
}
