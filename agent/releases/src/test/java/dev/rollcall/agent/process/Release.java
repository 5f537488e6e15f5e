package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A release that {@code .ci/releases} lists. Use {@code @MethodSource(Release.ALL)} to test each.
 *
 * @param commit the full ID of its commit
 * @param version the version that it reports
 */
record Release(String commit, String version) {
    static final String ALL = "dev.rollcall.agent.process.Release#all";

    /** The root of this checkout. */
    static final Path CHECKOUT =
            Path.of(System.getProperty("basedir", ""), "../..").toAbsolutePath().normalize();

    /** All releases, oldest first. */
    static List<Release> all() throws IOException {
        return Files.readAllLines(CHECKOUT.resolve(".ci/releases")).stream()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .map(line -> line.split("\\s+", -1))
                .map(words -> new Release(words[0], words[1]))
                .toList();
    }

    /** The first release with a version. */
    static Release of(String version) throws IOException {
        return all().stream()
                .filter(release -> release.version.equals(version))
                .findFirst()
                .orElseThrow();
    }

    /** Whether this is that version or a later one. */
    boolean since(String first) throws IOException {
        return all().indexOf(this) >= all().indexOf(of(first));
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
