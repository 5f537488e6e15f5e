package dev.rollcall.agent.discovery.definition;

import dev.rollcall.registry.core.register.NodeSettings;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.util.List;

/** The services and the node, as flags, services files and Consul's definition files describe them. */
public interface ServiceSource {
    /** All that a reload can change. */
    record Configured(List<ServiceDefinition> services, NodeSettings node) {}

    /**
     * Reads the files again. Blocks.
     *
     * @param warnings receives warnings for the operator
     * @throws ConfigException if a file is invalid; the message names file and line
     */
    Configured reload(List<String> warnings) throws ConfigException;
}
