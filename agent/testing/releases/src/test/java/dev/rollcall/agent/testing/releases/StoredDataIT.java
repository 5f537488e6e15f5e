package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.AlarmRequest.AlarmAction;
import dev.rollcall.storage.api.AuthDisableRequest;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Opens what each release has stored, and expects what the release itself has read from it. See {@link StoredDataRecorder}. */
class StoredDataIT {
    /** The release with another hash of the same keys. */
    private static final String OTHER_HASH = "8a8d120";

    /** The short commits of all releases that have a recording. {@code -Dstored.release} selects some. */
    static List<String> releases() throws IOException {
        try (Stream<Path> all = Files.list(StoredData.RECORDINGS)) {
            return all.map(directory -> directory.getFileName().toString())
                    .filter(name -> name.matches(System.getProperty("stored.release", ".*")))
                    .sorted()
                    .toList();
        }
    }

    private static List<String> releasesWith(String expectation) throws IOException {
        List<String> found = new ArrayList<>();
        for (String release : releases()) {
            if (expected(release).containsKey(expectation)) {
                found.add(release);
            }
        }
        return found;
    }

    @Test
    void lastReleaseIsRecorded() throws IOException {
        assertTrue(releases().contains(Release.LAST.name()), "record it as agent/testing/releases/README.md describes");
    }

    @ParameterizedTest
    @MethodSource("releases")
    void opensDataDirectoryAndServices(String release, @TempDir Path directory) throws Exception {
        JsonObject expected = unpack(release, directory);
        try (OtherSite west = new OtherSite(directory);
                AgentProcess agent = agent(directory)) {
            Path services = directory.resolve(StoredData.MEMBER).resolve("services.json");
            String saved = "";
            if (expected.containsKey("services")) {
                // The checks connect to the agent itself, which has another port in each run.
                saved = Files.readString(services)
                        .replace("127.0.0.1:" + expected.getInteger("port"), "127.0.0.1:" + agent.clientPort());
                Files.writeString(services, saved);
            }
            // The stored alarm keeps the agent from writing, so the next start must find the same state.
            start(agent);
            assertFailsOver(expected, agent);
            try (StoreClient store = connect(agent, expected)) {
                assertCurrentState(expected, agent, store);
            }
            agent.kill();
            for (boolean restarted : new boolean[] {false, true}) {
                start(agent);
                try (StoreClient store = connect(agent, expected)) {
                    assertHistory(release, expected, store, restarted);
                    if (!restarted) { // without the alarm, the agent moves its own services to a new lease
                        assertCurrentState(expected, agent, store);
                    }
                    assertEquals(expected.getJsonArray("cluster"), StoredData.cluster(store));
                    store.alarm(AlarmAction.DEACTIVATE);
                    store.put("written", "by this build", 0);
                    if (!restarted && StoredRouting.isIn(expected)) {
                        awaitOwnInstance(store, expected.getLong("revision"));
                    }
                    if (expected.containsKey("merged")) {
                        awaitPage(agent, "/v1/agent/services", expected.getValue("services"));
                        expected.getJsonObject("localPages")
                                .forEach(page -> awaitPage(agent, page.getKey(), page.getValue()));
                    } else if (!saved.isEmpty()) {
                        awaitPage(agent, "/v1/agent/services", expected.getValue("services"));
                        StoredData.put(agent, "/v1/agent/service/register", "{\"Name\":\"added\"}");
                        StoredData.put(agent, "/v1/agent/service/deregister/added", "");
                    }
                    if (restarted && StoredRouting.isIn(expected)) {
                        StoredRouting.assertLinkResumes(agent, west);
                    }
                    store.alarm(AlarmAction.ACTIVATE);
                }
                if (restarted && expected.containsKey("merged")) {
                    assertLoadsUsedServices(agent, directory);
                    // An orderly stop leaves one object with all changes.
                    agent.terminate();
                    String merged = Files.readString(services)
                            .replace("127.0.0.1:" + agent.clientPort(), "127.0.0.1:" + expected.getInteger("port"));
                    assertContains(
                            StoredData.SERVICES,
                            withOneListOfChecks(expected.getJsonObject("merged")),
                            new JsonObject(merged));
                } else if (restarted && !saved.isEmpty()) {
                    // After those changes, the agent writes the file from what it has read.
                    agent.terminate();
                    JsonObject written = new JsonObject(Files.readString(services));
                    assertContains(StoredData.SERVICES, withOneListOfChecks(new JsonObject(saved)), written);
                }
                agent.kill();
            }
        }
    }

