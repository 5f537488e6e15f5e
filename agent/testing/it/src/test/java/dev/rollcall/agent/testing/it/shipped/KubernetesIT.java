package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the voters of the Helm chart with an outside authority, with the variables and the probe of its manifest and the names of Kubernetes. */
@LongTest
class KubernetesIT {
    private static final int VOTERS = 3;
    private static final Pattern VARIABLE = Pattern.compile("name: (ROLLCALL_\\w+),?\\s+value: \"?([^\\s\"]+)");
    private static final Pattern PROBE = Pattern.compile("readinessProbe: \\{ httpGet: \\{ path: (\\S+),");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private @Nullable PodNetwork network;
    private final List<AgentProcess> pods = new ArrayList<>();
    private String manifest = "";

    @BeforeEach
    void start() throws Exception {
        List.of("curl", "helm").forEach(Program::assume);
        network = new PodNetwork(directory);
        manifest = Program.run(
                0,
                List.of(
                        "helm",
                        "template",
                        "rollcall",
                        "" + ControlPlane.CHART,
                        "--kube-version=1.34.0",
                        "--set=certificates=rollcall"));
        // Without the cluster domain, in which the reverse names end.
        rollcall(0, "certs", "init", "--hosts=*.rollcall-peers.default.svc", "--directory=" + file("certs"));
        for (int pod = 0; pod < VOTERS; pod++) {
            pods.add(new AgentProcess("pod" + pod, directory, List.of()).under(in(pod, List.of()), variables(pod)));
        }
        startAll();
    }

    @AfterEach
    void close() {
        pods.forEach(AgentProcess::close);
        if (network != null) {
            network.close();
        }
    }

    private Map<String, String> variables(int pod) {
        Map<String, String> variables = new HashMap<>(Map.of(
                "ROLLCALL_NAME",
                "rollcall-" + pod,
                "ROLLCALL_DATA_DIR",
                file("data" + pod),
                "ROLLCALL_CERTS_DIR",
                file("certs"),
                "ROLLCALL_REPLACE_DEAD_AFTER",
                "4s",
                "ROLLCALL_DRAIN_DELAY",
                "0s"));
        for (Matcher found = VARIABLE.matcher(manifest); found.find(); ) {
            String value = found.group(2).replace("$(NAMESPACE)", "default");
            value = value.replace("$(ROLLCALL_NAME)", "rollcall-" + pod);
            if (!found.group(1).matches("ROLLCALL_(CERTS_DIR|ENDPOINTS|CACERT|CERT|KEY)")) {
                variables.put(found.group(1), value);
            }
        }
        return variables;
    }

    private void startAll() {
        pods.forEach(AgentProcess::start);
        for (int pod = 0; pod < VOTERS; pod++) {
            awaitReady(pod);
        }
    }

    private void awaitReady(int pod) {
        Matcher probe = PROBE.matcher(manifest);
        assertTrue(probe.find());
        List<String> curl = List.of(
                "curl",
                "-fsS",
                "-m5",
                "--retry-all-errors",
                "--retry",
                "5",
                "--retry-delay",
                "1",
                "localhost:2381" + probe.group(1));
        Await.until(
                "pod " + pod + " is ready",
                90,
                () -> Program.run(0, in(pod, curl)).endsWith("ok\n"));
    }

    /** A rolling update stops the next pod as soon as this one is ready. */
    @Test
    void podWithoutItsVolumeIsReadyWhenItVotesAgain() throws Exception {
        String former = memberOfLastPod().getString("ID");
        pods.get(2).kill();
        Files.move(directory.resolve("data2"), directory.resolve("lost"));
        pods.get(2).start();
        awaitReady(2);
        JsonObject member = memberOfLastPod();
        assertNotEquals(former, member.getString("ID"));
        assertFalse(member.containsKey("isLearner"), member::encode);
    }

    private JsonObject memberOfLastPod() throws Exception {
        return new JsonObject(call(0, "POST", "/v3/cluster/member/list", "{\"linearizable\":true}"))
                .getJsonArray("members").stream()
                        .map(JsonObject.class::cast)
                        .filter(member -> member.encode().contains(PodNetwork.host(2)))
                        .findFirst()
                        .orElseThrow();
    }

    @Test
    void restoresClusterAndKeepsRegisteredServices() throws Exception {
        call(0, "POST", "/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"c2F2ZWQ=\"}");
        rollcall(
                0,
                "snapshot",
                "save",
                file("backup.db"),
                "--endpoints=https://" + PodNetwork.host(0) + ":2379",
                "--cacert=" + file("certs/ca.crt"),
                "--cert=" + file("certs/client-root.crt"),
                "--key=" + file("certs/client-root.key"));
        call(1, "PUT", "/v1/agent/service/register", "{\"Name\":\"orders\",\"Port\":1}");
        call(1, "PUT", "/v1/agent/service/maintenance/orders?enable=true&reason=repair", "");
        long lost = revision(call(0, "POST", "/v3/kv/put", "{\"key\":\"aw==\"}"));
        pods.forEach(AgentProcess::kill);
        for (int pod = 0; pod < VOTERS; pod++) {
            rollcall(
                    pod,
                    "snapshot",
                    "restore",
                    file("backup.db"),
                    "--replace",
                    "--bump-revision=1000000000",
                    "--mark-compacted",
                    "--name=rollcall-" + pod,
                    "--data-dir=" + file("data" + pod),
                    "--initial-cluster=" + variables(pod).get("ROLLCALL_INITIAL_CLUSTER"));
        }
        startAll();
        String restored = call(2, "POST", "/v3/kv/range", "{\"key\":\"aw==\"}");
        assertTrue(restored.contains("c2F2ZWQ=") && revision(restored) > 1_000_000_000, restored);
        String old = call(2, "POST", "/v3/kv/range", "{\"key\":\"aw==\",\"revision\":" + lost + "}");
        assertTrue(old.contains("has been compacted"), old);
        Await.until(
                "the service is registered",
                () -> call(0, "GET", "/v1/health/service/orders", "").contains("orders"));
        assertEquals(
                "[]", call(0, "GET", "/v1/health/service/orders?passing", "").strip());
    }

    private static long revision(String response) {
        return Long.parseLong(new JsonObject(response).getJsonObject("header").getString("revision"));
    }

    private String call(int pod, String method, String path, String body) throws Exception {
        List<String> curl = new ArrayList<>(List.of("curl", "-sS", "-m20", "-X", method, "-d", body));
        curl.addAll(List.of("--cacert", file("certs/ca.crt"), "https://localhost:2379" + path));
        curl.addAll(List.of("--cert", file("certs/client-root.crt"), "--key", file("certs/client-root.key")));
        return Program.run(0, in(pod, curl));
    }

    private void rollcall(int pod, String... words) throws Exception {
        List<String> command = new ArrayList<>(AgentProcess.rollcall());
        command.addAll(List.of(words));
        Program.run(0, in(pod, command));
    }

    private List<String> in(int pod, List<String> program) {
        return Objects.requireNonNull(network).in(pod, program);
    }

    private String file(String name) {
        return directory.resolve(name).toString();
    }
}
