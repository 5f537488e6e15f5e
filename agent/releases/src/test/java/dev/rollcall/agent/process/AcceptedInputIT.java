package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.process.InputProbe.Outcome;
import dev.rollcall.registry.fixture.Await;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the same requests and command lines to each release and to this build. What succeeds there has to succeed here. */
class AcceptedInputIT {
    private static final Path DATA = Release.CHECKOUT.resolve("agent/releases/src/test/resources/accepted");
    private static final String TEST = "TEST ";

    @Test
    void acceptsWhatAReleaseAccepts(@TempDir Path directory) throws Exception {
        List<String> steps = steps();
        Map<String, Outcome> current = outcomes(AgentProcess.currentJar(), directory.resolve("current"), steps);
        List<String> exceptions = exceptions();
        exceptions.removeIf(line -> line.startsWith(TEST));
        List<String> problems = new ArrayList<>();
        for (String step : steps) {
            Outcome outcome = Objects.requireNonNull(current.get(step));
            String detail =
                    step + "\n    " + "%.160s".formatted(outcome.output().strip());
            if (!outcome.succeeded() && !exceptions.remove(step)) {
                problems.add("a release accepts, and this build refuses: " + detail);
            }
        }
        exceptions.forEach(step -> problems.add("this exception is not needed: " + step));
        assertTrue(problems.isEmpty(), () -> String.join("\n", problems));
    }

    @Test
    void someReleaseAcceptsEachStep(@TempDir Path directory) throws Exception {
        List<String> steps = steps();
        List<String> refused = new ArrayList<>(steps);
        List<Release> releases = Release.all();
        for (int i = releases.size() - 1; i >= 0 && !refused.isEmpty(); i--) {
            Release release = releases.get(i);
            Map<String, Outcome> outcomes = outcomes(release.jar(), directory.resolve(release.name()), steps);
            refused.removeIf(step -> Objects.requireNonNull(outcomes.get(step)).succeeded());
        }
        assertEquals(List.of(), refused, "no release accepts these steps, so they test nothing");
    }

    @Test
    void exceptionsNameTestsThatExist() throws IOException {
        for (String line : exceptions()) {
            if (line.startsWith(TEST)) {
                String[] name = line.substring(TEST.length()).split("#", 2);
                assertTrue(testSource(name[0]).contains("void " + name[1] + "("), line);
            }
        }
    }

    @Test
    void warnsOnceOfWhatItIgnores(@TempDir Path directory) throws Exception {
        String register = "PUT /v1/agent/service/register?ns=prod {\"Name\":\"shop\",\"Version\":\"secret\"}";
        try (InputProbe agent = new InputProbe(AgentProcess.currentJar(), directory)) {
            agent.takeAll(List.of(register, register, "GET /v1/catalog/services?stale&consistent"));
            String doctor = agent.take("RUN doctor --endpoints $SELF").output();
            assertTrue(doctor.lines().anyMatch(line -> line.matches("requests +warning .*")), doctor);
            for (String warning :
                    List.of("service shop: unknown field \"Version\"", "?ns is not", "?stale contradicts")) {
                assertTrue(doctor.contains(warning), doctor);
                Await.until("the log has " + warning, () -> agent.log().contains(warning));
            }
            assertEquals(
                    1,
                    agent.log()
                            .lines()
                            .filter(line -> line.contains("unknown field"))
                            .count(),
                    agent::log);
            assertFalse((doctor + agent.log()).contains("secret"));
        }
    }

    private static Map<String, Outcome> outcomes(Path jar, Path directory, List<String> steps) throws Exception {
        try (InputProbe probe = new InputProbe(jar, Files.createDirectory(directory))) {
            return probe.takeAll(steps);
        }
    }

    /** Returns the sources of the test classes with this name. Skips the directories that a build changes. */
    private static String testSource(String name) throws IOException {
        StringBuilder source = new StringBuilder();
        Files.walkFileTree(Release.CHECKOUT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                return directory.endsWith("target") || directory.endsWith(".git")
                        ? FileVisitResult.SKIP_SUBTREE
                        : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                if (file.endsWith(name + ".java")) {
                    source.append(Files.readString(file));
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return source.toString();
    }

    private static List<String> steps() throws IOException {
        List<String> steps = new ArrayList<>();
        String pattern = "";
        for (String line : Files.readAllLines(DATA.resolve("steps.txt"))) {
            if (line.startsWith(" ")) {
                steps.add(pattern.replace("...", line.strip()));
            } else if (line.contains("...")) {
                pattern = line;
            } else if (!line.isEmpty() && !line.startsWith("#")) {
                steps.add(line);
            }
        }
        assertEquals(steps.stream().distinct().toList(), steps, "a step is repeated");
        return steps;
    }

    private static List<String> exceptions() throws IOException {
        List<String> steps = new ArrayList<>();
        for (String group : Files.readString(DATA.resolve("exceptions.txt")).split("\\n\\s*\\n", -1)) {
            List<String> listed =
                    group.lines().filter(line -> !line.startsWith("#")).toList();
            assertTrue(
                    listed.isEmpty() || group.startsWith("# Hole: ") || group.startsWith("# Wrong result: "),
                    "an exception needs its reason: " + group);
            steps.addAll(listed);
        }
        return steps;
    }
}
