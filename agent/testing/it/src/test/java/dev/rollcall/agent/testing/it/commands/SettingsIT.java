package dev.rollcall.agent.testing.it.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.testing.it.shipped.Shipped;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code dump}, {@code diff} and {@code apply} in open clusters. */
@LongTest
class SettingsIT {
    private static final int SERVICES = 200;

    private final Callers callers = new Callers(null);

    @TempDir
    private Path directory;

    private AgentProcess.Result run(String endpoints, String line) {
        return callers.run(1, (line + " --endpoints=" + endpoints).split(" ", -1));
    }

    private String expect(int exitCode, String endpoints, String line) {
        AgentProcess.Result result = run(endpoints, line);
        assertEquals(exitCode, result.exitCode(), result::output);
        return result.output();
    }

    private Path file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    private Path team(String name, int percent) throws IOException {
        StringBuilder rules = new StringBuilder("services:\n");
        StringBuilder external = new StringBuilder("external:\n");
        for (int i = 0; i < SERVICES; i++) {
            rules.append("  %s-%d: {split: {canary: %d}, protect: {below: %3$d}}\n".formatted(name, i, percent));
            external.append("  - {service: %s-%d, id: x, address: 127.0.0.1, port: %d, checks: []}\n"
                    .formatted(name, i, percent));
        }
        return file(name + percent + ".yaml", rules + external.toString());
    }

    private String revision(int port) {
        return callers.etcd(Who.LOCAL, port, "kv/range", "{'key':<a>}")
                .getJsonObject("header")
                .getString("revision");
    }

    @Test
    void twoPipelinesOutlastTheLeader() throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start();
            String all = IntStream.range(0, TestCluster.VOTERS)
                    .mapToObj(cluster::url)
                    .collect(Collectors.joining(","));
            String sidecar = cluster.url(TestCluster.VOTERS);
            String ofA = " --prune --owner=a -f " + team("a", 10);
            String ofB = " --prune --owner=b -f " + team("b", 20);
            assertTrue(expect(1, all, "diff" + ofA).contains(3 * SERVICES + " to add"));
            int leader = new JsonArray(cluster.get(0, "/v1/members").body())
                    .stream()
                            .map(JsonObject.class::cast)
                            .filter(member -> member.getBoolean("leader"))
                            .map(member ->
                                    Integer.parseInt(member.getString("name").substring(1)))
                            .findFirst()
                            .orElseThrow();

            var first = later(cluster.url(leader) + "," + all, "apply" + ofA);
            var second = later(sidecar, "apply" + ofB);
            Await.until(
                    "the first changes are made",
                    () -> cluster.get(leader, "/v1/services?rules=true").body().contains("a-1"));
            cluster.agent(leader).kill();
            for (var pipeline : List.of(first, second)) {
                assertEquals(0, pipeline.join().exitCode(), pipeline.join()::output);
            }
            expect(0, all, "diff" + ofA);
            expect(0, sidecar, "diff" + ofB);

            // Two commits of one pipeline race. Each setting ends as one of them has it, and a repeated run decides.
            String newer = " --prune --owner=a -f " + team("a", 40);
            for (var race : List.of(
                    later(all, "apply --prune --owner=a -f " + team("a", 30)), later(sidecar, "apply" + newer))) {
                assertTrue(
                        race.join().exitCode() == 0 || race.join().output().contains("changed since it was read"),
                        race.join()::output);
            }
            expect(0, all, "apply" + newer);
            expect(0, all, "diff" + newer);

            assertTrue(expect(2, all, "apply --owner=b -f " + team("a", 50)).contains("belongs to the owner a"));
            String none = " --prune --owner=a -f " + directory.resolve("missing");
            expect(2, all, "apply" + none);
            assertTrue(expect(0, all, "apply --allow-empty" + none).contains(3 * SERVICES + " removed"));
            expect(0, all, "diff" + ofB);
        }
    }

    private CompletableFuture<AgentProcess.Result> later(String endpoints, String line) {
        return CompletableFuture.supplyAsync(() -> run(endpoints, line), task -> new Thread(task).start());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDumpChangesNothingAndFillsAnEmptyCluster(boolean onEtcd) throws Exception {
        Path example = file(
                "example.yaml",
                Shipped.snippet("docs/reference/settings.md", "services:")
                        .replaceAll("10\\.\\d\\.0\\.\\d", "127.0.0.9"));
        int port = TestCluster.ports(1).get(0);
        String other = "127.0.0.1:" + port;
        List<String> flags = new ArrayList<>(List.of(
                "--name=other", "--data-dir=" + directory.resolve("other"), "--listen-client-urls=http://" + other));
        try (RealEtcd etcd = onEtcd ? RealEtcd.assume(directory) : null;
                AgentProcess voter = AgentProcess.singleVoter("voter", directory);
                AgentProcess empty = new AgentProcess("other", directory, flags)
                        .withArguments(
                                etcd != null
                                        ? "--join=127.0.0.1:" + etcd.port()
                                        : "--initial-cluster=other=http://127.0.0.1:"
                                                + TestCluster.ports(1).get(0))) {
            voter.start();
            empty.start();
            new AgentMonitor(voter.clientPort()).awaitReady();
            new AgentMonitor(port).awaitReady();
            String own = "127.0.0.1:" + voter.clientPort();
            expect(0, own, "site name east");
            expect(0, other, "site name east");
            expect(1, own, "diff -f " + file("guide.yaml", Shipped.snippet("docs/operate/git.md", "services:")));
            expect(0, own, "apply --owner=platform --reason=c0ffee -f " + example);
            assertFalse(Files.exists(Path.of("passwords")));
            expect(0, own, "register cache --address=127.0.0.1 --port=1 --id=c --check=none");
            String dump = expect(0, own, "dump");
            Path saved = file("dump.yaml", dump);

            expect(0, other, "apply -f " + saved);
            assertEquals(dump, expect(0, other, "dump"));
            expect(0, other, "diff -f " + file("dump.json", expect(0, own, "dump --json")));
            Await.until("an apply of the dump writes nothing", () -> {
                String before = revision(port);
                assertTrue(expect(0, other, "apply -f " + saved).startsWith("no changes"));
                return before.equals(revision(port));
            });

            expect(0, own, "drain db/db-1 --reason=repair");
            expect(0, own, "apply --owner=platform -f " + file("moved.yaml", dump.replace("5432", "5433")));
            assertTrue(expect(0, own, "instances db").contains("draining"));
            expect(0, own, "protect web --below=70%");
            expect(
                    0,
                    own,
                    "apply --prune --owner=platform -f " + file("one.yaml", "services: {web: {split: {canary: 10}}}"));
            assertEquals("""
                    services:
                      web:
                        split:
                          canary: 10
                        protect:
                          below: 70
                    """, expect(0, own, "dump"));
            Await.until(
                    "the history has the reason",
                    () -> expect(0, own, "history web").contains("canary=10: c0ffee"));
        }
    }
}
