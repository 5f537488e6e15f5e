package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.SingleAttemptWriters;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.storage.api.KeyValue;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows {@code docs/operate/upgrading.md} from the last release to this build and back, under writers and a gateway. */
@LongTest
class RollingUpgradeIT {
    private static final int WRITES = 50;
    private static final int REQUESTS = 10;

    /** The fields of an instance that the lists of all agents must agree on. */
    private static final List<String> FIELDS =
            List.of("id", "address", "port", "status", "zone", "tags", "meta", "weight");

    /** Errors after which a client can try again, at another member or later. */
    private static final Pattern RETRIABLE = Pattern.compile(
            "etcdserver: (request timed out|leader changed|no leader|server stopped).*|rollcall: (endpoint|no endpoint) .*");

    private record Step(int agent, Path jar) {}

    @Test
    void upgradesAndGoesBack(@TempDir Path directory) throws Exception {
        Release release = Release.LAST;
        List<Step> steps = steps(release.jar());
        try (TestCluster cluster = new TestCluster(directory);
                ServiceTraffic traffic = new ServiceTraffic()) {
            for (int i = 0; i < cluster.size(); i++) {
                cluster.agent(i).setJar(release.jar());
                cluster.agent(i)
                        .withArguments(
                                "--service=web",
                                "--service-id=web-" + i,
                                "--service-address=127.0.0.1",
                                "--service-port=" + traffic.startInstance("127.0.0.1"),
                                "--service-tag=t" + i,
                                "--service-meta=agent=" + i,
                                "--service-weight=" + (10 + i),
                                "--drain-delay=100ms");
            }
            cluster.agent(TestCluster.VOTERS).withArguments("--name=sidecar");
            cluster.start();
            awaitSameInstances(cluster);
            List<String> urls =
                    IntStream.range(0, cluster.size()).mapToObj(cluster::url).toList();
            String agents = String.join(",", urls).replace("http://", "");
            traffic.startGateway(
                    directory, "/web/", "dev.rollcall.examples.Gateway", "--agents", agents, "--retries", "off");
            traffic.repeat("a client of each agent", () -> assertNoEmptyList(cluster));
            try (SingleAttemptWriters writers = new SingleAttemptWriters(urls, 1)) {
                for (Step step : steps) {
                    AgentProcess agent = cluster.agent(step.agent());
                    StoredData.send(URI.create(cluster.url(step.agent())).getPort(), "POST /v1/agent/handover");
                    assertEquals(0, agent.terminate(), agent::log);
                    agent.setJar(step.jar());
                    agent.start();
                    // Not needed for the result, but each attempt of the doctor starts a JVM.
                    cluster.awaitReady(step.agent());
                    if (step.equals(new Step(TestCluster.VOTERS, AgentProcess.currentJar()))) {
                        awaitDoctor("--endpoints " + cluster.url(0) + " --agent sidecar");
                    } else {
                        awaitDoctor("--endpoints " + cluster.url(step.agent()));
                    }
                    awaitSameInstances(cluster);
                    writers.awaitAcknowledged(WRITES);
                    traffic.awaitRequests(REQUESTS);
                }
                writers.verify();
                assertEquals(
                        List.of(),
                        writers.errors().stream()
                                .filter(error -> !RETRIABLE.matcher(error).matches())
                                .toList());
            }
            assertEquals(Set.of(), traffic.failures());
            assertSameKeys(cluster);
            assertDoctorTellsBuildsApart(cluster, release);
        }
    }

    /**
     * All agents are upgraded, voters first. Then one voter goes back; in the long form two voters and the client agent.
     * The cluster ends mixed.
     */
    private static List<Step> steps(Path release) {
        List<Integer> voters =
                new ArrayList<>(IntStream.range(0, TestCluster.VOTERS).boxed().toList());
        Collections.shuffle(voters, new Random(TestBuild.SEED));
        List<Step> steps = new ArrayList<>();
        voters.forEach(voter -> steps.add(new Step(voter, AgentProcess.currentJar())));
        steps.add(new Step(TestCluster.VOTERS, AgentProcess.currentJar()));
        voters.subList(0, TestBuild.rounds(1, 2)).forEach(voter -> steps.add(new Step(voter, release)));
        if (TestBuild.FULL) {
            steps.add(new Step(TestCluster.VOTERS, release));
        }
        return steps;
    }

    private static void assertNoEmptyList(TestCluster cluster) throws InterruptedException {
        for (int i = 0; i < cluster.size(); i++) {
            try {
                var response = cluster.get(i, "/v1/services/web");
                assertTrue(
                        response.statusCode() != 200 || response.body().contains("\"web-"),
                        cluster.agent(i) + " lists no endpoint: " + response.body());
            } catch (IOException e) {
                // The agent is restarting.
            }
        }
    }

    /** The step of the manual. */
    static void awaitDoctor(String options) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> {
                    var doctor = AgentProcess.command(
                            AgentProcess.currentJar(), ("doctor --upgrading " + options).split(" ", -1));
                    assertEquals(0, doctor.exitCode(), doctor.output());
                });
    }

    private static void awaitSameInstances(TestCluster cluster) {
        Await.until("all agents list the same instances, one of each agent", () -> {
            Set<Set<String>> lists = new HashSet<>();
            for (int i = 0; i < cluster.size(); i++) {
                JsonArray listed = new JsonObject(
                                cluster.get(i, "/v1/services/web?all=true").body())
                        .getJsonArray("instances");
                Set<String> instances = new TreeSet<>();
                for (int at = 0; at < listed.size(); at++) {
                    instances.add(FIELDS.stream()
                            .map(listed.getJsonObject(at)::getValue)
                            .toList()
                            .toString());
                }
                lists.add(instances);
            }
            return lists.size() == 1
                    && lists.iterator().next().stream()
                                    .filter(instance -> instance.contains("passing"))
                                    .count()
                            == cluster.size();
        });
    }

    private static void assertSameKeys(TestCluster cluster) {
        long revision = 0;
        Set<List<KeyValue>> contents = new HashSet<>();
        for (int i = 0; i < TestCluster.VOTERS; i++) {
            try (StoreClient store = new StoreClient(URI.create(cluster.url(i)).getPort())) {
                revision = i == 0 ? store.revision() : revision;
                contents.add(store.all(revision).getKvsList());
            }
        }
        assertEquals(1, contents.size(), "members have different keys at revision " + revision);
    }

    /** The cluster is idle, so the doctor compares the data of all members. */
    private static void assertDoctorTellsBuildsApart(TestCluster cluster, Release release) throws Exception {
        var doctor = AgentProcess.command(
                AgentProcess.currentJar(), "doctor", "--endpoints", cluster.url(TestCluster.VOTERS));
        assertEquals(1, doctor.exitCode(), doctor.output());
        assertTrue(
                doctor.output()
                        .lines()
                        .anyMatch(line -> line.startsWith("versions: ")
                                && line.contains(release.name())
                                && line.contains(Version.COMMIT)),
                doctor.output());
        assertFalse(doctor.output().contains("data: "), doctor.output());
    }
}
