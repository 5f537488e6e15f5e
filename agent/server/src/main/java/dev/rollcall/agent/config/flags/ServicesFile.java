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
    private final Consumer<String> warnings;

    private ServicesFile(@Nullable String defaultAddress, Consumer<String> warnings) {
        this.defaultAddress = defaultAddress;
        this.warnings = warnings;
    }

    /**
     * Parses the text of a file.
     *
     * @param defaultAddress address of services that do not set one; null if it is not known yet
     * @param warnings receives the warnings to log at startup
     */
    static List<ServiceDefinition> read(Path file, String text, @Nullable String defaultAddress, List<String> warnings)
            throws ConfigException {
        try {
            return new ServicesFile(defaultAddress, warning -> warnings.add(file + ": " + warning))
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
        for (YamlNode.Entry entry : mapping(root, "the file").entries().values()) {
            boolean known = entry.key().equals("services");
            if (!known && !entry.isTemplate()) {
                throw unknown(entry, List.of("services"));
            }
            if (known && !entry.isEmpty()) {
                for (YamlNode item : sequence(entry.value(), "services")) {
                    services.add(service(known(mapping(item, "a service"), SERVICE_KEYS)));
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
                    ServiceDefinition.named(text(name)).address(defaultAddress);
            service.port(read(port, text -> (int) Values.number(text, 1, 65_535)));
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
            case "id" -> service.id(text(entry));
            case "address" -> service.address(text(entry));
            case "zone" -> service.zone(text(entry));
            case "weight" -> service.weight(read(entry, text -> (int) Values.number(text, 1, 65_535)));
            case "ttl" -> service.ttl(Duration.ofSeconds(read(entry, text -> (long) Values.seconds(text))));
            case "tags" -> {
                for (YamlNode tag : sequence(entry.value(), "tags")) {
                    service.tag(scalar(tag, "a tag"));
                }
            }
            case "meta" -> {
                for (YamlNode.Entry meta :
                        mapping(entry.value(), "meta").entries().values()) {
                    service.meta(meta.key(), textOrEmpty(meta.value(), meta.key()));
                }
            }
            case "checks" -> {
                List<YamlNode> checks = sequence(entry.value(), "checks");
                if (checks.isEmpty()) {
                    service.withoutPortCheck();
                    warnings.accept(entry.place() + ": 'checks: []' means that the instance is always passing: to check"
                            + " its TCP port, remove the key 'checks'");
                }
                for (YamlNode check : checks) {
                    service.check(CheckConfig.parse(mapping(check, "a check"), warnings));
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

    static <T> T read(YamlNode.Entry entry, Values.Reader<T> reader) throws ConfigException {
        String text = text(entry);
        try {
            return reader.read(text);
        } catch (ConfigException e) {
            throw new ConfigException(entry.value().place() + ": " + entry.key() + ": " + e.line());
        }
    }

    static String text(YamlNode.Entry entry) throws ConfigException {
        return scalar(entry.value(), entry.key());
    }

    static String scalar(YamlNode node, String what) throws ConfigException {
        if (node instanceof YamlNode.Scalar scalar && !scalar.text().isBlank()) {
            return scalar.text();
        }
        throw new ConfigException(node.place() + ": " + what + " needs a value");
    }

    static String textOrEmpty(YamlNode node, String what) throws ConfigException {
        if (node instanceof YamlNode.Scalar scalar) {
            return scalar.text();
        }
        throw new ConfigException(node.place() + ": " + what + " needs a plain value");
    }

    private static List<YamlNode> sequence(YamlNode node, String what) throws ConfigException {
        if (node instanceof YamlNode.Sequence sequence) {
            return sequence.items();
        }
        throw new ConfigException(node.place() + ": " + what + " must be a list");
    }

    static YamlNode.Mapping mapping(YamlNode node, String what) throws ConfigException {
        if (node instanceof YamlNode.Mapping mapping) {
            return mapping;
        }
        throw new ConfigException(node.place() + ": " + what + " must be a mapping of keys to values");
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
