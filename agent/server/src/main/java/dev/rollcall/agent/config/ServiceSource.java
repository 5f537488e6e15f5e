package dev.rollcall.agent.config;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.registry.model.ServiceDefinition;
import java.util.List;

/** The services of the flags and of the services files. */
public interface ServiceSource {
    /**
     * Reads the files again, and returns all services. Blocks.
     *
     * @param warnings receives warnings for the operator
     * @throws ConfigException if a file is invalid; the message names file and line
     */
    List<ServiceDefinition> reload(List<String> warnings) throws ConfigException;
}
