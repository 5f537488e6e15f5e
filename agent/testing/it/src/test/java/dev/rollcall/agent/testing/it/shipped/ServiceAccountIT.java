package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.InjectionIT.assertContains;
import static dev.rollcall.agent.testing.it.shipped.InjectionIT.yaml;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.at;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.objects;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the pods of the chart's default form as processes on the loopback address, with tokens of a real API server. */
@LongTest
@SuppressWarnings("NullAway.Init")
class ServiceAccountIT {
    private static final String APPS = "/apis/apps/v1/namespaces/default/";
    private static final String CREDENTIALS = "/var/run/secrets/rollcall";
    private static final String AUDIENCE = "rollcall:default/rollcall";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final List<Pod> voters = new ArrayList<>();

    @TempDir
    Path directory;

    private ControlPlane kubernetes;

    /** A stored pod with one agent. */
    private final class Pod {
        final JsonObject stored;
        final Path root;
        final List<Integer> ports = TestCluster.ports(4);
        final PodContainer agent;
        Program process;

        Pod(String namespace, String name, JsonObject template, String pointer) throws Exception {
            JsonObject pod = template.copy();
            pod.getJsonObject("metadata").put("name", name);
            stored = kubernetes.create("/api/v1/namespaces/" + namespace + "/pods", pod);
            stored.put("status", JsonObject.of("podIP", "127.0.0.1"));
            root = directory.resolve(name);
            agent = container(pointer);
            agent.variables.put("ROLLCALL_JOIN", "127.0.0.1:" + (voters.isEmpty() ? this : voters.get(0)).ports.get(0));
        }

        PodContainer container(String pointer) throws Exception {
            PodContainer container = new PodContainer(stored, pointer).mount(kubernetes, root);
            container.variables.put("KUBERNETES_SERVICE_HOST", "127.0.0.1");
            container.variables.put("KUBERNETES_SERVICE_PORT", "" + kubernetes.port());
            container.variables.put("ROLLCALL_KUBERNETES_CREDENTIALS", CREDENTIALS);
            container.variables.put("ROLLCALL_DRAIN_DELAY", "0s");
            container.variables.replaceAll((name, value) -> value.replaceAll(
                            "[\\w-]+\\.rollcall-peers\\.default\\.svc|0\\.0\\.0\\.0", "127.0.0.1")
                    .replaceAll(":2379$", ":" + ports.get(0))
                    .replaceAll(":2380$", ":" + ports.get(1))
                    .replaceAll(":1?2381$", ":" + ports.get(2)));
            return container;
        }

        Pod start() throws Exception {
            process = started(Program.start(List.of(agent.command())));
            return this;
        }

        void awaitReady() {
            Await.until(
                    root.getFileName() + " is ready",
                    180,
                    () -> curl(ports.get(2), "/readyz").endsWith("200"));
        }

        String rollcall(int exitCode, String... words) throws Exception {
            return Program.run(exitCode, agent.exec(words));
        }

        /** Returns the body and the status. */
        String register(String service) throws Exception {
            return curl(
                    ports.get(0), "/v1/agent/service/register", "-XPUT", "-d{\"Name\":\"" + service + "\",\"Port\":1}");
        }

        void useToken(String token) throws Exception {
            Files.writeString(Path.of(root + CREDENTIALS, "token"), token);
        }
    }

