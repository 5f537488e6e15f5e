package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.InjectionIT.assertContains;
import static dev.rollcall.agent.testing.it.shipped.InjectionIT.yaml;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.at;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.objects;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.NativeExecutable;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Installs the chart with an outside authority, users, DNS and backups. Real controllers create the pods, in a namespace with the level
 * {@code restricted}. The test does the work of the kubelet: it sets their status, and runs containers and hooks as processes.
 */
@LongTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init")
class SidecarIT {
    private static final String MANUAL = "docs/reference/kubernetes.md";
    private static final String GUIDE = "docs/guides/kubernetes.md";
    private static final String VOTER = "10.9.1.1";
    private static final String RESTRICTED = """
            { runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, seccompProfile: { type: RuntimeDefault } }""";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private Path directory;
    private ControlPlane kubernetes;
    private IsolatedNetwork network;

    @BeforeAll
    void install(@TempDir Path temporary) throws Exception {
        List.of("helm", "kube-controller-manager", "python3").forEach(Program::assume);
        directory = temporary;
        network = started(new IsolatedNetwork(directory));
        network.setAddresses(Map.of(
                "rollcall.default.svc", List.of(VOTER), "rollcall-0.rollcall-peers.default.svc", List.of(VOTER)));
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n" + VOTER + " rollcall\n");
        kubernetes = started(InjectionIT.withPolicies(directory));
        kubernetes.startControllers(
                "deployment", "replicaset", "statefulset", "job", "validatingadmissionpolicy-status-controller");
        kubernetes.createNamespace("shop");
        kubernetes.createAccount("shop", "orders");
        for (String namespace : List.of("default", "shop")) {
            kubernetes.patch(
                    "/api/v1/namespaces/" + namespace,
                    yaml("metadata: {labels: {pod-security.kubernetes.io/enforce: restricted}}"));
        }
        createCertificates();
        kubernetes.install(
                "rollcall",
                yaml(Shipped.snippet(MANUAL, "auth:"))
                        .mergeIn(yaml(
                                "{voters: 1, certificates: rollcall, dns: {enabled: true}, backups: {enabled: true}}"))
                        .put("injection", JsonObject.of("enabled", true, "native", NativeExecutable.UNDER_TEST)));

        JsonObject voter = awaitPod("default", "app.kubernetes.io/name=rollcall", VOTER);
        started(network.start(container(voter, "/containers/0")
                        .replace("0.0.0.0", VOTER)
                        .replace(":2381", ":2382")
                        .command()))
                .await("ready to serve");
        kubernetes.create("/apis/batch/v1/namespaces/default/jobs", ChartIT.job(kubernetes, "rollcall"));
        JsonObject job = awaitPod("default", "job-name=rollcall-auth", "10.9.1.9");
        assertEquals(1, objects(job.getJsonObject("spec"), "initContainers").size());
        network.run(container(job, "/initContainers/0").command());
        network.run(container(job, "/containers/0").command());
        Await.until(
                "the policy is active",
                () -> kubernetes
                        .send(
                                ControlPlane.ADMIN_TOKEN,
                                "POST",
                                "/api/v1/namespaces/shop/pods?dryRun=All",
                                template("probe"))
                        .body()
                        .contains("ROLLCALL_JOIN"));
    }

    @AfterAll
    void stop() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    private <T extends AutoCloseable> T started(T resource) {
        resources.push(resource);
        return resource;
    }

