package dev.rollcall.agent.process.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.client.Program;
import dev.rollcall.agent.process.AgentProcess;
import dev.rollcall.agent.process.ControlPlane;
import dev.rollcall.agent.process.IsolatedNetwork;
import dev.rollcall.agent.process.LongTest;
import dev.rollcall.registry.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** Installs the Helm chart in a Kubernetes API server, and runs the containers that it has stored as processes. */
@LongTest(seconds = 40, always = true)
class ChartIT {
    private static final String CORE = "/api/v1/namespaces/default/";
    private static final String APPS = "/apis/apps/v1/namespaces/default/";
    private static final String TEXT = "a: b, \"c\" #d {e} \\ \u00fc\n- f";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final Path directory;

    @SuppressWarnings("NullAway.Init")
    private static ControlPlane kubernetes;

    ChartIT(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        Program.assume("helm");
        kubernetes = new ControlPlane(directory);
    }

    @AfterAll
    static void stop() {
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    @Test
    void valuesStayText() throws Exception {
        Path parent = directory.resolve("parent");
        Program.run(0, List.of("cp", "-R", "" + Shipped.ROOT.resolve("deploy/helm/test"), "" + parent));
        Program.run(0, List.of("cp", "-R", chart(), "" + Files.createDirectory(parent.resolve("charts"))));
        JsonObject environment = JsonObject.of("ROLLCALL_ZONE", TEXT, "ROLLCALL_QUOTA_BACKEND_BYTES", 8_589_934_592L);
        JsonObject voters = JsonObject.of("fullnameOverride", "no", "image", "1.0", "certificates", "007")
                .put("imagePullSecrets", JsonArray.of("null"))
                .put("storage", JsonObject.of("className", "1e3"))
                .put("auth", JsonObject.of("services", JsonArray.of("true", "1-*")))
                .put("environment", environment);
        JsonObject agent = JsonObject.of("join", "a:2379,b:2379, https://[::1]:2379", "certificates", true)
                .put("image", "[::1]:5000/rollcall")
                .put("environment", environment);
        kubernetes.install("parent", parent, JsonObject.of("rollcall", voters, "agent", agent));

        JsonObject set = kubernetes.get(APPS + "statefulsets/no");
        JsonObject sidecar = first(kubernetes.get(CORE + "pods/web").getJsonObject("spec"), "initContainers");
        assertEquals(
                "https://a:2379,https://b:2379,https://[::1]:2379",
                variables(sidecar).get("ROLLCALL_JOIN"));
        for (JsonObject container : List.of(sidecar, first(pod(set), "containers"))) {
            assertEquals(TEXT, variables(container).get("ROLLCALL_ZONE"));
            assertEquals("8589934592", variables(container).get("ROLLCALL_QUOTA_BACKEND_BYTES"));
        }
        assertTrue(set.encode().contains("\"1e3\""));
        for (JsonObject pod : List.of(pod(set), pod(createJob("parent")))) {
            List.of("1.0", "007", "null")
                    .forEach(text -> assertTrue(pod.encode().contains('"' + text + '"'), text));
        }
    }

    @Test
    void theJobCreatesTheUserWithWhichTheExampleRegistersAndDrains() throws Exception {
        JsonObject values =
                JsonObject.of("example", true, "auth", JsonObject.of("enabled", true, "services", JsonArray.of("web")));
        kubernetes.install("rollcall", values);
        for (String user : List.of("root", "rollcall-voter", "web")) {
            Files.writeString(directory.resolve(user + ".password"), password(user));
        }
        kubernetes.install("rollcall", values);
        assertEquals(Files.readString(directory.resolve("web.password")), password("web"), "an upgrade keeps it");

        IsolatedNetwork network = new IsolatedNetwork(directory);
        resources.push(network);
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n10.9.1.1 rollcall\n");
        // Its metrics stand for the service of the example.
        startAgent(
                network,
                "voter",
                Map.of(
                        "ROLLCALL_LISTEN_CLIENT_URLS",
                        "http://10.9.1.1:2379",
                        "ROLLCALL_LISTEN_METRICS_URLS",
                        "http://0.0.0.0:8080"));
        Await.until(
                "the voter is ready",
                () -> network.get("http://rollcall:2379/readyz").endsWith("ok\n"));
        JsonObject job = pod(createJob("rollcall"));
        for (JsonObject container : List.of(first(job, "initContainers"), first(job, "containers"))) {
            run(network, container, container);
        }

        JsonObject sidecar = first(pod(kubernetes.get(APPS + "deployments/web")), "initContainers");
        startAgent(network, "web", variables(sidecar));
        JsonObject probe = sidecar.getJsonObject("startupProbe").getJsonObject("httpGet");
        Await.until(
                "the probe passes",
                () -> network.get("http://10.9.1.2:" + probe.getValue("port") + probe.getString("path"))
                        .endsWith("ok\n"));
        String endpoints = "http://rollcall:2379/v1/health/service/web?passing";
        Await.until("the service gets traffic", () -> network.get(endpoints).contains("8080"));
        run(
                network,
                sidecar,
                sidecar.getJsonObject("lifecycle").getJsonObject("preStop").getJsonObject("exec"));
        Await.until(
                "the service is drained", () -> network.get(endpoints).strip().equals("[]"));
    }

    private void startAgent(IsolatedNetwork network, String name, Map<String, String> variables) {
        AgentProcess agent =
                new AgentProcess(name, directory, List.of("--name=" + name, "--data-dir=" + directory.resolve(name)));
        resources.push(agent);
        agent.under(network.enter(), variables).start();
    }

    private void run(IsolatedNetwork network, JsonObject container, JsonObject action) throws Exception {
        List<String> line = new ArrayList<>(List.of("env"));
        variables(container).forEach((name, value) -> line.add(name + "=" + value));
        line.addAll(AgentProcess.rollcall());
        action.getJsonArray("command").stream().skip(1).forEach(word -> line.add(mounted((String) word)));
        network.run(line.toArray(String[]::new));
    }

    private String mounted(String text) {
        return text.replace("/passwords", "" + directory).replace("/password/password", directory + "/web.password");
    }

    private Map<String, String> variables(JsonObject container) {
        return container.getJsonArray("env").stream()
                .map(JsonObject.class::cast)
                .filter(variable -> variable.containsKey("value"))
                .collect(Collectors.toMap(
                        variable -> variable.getString("name"), variable -> mounted(variable.getString("value"))));
    }

    private static String password(String user) throws Exception {
        String encoded = kubernetes
                .get(CORE + "secrets/rollcall-user-" + user)
                .getJsonObject("data")
                .getString("password");
        return new String(Base64.getDecoder().decode(encoded), StandardCharsets.UTF_8);
    }

    private static String chart() {
        return Shipped.ROOT.resolve("deploy/helm/rollcall").toString();
    }

    private JsonObject createJob(String release) throws Exception {
        String hooks = kubernetes.helm("get", "hooks", release);
        Map<String, Object> job = new Yaml().load(hooks.substring(hooks.indexOf("---")));
        return kubernetes.create("/apis/batch/v1/namespaces/default/jobs?fieldValidation=Strict", new JsonObject(job));
    }

    private static JsonObject pod(JsonObject owner) {
        return owner.getJsonObject("spec").getJsonObject("template").getJsonObject("spec");
    }

    private static JsonObject first(JsonObject parent, String list) {
        return parent.getJsonArray(list).getJsonObject(0);
    }
}
