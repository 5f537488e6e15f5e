package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.PodContainer.at;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.objects;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adds voters to the Helm chart and restores them with the manual's commands, and runs the stored pods with TLS in the order of a rolling update. */
@LongTest
class ChartGrowthIT {
    private final Path directory;
    private final PodNetwork network;
    private final List<AgentProcess> pods;

    ChartGrowthIT(@TempDir Path directory) throws Exception {
        List.of("helm", "curl").forEach(Program::assume);
        this.directory = directory;
        this.network = new PodNetwork(directory);
        this.pods = IntStream.range(0, 5)
                .mapToObj(pod -> new AgentProcess("pod" + pod, directory, List.of()))
                .toList();
    }

    @AfterEach
    void close() {
        pods.forEach(AgentProcess::close);
        network.close();
    }

    @Test
    void growsFromOneToThreeToFiveVoters() throws Exception {
        JsonObject one;
        JsonObject three;
        JsonObject five;
        try (ControlPlane kubernetes = new ControlPlane(directory)) {
            kubernetes.install("rollcall", JsonObject.of("voters", 1, "certificates", "rollcall"));
            one = upgrade(kubernetes, 1);
            three = upgrade(kubernetes, 3);
            assertEquals(three, upgrade(kubernetes, 3), "a later upgrade restarts no pod");
            five = upgrade(kubernetes, 5);
            String refusal = kubernetes.helm(
                    1, "upgrade", "rollcall", "" + ControlPlane.CHART, "--reuse-values", "--set=voters=3");
            assertTrue(refusal.contains("set voters=5"), refusal);
        }
        assertFalse(one.encode().contains("existing"), one::encode);
        AgentProcess.command(
                AgentProcess.currentJar(),
                "certs",
                "init",
                "--hosts=*.rollcall-peers.default.svc",
                "--directory=" + file("certs"));
        start(0, one);
        awaitReady(0);
        post(0, "/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"c2F2ZWQ=\"}");

        // The only voter is down when the new pods start, and returns as it was.
        pods.get(0).kill();
        start(1, three);
        start(2, three);
        for (AgentProcess added : pods.subList(1, 3)) {
            Await.until(added + " waits", () -> added.log().contains("waits for a member of its cluster"));
        }
        start(0, one);
        rollOut(1, 3, three);

        start(3, five);
        start(4, five);
        rollOut(3, 5, five);
    }

    @Test
    void restoresABackup() throws Exception {
        JsonObject voters;
        List<JsonObject> jobs;
        String set = "/apis/apps/v1/namespaces/default/statefulsets/rollcall";
        try (ControlPlane kubernetes = new ControlPlane(directory)) {
            kubernetes.install(
                    "rollcall", JsonObject.of("certificates", "rollcall", "backups", JsonObject.of("enabled", true)));
            List<String> steps = Files.readAllLines(Shipped.ROOT.resolve("docs/reference/kubernetes.md")).stream()
                    .filter(line -> line.matches("helm .*backups.restore.*"))
                    .toList();
            helm(kubernetes, steps.get(0));
            assertEquals(0, at(kubernetes.get(set), "/spec/replicas"));
            jobs = objects(
                    kubernetes.get(
                            "/apis/batch/v1/namespaces/default/jobs?labelSelector=app.kubernetes.io/instance=rollcall"),
                    "items");
            helm(kubernetes, steps.get(1));
            assertEquals(3, at(kubernetes.get(set), "/spec/replicas"));
            voters = (JsonObject) at(kubernetes.get(set), "/spec/template/spec");
        }
        AgentProcess.command(
                AgentProcess.currentJar(),
                "certs",
                "init",
                "--hosts=*.rollcall-peers.default.svc",
                "--directory=" + file("certs"));
        IntStream.range(0, 3).forEach(pod -> start(pod, voters));
        awaitReady(0);
        String put = post(0, "/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"c2F2ZWQ=\"}");
        long revision = Long.parseLong((String) at(new JsonObject(put), "/header/revision"));
        Await.until("a backup has the key", 120, () -> {
            try (Stream<Path> files = Files.list(directory.resolve("backups"))) {
                Path backup = files.filter(one -> one.toString().endsWith(".db")
                                && Long.parseLong(one.toString().replaceAll(".*-r|\\.db", "")) >= revision)
                        .findAny()
                        .orElseThrow();
                return Files.exists(Files.copy(backup, directory.resolve("restore.db")));
            }
        });
        post(0, "/v3/kv/deleterange", "{\"key\":\"aw==\"}");

        restore(0, jobs.get(0), 1);
        pods.subList(0, 3).forEach(AgentProcess::kill);
        for (int pod = 0; pod < 3; pod++) {
            restore(pod, jobs.get(pod), 0);
        }
        IntStream.range(0, 3).forEach(pod -> start(pod, voters));
        rollOut(0, 3, voters);
    }

