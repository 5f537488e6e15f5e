package dev.rollcall.agent.testing.releases.build;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A failure must be repeatable with the seed of its build, and no second attempt may hide it. */
class OneSeedTest {
    private static final Path ROOT = Path.of("../../..");

    @Test
    void testsDrawNoSeedOfTheirOwn() throws IOException {
        assertNoMatch(
                ".*/src/test/java/.*(?<!/OneSeedTest)\\.java",
                "new (Splittable|Secure)?Random\\(\\)|(?i:seed|Random\\().*System\\.(nanoTime|currentTimeMillis)\\(\\)",
                "use the property test.seed, or a constant");
    }

    @Test
    void failedTestsAreNotRunAgain() throws IOException {
        assertNoMatch(
                ".*/pom\\.xml|.*/\\.(ci|mvn|github)/.*",
                "rerunFailingTestsCount",
                "mend the test or the product instead");
    }

    private static void assertNoMatch(String paths, String forbidden, String advice) throws IOException {
        List<Path> files = sources(ROOT.toFile())
                .filter(file -> file.toString().matches(paths))
                .toList();
        assertTrue(files.size() > 10, files::toString);
        Pattern pattern = Pattern.compile(forbidden);
        List<String> found = new ArrayList<>();
        for (Path file : files) {
            Files.readAllLines(file).stream()
                    .filter(pattern.asPredicate())
                    .forEach(line -> found.add(ROOT.relativize(file) + ": " + line.strip()));
        }
        assertEquals(List.of(), found, advice);
    }

    /** Does not enter the directories that change while a build runs. */
    static Stream<Path> sources(File file) {
        File[] children = file.listFiles(child -> !List.of("target", ".git").contains(child.getName()));
        return children == null ? Stream.of(file.toPath()) : Stream.of(children).flatMap(OneSeedTest::sources);
    }
}
