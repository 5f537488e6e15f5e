package dev.rollcall.agent.testing.it.executable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.NativeExecutable;
import dev.rollcall.agent.testing.it.NativeOnly;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the native executable and the JVM share data directories and clusters. */
@NativeOnly
class MixedRuntimesIT {
    private final Callers callers = new Callers(null);

    @Test
    void dataDirectoryPassesFromTheJvmAndBack(@TempDir Path directory) throws IOException {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            String url = "http://127.0.0.1:" + agent.clientPort();
            for (int run = 0; run < 3; run++) {
                agent.setOnJvm(run != 1);
                agent.start();
                new AgentMonitor(agent.clientPort()).awaitReady();
                assertEquals(run == 1, isNative(agent));
                write(url, run);
                assertHasWrites(url, run + 1);
                agent.kill();
            }
        }
    }

    @Test
    void eachRuntimeLeadsTheOther(@TempDir Path directory) throws IOException {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.agent(0).setOnJvm(true);
            cluster.start();
            assertFalse(isNative(cluster.agent(0)));
            assertTrue(isNative(cluster.agent(1)));
            String members = String.join(",", cluster.url(0), cluster.url(1), cluster.url(2));
            int writes = 0;
            for (String leader : List.of("n0", "n1")) {
                callers.ok(URI.create(cluster.url(0)).getPort(), "move-leader", leader, "--endpoints=" + members);
                for (int i = 0; i < cluster.size(); i++) {
                    write(cluster.url(i), writes++);
                }
                for (int i = 0; i < cluster.size(); i++) {
                    assertHasWrites(cluster.url(i), writes);
                }
            }
            // Each write now needs both runtimes.
            cluster.agent(2).kill();
            command(cluster.url(0), "kv", "put", "last", "of two");
            assertTrue(command(cluster.url(1), "kv", "get", "last").endsWith("of two"));
        }
    }

    private static boolean isNative(AgentProcess agent) throws IOException {
        return Files.isSameFile(NativeExecutable.path(), Path.of("/proc/" + agent.pid() + "/exe"));
    }

    private void write(String url, int number) {
        command(url, "kv", "put", "key-" + number, "value-" + number);
        callers.awaitStatus(200, Who.LOCAL, URI.create(url).getPort(), Callers.register("web", "web-" + number));
    }

    private void assertHasWrites(String url, int count) {
        String values = command(url, "kv", "get", "--prefix", "key-");
        AgentMonitor agent = new AgentMonitor(URI.create(url).getPort());
        for (int i = 0; i < count; i++) {
            assertTrue(values.contains("value-" + i), values);
            String id = "web-" + i;
            Await.until(
                    url + " lists " + id,
                    () -> agent.get("/v1/services/web?all=true").body().contains(id));
        }
    }

    private String command(String url, String... words) {
        return callers.ok(
                URI.create(url).getPort(),
                Stream.concat(Stream.of(words), Stream.of("--endpoints=" + url)).toArray(String[]::new));
    }
}