    @BeforeEach
    void start() throws Exception {
        List.of("helm", "curl").forEach(Program::assume);
        kubernetes = started(InjectionIT.withPolicies(directory));
        kubernetes.createNamespace("shop");
        JsonObject authority = yaml("metadata: {name: kube-root-ca.crt}")
                .put("data", JsonObject.of("ca.crt", Files.readString(kubernetes.caFile())));
        for (String namespace : List.of("default", "shop")) {
            kubernetes.create("/api/v1/namespaces/" + namespace + "/configmaps", authority);
        }
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    @Test
    void aPodHasOnlyTheRightsOfItsAccount() throws Exception {
        Pod voter = installOneVoter();
        Pod orders = sidecar("shop", "orders", "orders").start();
        Await.until(
                "orders is registered",
                120,
                () -> voter.rollcall(0, "instances", "orders").contains("127.0.0.1:8080"));
        assertEquals("200", orders.register("team-a-web"));
        assertContains("403", orders.register("payments"));
        assertContains("host:shop.orders", voter.rollcall(0, "auth", "list"));

        Pod reader = sidecar("shop", "reader", "default").start();
        Await.until(
                "the pod looks services up",
                120,
                () -> curl(reader.ports.get(0), "/v1/services").contains("team-a-web"));
        assertContains("403", reader.register("orders"));
        reader.process.close();
        orders.process.close();

        Pod unlisted = sidecar("default", "unlisted", "default").start();
        unlisted.process.await("the ServiceAccount default/default may not join");
        Await.until(
                "its containers can start",
                () -> curl(unlisted.ports.get(2), "/livez").endsWith("200"));
        kubernetes.install("rollcall", yaml("serviceAccounts: {default/default: [orders]}"), "--reuse-values");
        voter.container("/containers/0"); // as the kubelet updates the volume
        Await.until(
                "the listed account joins",
                120,
                () -> voter.rollcall(0, "auth", "list").contains("host:default.unlisted"));
    }

    @Test
    void aPodThatJoinsAfterItsStartKeepsItsKey() throws Exception {
        installOneVoter();
        Pod late = sidecar("shop", "late", "orders");
        kubernetes.store().signal("STOP");
        try {
            late.start().process.await("--listen-client-urls");
        } finally {
            kubernetes.store().signal("CONT");
        }
        late.awaitReady();
        assertContains("orders", late.rollcall(0, "services"));

        late.process.close();
        late.start().awaitReady();
    }

    @Test
    void onlyATokenForTheVotersCounts() throws Exception {
        Pod voter = installOneVoter();
        Pod other = sidecar("shop", "other", "orders");
        other.useToken(other.agent.token(kubernetes, "rollcall:default/another"));
        other.start().process.await("the token of the pod is not valid");
        other.process.close();

        Pod forger = sidecar("shop", "forger", "default");
        String[] parts = forger.agent.token(kubernetes, AUDIENCE).split("\\.", -1);
        String claims = new String(Base64.getUrlDecoder().decode(parts[1]), UTF_8);
        parts[1] = Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(claims.replace("\"default\"", "\"orders\"").getBytes(UTF_8));
        forger.useToken(String.join(".", parts));
        forger.start().process.await("the token of the pod is not valid");
        assertFalse(voter.rollcall(0, "auth", "list").contains("host:shop."));

        String configMap = "/api/v1/namespaces/default/configmaps/rollcall";
        JsonObject change = yaml("data: {invitation: other}");
        assertEquals(
                403,
                kubernetes
                        .send(forger.agent.token(kubernetes, null), "PATCH", configMap, change)
                        .statusCode());
        assertEquals(
                401,
                kubernetes
                        .send(forger.agent.token(kubernetes, AUDIENCE), "GET", configMap, null)
                        .statusCode());
    }

    @Test
    @JvmOnly("the sync")
    void theSyncHasTheRightsOfTheAgentInItsPod() throws Exception {
        Pod voter = installOneVoter("--set=sync.enabled=true,sync.services={orders}");
        SyncContainerIT.createService(kubernetes, "orders");
        SyncContainerIT.createService(kubernetes, "payments");
        Pod pod = new Pod("default", "sync", template("deployments/rollcall-sync"), "/initContainers/0").start();
        PodContainer sync = pod.container("/containers/0").replace("0.0.0.0:2381", "127.0.0.1:" + pod.ports.get(3));
        sync.variables.put("KUBECONFIG", "" + kubernetes.kubeconfig(sync.token(kubernetes, null)));
        started(Program.start(List.of(sync.command())));

        Await.until(
                "the sync is ready",
                180,
                () -> curl(pod.ports.get(3), "/readyz").endsWith("200"));
        Await.until(
                "orders is registered",
                120,
                () -> voter.rollcall(0, "instances", "orders").contains("10.9.1.2"));
        String events = "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=payments";
        Await.until("payments is refused", () -> kubernetes.get(events).encode().contains("NotRegistered"));
    }

    @Test
    void theFirstVoterFoundsOnlyOnceAndABackupIsRestored() throws Exception {
        kubernetes.install("rollcall", JsonObject.of());
        createVoters(3);
        startVoters();
        Pod first = voters.get(0);
        first.rollcall(0, "kv", "put", "content", "saved");

        first.process.close();
        Files.move(first.root.resolve("data/rollcall"), directory.resolve("lost"));
        first.start().awaitReady();
        assertContains("saved", first.rollcall(0, "kv", "get", "content"));

        Path backup = directory.resolve("backup.db");
        first.rollcall(0, "snapshot", "save", "" + backup);
        first.rollcall(0, "kv", "put", "content", "later");
        kubernetes.install("rollcall", JsonObject.of("backups", JsonObject.of("restore", "" + backup)));
        List<JsonObject> jobs = objects(kubernetes.get("/apis/batch/v1/namespaces/default/jobs"), "items");
        restore(jobs, 1, 1);
        voters.forEach(voter -> voter.process.close());
        for (int voter = 0; voter < 3; voter++) {
            restore(jobs, voter, 0);
        }
        startVoters();
        for (Pod voter : voters) {
            assertContains("saved", voter.rollcall(0, "kv", "get", "content"));
        }
    }

    @Test
    void theManualRecoversFromAFullStoreAndALostQuorum() throws Exception {
        kubernetes.install("rollcall", yaml("environment: {ROLLCALL_QUOTA_BACKEND_BYTES: '2000000'}"));
        createVoters(3);
        startVoters();
        Pod survivor = voters.get(2);
        String large = "x".repeat(100_000);
        List<String> put = new ArrayList<>(List.of("sh", "-c", "\"$@\" 2>&1 || true", "sh"));
        put.addAll(survivor.agent.exec("kv", "put", "large", large));
        Await.until("the store is full", 180, () -> Program.run(0, put).contains("space exceeded"));
        survivor.rollcall(0, "kv", "del", "large");
        for (Pod voter : List.of(survivor, voters.get(1), voters.get(0))) {
            voter.process.close();
            voter.agent.variables.put("ROLLCALL_AUTO_COMPACTION_RETENTION", "1m");
            voter.start().awaitReady();
        }
        Await.until(
                "the alarm ends",
                240,
                () -> curl(survivor.ports.get(2), "/health").endsWith("200"));
        survivor.rollcall(0, "kv", "put", "content", "saved");

        for (Pod lost : voters.subList(0, 2)) {
            lost.process.close();
            Files.move(lost.root.resolve("data/rollcall"), directory.resolve("lost-" + lost.root.getFileName()));
            lost.start();
        }
        Await.until(
                "the quorum is lost",
                () -> !curl(survivor.ports.get(2), "/readyz").endsWith("200"));
        Path backup = directory.resolve("backup.db");
        survivor.rollcall(0, "snapshot", "save", "" + backup);
        kubernetes.install("rollcall", JsonObject.of("backups", JsonObject.of("restore", "" + backup)));
        List<JsonObject> jobs = objects(kubernetes.get("/apis/batch/v1/namespaces/default/jobs"), "items");
        voters.forEach(voter -> voter.process.close());
        for (int voter = 0; voter < 3; voter++) {
            restore(jobs, voter, 0);
        }
        startVoters();
        assertContains("saved", voters.get(0).rollcall(0, "kv", "get", "content"));
    }

    private void restore(List<JsonObject> jobs, int number, int exitCode) throws Exception {
        Pod voter = voters.get(number);
        JsonObject job =
                ((JsonObject) at(jobs.get(number), "/spec/template")).put("metadata", yaml("namespace: default"));
        PodContainer container = new PodContainer(job, "/containers/0")
                .replace("/data/rollcall", voter.root + "/data/rollcall")
                .replace(PodNetwork.host(number) + ":2380", "127.0.0.1:" + voter.ports.get(1));
        Program.run(exitCode, List.of(container.script()));
    }

    private void startVoters() throws Exception {
        for (Pod voter : voters) {
            voter.start();
        }
        voters.forEach(Pod::awaitReady);
        String members = voters.get(0).rollcall(0, "members");
        long voting = members.lines()
                .filter(row -> row.matches("\\S+ +\\S+ +voter .*"))
                .count();
        assertEquals(voters.size(), voting, () -> "ready pods vote: " + members);
    }

    private Pod installOneVoter(String... options) throws Exception {
        kubernetes.createAccount("shop", "orders");
        JsonObject values = yaml(Shipped.snippet("docs/reference/kubernetes.md", "serviceAccounts:"));
        kubernetes.install("rollcall", values.mergeIn(yaml("{voters: 1, injection: {enabled: true}}")), options);
        createVoters(1);
        startVoters();
        return voters.get(0);
    }

    private void createVoters(int count) throws Exception {
        JsonObject template = template("statefulsets/rollcall");
        // The controller of StatefulSets would add the claim.
        template.getJsonObject("spec").getJsonArray("volumes").add(yaml("{name: data, emptyDir: {}}"));
        for (int number = 0; number < count; number++) {
            Pod voter = new Pod("default", "rollcall-" + number, template, "/containers/0");
            voter.agent.variables.put("ROLLCALL_REPLACE_DEAD_AFTER", "4s");
            voters.add(voter);
        }
    }

    private JsonObject template(String owner) throws Exception {
        return (JsonObject) at(kubernetes.get(APPS + owner), "/spec/template");
    }

    /** The pod of the guide. */
    private Pod sidecar(String namespace, String name, String account) throws Exception {
        JsonObject pod = yaml(Shipped.snippet("docs/guides/kubernetes.md", "metadata:"));
        pod.getJsonObject("metadata").put("name", name).put("annotations", yaml("rollcall.dev/check: ttl:1h"));
        pod.getJsonObject("spec").put("serviceAccountName", account);
        String dryRun = "/api/v1/namespaces/" + namespace + "/pods?dryRun=All";
        Await.until(
                "the policy is active",
                () -> kubernetes.create(dryRun, pod).encode().contains("ROLLCALL_JOIN"));
        return new Pod(namespace, name, pod, "/initContainers/0");
    }

    /** Returns the body and the status. */
    private static String curl(int port, String path, String... options) throws Exception {
        List<String> line = new ArrayList<>(List.of("curl", "-sS", "-m20", "--noproxy", "*", "-w%{http_code}"));
        line.addAll(List.of(options));
        line.add("http://127.0.0.1:" + port + path);
        return Program.run(0, line).strip();
    }

    private <T extends AutoCloseable> T started(T resource) {
        resources.push(resource);
        return resource;
    }
}
