package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A Kubernetes cluster in which the chart has installed the sync, and its replicas as processes with the chart's service account. */
final class SyncedCluster implements AutoCloseable {
    static final String SERVICES = "/api/v1/namespaces/default/services";
    static final String SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";

    final ControlPlane api;
    final Path tokenFile;
    private final Path directory;
    private final JsonObject pod;
    private final List<Replica> replicas = new ArrayList<>();

    record Replica(RunningCommand command, AgentMonitor monitor) {
        Replica awaitReady() {
            Await.until(
                    "the sync is ready",
                    180,
                    () -> !command.process.isAlive() || monitor.get("/readyz").statusCode() == 200);
            assertTrue(command.process.isAlive(), command::err);
            return this;
        }

        Replica awaitActive() {
            Await.until("the replica is elected", 180, () -> monitor.metric("rollcall_sync_active") == 1);
            return this;
        }

        void stop() throws Exception {
            command.signal("TERM");
            assertEquals(0, command.exitCode());
        }
    }

    SyncedCluster(Path directory) throws Exception {
        this.directory = directory;
        tokenFile = directory.resolve("token");
        api = new ControlPlane(directory);
        try {
            api.install("rollcall", json("{'sync':{'enabled':true,'services':['*']}}"));
            pod = api.get("/apis/apps/v1/namespaces/default/deployments/rollcall-sync")
                    .getJsonObject("spec")
                    .getJsonObject("template");
            Files.writeString(tokenFile, api.token("default", "rollcall-sync"));
        } catch (Exception | AssertionError e) {
            api.close();
            throw e;
        }
    }

    /** @param more variables, and options that replace those of the chart */
    Replica start(String store, String... more) throws IOException {
        int port = TestCluster.ports(1).get(0);
        List<String> starter = new ArrayList<>(List.of(
                "env",
                "-i",
                "PATH=" + System.getenv("PATH"),
                "JAVA_HOME=" + System.getProperty("java.home"),
                "HOME=" + directory,
                "ROLLCALL_ENDPOINTS=" + store,
                "KUBERNETES_SERVICE_HOST=127.0.0.1",
                "KUBERNETES_SERVICE_PORT=" + api.port(),
                "KUBERNETES_CERTS_CA_FILE=" + api.caFile(),
                "KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN=" + tokenFile));
        List<String> words = new ArrayList<>(new PodContainer(pod, "/containers/0").arguments());
        words.replaceAll(word -> word.replace("0.0.0.0:2381", "127.0.0.1:" + port));
        for (String word : more) {
            words.removeIf(given -> given.startsWith(word.substring(0, word.indexOf('=') + 1)));
            (word.startsWith("--") ? words : starter).add(word);
        }
        starter.add(AgentProcess.currentJar().resolveSibling("rollcall").toString());
        Replica replica = new Replica(new RunningCommand(directory, starter, words), new AgentMonitor(port));
        replicas.add(replica);
        return replica;
    }

    static JsonObject json(String text) {
        return new JsonObject(text.replace('\'', '"'));
    }

    static JsonObject service(String name, String annotation, String value) {
        return json(
                "{'metadata':{'name':'%s','annotations':{'rollcall.dev/%s':'%s'}},'spec':{'ports':[{'name':'http','port':80,'targetPort':8080}]}}"
                        .formatted(name, annotation, value));
    }

    static JsonObject slice(String service, int number, String... addresses) {
        return json("{'metadata':{'name':'%s-%d','labels':{'kubernetes.io/service-name':'%s'}},'addressType':'IPv4'}"
                        .formatted(service, number, service))
                .put("ports", addresses.length == 0 ? null : JsonArray.of(json("{'name':'http','port':8080}")))
                .put(
                        "endpoints",
                        addresses.length == 0
                                ? null
                                : new JsonArray(Stream.of(addresses)
                                        .map(one -> JsonObject.of("addresses", JsonArray.of(one)))
                                        .toList()));
    }

    /** Returns the keys of the records with their revisions. */
    static JsonArray records(int port, String prefix) {
        return new Callers(null)
                .etcd(
                        Who.LOCAL,
                        port,
                        "kv/range",
                        "{'keys_only':true," + Callers.range("rollcall/instances/" + prefix) + "}")
                .getJsonArray("kvs", JsonArray.of());
    }

    <T> void await(T expected, Callable<T> actual) {
        Awaitility.await()
                .pollInSameThread()
                .atMost(Duration.ofMinutes(3))
                .ignoreExceptions()
                .untilAsserted(() -> assertEquals(expected, actual.call(), this::logs));
    }

    String logs() {
        return replicas.stream().map(replica -> replica.command.err()).collect(Collectors.joining("\n"));
    }

    void killReplicas() {
        replicas.forEach(replica -> replica.command.close());
        replicas.clear();
    }

    @Override
    public void close() {
        killReplicas();
        api.close();
    }
}
