package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.testing.it.TestBuild;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The release that {@code .ci/releases} names.
 *
 * @param commit the full ID of its commit
 * @param version the version that it reports
 */
record Release(String commit, String version) {
    /** The root of this checkout. */
    static final Path CHECKOUT = Path.of(System.getProperty("basedir", ""), "../../..")
            .toAbsolutePath()
            .normalize();

    static final Release LAST = read();

    private static Release read() {
        try {
            List<String> lines = Files.readAllLines(CHECKOUT.resolve(".ci/releases")).stream()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
            assertEquals(1, lines.size(), ".ci/releases must name the last release, and no other");
            String[] words = lines.get(0).strip().split("\\s+", -1);
            return new Release(words[0], words[1]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The short ID of the commit. */
    String name() {
        return commit.substring(0, 7);
    }

    /** The checkout that {@code .ci/build-releases} has built. Without it, the test is skipped, or fails in CI. */
    Path tree() {
        String cache = System.getenv().getOrDefault("XDG_CACHE_HOME", "");
        Path tree =
                (cache.isEmpty() ? Path.of(home(), ".cache") : Path.of(cache)).resolve("rollcall/releases/" + commit);
        boolean built = Files.exists(tree.resolve("agent/target/rollcall.jar"));
        String message = "release " + name() + " is not built: run .ci/build-releases";
        if (!built && TestBuild.CI) {
            throw new AssertionError(message);
        }
        assumeTrue(built, message);
        return tree;
    }

    /** The runnable jar of the release, with its libraries in {@code lib} beside it. */
    Path jar() {
        return tree().resolve("agent/target/rollcall.jar");
    }

    private static String home() {
        return System.getenv().getOrDefault("HOME", System.getProperty("user.home"));
    }

    @Override
    public String toString() {
        return name();
    }
}
