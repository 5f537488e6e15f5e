package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.adapters.consul.config.ConfigDirs;
import dev.rollcall.agent.discovery.definition.ServiceConfig;
import dev.rollcall.agent.discovery.definition.ServiceFiles;
import dev.rollcall.agent.discovery.definition.ServiceSource;
import dev.rollcall.agent.discovery.definition.ServiceSource.Configured;
import dev.rollcall.agent.discovery.registration.DefaultIds;
import dev.rollcall.agent.discovery.registration.Registrar;
import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.YamlNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Parses a YAML file of {@code --services-file}: a list {@code services} with entries for {@link ServiceConfig}.
 * Errors name line and column, and unknown keys are errors.
 *
 * @param services those of this and earlier files
 */
record ServicesFile(Source source, Path file, Map<String, Placed> services, Consumer<String> warnings) {

    record Placed(ServiceDefinition service, String place) {}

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
            String defaultZone,
            String agent)
            implements ServiceSource {
        /** Reads the files at the start. */
        Configured load(List<String> warnings) throws ConfigException {
            List<ServiceDefinition> services = Settings.parse(files, parse(Map.of(), warnings), name -> {
                if (name.isBlank()) {
                    throw new ConfigException("is empty: name a file or a directory");
                }
                return parse(ServiceFiles.atStart().read(Path.of(name), warnings), warnings);
            });
            return withConfigDirs(ServiceFiles.atStart(), services, warnings);
        }

        private Configured withConfigDirs(ServiceFiles reader, List<ServiceDefinition> services, List<String> warnings)
                throws ConfigException {
            Configured own = new Configured(services, node);
            Configured all = configDirs == null ? own : configDirs.read(reader, own, warnings);
            List<ServiceDefinition> withZones = all.services().stream()
                    .map(one -> one.equals(ofFlags) ? one : Registrar.withDefaults(one, defaultZone))
                    .toList();
            return new Configured(withZones, all.node());
        }

        @Override
        public Configured reload(List<String> warnings) throws ConfigException {
            if (files == null && configDirs == null) {
                warnings.add("this agent has no --services-file or --config-dir, so there is nothing to read");
            }
            ServiceFiles reader =
                    ServiceFiles.atReload(HeapShares.ofThisProcess().heapBytes());
            Map<Path, String> texts = files == null ? Map.of() : readAgain(reader, Path.of(files.value()), warnings);
            return withConfigDirs(reader, parse(texts, warnings), warnings);
        }

        private static Map<Path, String> readAgain(ServiceFiles reader, Path path, List<String> warnings)
                throws ConfigException {
            if (Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path)) {
                throw new ConfigException(
                        path + " is a pipe or device, which is read only at the start: restart the agent");
            }
            return reader.read(path, warnings);
        }

        private List<ServiceDefinition> parse(Map<Path, String> texts, List<String> warnings) throws ConfigException {
            Map<String, Placed> services = new LinkedHashMap<>();
            if (ofFlags != null) {
                services.put(ofFlags.name() + " " + instance(ofFlags), new Placed(ofFlags, "--service"));
            }
            for (Map.Entry<Path, String> text : texts.entrySet()) {
                if (text.getValue().isBlank() && !text.getKey().equals(Path.of("/dev/null"))) {
                    throw new ConfigException(text.getKey()
                            + " is empty, perhaps because it is being written: write 'services: []' for no services");
                }
                try {
                    Consumer<String> ofFile = warning -> warnings.add(text.getKey() + ": " + warning);
                    new ServicesFile(this, text.getKey(), services, ofFile)
                            .read(YamlNode.parse(text.getKey(), text.getValue()));
                } catch (ConfigException e) {
                    throw new ConfigException(text.getKey() + ": " + e.line());
                }
            }
            return DefaultIds.distinct(
                    services.values().stream().map(Placed::service).toList(), agent, warnings);
        }
    }

    private void read(@Nullable YamlNode root) throws ConfigException {
        if (root == null) {
            warnings.accept(
                    "the file has only comments, so no service is registered: write 'services: []' if that is meant");
            return;
        }
        for (YamlNode.Entry entry : root.asMapping("the file").entries().values()) {
            boolean known = entry.key().equals("services");
            if (List.of("service", "check", "checks").contains(entry.key()) && !entry.isTemplate()) {
                throw new ConfigException(
                        entry.unknown(List.of("services")).line() + "; for files of Consul, use --config-dir");
            }
            if (!known && !entry.isTemplate()) {
                throw entry.unknown(List.of("services"));
            }
            if (known && !entry.isEmpty()) {
                for (YamlNode item : entry.value().asList("services")) {
                    ServiceDefinition service = ServiceConfig.ofFile(item);
                    String address = service.address() == null ? source.defaultAddress() : service.address();
                    add(service.toBuilder().address(address).build(), item.place());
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
}
