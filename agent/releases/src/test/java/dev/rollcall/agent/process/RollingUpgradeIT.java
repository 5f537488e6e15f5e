package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Upgrades a cluster from the previous release to this build, one member after another, and back again, while clients write.
 * Runs only with {@code -Drollcall.previous=DIRECTORY}, an installation of that release, which {@code .ci/previous-release}
 * prepares.
 */
class RollingUpgradeIT {
    private static final int WRITES = 100;

    /** Errors after which a client can try again, at another member or later. */
    private static final Pattern RETRIABLE = Pattern.compile(
            "etcdserver: (request timed out|leader changed|no leader|server stopped).*|rollcall: (endpoint|no endpoint) .*");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void upgradesAndDowngradesWithoutLosingWrites() throws Exception {
        String installation = System.getProperty("rollcall.previous", "");
        assumeTrue(!installation.isEmpty(), "no previous release: -Drollcall.previous is not set");
        Path previous = Path.of(installation, "rollcall.jar").toAbsolutePath();
        assertTrue(Files.exists(previous), () -> previous + " does not exist");
        Path current = Path.of(System.getProperty("rollcall.jar")).toAbsolutePath();
        try (TestCluster cluster = new TestCluster(directory)) {
            IntStream.range(0, cluster.size()).forEach(i -> cluster.agent(i).setJar(previous));
            cluster.start();
            List<String> urls =
                    IntStream.range(0, cluster.size()).mapToObj(cluster::url).toList();
            try (SingleAttemptWriters writers = new SingleAttemptWriters(urls, 2)) {
                for (Path build : List.of(current, previous)) {
                    // The leader is one of them. The last one is the client agent.
                    for (int i = 0; i < cluster.size(); i++) {
                        writers.awaitAcknowledged(WRITES);
                        assertEquals(0, cluster.agent(i).terminate(), cluster.agent(i)::log);
                        cluster.agent(i).setJar(build);
                        cluster.agent(i).start();
                        cluster.awaitReady(i);
                    }
                }
                writers.awaitAcknowledged(WRITES);
                writers.verify();
                assertEquals(
                        List.of(),
                        writers.errors().stream()
                                .filter(error -> !RETRIABLE.matcher(error).matches())
                                .toList());
            }
        }
    }
}
