package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses the YAML file of {@code --services-file}: {@code services: [{name, port, id, address, zone, weight, tags, meta,
 * ttl, checks: [..]}]}, see {@link CheckConfig}. Errors name line and column, and unknown keys are errors.
 */
final class ServicesFile {
    private static final List<String> SERVICE_KEYS =
            List.of("name", "id", "address", "port", "zone", "weight", "tags", "meta", "ttl", "checks");

    private final @Nullable String defaultAddress;
    private final String defaultZone;
    private final Consumer<String> warnings;

    private ServicesFile(@Nullable String defaultAddress, String defaultZone, Consumer<String> warnings) {
        this.defaultZone = defaultZone;
        this.defaultAddress = defaultAddress;
        this.warnings = warnings;
    }

    /**
     * Parses the text of a file.
     *
     * @param defaultAddress address of services that do not set one; null if it is not known yet
     * @param warnings receives the warnings to log at startup
     */
    static List<ServiceDefinition> read(
            Path file, String text, @Nullable String defaultAddress, String defaultZone, List<String> warnings)
            throws ConfigException {
        try {
            return new ServicesFile(defaultAddress, defaultZone, warning -> warnings.add(file + ": " + warning))
                    .services(YamlNode.parse(text));
        } catch (ConfigException e) {
            throw new ConfigException(file + ": " + e.line());
        }
    }

    private List<ServiceDefinition> services(@Nullable YamlNode root) throws ConfigException {
        List<ServiceDefinition> services = new ArrayList<>();
        if (root == null) {
            warnings.accept("the file is empty, so no service is registered: write 'services: []' if that is meant");
            return services;
        }
        for (YamlNode.Entry entry : root.asMapping("the file").entries().values()) {
            boolean known = entry.key().equals("services");
            if (!known && !entry.isTemplate()) {
                throw unknown(entry, List.of("services"));
            }
            if (known && !entry.isEmpty()) {
                for (YamlNode item : entry.value().asList("services")) {
                    services.add(service(known(item.asMapping("a service"), SERVICE_KEYS)));
                }
            }
        }
        return services;
    }

    private ServiceDefinition service(YamlNode.Mapping mapping) throws ConfigException {
        YamlNode.Entry name = required(mapping, "name");
        YamlNode.Entry port = required(mapping, "port");
        try {
            ServiceDefinition.Builder service =
                    ServiceDefinition.named(name.text()).address(defaultAddress).zone(defaultZone);
            service.port(port.read(text -> (int) Values.number(text, 1, 65_535)));
            for (YamlNode.Entry entry : mapping.entries().values()) {
                apply(service, entry);
            }
            return service.build();
        } catch (InvalidServiceException e) {
            throw new ConfigException(mapping.place() + ": " + e.getMessage());
        }
    }

    private void apply(ServiceDefinition.Builder service, YamlNode.Entry entry) throws ConfigException {
        switch (entry.key()) {
            case "name", "port" -> {
                // Already read: the builder needs them.
            }
            case "id" -> service.id(entry.text());
            case "address" -> service.address(entry.text());
            case "zone" -> service.zone(entry.text());
            case "weight" -> service.weight(entry.read(text -> (int) Values.number(text, 1, 65_535)));
            case "ttl" -> service.ttl(Duration.ofSeconds(entry.read(text -> (long) Values.seconds(text))));
            case "tags" -> {
                for (YamlNode tag : entry.value().asList("tags")) {
                    service.tag(tag.asText("a tag"));
                }
            }
            case "meta" -> {
                for (YamlNode.Entry meta :
                        entry.value().asMapping("meta").entries().values()) {
                    service.meta(meta.key(), meta.value().asTextOrEmpty(meta.key()));
                }
            }
            case "checks" -> {
                List<YamlNode> checks = entry.value().asList("checks");
                if (checks.isEmpty()) {
                    service.withoutPortCheck();
                    warnings.accept(entry.place() + ": 'checks: []' means that the instance is always passing: to check"
                            + " its TCP port, remove the key 'checks'");
                }
                for (YamlNode check : checks) {
                    service.check(CheckConfig.parse(check.asMapping("a check"), warnings));
                }
            }
            default -> throw unknown(entry, SERVICE_KEYS);
        }
    }

    private static YamlNode.Entry required(YamlNode.Mapping mapping, String key) throws ConfigException {
        YamlNode.Entry entry = mapping.entries().get(key);
        if (entry == null) {
            throw new ConfigException(mapping.place() + ": this service has no '" + key + "'");
        }
        return entry;
    }

    /**
     * Refuses unknown keys, and returns the entries that have a value: a key without one means the default. Runs before the check
     * for missing keys, because a misspelt key causes both errors and this one is the cause.
     */
    static YamlNode.Mapping known(YamlNode.Mapping mapping, List<String> known) throws ConfigException {
        Map<String, YamlNode.Entry> set = new LinkedHashMap<>();
        for (YamlNode.Entry entry : mapping.entries().values()) {
            if (!known.contains(entry.key())) {
                throw unknown(entry, known);
            }
            if (!entry.isEmpty()) {
                set.put(entry.key(), entry);
            }
        }
        return new YamlNode.Mapping(set, mapping.place());
    }

    private static ConfigException unknown(YamlNode.Entry entry, List<String> known) {
        return new ConfigException(
                entry.place() + ": unknown key '" + entry.key() + "', known are " + String.join(", ", known));
    }
}
