package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.ServiceDefinition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the {@link LocalServices} of an agent.
 *
 * @param configured services of the agent's configuration, unique by name and id. Those without an address are registered
 *     once {@link LocalServices#setHostAddress} supplies it
 * @param drainDelay how long clients get to stop using a draining instance before it is deregistered
 * @param savedServices file that keeps the services registered at runtime across restarts; null to forget them
 * @param runtimeCommands whether services registered at runtime may have command checks. Then every client that can
 *     register a service can run programs on this host
 */
public record LocalServicesOptions(
        List<ServiceDefinition> configured,
        Duration drainDelay,
        @Nullable Path savedServices,
        boolean runtimeCommands) {
    public LocalServicesOptions {
        configured = List.copyOf(configured);
    }
}