    private void createCertificates() throws Exception {
        String commands = Shipped.snippet(MANUAL, "./rollcall certs init") + Shipped.snippet(MANUAL, "kubectl -n shop");
        Path certs = directory.resolve("certs");
        AgentProcess.Result result = AgentProcess.command(
                AgentProcess.currentJar(),
                "certs",
                "init",
                "--directory=" + certs,
                "--hosts=" + commands.split("'", -1)[1]);
        assertEquals(0, result.exitCode(), result.output());
        for (String line : commands.replace("\\\n", "")
                .lines()
                .filter(one -> one.startsWith("kubectl"))
                .toList()) {
            JsonObject data = new JsonObject();
            for (String file :
                    Stream.of(line.split(" +--from-file=certs/")).skip(1).toList()) {
                data.put(file, Base64.getEncoder().encodeToString(Files.readAllBytes(certs.resolve(file))));
            }
            kubernetes.create(
                    "/api/v1/namespaces/" + line.split(" ", -1)[2] + "/secrets",
                    yaml("metadata: {name: rollcall}").put("data", data));
        }
    }

    @ParameterizedTest
    @CsvSource({"four, 10.9.1.20, 10.9.1.20", "six, fd00::2, [fd00::2]"})
    void aPodGetsTrafficFromItsReadinessUntilItsHook(String name, String address, String host) throws Exception {
        network.run("ip", "address", "add", address, "dev", "lo", "nodad");
        JsonObject deployment =
                yaml("{metadata: {name: " + name + "}, spec: {selector: {matchLabels: {app: " + name + "}}}}");
        deployment.getJsonObject("spec").put("template", template(name));
        kubernetes.create("/apis/apps/v1/namespaces/shop/deployments", deployment);
        PodContainer sidecar = container(awaitPod("shop", "app=" + name, address), "/initContainers/0");
        Path files = Files.createDirectory(directory.resolve(name));
        Program service = started(
                network.start("python3", "-m", "http.server", "--bind=" + address, "--directory=" + files, "8080"));

        try (Program agent = start(sidecar, host)) {
            service.await("\"GET /ready HTTP/1.1\" 404");
            Await.until("the instance is registered", () -> instances().size() == 1);
            assertContains(status(), "starting critical");
            Files.createFile(files.resolve("ready"));
            Await.until("the instance passes", () -> status().equals("passing"));
            JsonObject instance = instances().get(0);
            assertEquals(address, instance.getString("address"));
            assertEquals(yaml("{http: 8080, grpc: 9090}"), instance.getJsonObject("ports"));
            assertEquals(JsonArray.of("blue", "v2"), instance.getJsonArray("tags"));
            if (NativeExecutable.UNDER_TEST) {
                assertWithinRequest(agent, sidecar);
            }

            network.run(sidecar.preStop());
            Await.until("the instance is drained", () -> status().equals("draining"));
        }
        // The kubelet also runs the hook before it restarts a container whose liveness probe fails.
        try (Program agent = start(sidecar, host)) {
            Await.until("a restart ends the drain", () -> status().equals("passing"));
            terminate(agent, sidecar);
            Await.until("the instance is gone", () -> instances().isEmpty());
        }
    }

    @Test
    void aPodFollowsItsExecProbe() throws Exception {
        Path ready = directory.resolve("ready");
        JsonObject template = template("exec");
        ((JsonObject) at(template, "/spec/containers/0"))
                .put("readinessProbe", yaml("{exec: {command: [test, -e, " + ready + "]}, periodSeconds: 1}"));
        kubernetes.create("/api/v1/namespaces/shop/pods", template);
        JsonObject pod = awaitPod("shop", "app=exec", "10.9.1.5");
        PodContainer sidecar = container(pod, "/initContainers/0");
        String shared = directory.resolve("exec/probes") + "/";
        sidecar.replace(" /probes/", " " + shared);
        List<String> probe = new ArrayList<>(network.enter());
        probe.addAll(List.of(new PodContainer(pod, "/containers/0")
                .replace("/rollcall-probes/", shared)
                .readinessProbe()));
        try (Program service = network.start("python3", "-m", "http.server", "--bind=10.9.1.5", "8080");
                Program agent = start(sidecar, "10.9.1.5")) {
            Await.until(
                    "the port is open",
                    () -> !network.get("http://10.9.1.5:8080").isEmpty());
            service.await("GET / ");
            Await.until(
                    "the check has run",
                    () -> network.get("http://localhost:2379/v1/agent/checks").contains("has not run"));
            Await.until("the instance is registered", () -> instances().size() == 1);
            assertContains(status(), "starting critical");

            Files.createFile(ready);
            probeUntil(probe, 0, "passing");
            Files.delete(ready);
            probeUntil(probe, 1, "critical");
            Files.createFile(ready);
            probeUntil(probe, 0, "passing");
            Await.until("a probe that hangs fails", () -> status().equals("critical"));
            terminate(agent, sidecar);
        }
    }

