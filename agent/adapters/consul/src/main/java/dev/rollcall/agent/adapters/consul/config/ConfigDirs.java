package dev.rollcall.agent.adapters.consul.config;

import dev.rollcall.agent.discovery.definition.ServiceFiles;
import dev.rollcall.agent.discovery.definition.ServiceSource.Configured;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The directories of {@code --config-dir}. */
public final class ConfigDirs {
    private final List<Path> directories;
    private final String agent;
    /** The files that had any text when they were last accepted. */
    private volatile Set<Path> filled = Set.of();

    /** @param agent name of this agent */
    public ConfigDirs(List<Path> directories, String agent) {
        this.directories = directories;
        this.agent = agent;
    }

    /**
     * Reads all files, and adds their definitions to those of flags and other files.
     *
     * @param warnings receives a warning for each skipped file, each setting of Consul's agent, and each replaced definition
     */
    public Configured read(ServiceFiles files, Configured others, List<String> warnings) throws ConfigException {
        Definitions definitions = new Definitions(agent, others, warnings);
        Set<Path> withText = new HashSet<>();
        for (Path directory : directories) {
            for (Map.Entry<Path, String> file :
                    files.ofConsul().read(directory, warnings).entrySet()) {
                if (!file.getValue().isBlank()) {
                    withText.add(file.getKey());
                    definitions.read(file.getKey(), file.getValue());
                } else if (filled.contains(file.getKey())) {
                    throw new ConfigException(file.getKey()
                            + " is empty, perhaps because it is being written: remove the file to remove its services");
                }
            }
        }
        Configured all = definitions.combined();
        filled = withText;
        return all;
    }
}
