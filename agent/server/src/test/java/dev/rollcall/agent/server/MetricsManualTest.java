package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that {@code docs/reference/metrics.md} lists exactly the {@code rollcall_*} metrics that the agent's code names. */
class MetricsManualTest {
    private static final Path ROOT = Path.of("..", "..");
    private static final Pattern NAME = Pattern.compile("[\"`](rollcall_[a-z0-9_]+)[\"`]");

    @Test
    void listsAllMetrics() throws IOException {
        Set<String> inCode = new TreeSet<>();
        for (String module : Set.of(
                "agent/transport",
                "agent/store-client",
                "agent/store",
                "agent/discovery",
                "agent/adapters/http",
                "agent/adapters/consul",
                "agent/adapters/dns",
                "agent/adapters/eureka",
                "agent/adapters/xds",
                "agent/adapters/kubernetes",
                "agent/server",
                "registry/platform")) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(module + "/src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    inCode.addAll(names(file));
                }
            }
        }
        assertTrue(inCode.size() > 50, inCode::toString);
        assertEquals(inCode, names(ROOT.resolve("docs/reference/metrics.md")));
    }

    private static Set<String> names(Path file) throws IOException {
        Set<String> names = new TreeSet<>();
        Matcher name = NAME.matcher(Files.readString(file));
        while (name.find()) {
            names.add(name.group(1));
        }
        return names;
    }
}