    private void probeUntil(List<String> probe, int exitCode, String status) {
        Await.until("the instance is " + status, () -> {
            Program.run(exitCode, probe);
            return status().equals(status);
        });
    }

    /** The pages of the executable are shared between the pods of a node, and can be dropped. */
    private static void assertWithinRequest(Program agent, PodContainer sidecar) throws Exception {
        assertEquals("48Mi", at(sidecar.spec, "/resources/requests/memory"));
        String status = Files.readString(Path.of("/proc/" + agent.pid() + "/status"));
        assertTrue(Long.parseLong(status.replaceFirst("(?s).*RssAnon:\\s*(\\d+).*", "$1")) < 48 * 1024, status);
    }

    @Test
    void aJobLooksServicesUpAndCompletes() throws Exception {
        JsonObject template = template("report");
        template.getJsonObject("metadata").remove("annotations");
        template.getJsonObject("spec").put("restartPolicy", "Never");
        ((JsonObject) at(template, "/spec/containers/0")).putNull("ports").putNull("readinessProbe");
        String jobs = "/apis/batch/v1/namespaces/shop/jobs";
        kubernetes.create(jobs, yaml("metadata: {name: report}").put("spec", JsonObject.of("template", template)));
        JsonObject pod = awaitPod("shop", "app=report", "10.9.1.3");
        // The kubelet ends a pod when these have exited, and then stops its restartable init containers.
        assertEquals(1, objects(pod.getJsonObject("spec"), "containers").size());
        PodContainer sidecar = container(pod, "/initContainers/0");
        assertEquals("Always", sidecar.spec.getString("restartPolicy"));

        try (Program agent = start(sidecar, "10.9.1.3")) {
            Await.until(
                    "the agent answers",
                    () -> network.get("http://localhost:2379/v1/services").contains("\"services\""));
            terminate(agent, sidecar);
        }
        setStatus(pod, yaml("phase: Succeeded"));
        Await.until(
                "the Job is complete", () -> at(kubernetes.get(jobs + "/report"), "/status/completionTime") != null);
    }

    @Test
    void coreDnsForwardsToTheVoters() throws Exception {
        List.of("coredns", "dig").forEach(Program::assume);
        JsonObject template = template("dns");
        ((JsonObject) at(template, "/metadata/annotations")).put("rollcall.dev/check", "tcp://:2381");
        kubernetes.create("/api/v1/namespaces/shop/pods", template);
        PodContainer sidecar = container(awaitPod("shop", "app=dns", "10.9.1.4"), "/initContainers/0");
        try (Program agent = start(sidecar, "10.9.1.4")) {
            List<JsonObject> ports = objects(
                    kubernetes
                            .get("/api/v1/namespaces/default/services/rollcall-dns")
                            .getJsonObject("spec"),
                    "ports");
            assertEquals(2, ports.size());
            for (JsonObject port : ports) {
                // No kube-proxy translates the address of the Service, and the network has a name server on port 53.
                Path file = Files.writeString(
                        directory.resolve("Corefile"),
                        Shipped.snippet(MANUAL, "rollcall:53")
                                .replace(":53", ":1053")
                                .replace("10.96.0.53", VOTER + ":" + port.getValue("targetPort")));
                String transport = port.getString("protocol").equals("TCP") ? "+tcp" : "+notcp";
                try (Program coreDns = network.start("coredns", "-conf", "" + file)) {
                    coreDns.await("CoreDNS-");
                    Await.until(
                            "the name resolves",
                            () -> network.run(
                                            "dig",
                                            "@127.0.0.1",
                                            "-p",
                                            "1053",
                                            "+short",
                                            transport,
                                            "orders.service.rollcall")
                                    .equals("10.9.1.4\n"));
                }
            }
            terminate(agent, sidecar);
        }
    }

