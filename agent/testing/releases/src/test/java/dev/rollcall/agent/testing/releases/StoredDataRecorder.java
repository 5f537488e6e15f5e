package dev.rollcall.agent.testing.releases;

import static dev.rollcall.agent.testing.releases.StoredData.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.MemberAddRequest;
import dev.rollcall.storage.api.MemberAddResponse;
import dev.rollcall.storage.api.MemberRemoveRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.TokenCreateRequest;
import dev.rollcall.storage.api.TokenCreateResponse;
import dev.rollcall.storage.api.TokenRevokeRequest;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Records the data for {@link StoredDataIT} of the last release. The release writes it, is killed, and reads it again
 * for the expectations. Runs only when it is named; the module's README has the command.
 */
class StoredDataRecorder {
    private static final List<String> PAGES =
            List.of("/v1/services/web?all=true", "/v1/services/web/history", "/v1/kv/?recurse", "/v1/session/list");

    private static final List<String> EXTERNAL_PAGES =
            List.of("/v1/external", "/v1/services/db", "/v1/catalog/node/rds");

    /** Shows the saved statuses, drains and tags of the services whose checks do not depend on the time. */
    private static final List<String> LOCAL_PAGES =
            List.of("/v1/agent/checks?filter=ServiceName!=orders%20and%20ServiceName!=my_app%20and%20ServiceName!=db");

    /** Each sort of record that the release stores, except those of {@link StoredRouting}. */
    private static final List<String> RECORDS = List.of(
            "rollcall/instances/web/",
            "rollcall/instances/web ",
            "rollcall/endpoints/",
            "rollcall/history/",
            "rollcall/history-recorder",
            "rollcall/instances-recorded",
            "rollcall/external/",
            "rollcall/nodes/",
            "rollcall/agents/",
            "rollcall/critical/",
            "consul/kv/",
            "consul/kv-info/",
            "consul/kv-lock/",
            "consul/kv-lock-delay/",
            "consul/sessions/");

    @Test
    void recordData(@TempDir Path directory) throws Exception {
        Release release = Release.LAST;
        Path target = StoredData.RECORDINGS.resolve(release.name());
        assumeFalse(Files.exists(target), target + " exists: delete it to record it again");
        JsonObject expected = new JsonObject();
        Map<String, byte[]> files = new TreeMap<>();
        try (OtherSite west = new OtherSite(directory);
                AgentProcess voter = AgentProcess.singleVoter(StoredData.MEMBER, directory)) {
            voter.setJar(release.jar());
            StoredData.withUser(voter, directory).withArguments("--enable-script-checks", "--bcrypt-cost=4");
            AgentMonitor monitor = new AgentMonitor(voter.clientPort());
            voter.start();
            monitor.awaitReady();
            Path data = directory.resolve(StoredData.MEMBER);
            long compacted;
            long revision;
            try (StoreClient store = new StoreClient(voter.clientPort())) {
                compacted = writeKeys(store);
                addAndRemoveLearner(store);
                registerInstance(release, directory, monitor);
                StoredRouting.write(release, voter, west, directory);
                StoredRouting.assertFailsOver(voter);
                StoredRouting.assertEffects(voter);
                StoredRouting.RECORDS.forEach(prefix -> awaitKey(store, prefix));
                StoredInstances.write(voter);
                StoredInstances.assertEffects(voter);
                writeThroughConsulApi(voter);
                useService(release, directory, voter, store);
                registerExternalServices(voter);
                appendChanges(voter);
                StoredData.send(voter.clientPort(), "POST /v1/services/web/confirm");
                RECORDS.forEach(prefix -> awaitKey(store, prefix));
                enableAuthentication(store);
                expected.put("token", createToken(store).getSecret());
                TokenCreateResponse revoked = createToken(store);
                store.call(
                        EtcdMethod.TOKEN_REVOKE,
                        TokenRevokeRequest.newBuilder().setId(revoked.getToken().getId()));
                expected.put("revokedToken", revoked.getSecret());
                files.put(StoredLists.FILE, StoredLists.write(release, voter, directory));
                expected.put("savedLists", StoredLists.read(release.jar(), directory, voter.clientPort()));
                StoredRouting.assertEffects(voter);
                revision = writeToLogAndKill(voter, store, data, files);
            }
            assertTrue(
                    number(data.resolve("state-1.db"), "SELECT applied FROM meta")
                            < number(data.resolve("log.db"), "SELECT max(last) FROM log"),
                    "the state file already has all entries of the log: record again");

            voter.start();
            monitor.awaitReady();
            // The alarm keeps the link from resuming, so it soon counts as lost, and the lists change.
            StoredRouting.assertFailsOver(voter);
            JsonObject routed = withoutIndexes(voter, StoredRouting.PAGES);
            expected.put("port", voter.clientPort())
                    .put("users", true)
                    .put("compacted", compacted)
                    .put("revision", revision)
                    .put("pages", pages(monitor).mergeIn(routed))
                    .put(
                            "services",
                            new JsonObject(monitor.get("/v1/agent/services").body()));
            try (StoreClient store = new StoreClient(voter.clientPort())) {
                store.logIn("root", StoredData.PASSWORD);
                expected.put("hash", StoredData.hash(store, revision))
                        .put("cluster", StoredData.cluster(store))
                        .put("content", StoredData.content(store, compacted, revision, true));
                files.put(StoredData.SNAPSHOT, store.snapshot());
            }
            StoredRouting.assertEffects(voter);
            StoredInstances.assertEffects(voter);
            west.voter.terminate();
            files.putAll(files(directory.resolve(OtherSite.MEMBER)));
            assertTrue(Files.readAllLines(data.resolve(StoredData.SERVICES)).size() > 1);
            files.put(StoredData.USED_SERVICES, Files.readAllBytes(directory.resolve(StoredData.USED_SERVICES)));
            expected.getJsonObject("pages")
                    .mergeIn(withoutIndexes(voter, EXTERNAL_PAGES))
                    .mergeIn(withoutIndexes(voter, StoredInstances.PAGES));
            expected.put("localPages", withoutIndexes(voter, LOCAL_PAGES));
            voter.terminate();
            JsonObject merged = new JsonObject(Files.readString(data.resolve(StoredData.SERVICES)));
            // The other instances have TTLs that expire before a test.
            merged.getJsonObject("instances").fieldNames().retainAll(List.of(StoredInstances.WARMED_UP));
            expected.put("merged", merged);
        }
        StoredDefinitions.write(release, directory);
        expected.put(StoredDefinitions.EXPECTATION, StoredDefinitions.saved(directory));
        files.putAll(files(directory.resolve(StoredDefinitions.MEMBER)));
        write(target, files, expected);
    }