    /** Stored form: up to 0.5.0, the checks that set a tag have a list of their own. This build saves them after the others. */
    private static JsonObject withOneListOfChecks(JsonObject savedServices) {
        JsonObject copy = savedServices.copy();
        for (Object each : copy.getJsonArray("services")) {
            if (each instanceof JsonObject service && service.containsKey("tagChecks")) {
                service.getJsonArray("checks").addAll(service.getJsonArray("tagChecks"));
                service.remove("tagChecks");
            }
        }
        return copy;
    }

    private static void awaitOwnInstance(StoreClient store, long storedRevision) {
        Await.until(
                "the agent has registered its own service again",
                () -> store.all(0).getKvsList().stream()
                        .anyMatch(pair -> pair.getKey().toStringUtf8().startsWith("rollcall/instances/own-api")
                                && pair.getModRevision() > storedRevision));
    }

    private static void assertLoadsUsedServices(AgentProcess voter, Path directory) throws IOException {
        int port = TestCluster.ports(1).get(0);
        int used =
                Files.readAllLines(directory.resolve(StoredData.USED_SERVICES)).size();
        try (AgentProcess sidecar =
                StoredData.withUser(StoredData.sidecar(directory, voter.clientPort(), port), directory)) {
            sidecar.start();
            sidecar.await(
                    "holds the saved services without a lookup",
                    () -> new AgentMonitor(port)
                            .get("/v1/agent")
                            .body()
                            .contains("\"holds\":\"used\",\"services\":" + used + ","));
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    @SuppressWarnings("try") // The other site only holds the address of the link.
    void restoresSnapshot(String release, @TempDir Path unpacked, @TempDir Path directory) throws Exception {
        JsonObject expected = unpack(release, unpacked);
        String peer = "http://127.0.0.1:" + TestCluster.ports(1).get(0);
        var restored = AgentProcess.command(
                AgentProcess.currentJar(),
                "snapshot",
                "restore",
                unpacked.resolve(StoredData.SNAPSHOT).toString(),
                "--bump-revision=0", // keeps the history
                "--name=" + StoredData.MEMBER,
                "--data-dir=" + directory.resolve(StoredData.MEMBER),
                "--initial-cluster=" + StoredData.MEMBER + "=" + peer,
                "--initial-advertise-peer-urls=" + peer);
        assertEquals(0, restored.exitCode(), restored.output());
        try (OtherSite unused = new OtherSite(directory);
                AgentProcess agent = agent(directory)) {
            for (boolean restarted : new boolean[] {false, true}) {
                start(agent);
                if (!restarted) {
                    assertFailsOver(expected, agent);
                }
                try (StoreClient store = connect(agent, expected)) {
                    assertHistory(release, expected, store, restarted);
                    assertCurrentState(expected, agent, store);
                    store.put("written", "by this build", 0);
                    if (restarted && StoredRouting.isIn(expected)) {
                        store.call(EtcdMethod.AUTH_DISABLE, AuthDisableRequest.newBuilder());
                        StoredRouting.assertImportKeepsItsOwner(agent);
                    }
                }
                assertEquals(0, agent.terminate(), agent::log);
            }
        }
    }

    static List<String> withSavedLists() throws IOException {
        return releasesWith("savedLists");
    }

    @ParameterizedTest
    @MethodSource("withSavedLists")
    void servesSavedListsWithoutAStore(String release, @TempDir Path directory) throws Exception {
        JsonObject expected = unpack(release, directory);
        assertContains(
                StoredLists.FILE,
                expected.getJsonObject("savedLists"),
                StoredLists.read(AgentProcess.currentJar(), directory, expected.getInteger("port")));
    }

    static List<String> withDefinitions() throws IOException {
        return releasesWith(StoredDefinitions.EXPECTATION);
    }

    @ParameterizedTest
    @MethodSource("withDefinitions")
    void keepsDefinitionsThatItWouldRefuse(String release, @TempDir Path directory) throws Exception {
        Object expected = unpack(release, directory).getValue(StoredDefinitions.EXPECTATION);
        try (AgentProcess agent = StoredDefinitions.agent(directory).withExistingCluster()) {
            start(agent);
            StoredDefinitions.assertCommandsAreRefused(agent);
            // The agent writes the file from what it has read.
            StoredData.put(agent, "/v1/agent/service/register", "{\"Name\":\"added\"}");
            StoredData.put(agent, "/v1/agent/service/deregister/added", "");
            assertEquals(0, agent.terminate(), agent::log);
            assertContains(StoredData.SERVICES, expected, StoredDefinitions.saved(directory));

            start(agent.withArguments("--enable-script-checks"));
            StoredDefinitions.assertCommandsRun(agent);
        }
    }

    private static JsonObject expected(String release) throws IOException {
        return new JsonObject(
                Files.readString(StoredData.RECORDINGS.resolve(release).resolve(StoredData.EXPECTED)));
    }

    private static JsonObject unpack(String release, Path directory) throws IOException {
        Path recorded = StoredData.RECORDINGS.resolve(release);
        try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(recorded.resolve(StoredData.ARCHIVE)))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Files.createDirectories(directory.resolve(entry.getName()).getParent());
                Files.copy(zip, directory.resolve(entry.getName()));
            }
        }
        // A recording leaves this file out. Without it, the stored alarm would be that of a disk which has space again,
        // and end.
        try (RandomAccessFile ballast = new RandomAccessFile(
                directory.resolve(StoredData.MEMBER).resolve("ballast").toFile(), "rw")) {
            ballast.setLength(64 << 20);
        }
        return expected(release);
    }

    private static AgentProcess agent(Path directory) throws IOException {
        return StoredData.withUser(AgentProcess.singleVoter(StoredData.MEMBER, directory), directory)
                .withExistingCluster()
                .withArguments("--enable-script-checks", "--auto-compaction-retention=0", "--drain-delay=0s");
    }

    private static void start(AgentProcess agent) {
        agent.start();
        AgentMonitor monitor = new AgentMonitor(agent.clientPort());
        Await.until(
                "the agent is ready",
                () -> !agent.alive() || monitor.get("/readyz").statusCode() == 200);
        assertTrue(agent.alive(), agent::log);
    }

    private static StoreClient connect(AgentProcess agent, JsonObject expected) {
        StoreClient store = new StoreClient(agent.clientPort());
        if (expected.getBoolean("users")) {
            if (expected.containsKey("token")) {
                store.logIn("app", expected.getString("token"));
                assertThrows(AssertionError.class, () -> store.logIn("app", expected.getString("revokedToken")));
            }
            store.logIn("root", StoredData.PASSWORD);
        }
        return store;
    }

    /** Compares the stored revisions and the users, which an agent's own writes do not change. */
    private static void assertHistory(String release, JsonObject expected, StoreClient store, boolean restarted) {
        JsonObject content = expected.getJsonObject("content").copy();
        content.remove("leases");
        long revision = expected.getLong("revision");
        assertContains(
                "content",
                content,
                StoredData.content(store, expected.getLong("compacted"), revision, expected.getBoolean("users")));
        if (!release.equals(OTHER_HASH)) {
            assertEquals(expected.getInteger("hash"), StoredData.hash(store, revision), "hashkv");
        }
        assertEquals(
                restarted,
                store.all(0).getKvsList().stream()
                        .anyMatch(pair -> pair.getKey().toStringUtf8().equals("written")));
    }

    /**
     * Must follow the first start at once. The other site does not run, so its link is lost within seconds, and its copies then no
     * longer join local endpoints.
     */
    private static void assertFailsOver(JsonObject expected, AgentProcess agent) throws IOException {
        if (StoredRouting.isIn(expected)) {
            String page = StoredRouting.FAILOVER_PAGE;
            awaitPage(agent, page, expected.getJsonObject("pages").getValue(page));
            StoredRouting.assertFailsOver(agent);
        }
    }

    private static void assertCurrentState(JsonObject expected, AgentProcess agent, StoreClient store)
            throws IOException {
        assertContains("leases", expected.getJsonObject("content").getValue("leases"), StoredData.leases(store));
        JsonObject pages = expected.getJsonObject("pages").copy();
        if (StoredRouting.isIn(expected)) {
            pages.getJsonObject(StoredRouting.FAILOVER_PAGE).remove("failedOverTo"); // see assertFailsOver
            StoredRouting.assertEffects(agent);
        }
        if (StoredInstances.isIn(expected)) {
            StoredInstances.assertEffects(agent);
        }
        pages.forEach(page -> awaitPage(agent, page.getKey(), page.getValue()));
    }

    private static void awaitPage(AgentProcess agent, String path, Object expected) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertContains(
                        path, expected, Json.decodeValue(StoredData.send(agent.clientPort(), "GET " + path))));
    }

    /** Requires equal values, except that objects may have further fields. */
    private static void assertContains(String path, @Nullable Object expected, @Nullable Object actual) {
        if (expected instanceof JsonObject fields) {
            JsonObject found = assertInstanceOf(JsonObject.class, actual, path);
            fields.forEach(field ->
                    assertContains(path + "." + field.getKey(), field.getValue(), found.getValue(field.getKey())));
        } else if (expected instanceof JsonArray elements) {
            JsonArray found = assertInstanceOf(JsonArray.class, actual, path);
            for (int i = 0; i < Math.min(elements.size(), found.size()); i++) {
                assertContains(path + "[" + i + "]", elements.getValue(i), found.getValue(i));
            }
            assertEquals(elements.size(), found.size(), () -> path + ": " + found);
        } else {
            assertEquals(expected, actual, path);
        }
    }
}
