package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.config.ServiceFiles;
import dev.rollcall.agent.config.ServiceSource;
import dev.rollcall.agent.config.consul.ConfigDirs;
import dev.rollcall.net.heap.HeapShares;
import dev.rollcall.registry.local.NodeSettings;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses a YAML file of {@code --services-file}: {@code services: [{name, port, id, address, zone, weight, tags, meta,
 * ttl, checks: [..]}]}, see {@link CheckConfig}. Errors name line and column, and unknown keys are errors.
 */
final class ServicesFile {
    private static final List<String> SERVICE_KEYS =
            List.of("name", "id", "address", "port", "zone", "weight", "tags", "meta", "ttl", "checks");

    private final Source source;
    private final Path file;
    private final Consumer<String> warnings;
    /** The services of this and earlier files. */
    private final Map<String, Placed> services;

    private record Placed(ServiceDefinition service, String place) {}

    /**
     * The configured services.
     *
     * @param ofFlags the service of {@code --service}; null for none
     * @param files {@code --services-file}; null if it is not set
     * @param configDirs {@code --config-dir}; null if it is not set
     * @param node what the flags say about the node
     * @param defaultAddress address of services that do not set one; null if it is not known yet
     */
    record Source(
            @Nullable ServiceDefinition ofFlags,
            Settings.@Nullable Setting files,
            @Nullable ConfigDirs configDirs,
            NodeSettings node,
            @Nullable String defaultAddress,
            String defaultZone)
            implements ServiceSource {
        /** Reads the files at the start. */
        Configured load(List<String> warnings) throws ConfigException {
            return withConfigDirs(ServiceFiles.atStart(), loadServices(warnings), warnings);
        }

        private Configured withConfigDirs(ServiceFiles reader, List<ServiceDefinition> services, List<String> warnings)
                throws ConfigException {
            Configured own = new Configured(services, node);
            return configDirs == null ? own : configDirs.read(reader, own, warnings);
        }

        private List<ServiceDefinition> loadServices(List<String> warnings) throws ConfigException {
            return Values.read(files, parse(Map.of(), warnings), name -> {
                if (name.isBlank()) {
                    throw new ConfigException("is empty: name a file or a directory");
                }
                return parse(ServiceFiles.atStart().read(Path.of(name), warnings), warnings);
            });
        }

        @Override
        public Configured reload(List<String> warnings) throws ConfigException {
            if (files == null && configDirs == null) {
                warnings.add("this agent has no --services-file or --config-dir, so there is nothing to read");
            }
            ServiceFiles reader =
                    ServiceFiles.atReload(HeapShares.ofThisProcess().heapBytes());
            return withConfigDirs(reader, reloadServices(reader, warnings), warnings);
        }

        private List<ServiceDefinition> reloadServices(ServiceFiles reader, List<String> warnings)
                throws ConfigException {
            if (files == null) {
                return parse(Map.of(), warnings);
            }
            Path path = Path.of(files.value());
            if (Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path)) {
                throw new ConfigException(
                        path + " is a pipe or device, which is read only at the start: restart the agent");
            }
            Map<Path, String> texts = reader.read(path, warnings);
            for (Map.Entry<Path, String> text : texts.entrySet()) {
                if (text.getValue().isBlank()) {
                    throw new ConfigException(text.getKey()
                            + " is empty, perhaps because it is being written: write 'services: []' for no services");
                }
            }
            return parse(texts, warnings);
        }

        private List<ServiceDefinition> parse(Map<Path, String> texts, List<String> warnings) throws ConfigException {
            Map<String, Placed> services = new LinkedHashMap<>();
            if (ofFlags != null) {
                services.put(ofFlags.name() + " " + instance(ofFlags), new Placed(ofFlags, "--service"));
            }
            for (Map.Entry<Path, String> text : texts.entrySet()) {
                try {
                    new ServicesFile(this, text.getKey(), services, warnings).read(YamlNode.parse(text.getValue()));
                } catch (ConfigException e) {
                    throw new ConfigException(text.getKey() + ": " + e.line());
                }
            }
            return services.values().stream().map(Placed::service).toList();
        }
    }

    private ServicesFile(Source source, Path file, Map<String, Placed> services, List<String> warnings) {
        this.source = source;
        this.file = file;
        this.services = services;
        this.warnings = warning -> warnings.add(file + ": " + warning);
    }

    private void read(@Nullable YamlNode root) throws ConfigException {
        if (root == null) {
            warnings.accept("the file is empty, so no service is registered: write 'services: []' if that is meant");
            return;
        }
        for (YamlNode.Entry entry : root.asMapping("the file").entries().values()) {
            boolean known = entry.key().equals("services");
            if (List.of("service", "check", "checks").contains(entry.key()) && !entry.isTemplate()) {
                throw new ConfigException(
                        unknown(entry, List.of("services")).line() + "; for files of Consul, use --config-dir");
            }
            if (!known && !entry.isTemplate()) {
                throw unknown(entry, List.of("services"));
            }
            if (known && !entry.isEmpty()) {
                for (YamlNode item : entry.value().asList("services")) {
                    add(service(known(item.asMapping("a service"), SERVICE_KEYS)), item.place());
                }
            }
        }
    }

    /** Two instances with the same ID would overwrite each other's key. */
    private void add(ServiceDefinition service, String place) throws ConfigException {
        Placed first = services.put(service.name() + " " + instance(service), new Placed(service, file + ": " + place));
        if (first != null) {
            throw new ConfigException(place + ": service " + service.name() + " is given twice as " + instance(service)
                    + ", first in " + first.place() + ": give each instance an id of its own");
        }
    }

    private static String instance(ServiceDefinition service) {
        String host = service.address() == null ? "this host" : service.address();
        return service.id() == null ? host + ":" + service.port() : service.id();
    }

    private ServiceDefinition service(YamlNode.Mapping mapping) throws ConfigException {
        YamlNode.Entry name = required(mapping, "name");
        YamlNode.Entry port = required(mapping, "port");
        try {
            ServiceDefinition.Builder service = ServiceDefinition.named(name.text())
                    .address(source.defaultAddress())
                    .zone(source.defaultZone());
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