    private void restore(int pod, JsonObject job, int exitCode) throws Exception {
        JsonObject template =
                ((JsonObject) at(job, "/spec/template")).put("metadata", JsonObject.of("namespace", "default"));
        assertEquals("data-rollcall-" + pod, at(template, "/spec/volumes/0/persistentVolumeClaim/claimName"));
        PodContainer container = new PodContainer(template, "/containers/0")
                .replace("/data/rollcall", file("data" + pod))
                .replace("/data/restore.db", file("restore.db"));
        Program.run(exitCode, network.in(pod, List.of(container.command())));
    }

    private static void helm(ControlPlane kubernetes, String command) throws Exception {
        kubernetes.helm(Stream.of(command.split(" ", -1))
                .skip(1)
                .map(word -> word.replace("deploy/", Shipped.ROOT + "/deploy/"))
                .toArray(String[]::new));
    }

    /** Returns the spec of the pods. */
    private static JsonObject upgrade(ControlPlane kubernetes, int voters) throws Exception {
        String command =
                Shipped.snippet("docs/reference/kubernetes.md", "helm upgrade").strip();
        helm(kubernetes, command.replace("voters=5", "voters=" + voters));
        JsonObject set = kubernetes.get("/apis/apps/v1/namespaces/default/statefulsets/rollcall");
        return (JsonObject) at(set, "/spec/template/spec");
    }

    /** Kubernetes replaces a pod when all pods with a higher number are ready. */
    private void rollOut(int from, int to, JsonObject spec) throws Exception {
        for (int pod = to - 1; pod >= 0; pod--) {
            if (pod < from) {
                assertEquals(0, pods.get(pod).terminate());
                start(pod, spec);
            }
            awaitReady(pod);
            awaitKey(pod);
        }
        Await.until("there are " + to + " voters", 120, () -> {
            String list = post(0, "/v3/cluster/member/list", "{\"linearizable\":true}");
            return objects(new JsonObject(list), "members").size() == to && !list.contains("isLearner");
        });
        IntStream.range(0, to).forEach(this::awaitKey);
    }

    private void start(int pod, JsonObject spec) {
        JsonObject metadata = JsonObject.of("name", "rollcall-" + pod, "namespace", "default");
        var variables = new PodContainer(JsonObject.of("metadata", metadata, "spec", spec), "/containers/0").variables;
        variables.putAll(Map.of("ROLLCALL_DATA_DIR", file("data" + pod), "ROLLCALL_CERTS_DIR", file("certs")));
        variables.replace("ROLLCALL_BACKUP_DIR", file("backups"));
        variables.replace("ROLLCALL_BACKUP_INTERVAL", "5s");
        pods.get(pod).under(network.in(pod, List.of()), variables).start();
    }

    private void awaitReady(int pod) {
        List<String> curl = List.of(
                "curl",
                "-fsS",
                "-m5",
                "--retry-all-errors",
                "--retry",
                "5",
                "--retry-delay",
                "1",
                "localhost:2381/readyz");
        Await.until(
                "pod " + pod + " is ready",
                90,
                () -> Program.run(0, network.in(pod, curl)).endsWith("ok\n"));
    }

    private void awaitKey(int pod) {
        Await.until(
                "pod " + pod + " serves the first store",
                () -> post(pod, "/v3/kv/range", "{\"key\":\"aw==\"}").contains("c2F2ZWQ="));
    }

    private String post(int pod, String path, String body) throws Exception {
        List<String> curl = new ArrayList<>(List.of("curl", "-fsS", "-m20", "-d", body));
        curl.addAll(List.of("--cacert", file("certs/ca.crt"), "https://localhost:2379" + path));
        curl.addAll(List.of("--cert", file("certs/client-root.crt"), "--key", file("certs/client-root.key")));
        return Program.run(0, network.in(pod, curl));
    }

    private String file(String name) {
        return directory.resolve(name).toString();
    }
}
