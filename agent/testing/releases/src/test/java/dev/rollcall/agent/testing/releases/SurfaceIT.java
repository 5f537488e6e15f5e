package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.rollcall.agent.testing.it.NativeExecutable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * This build has the flags, variables, commands, routes, JSON fields and metrics of the last release, except those that the
 * {@link UpgradeTable} names. The files in {@code src/test/resources/surface} hold them; the README there says how to record them.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class SurfaceIT {
    private static final Path DATA = Release.CHECKOUT.resolve("agent/testing/releases/src/test/resources/surface");
    private static final Path RECORDED = DATA.resolve(Release.LAST.name());

    /** The metrics that docs/reference/runtimes.md#the-native-executable lists as missing. The release is recorded on the JVM. */
    private static final String JVM_METRICS =
            "\\w+ metric jvm_(buffer_|classes_|threads_states_|gc_memory_|gc_\\w+_data_size_).*";

    private Set<String> commands;
    private FlagProbe flags;
    private Map<String, Set<String>> responses;

    @BeforeAll
    void probeThisBuild(@TempDir Path directory) throws Exception {
        List<String> steps = Files.readAllLines(DATA.resolve("requests.txt")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
        if (Boolean.getBoolean("surface.record")) {
            record(Files.createDirectory(directory.resolve("release")), steps);
            abort("the release is recorded; its SQLite library cannot share this process with that of this build");
        }
        Path jar = Path.of(System.getProperty("rollcall.jar"));
        JarCommands build = new JarCommands(jar);
        commands = build.commands();
        flags = new FlagProbe(build, directory);
        responses = AgentProbe.probe(jar, build, directory, steps);
    }

    private static void record(Path directory, List<String> steps) throws Exception {
        JarCommands released = new JarCommands(Release.LAST.jar());
        Files.createDirectories(RECORDED);
        Files.write(RECORDED.resolve("commands.txt"), released.commands());
        Files.write(RECORDED.resolve("flags.txt"), new FlagProbe(released, directory).record());
        List<String> lines = new ArrayList<>();
        AgentProbe.probe(Release.LAST.jar(), released, directory, steps)
                .forEach((name, fields) ->
                        lines.add((name + SurfaceBreaks.SEPARATOR + " " + String.join(" ", fields)).strip()));
        Files.write(RECORDED.resolve("responses.txt"), lines);
    }

    @Test
    void acceptsFlagsAndVariables() throws Exception {
        Map<String, String> refused = new TreeMap<>();
        for (String line : read("flags.txt")) {
            String problem = flags.problem(line);
            if (!problem.isEmpty()) {
                refused.put(line, problem);
            }
        }
        UpgradeTable.read().assertNames(SurfaceBreaks.ofFlags(refused));
    }

    @Test
    void hasCommandsAndOptions() throws IOException {
        UpgradeTable.read().assertNames(SurfaceBreaks.ofCommands(read("commands.txt"), commands));
    }

    @Test
    void hasRoutesFieldsAndMetrics() throws IOException {
        List<String> released = read("responses.txt").stream()
                .filter(line -> !NativeExecutable.UNDER_TEST || !line.matches(JVM_METRICS))
                .toList();
        UpgradeTable.read().assertNames(SurfaceBreaks.ofResponses(released, responses));
    }

    private static List<String> read(String name) throws IOException {
        Path file = RECORDED.resolve(name);
        assertTrue(Files.exists(file), () -> file + " is missing: record it as " + DATA + "/README.md describes");
        List<String> lines = Files.readAllLines(file);
        assertFalse(lines.isEmpty(), () -> file + " is empty");
        return lines;
    }
}
