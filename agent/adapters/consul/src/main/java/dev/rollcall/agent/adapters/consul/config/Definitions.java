package dev.rollcall.agent.adapters.consul.config;

import dev.rollcall.agent.discovery.definition.ServiceSource.Configured;
import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Combines definition files as Consul does: a later definition replaces an earlier one with the same id. The id of a check counts within its service. */
final class Definitions {
    private final Configured others;
    private final List<String> warnings;
    private final Definition definition;
    private final Map<String, ServiceDefinition> services = new LinkedHashMap<>();
    private final Map<String, ConfigField> serviceBlocks = new HashMap<>();
    private final Map<List<String>, Definition.Check> checks = new LinkedHashMap<>();
    private final Map<List<String>, ConfigField> checkBlocks = new LinkedHashMap<>();
    private final Map<String, String> nodeMeta = new LinkedHashMap<>();
    private NodeSettings node;

    /**
     * @param agent name of this agent
     * @param others what flags and other files define
     * @param warnings receives a warning for each setting of Consul's agent, and for each replaced definition
     */
    Definitions(String agent, Configured others, List<String> warnings) {
        this.others = others;
        this.node = others.node();
        this.warnings = warnings;
        this.definition = new Definition(agent);
    }

    /** Adds the next file. */
    void read(Path file, String text) throws ConfigException {
        List<ConfigField> settings = new ArrayList<>();
        List<ConfigField> single = new ArrayList<>();
        for (ConfigField field : parse(file, text)) {
            switch (field.key()) {
                case "services", "checks" -> add(field);
                case "service", "check" -> single.add(field);
                case "nodemeta" -> {
                    nodeMeta.putAll(Definition.textMap(field));
                    changeNode(field, node.checks());
                }
                case "nodeid" -> {
                    String id = field.text();
                    node = Definition.convert(field, () -> new NodeSettings(id, node.meta(), node.checks()));
                }
                case "partition" -> Definition.refuseUnsupported(field);
                default -> settings.add(field);
            }
        }
        for (ConfigField field : single) {
            add(field);
        }
        warnings.addAll(AgentSettings.warnings(settings));
    }

    /** Consul's parser of HCL takes JSON too, and does not insist on its commas. */
    private static List<ConfigField> parse(Path file, String text) throws ConfigException {
        if (file.toString().endsWith(".json")) {
            return JsonFile.parse(file, text);
        }
        return text.stripLeading().startsWith("{")
                ? JsonFile.parse(file, JsonFile.withCommas(text))
                : HclFile.parse(file, text);
    }

    private void add(ConfigField field) throws ConfigException {
        for (ConfigField block : field.blocks()) {
            if (field.key().startsWith("service")) {
                ServiceDefinition service = definition.service(block);
                String id = service.registeredId();
                services.put(id, service);
                warnIfReplaced(serviceBlocks.put(id, block), id, block);
            } else if (block.isSet()) {
                Definition.Check check = definition.check(block);
                List<String> key = List.of(check.serviceId(), check.definition().id());
                checks.put(key, check);
                warnIfReplaced(checkBlocks.put(key, block), check.definition().id(), block);
            }
        }
    }

    private void warnIfReplaced(@Nullable ConfigField earlier, String id, ConfigField block) {
        if (earlier != null) {
            warnings.add(block.place() + ": this definition replaces the one in " + earlier.place()
                    + ", which has the same id '" + id + "'");
        }
    }

    /** Returns the definitions of all sources, with each check added to its service or to the node. */
    Configured combined() throws ConfigException {
        for (ServiceDefinition other : others.services()) {
            ConfigField block = other.id() == null ? null : serviceBlocks.get(other.registeredId());
            if (block != null) {
                throw block.wrong("--service or --services-file has the id '" + other.registeredId()
                        + "' too: remove one of them");
            }
        }
        Map<String, ServiceDefinition> all = new LinkedHashMap<>(services);
        for (Map.Entry<List<String>, ConfigField> each : checkBlocks.entrySet()) {
            attach(Objects.requireNonNull(checks.get(each.getKey())), each.getValue(), all);
        }
        return new Configured(
                Stream.concat(others.services().stream(), all.values().stream()).toList(), node);
    }

    private void attach(Definition.Check check, ConfigField block, Map<String, ServiceDefinition> all)
            throws ConfigException {
        ServiceDefinition service = all.get(check.serviceId());
        if (service != null) {
            List<CheckDefinition> its = new ArrayList<>(service.checks());
            its.removeIf(other -> other.id().equals(check.definition().id()));
            its.add(check.definition());
            all.put(check.serviceId(), Definition.convert(block, () -> service.withChecks(its)));
        } else if (check.serviceId().isEmpty()) {
            Stream<CheckDefinition> ofNode = Stream.concat(node.checks().stream(), Stream.of(check.definition()));
            changeNode(block, ofNode.toList());
        } else {
            throw block.wrong("no file of --config-dir defines a service with the id '" + check.serviceId()
                    + "': correct 'service_id'");
        }
    }

    /** As in Consul, the metadata of flags overrides that of files. */
    private void changeNode(ConfigField field, List<CheckDefinition> nodeChecks) throws ConfigException {
        Map<String, String> meta = new HashMap<>(nodeMeta);
        meta.putAll(others.node().meta());
        node = Definition.convert(field, () -> new NodeSettings(node.id(), meta, nodeChecks));
    }
}