    @Test
    void theVoterSavesABackup() {
        Await.until("a backup exists", () -> {
            try (Stream<Path> files = Files.list(directory.resolve("rollcall-0/data/backups"))) {
                return files.anyMatch(file -> file.toString().endsWith(".db"));
            }
        });
    }

    @Test
    void theControllerManagerFindsNoTypeErrorInThePolicies() throws Exception {
        for (String action : List.of("deny", "warn")) {
            String path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/" + action
                    + ".rollcall.default.rollcall.dev";
            Await.until("the policy is checked", () -> at(kubernetes.get(path), "/status/typeChecking") != null);
            assertEquals(JsonObject.of(), at(kubernetes.get(path), "/status/typeChecking"));
        }
    }

    /** The pod of the manual. */
    private static JsonObject template(String name) throws Exception {
        JsonObject pod = yaml(Shipped.snippet(GUIDE, "metadata:"));
        pod.getJsonObject("metadata").put("name", name).getJsonObject("labels").put("app", name);
        ((JsonObject) at(pod, "/spec/containers/0")).put("securityContext", yaml(RESTRICTED));
        return pod;
    }

    private JsonObject awaitPod(String namespace, String selector, String address) throws Exception {
        String path = "/api/v1/namespaces/" + namespace + "/pods?labelSelector=" + selector;
        Await.until(
                "a pod has " + selector,
                120,
                () -> !objects(kubernetes.get(path), "items").isEmpty());
        return setStatus(
                objects(kubernetes.get(path), "items").get(0), JsonObject.of("phase", "Running", "podIP", address));
    }

    private JsonObject setStatus(JsonObject pod, JsonObject status) throws Exception {
        return kubernetes.patch(
                "/api/v1/namespaces/" + at(pod, "/metadata/namespace") + "/pods/" + at(pod, "/metadata/name")
                        + "/status",
                JsonObject.of("status", status));
    }

    private PodContainer container(JsonObject pod, String pointer) throws Exception {
        return new PodContainer(pod, pointer).mount(kubernetes, directory.resolve((String) at(pod, "/metadata/name")));
    }

    private Program start(PodContainer sidecar, String host) throws Exception {
        Program agent = started(network.start(sidecar.command()));
        agent.await("ready to serve");
        JsonObject probe = (JsonObject) at(sidecar.spec, "/startupProbe/httpGet");
        Await.until(
                "the probe passes",
                () -> network.get("http://" + host + ":" + probe.getValue("port") + probe.getString("path"))
                        .endsWith("ok\n"));
        return agent;
    }

    private void terminate(Program agent, PodContainer sidecar) throws Exception {
        network.run(sidecar.preStop());
        agent.signal("TERM");
        Await.until("the agent exits", () -> ProcessHandle.of(agent.pid()).isEmpty());
        try (Stream<Path> files = Files.list(directory.resolve(sidecar.variables.get("POD_NAME") + "/dev/shm"))) {
            assertFalse(files.findAny().isPresent(), "the file with the process ID is deleted");
        }
    }

    private List<JsonObject> instances() throws Exception {
        String certs = directory + "/certs/";
        return objects(
                new JsonObject(network.run(
                        "curl",
                        "-sS",
                        "--cacert",
                        certs + "ca.crt",
                        "--cert",
                        certs + "agent.crt",
                        "--key",
                        certs + "agent.key",
                        "https://rollcall:2379/v1/services/orders?all=true")),
                "instances");
    }

    private String status() throws Exception {
        return instances().get(0).getString("status");
    }
}
