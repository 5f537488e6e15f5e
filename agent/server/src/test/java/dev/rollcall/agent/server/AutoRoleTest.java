package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AutoRoleTest {
    private static List<String> others(String join, String listen, Path directory) throws ConfigException {
        String[] flags = {
            "--role=auto", "--join=" + join, "--listen-client-urls=" + listen, "--data-dir=" + directory, "--insecure"
        };
        return AutoRole.others(ConfigLoader.load(flags, Map.of())).stream()
                .map(StoreEndpoint::toString)
                .toList();
    }

    /** All agents can have the same {@code --join}. An agent that forwarded to itself would do so for ever. */
    @Test
    void doesNotForwardToItself(@TempDir Path directory) throws ConfigException {
        String join = "127.0.0.1:1,192.0.2.1:1,127.0.0.1:2";
        assertEquals(List.of("192.0.2.1:1", "127.0.0.1:2"), others(join, "http://0.0.0.0:1", directory));
        assertEquals(List.of("127.0.0.1:1", "127.0.0.1:2"), others(join, "http://192.0.2.1:1", directory));
        assertEquals(List.of("127.0.0.1:1"), others("127.0.0.1:1", "http://127.0.0.1:1", directory));
    }
}
