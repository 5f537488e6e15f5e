package dev.rollcall.agent.testing.releases.build;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Each test of the checkout runs in {@code mvn verify}, or in a step of the gate or of a suite. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SuitesTest {
    private static final Path ROOT = Path.of("../../..");

    /** These use JUnit only to be started: one records the data of a release, and the other measures. */
    private static final Set<String> TOOLS = Set.of("StoredDataRecorder", "BenchmarkRun");

    private record Source(String name, Path module, String text) {
        boolean has(String annotation) {
            return Pattern.compile("(?m)^[^\"*/\n]*@([a-z.]+\\.)?" + annotation)
                    .matcher(text)
                    .find();
        }

        boolean isProcessTest() {
            return name.endsWith("IT");
        }

        boolean needsListing() {
            if (name.endsWith("Test")) {
                return has("Tag\\(\"slow\"\\)");
            }
            return isProcessTest() || has("(Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate|ArchTest)\\b");
        }
    }

    /** A line of {@code .ci/tests}. The method is empty if the whole class runs. */
    private record Entry(String section, String type, String method) {}

    private final List<Source> sources = new ArrayList<>();
    private final List<Entry> entries = new ArrayList<>();
    private final List<String> steps = new ArrayList<>();
    private final List<String> scripts = new ArrayList<>();

    SuitesTest() throws IOException {
        for (Path file : OneSeedTest.sources(ROOT.toFile()).toList()) {
            String path = ROOT.relativize(file).toString();
            if (path.matches(".*/src/test/java/.*\\.java")) {
                Path module = ROOT.resolve(path.substring(0, path.indexOf("/src/")));
                sources.add(new Source(path.replaceAll(".*/|\\.java$", ""), module, Files.readString(file)));
            } else if (path.matches("\\.ci/(gate|suites)/.*\\.sh")) {
                Files.readAllLines(file).stream()
                        .filter(line -> line.startsWith("step "))
                        .forEach(steps::add);
            } else if (path.matches("\\.ci/.*-check")) {
                scripts.add(path);
            }
        }
        String section = "";
        for (String line : Files.readAllLines(ROOT.resolve(".ci/tests"))) {
            if (line.startsWith("[")) {
                section = line.substring(1, line.indexOf(']'));
            } else if (!line.isBlank() && !line.startsWith("#")) {
                String[] parts = line.strip().split("#", 2);
                entries.add(new Entry(section, parts[0], parts.length > 1 ? parts[1] : ""));
            }
        }
    }

    @Test
    void eachTestIsInTheGateOrInASuite() {
        List<String> dropped = sources.stream()
                .filter(source -> source.needsListing() && !TOOLS.contains(source.name()) && !runsWhole(source))
                .map(Source::name)
                .toList();
        assertEquals(List.of(), dropped, "nothing runs these classes whole: add each to a section of .ci/tests");
    }

    @Test
    void eachListedTestExistsAndItsSectionRuns() {
        List<Entry> idle = entries.stream()
                .filter(entry -> sources.stream().noneMatch(source -> selects(entry, source)))
                .toList();
        assertEquals(
                List.of(), idle, "these lines of .ci/tests select nothing: check the name, and the step in .ci/suites");
    }

    @Test
    void eachModuleWithProcessTestsRunsThem() throws IOException {
        for (Source source : sources.stream().filter(Source::isProcessTest).toList()) {
            assertTrue(
                    Files.readString(source.module().resolve("pom.xml")).contains("maven-failsafe-plugin"),
                    source.name() + " is in a module without Failsafe: move it to agent/testing/it");
        }
    }

    @Test
    void eachCheckScriptIsAStep() {
        assertTrue(scripts.contains(".ci/suites/checks/systemd-check"), scripts::toString);
        assertEquals(
                List.of(),
                scripts.stream()
                        .filter(script -> !hasStep(Pattern.quote(script)))
                        .toList(),
                "nothing runs these scripts: add a step to a file in .ci/suites");
    }

    private boolean runsWhole(Source source) {
        List<String> sections = entries.stream()
                .filter(entry -> entry.method().isEmpty() && selects(entry, source))
                .map(Entry::section)
                .toList();
        return !sections.isEmpty()
                && (!source.has("NativeOnly") || sections.stream().anyMatch(name -> hasStep("native_tests " + name)))
                && (!source.has("JvmOnly") || sections.stream().anyMatch(name -> hasStep("process_tests " + name)));
    }

    private boolean selects(Entry entry, Source source) {
        return entry.type().equals(source.name())
                && (entry.method().isEmpty() || source.text().contains("void " + entry.method() + "("))
                && hasStep((source.isProcessTest() ? "(process|native)_tests " : "unit_tests ") + entry.section());
    }

    private boolean hasStep(String command) {
        return steps.stream().anyMatch(step -> step.matches("step \\S+ " + command + "( .*)?"));
    }
}
