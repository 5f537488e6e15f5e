package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.PodContainer.at;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.objects;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** Sends pods through the admission policies of the chart and through its template, and compares the results. */
@LongTest
@SuppressWarnings("NullAway.Init")
class InjectionIT {
    private static final String PODS = "/api/v1/namespaces/default/pods";
    private static final String RELEASE = "/metadata/annotations/rollcall.dev~1release";
    private static final JsonObject VALUES = yaml("""
            certificates: certs
            imagePullSecrets: [pull]
            auth: { enabled: true, services: [team-*, orders, team-a-*] }
            injection: { enabled: auto, environment: { ROLLCALL_APP_TTL: 20s, ROLLCALL_HOST_WHITELIST: a.example, ROLLCALL_NODE_META: "a:\\"'\\\\# <" } }
            """);

    private static ControlPlane kubernetes;
    private static Path parent;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        Program.assume("helm");
        kubernetes = withPolicies(directory);
        assertContains("injects no agents", kubernetes.install("plain", JsonObject.of()));
        kubernetes.install("registry", VALUES);
        parent = directory.resolve("parent");
        Program.run(0, List.of("cp", "-R", "" + Shipped.ROOT.resolve("deploy/helm/test"), "" + parent));
        Program.run(
                0, List.of("cp", "-R", "" + ControlPlane.CHART, "" + Files.createDirectory(parent.resolve("charts"))));
        // Each policy becomes active by itself.
        Await.until(
                "pods are refused", () -> admit("default", pod("service: ''")).statusCode() == 422);
        Await.until(
                "pods get warnings",
                () -> !warnings(admit("default", pod("spec: {terminationGracePeriodSeconds: 0}")))
                        .isEmpty());
        Await.until(
                "pods get an agent", () -> admit("default", pod("{}")).body().contains("ROLLCALL_JOIN"));
    }

    /** Starts the API server with the flags of the manual. */
    static ControlPlane withPolicies(Path directory) throws Exception {
        return new ControlPlane(
                directory,
                Shipped.snippet("docs/reference/kubernetes.md", "--feature-gates")
                        .strip()
                        .split("\\s+"));
    }

    @AfterAll
    static void stop() {
        if (kubernetes != null) {
            kubernetes.close();
        }
    }

    @TestFactory
    Stream<DynamicTest> thePolicyAndTheTemplateAgree() throws Exception {
        JsonObject cases = yaml(Files.readString(Path.of("src/test/resources/injection.yaml")));
        List<String> ports = IntStream.rangeClosed(1, 33)
                .mapToObj(i -> "{name: p" + i + ", containerPort: " + i + "}")
                .toList();
        cases.put(
                "the most ports and tags",
                yaml("{spec: {containers: [{ports: " + ports.subList(0, 32) + "}]}, given: {tags: '" + "a,".repeat(999)
                        + "a'}}"));
        cases.put("too many ports", yaml("{spec: {containers: [{ports: " + ports + "}]}, refused: 32 named ports}"));
        cases.put("too many pairs", yaml("{given: {meta: '" + "a=b,".repeat(64) + "a=b'}, refused: 64 pairs}"));
        cases.put("a long text", yaml("{given: {tags: " + "a".repeat(2001) + "}, refused: 2000 bytes}"));
        return cases.fieldNames().stream()
                .map(name -> dynamicTest(name, () -> {
                    JsonObject one = cases.getJsonObject(name);
                    if (one.containsKey("refused")) {
                        assertRefused(pod(one), one.getString("refused"));
                    } else {
                        assertInjected(one);
                    }
                }));
    }

    private static void assertRefused(JsonObject pod, String reason) throws Exception {
        HttpResponse<String> response = admit("default", pod);
        assertEquals(422, response.statusCode(), response::body);
        assertContains(reason, response.body());
        assertContains(reason, render(1, pod));
    }

    private static void assertInjected(JsonObject expected) throws Exception {
        HttpResponse<String> response = admit("default", pod(expected));
        JsonObject stored = admitted(response);
        // The policy leaves a pod alone that has its agent, so this only adds the defaults of the API server.
        JsonObject rendered = yaml(render(0, pod(expected)));
        assertEquals("rollcall", at(rendered, "/spec/initContainers/0/name"));
        JsonObject ofTemplate = admitted(admit("default", rendered));
        assertEquals(stored.getJsonObject("spec"), ofTemplate.getJsonObject("spec"));
        assertEquals(at(stored, "/metadata/annotations"), at(ofTemplate, "/metadata/annotations"));

        List<String> warnings = warnings(response);
        assertEquals(expected.containsKey("warns") ? 1 : 0, warnings.size(), warnings::toString);
        assertContains(expected.getString("warns", ""), warnings.toString());
        expected.getJsonObject("stored", JsonObject.of())
                .forEach(field -> assertEquals(field.getValue(), at(stored, "/spec" + field.getKey()), field.getKey()));
        PodContainer agent =
                new PodContainer(stored.put("status", JsonObject.of("podIP", "10.9.1.2")), "/initContainers/0");
        expected.getJsonObject("env", JsonObject.of())
                .forEach(variable -> assertEquals(variable.getValue(), agent.variables.get(variable.getKey())));
        List<String> flags = agent.arguments().stream().skip(1).toList();
        if (expected.containsKey("args")) {
            assertEquals(expected.getJsonArray("args"), new JsonArray(flags));
        }
        agent.variables.keySet().removeIf(name -> name.matches("ROLLCALL_(CERTS_DIR|AGENT_.*)")); // they need files
        assertEquals(
                agent.variables.containsKey("ROLLCALL_APP_NAME") ? 1 : 0,
                ConfigLoader.load(flags.toArray(String[]::new), agent.variables)
                        .discovery()
                        .services()
                        .size());
    }

    @Test
    void podsWithoutTheLabelAndExistingPodsStayAsTheyAre() throws Exception {
        JsonObject pod = pod("given: {misspelt: x}");
        pod.getJsonObject("metadata").put("name", "plain").remove("labels");
        assertEquals(pod, yaml(render(0, pod)));
        JsonObject stored = kubernetes.create(PODS, pod);
        assertNull(at(stored, "/spec/initContainers"));

        HttpResponse<String> labelled = kubernetes.send(
                ControlPlane.ADMIN_TOKEN,
                "PATCH",
                PODS + "/plain",
                yaml("metadata: {labels: {rollcall.dev/service: orders}}"));
        assertEquals(stored.getJsonObject("spec"), admitted(labelled).getJsonObject("spec"));
        assertContains("replace the pod", warnings(labelled).toString());
        HttpResponse<String> other =
                kubernetes.send(ControlPlane.ADMIN_TOKEN, "PATCH", PODS + "/plain", yaml("metadata: {labels: {a: b}}"));
        assertEquals(200, other.statusCode());
        assertEquals(List.of(), warnings(other));
    }

    @Test
    void aPodKeepsItsOwnAgent() throws Exception {
        HttpResponse<String> response = admit("default", pod("spec: {containers: [{}, {name: rollcall}]}"));
        assertNull(at(admitted(response), "/spec/initContainers"));
        assertContains("its own container", warnings(response).toString());
    }

    @Test
    void aSecondReleaseGetsOnlyThePodsThatChooseIt() throws Exception {
        kubernetes.createNamespace("b");
        kubernetes.install(
                "registry", yaml("injection: {enabled: true, image: 'rollcall:0.5.0-native'}"), "--namespace=b");
        kubernetes.install("registry", VALUES);
        JsonObject choosing = pod("given: {release: b/registry}");
        Await.until(
                "the release is active", () -> admit("default", choosing).body().contains("ROLLCALL_JOIN"));

        JsonObject stored = admitted(admit("default", choosing));
        assertContains("registry.b.svc:2379", stored.encode());
        assertEquals("48Mi", at(stored, "/spec/initContainers/0/resources/requests/memory"));
        assertEquals("default/registry", at(admitted(admit("b", pod("{}"))), RELEASE));
        kubernetes.patch("/api/v1/namespaces/b", yaml("metadata: {annotations: {rollcall.dev/release: b/registry}}"));
        Await.until("the namespace chooses", () -> admit("b", pod("{}")).body().contains("registry.b.svc:2379"));

        kubernetes.helm("uninstall", "registry", "--namespace=b");
        Await.until("the release is gone", () -> admit("default", choosing).statusCode() == 422);
    }

    @Test
    void thePolicyAndTheTemplateAgreeOnServiceAccounts() throws Exception {
        kubernetes.createNamespace("c");
        JsonObject values = yaml(
                "{voters: 0, votersOf: default/plain, insecure: auto, auth: {enabled: false}, injection: {enabled: auto}}");
        kubernetes.install("registry", values, "--namespace=c");
        JsonObject pod = pod(
                "{given: {release: c/registry}, spec: {containers: [{ports: [{containerPort: 1}], readinessProbe: {exec: {command: [a]}}}]}}");
        Await.until("the release is active", () -> admit("c", pod).body().contains("plain.default.svc:2379"));
        JsonObject stored = admitted(admit("c", pod)).getJsonObject("spec");
        assertEquals(
                "rollcall:default/plain", at(stored, "/volumes/0/projected/sources/0/serviceAccountToken/audience"));
        assertEquals(
                stored, admitted(admit("c", yaml(render(0, pod, values, "c")))).getJsonObject("spec"));

        JsonObject withUser = pod("given: {release: c/registry, user: u}");
        // The client sees the message of only one of the two releases.
        assertEquals(422, admit("c", withUser).statusCode());
        assertContains("joins by its ServiceAccount", render(1, withUser, values, "c"));
        kubernetes.helm("uninstall", "registry", "--namespace=c");
    }

    @Test
    void theMonitorOfSidecarsFindsAnInjectedPod() throws Exception {
        String monitors = kubernetes.helm(
                "template", "registry", "" + ControlPlane.CHART, "--set=monitors.enabled=true,voters=0");
        JsonObject endpoint = (JsonObject) at(yaml(monitors), "/spec/podMetricsEndpoints/0");
        JsonObject stored = admitted(admit("default", pod("{}")));
        assertEquals(endpoint.getString("port"), at(stored, "/spec/initContainers/0/ports/0/name"));
        assertEquals(at(endpoint, "/relabelings/0/regex"), at(stored, RELEASE));
    }

    @Test
    void prefersTheStableApi() throws Exception {
        String on = "--set=injection.enabled=true";
        String stable = "apiVersion: admissionregistration.k8s.io/v1\nkind: MutatingAdmissionPolicy\n";
        String api = "--api-versions=admissionregistration.k8s.io/%s/MutatingAdmissionPolicy";
        assertContains(stable, kubernetes.helm("template", "" + ControlPlane.CHART, on, "--kube-version=1.36.0"));
        assertContains(
                stable,
                kubernetes.helm(
                        "template",
                        "" + ControlPlane.CHART,
                        on,
                        api.replace("%s", "v1"),
                        api.replace("%s", "v1beta1")));
    }

    private static JsonObject pod(String description) {
        return pod(yaml(description));
    }

    private static JsonObject pod(JsonObject description) {
        JsonObject annotations = new JsonObject();
        description
                .getJsonObject("given", JsonObject.of())
                .forEach(given -> annotations.put("rollcall.dev/" + given.getKey(), given.getValue()));
        // The volume of a token has a random name.
        JsonObject spec = yaml("{automountServiceAccountToken: false, containers: [{ports: [{containerPort: 8080}]}]}")
                .mergeIn(description.getJsonObject("spec", JsonObject.of()).copy());
        for (String list : List.of("containers", "initContainers")) {
            objects(spec, list)
                    .forEach(
                            one -> one.put("name", one.getString("name", "app")).put("image", "app:1"));
        }
        JsonObject labels = JsonObject.of("rollcall.dev/service", description.getString("service", "orders"));
        return JsonObject.of("apiVersion", "v1", "kind", "Pod", "spec", spec)
                .put("metadata", JsonObject.of("generateName", "app-", "labels", labels, "annotations", annotations));
    }

    private static String render(int exitCode, JsonObject pod) throws Exception {
        return render(exitCode, pod, VALUES, "default");
    }

    private static String render(int exitCode, JsonObject pod, JsonObject ofChart, String namespace) throws Exception {
        Path values = Files.writeString(
                parent.resolveSibling("values.json"),
                JsonObject.of("rollcall", ofChart, "pods", JsonArray.of(pod)).encode());
        return kubernetes.helm(
                exitCode,
                "template",
                "" + parent,
                "--values=" + values,
                "--namespace=" + namespace,
                "--show-only=templates/injected.yaml",
                "--kube-version=1.34.0");
    }

    private static HttpResponse<String> admit(String namespace, JsonObject pod) throws Exception {
        return kubernetes.send(
                ControlPlane.ADMIN_TOKEN,
                "POST",
                "/api/v1/namespaces/" + namespace + "/pods?dryRun=All&fieldValidation=Strict",
                pod);
    }

    private static JsonObject admitted(HttpResponse<String> response) {
        assertEquals(2, response.statusCode() / 100, response::body);
        return new JsonObject(response.body());
    }

    private static List<String> warnings(HttpResponse<String> response) {
        return response.headers().allValues("Warning").stream()
                .filter(text -> text.contains("warn.registry.default"))
                .toList();
    }

    static void assertContains(String part, String text) {
        assertTrue(text.contains(part), () -> "expected '" + part + "' in: " + text);
    }

    static JsonObject yaml(String text) {
        Map<String, Object> parsed = new Yaml().load(text);
        return new JsonObject(parsed);
    }
}
