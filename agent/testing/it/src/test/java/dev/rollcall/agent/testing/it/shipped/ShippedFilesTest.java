package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.storeclient.Program;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares {@code .ci/shipped} with the checkout. */
class ShippedFilesTest {
    private static final String NOT_RUN = ".*(\\.md|/\\.gitignore|/package-info\\.java|/src/test/.*)";
    private static final Pattern CONFIGURATION = Pattern.compile("(?m)^ *```(?!(?:sh|text|java|go|xml|json)$)(\\w+)$");

    @Test
    void eachShippedFileHasATestThatRunsIt() throws Exception {
        Program.assume("git");
        assumeTrue(Files.exists(Shipped.ROOT.resolve(".git")), "the sources are not in Git: run this in a clone");
        List<String> files = Program.run(
                        0,
                        List.of(
                                "git",
                                "-C",
                                "" + Shipped.ROOT,
                                "ls-files",
                                "--cached",
                                "--others",
                                "--exclude-standard"))
                .lines()
                .toList();
        Set<String> unlisted = shipped(files);
        for (String line : Shipped.file(".ci/shipped").lines().toList()) {
            if (!line.isBlank() && !line.startsWith("#")) {
                String[] columns = line.split(" +", 3);
                assertTrue(
                        unlisted.removeIf(file -> FileSystems.getDefault()
                                .getPathMatcher("glob:" + columns[0])
                                .matches(Path.of(file))),
                        "nothing matches " + columns[0]);
                assertTrue(
                        files.stream()
                                .anyMatch(file -> file.equals(columns[1]) || file.endsWith("/" + columns[1] + ".java")),
                        columns[1] + " does not exist");
            }
        }
        assertEquals(
                Set.of(), unlisted, "run these with the programs that they are for, and name the test in .ci/shipped");
    }

    private static Set<String> shipped(List<String> files) throws IOException {
        Set<String> shipped = new TreeSet<>();
        for (String file : files) {
            if (file.matches("(README|(docs|deploy|sidecar-examples)/.*)\\.md")) {
                CONFIGURATION
                        .matcher(Shipped.file(file))
                        .results()
                        .forEach(block -> shipped.add(file + "#" + block.group(1)));
            } else if (file.matches("(deploy|sidecar-examples)/.*") && !file.matches(NOT_RUN)) {
                shipped.add(file);
            }
        }
        return shipped;
    }
}
