package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.InjectionIT.assertContains;
import static dev.rollcall.agent.testing.it.shipped.InjectionIT.yaml;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.at;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.objects;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Installs the Helm chart in a Kubernetes API server, and runs the containers that it has stored as processes. */
@LongTest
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
        JsonObject values = JsonObject.of(
                "example",
                true,
                "insecure",
                true,
                "auth",
                JsonObject.of("enabled", true, "services", JsonArray.of("other", "web")));
        kubernetes.install("rollcall", values);
        String password = password("web");
        kubernetes.install("rollcall", values);
        assertEquals(password, password("web"), "an upgrade keeps it");

        IsolatedNetwork network = new IsolatedNetwork(directory);
        resources.push(network);
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n10.9.1.1 rollcall\n");
        // Its metrics stand for the service of the example.
        startAgent(
                network,
                "voter",
                Map.of(
                        "ROLLCALL_INSECURE",
                        "true",
                        "ROLLCALL_LISTEN_CLIENT_URLS",
                        "http://10.9.1.1:2379,http://127.0.0.1:2389",
                        "ROLLCALL_ADVERTISE_CLIENT_URLS",
                        "http://10.9.1.1:2379",
                        "ROLLCALL_LISTEN_METRICS_URLS",
                        "http://0.0.0.0:8080"));
        Await.until(
                "the voter is ready",
                () -> network.get("http://rollcall:2379/readyz").endsWith("ok\n"));
        JsonObject job = createJob("rollcall");
        network.run(container(job, "/initContainers/0").command());
        network.run(container(job, "/containers/0").command());

        PodContainer sidecar = container(kubernetes.get(APPS + "deployments/web"), "/initContainers/0");
        resources.push(network.start(sidecar.command()));
        JsonObject probe = sidecar.spec.getJsonObject("startupProbe").getJsonObject("httpGet");
        Await.until(
                "the probe passes",
                () -> network.get("http://10.9.1.2:" + probe.getValue("port") + probe.getString("path"))
                        .endsWith("ok\n"));
        String endpoints = "http://127.0.0.1:2389/v1/health/service/web?passing";
        Await.until("the service gets traffic", () -> network.get(endpoints).contains("8080"));
        network.run(sidecar.preStop());
        Await.until(
                "the service is drained", () -> network.get(endpoints).strip().equals("[]"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            plain | {}                                                      | true | insecure=false | set insecure=true
            users | auth: {enabled: true, services: [a, b]}                 | true | insecure=false | set insecure=true
            tls   | {certificates: c, auth: {enabled: true, services: [a]}} |      | certificates=  | set certificates as before
            """)
    void upgradesTheChartOfTheLastRelease(
            String kind, String values, @Nullable String insecure, String change, String advice) throws Exception {
        assumeTrue(Files.exists(Shipped.ROOT.resolve(".git")), "the sources are not in Git: run this in a clone");
        String[] release =
                Shipped.file(".ci/releases").replaceAll("#.*", "").strip().split(" ", -1);
        String commit = release[0];
        String version = release[1];
        Program.run(
                0,
                List.of(
                        "sh",
                        "-c",
                        "git -C \"$0\" archive $1 deploy/helm | tar xf - -C \"$2\"",
                        "" + Shipped.ROOT,
                        commit,
                        "" + directory));
        String name = "released-" + kind;
        String set = APPS + "statefulsets/" + name;
        kubernetes.install(name, directory.resolve("deploy/helm/rollcall"), yaml(values));

        Map<String, String> expected = new HashMap<>(variables(first(pod(kubernetes.get(set)), "containers")));
        expected.compute("ROLLCALL_INSECURE", (key, none) -> insecure);
        assertContains(advice, kubernetes.helm(1, "upgrade", name, chart(), "--reuse-values", "--set=" + change));
        // A tool that only renders the chart does not see the installed voters.
        JsonObject rendered = yaml(kubernetes
                .helm("template", name, chart(), "--show-only=templates/voters.yaml")
                .replaceFirst("(?s).*(apiVersion: apps/v1.*?)(\n---.*|$)", "$1"));
        assertEquals(
                422,
                kubernetes.send(ControlPlane.ADMIN_TOKEN, "PUT", set, rendered).statusCode());

        kubernetes.install(name, JsonObject.of(), "--reuse-values");
        assertEquals(expected, variables(first(pod(kubernetes.get(set)), "containers")));
        assertEquals("rollcall:" + version, at(pod(kubernetes.get(set)), "/containers/0/image"));
        JsonObject features =
                yaml("{dns: {enabled: true}, backups: {enabled: true, existingClaim: b}, sync: {enabled: true}}")
                        .put(
                                "image",
                                yaml(Shipped.file("deploy/helm/rollcall/values.yaml"))
                                        .getString("image"));
        kubernetes.install(name, features, "--reuse-values");
        assertEquals(
                "/backups",
                variables(first(pod(kubernetes.get(set)), "containers")).get("ROLLCALL_BACKUP_DIR"));
        String reused = kubernetes.helm("get", "manifest", name);
        kubernetes.install(name, features.mergeIn(yaml(values)));
        assertEquals(
                reused,
                kubernetes.helm("get", "manifest", name),
                "the defaults of the templates are those of values.yaml");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            injection.enabled=true                                          | needs MutatingAdmissionPolicy
            sync.enabled=true,image=rollcall:0.5.0-native                   | set sync.image
            sync.enabled=true,voters=0                                      | set join
            sync.enabled=true                                               | sync.services
            sync.enabled=true,auth.enabled=true,insecure=true               | sync.services
            auth.enabled=true                                               | list the pods' accounts
            insecure=true,serviceAccounts.a/b={c}                           | have no effect
            serviceAccounts.orders={orders}                                 | use NAMESPACE/NAME
            votersOf=a/b                                                    | needs voters=0
            sync.enabled=true,sync.user=a                                   | sync.secret
            insecure=true,auth.enabled=true,auth.namespaces.shop={a}        | add a to auth.services
            dns.enabled=true,voters=0                                       | need voters
            backups.enabled=true,environment.ROLLCALL_BACKUP_DIR=/b         | ROLLCALL_BACKUP_DIR
            """)
    void refusesValuesThatCannotWork(String values, String advice) throws Exception {
        assertContains(advice, kubernetes.helm(1, "install", "refused", chart(), "--dry-run", "--set=" + values));
    }

    @Test
    void votersWithTheirOwnAuthorityKeepIt() throws Exception {
        kubernetes.install("own", JsonObject.of());
        kubernetes.patch(CORE + "configmaps/own", yaml("data: {invitation: published}"));
        for (String change : List.of("--set=insecure=true", "--set=certificates=c")) {
            assertContains("their own authority", kubernetes.helm(1, "upgrade", "own", chart(), change));
        }
        kubernetes.install("own", yaml("serviceAccounts: {a/b: [c]}"));
        assertEquals("published", at(kubernetes.get(CORE + "configmaps/own"), "/data/invitation"));

        kubernetes.helm(
                "upgrade", "own", chart(), "--reuse-values", "--set=serviceAccounts.a/b=false,serviceAccounts.a/*={}");
        String accounts = (String) at(kubernetes.get(CORE + "configmaps/own-accounts"), "/data/accounts.json");
        assertEquals(yaml("{voters: default/own, hosts: {a/*: {services: []}}}"), new JsonObject(accounts));
    }

    @Test
    void theSyncMayOnlyDoWhatItsValuesNeed() throws Exception {
        kubernetes.createNamespace("shop");
        kubernetes.install("least", yaml("sync: {enabled: true, services: [a], direction: in, namespaces: [shop]}"));
        String token = kubernetes.token("default", "least-sync");
        String slices = "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices";
        JsonObject slice = yaml("{metadata: {generateName: a}, addressType: IPv4}");
        Await.until(
                "it may list", () -> kubernetes.send(token, "GET", slices, null).statusCode() == 200);
        assertEquals(403, kubernetes.send(token, "POST", slices, slice).statusCode());
        assertEquals(403, kubernetes.send(token, "GET", CORE + "services", null).statusCode());

        kubernetes.install("least", yaml("sync: {enabled: true, direction: out}"));
        Await.until(
                "it may write",
                () -> kubernetes.send(token, "POST", slices, slice).statusCode() == 201);
        assertEquals(
                200, kubernetes.send(token, "GET", "/api/v1/services", null).statusCode());
        assertEquals(403, kubernetes.send(token, "GET", CORE + "secrets", null).statusCode());
    }

    @Test
    void eachMonitorSelectsAPortOfItsOwnPods() throws Exception {
        String text = kubernetes.helm(
                "template", "m", chart(), "--set=monitors.enabled=true,sync.enabled=true,sync.direction=out");
        List<JsonObject> all = Stream.of(text.split("(?m)^---$"))
                .skip(1)
                .map(InjectionIT::yaml)
                .toList();
        List<String> scraped = new ArrayList<>();
        for (JsonObject monitor : all.stream()
                .filter(one -> one.getString("kind").equals("PodMonitor"))
                .toList()) {
            for (JsonObject owner : all) {
                if (at(owner, "/spec/template/metadata/labels") instanceof JsonObject labels
                        && at(monitor, "/spec/selector/matchLabels") instanceof JsonObject selector
                        && labels.getMap()
                                .entrySet()
                                .containsAll(selector.getMap().entrySet())) {
                    objects(first(pod(owner), "containers"), "ports").stream()
                            .filter(port ->
                                    port.getValue("name").equals(at(monitor, "/spec/podMetricsEndpoints/0/port")))
                            .forEach(port ->
                                    scraped.add(at(owner, "/metadata/name") + ":" + port.getValue("containerPort")));
                }
            }
        }
        assertEquals(List.of("m:2381", "m-sync:2381"), scraped);
    }

    private void startAgent(IsolatedNetwork network, String name, Map<String, String> variables) {
        AgentProcess agent =
                new AgentProcess(name, directory, List.of("--name=" + name, "--data-dir=" + directory.resolve(name)));
        resources.push(agent);
        agent.under(network.enter(), variables).start();
    }

    private PodContainer container(JsonObject owner, String pointer) throws Exception {
        return new PodContainer(JsonObject.of("metadata", owner.getValue("metadata"), "spec", pod(owner)), pointer)
                .mount(kubernetes, Files.createTempDirectory(directory, "pod"));
    }

    private Map<String, String> variables(JsonObject container) {
        return container.getJsonArray("env").stream()
                .map(JsonObject.class::cast)
                .filter(variable -> variable.containsKey("value"))
                .collect(Collectors.toMap(
                        variable -> variable.getString("name"), variable -> variable.getString("value")));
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
        return kubernetes.create(
                "/apis/batch/v1/namespaces/default/jobs?fieldValidation=Strict&dryRun=All", job(kubernetes, release));
    }

    /** The Job that Helm would run as a hook. */
    static JsonObject job(ControlPlane cluster, String release) throws Exception {
        String hooks = cluster.helm("get", "hooks", release);
        return yaml(hooks.substring(hooks.indexOf("---")));
    }

    private static JsonObject pod(JsonObject owner) {
        return owner.getJsonObject("spec").getJsonObject("template").getJsonObject("spec");
    }

    private static JsonObject first(JsonObject parent, String list) {
        return parent.getJsonArray(list).getJsonObject(0);
    }
}
