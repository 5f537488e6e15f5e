package dev.rollcall.agent.testing.it.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ApiServer;
import dev.rollcall.agent.testing.it.InstalledCopy;
import dev.rollcall.agent.testing.it.LimitedAgent;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves the store of a real Kubernetes API server from etcd to a voter with the 256 MiB of the chart. */
@LongTest
class ApiServerIT {
    private static final String MAPS = "/api/v1/namespaces/default/configmaps";
    private static final List<String> RESOURCES = List.of(
            MAPS,
            "/api/v1/namespaces",
            "/api/v1/services",
            "/apis/rbac.authorization.k8s.io/v1/clusterroles",
            "/apis/scheduling.k8s.io/v1/priorityclasses");
    private static final int LARGE_MAPS = 300;
    private static final String MEGABYTE = "x".repeat(1_000_000);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final List<Integer> ports = RealEtcd.ports();
    private final int port = ports.get(0);
    private final Deque<AutoCloseable> running = new ArrayDeque<>();

    @AfterEach
    void stopAll() throws Exception {
        while (!running.isEmpty()) {
            running.pop().close();
        }
    }

    private <T extends AutoCloseable> T started(T program) {
        running.push(program);
        return program;
    }

    private void stop(AutoCloseable program) throws Exception {
        running.remove(program);
        program.close();
    }

    @Test
    void movesFromEtcdGrowsAndIsRestored() throws Exception {
        List.of("kube-apiserver", "etcd", "etcdctl").forEach(Program::assume);
        RealEtcd etcd = started(new RealEtcd(ports, RealEtcd.flags(directory, ports)));
        ApiServer api = started(new ApiServer(directory, port));
        Stream<JsonObject> watch = started(api.watch(MAPS));
        Iterator<JsonObject> events = watch.iterator();
        JsonObject onEtcd = create(api, "on-etcd", "small");
        assertAdded(onEtcd, events.next());
        Map<String, String> before = objects(api);

        stop(etcd);
        LimitedAgent voter = restore(saveStoppedEtcd(), "moved");
        api.awaitReady();

        assertAdded(create(api, "on-rollcall", "small"), events.next());
        stop(watch);
        assertEquals(onEtcd, api.get(MAPS + "/on-etcd"));
        for (int i = 0; i < LARGE_MAPS; i++) {
            create(api, "large-" + i, MEGABYTE);
        }
        Map<String, String> all = objects(api);
        assertEquals(before.size() + 1 + LARGE_MAPS, all.size());
        assertTrue(all.entrySet().containsAll(before.entrySet()));

        stop(api);
        api = restart(all, "after-restart");
        all = objects(api);
        Path snapshot = directory.resolve("rollcall.db");
        rollcall("snapshot", "save", snapshot.toString(), "--endpoints=127.0.0.1:" + port);
        create(api, "lost", "small");
        assertAnsweredAll(voter);

        stop(api);
        stop(voter);
        voter = restore(snapshot, "restored", "--bump-revision=1000000000", "--mark-compacted");
        restart(all, "after-restore");
        assertAnsweredAll(voter);
    }

    /** On another port, so that the API server writes nothing that the snapshot lacks. */
    private Path saveStoppedEtcd() throws Exception {
        Path snapshot = directory.resolve("etcd.db");
        List<Integer> hidden = List.of(TestCluster.ports(1).get(0), ports.get(1));
        try (RealEtcd etcd = new RealEtcd(hidden, RealEtcd.flags(directory, hidden))) {
            String endpoint = "--endpoints=127.0.0.1:" + etcd.port();
            // A linearizable read waits until etcd has applied its log again.
            Program.run(0, List.of("etcdctl", endpoint, "--command-timeout=60s", "get", "k"));
            Program.run(0, List.of("etcdctl", endpoint, "snapshot", "save", snapshot.toString()));
        }
        return snapshot;
    }

    private LimitedAgent restore(Path snapshot, String name, String... options) throws Exception {
        Path home = Files.createDirectory(directory.resolve(name));
        List<String> flags = RealEtcd.flags(home, ports);
        List<String> words = new ArrayList<>(List.of("snapshot", "restore", snapshot.toString()));
        flags.stream()
                .filter(flag -> flag.matches("--(name|data-dir|initial-.*)=.*"))
                .forEach(words::add);
        words.addAll(List.of(options));
        rollcall(words.toArray(String[]::new));
        LimitedAgent voter = started(new LimitedAgent(
                new InstalledCopy(home), 256, port, home.resolve("log"), flags.toArray(String[]::new)));
        voter.awaitReady();
        return voter;
    }

    private static void rollcall(String... words) throws Exception {
        AgentProcess.Result result = AgentProcess.command(AgentProcess.currentJar(), words);
        assertEquals(0, result.exitCode(), result.output());
    }

    /** Starts an API server, which has to read all objects from the store before it serves a watch. */
    private ApiServer restart(Map<String, String> expected, String name) throws Exception {
        ApiServer api = started(new ApiServer(directory, port));
        Await.until(
                "the watch cache is filled",
                120,
                () -> api.status(MAPS + "?watch=true&timeoutSeconds=1&labelSelector=none") == 200);
        assertEquals(expected, objects(api));
        assertEquals(
                MEGABYTE,
                api.get(MAPS + "/large-0?resourceVersion=0")
                        .getJsonObject("data")
                        .getString("content"));
        try (Stream<JsonObject> watch = api.watch(MAPS)) {
            assertAdded(create(api, name, "small"), watch.iterator().next());
        }
        assertFalse(api.log().contains("ResourceExhausted"));
        return api;
    }

    private static void assertAnsweredAll(LimitedAgent voter) throws Exception {
        voter.assertHealthy();
        assertEquals(0, voter.monitor.metric("rollcall_large_responses_refused_total"));
    }

    private static JsonObject create(ApiServer api, String name, String content) throws Exception {
        return api.create(
                MAPS,
                JsonObject.of("metadata", JsonObject.of("name", name), "data", JsonObject.of("content", content)));
    }

    private static void assertAdded(JsonObject object, JsonObject event) {
        assertEquals(JsonObject.of("type", "ADDED", "object", object), event);
    }

    /** The id and resource version of each object, by its path. */
    private static Map<String, String> objects(ApiServer api) throws Exception {
        Map<String, String> found = new TreeMap<>();
        for (String resource : RESOURCES) {
            for (Object item : api.listMetadata(resource).getJsonArray("items")) {
                JsonObject metadata = ((JsonObject) item).getJsonObject("metadata");
                found.put(
                        resource + "/" + metadata.getString("name"),
                        metadata.getString("uid") + " " + metadata.getString("resourceVersion"));
            }
        }
        return found;
    }
}