    /** Adds the files of the killed voter, and returns its revision. A lock keeps the last entries out of the state file. */
    private static long writeToLogAndKill(AgentProcess voter, StoreClient store, Path data, Map<String, byte[]> files)
            throws SQLException, IOException {
        try (Connection state = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("state-1.db"));
                Statement statement = state.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");
            store.put("last", "in the log only", 0);
            long revision = store.revision();
            store.alarm(AlarmRequest.AlarmAction.ACTIVATE);
            voter.kill();
            // Closing the last connection would merge the write-ahead log into the file.
            files.putAll(files(data));
            return revision;
        }
    }

    /** A client agent uses a service, and has a failing one of its own. */
    private static void useService(Release release, Path directory, AgentProcess voter, StoreClient store)
            throws Exception {
        int port = TestCluster.ports(1).get(0);
        try (AgentProcess sidecar = StoredData.sidecar(directory, voter.clientPort(), port)) {
            sidecar.setJar(release.jar());
            sidecar.start();
            Await.until(
                    "the sidecar lists web",
                    () -> new AgentMonitor(port).get("/v1/services/web").statusCode() == 200);
            StoredData.send(port, """
                    PUT /v1/agent/service/register {"Name":"failing","Check":{"TTL":"1h","DeregisterCriticalServiceAfter":"2h"}}""");
            Await.until(
                    "the name is saved",
                    () -> Files.readString(directory.resolve(StoredData.USED_SERVICES))
                            .contains("web"));
            StoredData.send(port, "PUT /v1/agent/check/fail/service:failing");
            awaitKey(store, "rollcall/critical/");
            awaitKey(store, "rollcall/agents/-/consumer/");
        }
    }

    private static void registerExternalServices(AgentProcess voter) throws Exception {
        put(voter, "/v1/catalog/register", """
                {"Node":"rds","Address":"127.0.0.2","NodeMeta":{"k":"v"},"Service":{"Service":"db","Port":5432,"Tags":["main"]},
                 "Checks":[{"CheckID":"host","Status":"passing"},{"CheckID":"db","ServiceID":"db","Status":"warning"}]}""");
        StoredData.send(voter.clientPort(), """
                POST /v1/external {"service":"db","id":"db-2","address":"127.0.0.3","port":5432,"zone":"eu-2","checks":[]}""");
        StoredData.send(voter.clientPort(), "POST /v1/services/db/instances/db-2/override {\"weight\":7}");
    }

    /** Each change becomes a line of the saved services. The TTLs are the longest ones, because they keep running. */
    private static void appendChanges(AgentProcess voter) throws Exception {
        put(voter, "/v1/agent/check/register", "{\"Name\":\"disk\",\"TTL\":\"87600h\",\"Status\":\"passing\"}");
        for (String name : List.of("removed", "drained", "a", "b", "c", "d", "e", "f")) {
            put(voter, "/v1/agent/service/register", "{\"Name\":\"" + name + "\",\"Address\":\"127.0.0.1\"}");
        }
        StoredData.send(voter.clientPort(), "POST /v1/agent/drain {\"service\":\"drained\"}");
        put(voter, "/v1/agent/service/register", """
                {"Name":"reported","Address":"127.0.0.1","Port":1,"Check":{"TTL":"87600h"}}""");
        put(voter, "/v1/agent/check/warn/service:reported?note=slow", "");
        put(voter, "/v1/agent/service/deregister/removed", "");
        String id = Labels.ofInstance("reported", StoredData.MEMBER);
        StoredData.send(
                voter.clientPort(),
                "POST /v1/services/reported/instances/" + id + "/override {\"weight\":7,\"tags\":[\"t\"]}");
    }

    /** A space stands for the end of the key. */
    private static void awaitKey(StoreClient store, String prefix) {
        Await.until(
                "a key begins with " + prefix,
                () -> store.all(0).getKvsList().stream()
                        .anyMatch(pair -> (pair.getKey().toStringUtf8() + " ").startsWith(prefix)));
    }

    private static TokenCreateResponse createToken(StoreClient store) {
        return store.call(
                EtcdMethod.TOKEN_CREATE, TokenCreateRequest.newBuilder().setUser("app"), TokenCreateResponse.parser());
    }

    /** The indexes of these responses change with each start. */
    private static JsonObject withoutIndexes(AgentProcess voter, List<String> paths) throws Exception {
        JsonObject pages = new JsonObject();
        for (String path : paths) {
            String body = StoredData.send(voter.clientPort(), "GET " + path);
            pages.put(path, Json.decodeValue(body.replaceAll(",\"(index|CreateIndex|ModifyIndex)\":\\d+", "")));
        }
        return pages;
    }

    /** Returns the compacted revision. */
    private static long writeKeys(StoreClient store) {
        store.put("history", "compacted", 0);
        store.put("history", "kept by the compaction", 0);
        store.put("gone", "before the compaction", 0);
        delete(store, "gone", "");
        store.put("empty", "", 0);
        long compacted = store.revision();
        store.call(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(compacted).setPhysical(true));
        store.put("history", "third", 0);
        delete(store, "history", "");
        store.put("history", "created again", 0);
        store.put("größe/鍵", "longer than a page ".repeat(250), 0);
        ByteString binary = ByteString.copyFrom(new byte[] {0, -1, '\n', -128, 0});
        store.call(EtcdMethod.PUT, PutRequest.newBuilder().setKey(binary).setValue(binary));
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : List.of("txn/a", "txn/b", "txn/c")) {
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(binary);
        }
        store.call(EtcdMethod.TXN, txn);
        delete(store, "txn/a", "txn/c");
        for (long lease : List.of(1L, 2L, 3L, Long.MAX_VALUE)) {
            store.call(
                    EtcdMethod.LEASE_GRANT,
                    LeaseGrantRequest.newBuilder().setID(lease).setTTL(2 * StoredData.LONG_TTL_SECONDS));
        }
        store.put("leased/a", "1", 1);
        store.put("leased/b", "1", 1);
        store.put("leased/moved", "1", 1);
        store.put("leased/moved", "2", Long.MAX_VALUE);
        store.put("leased/revoked", "3", 3);
        store.call(EtcdMethod.LEASE_REVOKE, LeaseRevokeRequest.newBuilder().setID(3));
        return compacted;
    }

    private static void delete(StoreClient store, String key, String end) {
        store.call(
                EtcdMethod.DELETE_RANGE,
                DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setRangeEnd(ByteString.copyFromUtf8(end)));
    }

    /** The learner is removed again, because a test must not connect to a recorded port. */
    private static void addAndRemoveLearner(StoreClient store) {
        var add = MemberAddRequest.newBuilder()
                .setIsLearner(true)
                .addPeerURLs("http://127.0.0.1:" + TestCluster.ports(1).get(0));
        long id = store.call(EtcdMethod.MEMBER_ADD, add, MemberAddResponse.parser())
                .getMember()
                .getID();
        store.call(EtcdMethod.MEMBER_REMOVE, MemberRemoveRequest.newBuilder().setID(id));
    }

    /** Its agent is killed, so the instance stays for its TTL. */
    private static void registerInstance(Release release, Path directory, AgentMonitor voter) {
        try (AgentProcess sidecar = new AgentProcess(
                "sidecar",
                directory,
                List.of(
                        "--name=sidecar",
                        "--join=127.0.0.1:" + voter.port(),
                        "--listen-client-urls=http://127.0.0.1:"
                                + TestCluster.ports(1).get(0),
                        "--service=web",
                        "--service-id=web-1",
                        "--service-port=" + voter.port(),
                        "--service-tag=canary",
                        "--service-meta=version=7",
                        "--service-zone=eu-1",
                        "--service-weight=30",
                        "--ttl=" + StoredData.LONG_TTL_SECONDS + "s"))) {
            sidecar.setJar(release.jar());
            sidecar.start();
            Await.until(
                    "the instance passes", () -> voter.get(PAGES.get(0)).body().contains("passing"));
            Await.until(
                    "the history has it", () -> voter.get(PAGES.get(1)).body().contains("passing"));
        }
    }

    private static void writeThroughConsulApi(AgentProcess voter) throws Exception {
        String session = new JsonObject(put(voter, "/v1/session/create", """
                {"Name":"leader","TTL":"24h","LockDelay":"5s"}""")).getString("ID");
        put(voter, "/v1/kv/app/mode?flags=7", "fast");
        put(voter, "/v1/kv/app/lock?acquire=" + session, "held");
        put(voter, "/v1/agent/service/register", """
                {"Name":"orders","ID":"orders-1","Address":"127.0.0.1","Port":PORT,"Tags":["a","b"],"Meta":{"k":"v"},
                 "Weights":{"Passing":3,"Warning":1},"Checks":[
                  {"Name":"ttl","Notes":"reported","TTL":"1h","Status":"passing"},
                  {"HTTP":"http://127.0.0.1:PORT/livez?a=1,2","Method":"GET","Header":{"X-A":["1","2"]},"Interval":"7s","Timeout":"3s"},
                  {"TCP":"127.0.0.1:PORT","Interval":"8s"},
                  {"GRPC":"127.0.0.1:PORT/orders","GRPCUseTLS":true,"TLSSkipVerify":true,"Interval":"9s"},
                  {"Args":["true","x y"],"Interval":"10s"}]}""".replace("PORT", String.valueOf(voter.clientPort())));
        // The time until deregistration would run between the recording and a test, but not in maintenance mode.
        put(voter, "/v1/agent/service/register", """
                {"Name":"my_app","Address":"127.0.0.1",
                 "Check":{"TTL":"1h","Status":"passing","DeregisterCriticalServiceAfter":"2h"}}""");
        put(voter, "/v1/agent/service/maintenance/my_app?enable=true&reason=repair", "");
    }

    private static void enableAuthentication(StoreClient store) {
        for (String name : List.of("root", "app")) {
            store.call(
                    EtcdMethod.USER_ADD,
                    AuthUserAddRequest.newBuilder().setName(name).setPassword(StoredData.PASSWORD));
            store.call(EtcdMethod.ROLE_ADD, AuthRoleAddRequest.newBuilder().setName(name));
            store.call(
                    EtcdMethod.USER_GRANT_ROLE,
                    AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name));
        }
        var grant = AuthRoleGrantPermissionRequest.newBuilder().setName("app");
        grant.getPermBuilder()
                .setPermTypeValue(2)
                .setKey(ByteString.copyFromUtf8("app/"))
                .setRangeEnd(ByteString.copyFromUtf8("app0"));
        store.call(EtcdMethod.ROLE_GRANT_PERMISSION, grant);
        store.call(EtcdMethod.AUTH_ENABLE, AuthEnableRequest.newBuilder());
        store.logIn("root", StoredData.PASSWORD);
    }

    private static JsonObject pages(AgentMonitor voter) throws Exception {
        Await.until(
                "the instance is listed", () -> voter.get(PAGES.get(0)).body().contains("passing"));
        JsonObject pages = new JsonObject();
        for (String path : PAGES) {
            var response = voter.get(path);
            assertEquals(200, response.statusCode(), response::body);
            Object page = Json.decodeValue(response.body());
            if (page instanceof JsonObject object) {
                object.remove("index"); // the revision at which the agent has read the list
            }
            pages.put(path, page);
        }
        return pages;
    }

    /** Without the reserved space, the native library and SQLite's shared memory, which every start creates. */
    private static Map<String, byte[]> files(Path data) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        try (Stream<Path> all = Files.list(data)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                String name = file.getFileName().toString();
                if (!name.equals("ballast") && !name.endsWith("-shm")) {
                    files.put(data.getFileName() + "/" + name, Files.readAllBytes(file));
                }
            }
        }
        return files;
    }

    private static long number(Path database, String query) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:file:" + database + "?mode=ro");
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() ? row.getLong(1) : 0;
        }
    }

    private static void write(Path target, Map<String, byte[]> files, JsonObject expected) throws IOException {
        Files.createDirectories(target);
        Files.writeString(target.resolve(StoredData.EXPECTED), expected.encodePrettily() + "\n");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(target.resolve(StoredData.ARCHIVE)))) {
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                zip.putNextEntry(new ZipEntry(file.getKey()));
                zip.write(file.getValue());
            }
        }
    }
}
