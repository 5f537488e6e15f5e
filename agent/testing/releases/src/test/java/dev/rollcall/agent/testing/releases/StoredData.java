package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.TextFormat;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmResponse;
import dev.rollcall.storage.api.AuthRoleGetRequest;
import dev.rollcall.storage.api.AuthRoleGetResponse;
import dev.rollcall.storage.api.AuthRoleListRequest;
import dev.rollcall.storage.api.AuthRoleListResponse;
import dev.rollcall.storage.api.AuthStatusRequest;
import dev.rollcall.storage.api.AuthStatusResponse;
import dev.rollcall.storage.api.AuthUserGetRequest;
import dev.rollcall.storage.api.AuthUserGetResponse;
import dev.rollcall.storage.api.AuthUserListRequest;
import dev.rollcall.storage.api.AuthUserListResponse;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.HashKVResponse;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaseLeasesRequest;
import dev.rollcall.storage.api.LeaseLeasesResponse;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.MemberListRequest;
import dev.rollcall.storage.api.MemberListResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;

/** Where the recorded data of a release is, and how its content is read from an agent. */
final class StoredData {
    /** Has a directory for each release, which is named after its commit. */
    static final Path RECORDINGS = Release.CHECKOUT.resolve("agent/testing/releases/src/test/data");

    static final String MEMBER = "n1";
    static final String PASSWORD = "recorded";
    static final String ARCHIVE = "data.zip";
    static final String EXPECTED = "expected.json";
    static final String SNAPSHOT = "snapshot.db";

    static final String SERVICES = "services.json";
    static final String USED_SERVICES = "sidecar/used-services";

    /** Leases with a shorter TTL belong to the agent itself, and may expire during a test. */
    static final long LONG_TTL_SECONDS = 3_600;

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private StoredData() {}

    /** A client agent that holds only the services in use, and saves their names. */
    static AgentProcess sidecar(Path directory, int voterPort, int port) {
        return new AgentProcess(
                "sidecar",
                directory,
                List.of(
                        "--name=consumer",
                        "--join=127.0.0.1:" + voterPort,
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--data-dir=" + directory.resolve("sidecar"),
                        "--hold-used-only",
                        "--node-meta=rack:r1"));
    }

    /** Lets an agent read its store while authentication is enabled. */
    static AgentProcess withUser(AgentProcess agent, Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("password"), PASSWORD);
        return agent.withArguments(
                "--agent-user=root",
                "--agent-password-file=" + file,
                "--read-user=root",
                "--read-password-file=" + file);
    }

    /** Reads what a snapshot contains too: every change between two revisions, the leases, and users and roles. */
    static JsonObject content(StoreClient store, long compacted, long revision, boolean users) {
        AssertionError refused = assertThrows(AssertionError.class, () -> store.all(compacted - 1));
        JsonObject content = new JsonObject()
                .put("beforeCompaction", String.valueOf(refused.getCause()).replaceFirst(".*mvcc: ", ""))
                .put("changes", changes(store, compacted, revision))
                .put("leases", leases(store));
        return users ? content.put("auth", auth(store)) : content;
    }

    private static JsonArray changes(StoreClient store, long compacted, long revision) {
        JsonArray changes = new JsonArray();
        Map<String, KeyValue> before = new TreeMap<>();
        for (long at = compacted; at <= revision; at++) {
            Map<String, KeyValue> after = new TreeMap<>();
            for (KeyValue pair : store.all(at).getKvsList()) {
                String key = TextFormat.escapeBytes(pair.getKey());
                after.put(key, pair);
                if (!Objects.equals(pair, before.remove(key))) {
                    changes.add(
                            at + " put " + key + " create=" + pair.getCreateRevision() + " mod=" + pair.getModRevision()
                                    + " version=" + pair.getVersion() + " lease=" + pair.getLease() + " "
                                    + TextFormat.escapeBytes(pair.getValue()).replace("\\\"", "'"));
                }
            }
            for (String key : before.keySet()) {
                changes.add(at + " delete " + key);
            }
            before = after;
        }
        return changes;
    }

    static JsonArray leases(StoreClient store) {
        TreeSet<String> leases = new TreeSet<>();
        for (var listed : store.call(
                        EtcdMethod.LEASE_LEASES, LeaseLeasesRequest.newBuilder(), LeaseLeasesResponse.parser())
                .getLeasesList()) {
            var request =
                    LeaseTimeToLiveRequest.newBuilder().setID(listed.getID()).setKeys(true);
            var lease = store.call(EtcdMethod.LEASE_TIME_TO_LIVE, request, LeaseTimeToLiveResponse.parser());
            if (lease.getGrantedTTL() >= LONG_TTL_SECONDS) {
                leases.add(lease.getID() + " ttl=" + lease.getGrantedTTL() + " "
                        + lease.getKeysList().stream()
                                .map(TextFormat::escapeBytes)
                                .sorted()
                                .toList());
            }
        }
        return new JsonArray(new ArrayList<>(leases));
    }

    private static JsonArray auth(StoreClient store) {
        var status = store.call(EtcdMethod.AUTH_STATUS, AuthStatusRequest.newBuilder(), AuthStatusResponse.parser());
        JsonArray lines =
                new JsonArray().add("enabled=" + status.getEnabled() + " revision=" + status.getAuthRevision());
        for (String user : store.call(
                        EtcdMethod.USER_LIST, AuthUserListRequest.newBuilder(), AuthUserListResponse.parser())
                .getUsersList()) {
            var request = AuthUserGetRequest.newBuilder().setName(user);
            lines.add("user " + user + " "
                    + List.copyOf(store.call(EtcdMethod.USER_GET, request, AuthUserGetResponse.parser())
                            .getRolesList()));
        }
        for (String role : store.call(
                        EtcdMethod.ROLE_LIST, AuthRoleListRequest.newBuilder(), AuthRoleListResponse.parser())
                .getRolesList()) {
            var request = AuthRoleGetRequest.newBuilder().setRole(role);
            lines.add("role " + role + " "
                    + store.call(EtcdMethod.ROLE_GET, request, AuthRoleGetResponse.parser()).getPermList().stream()
                            .map(permission -> permission.getPermType() + " "
                                    + permission.getKey().toStringUtf8() + ".."
                                    + permission.getRangeEnd().toStringUtf8())
                            .toList());
        }
        return lines;
    }

    /** Reads what only a data directory contains: the identity, the members and the alarms. */
    static JsonArray cluster(StoreClient store) {
        var members = store.call(EtcdMethod.MEMBER_LIST, MemberListRequest.newBuilder(), MemberListResponse.parser());
        JsonArray lines = new JsonArray().add("cluster " + members.getHeader().getClusterId());
        members.getMembersList()
                .forEach(member -> lines.add("member " + member.getID() + " " + member.getName() + " "
                        + List.copyOf(member.getPeerURLsList()) + " learner=" + member.getIsLearner()));
        store.call(EtcdMethod.ALARM, AlarmRequest.newBuilder(), AlarmResponse.parser())
                .getAlarmsList()
                .forEach(alarm -> lines.add("alarm " + alarm.getMemberID() + " " + alarm.getAlarm()));
        return lines;
    }

    static int hash(StoreClient store, long revision) {
        return store.call(EtcdMethod.HASH_KV, HashKVRequest.newBuilder().setRevision(revision), HashKVResponse.parser())
                .getHash();
    }

    /** Sends a PUT request that has to succeed, and returns the response. */
    static String put(AgentProcess agent, String path, String body) throws IOException, InterruptedException {
        return send(agent.clientPort(), "PUT " + path + " " + body);
    }

    /** Sends a request of the form {@code METHOD PATH [BODY]} that has to succeed, and returns the response. */
    static String send(int port, String request) throws IOException, InterruptedException {
        HttpResponse<String> response = HTTP.send(
                AgentProbe.request("http://127.0.0.1:" + port, request).build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(2, response.statusCode() / 100, () -> response + ": " + response.body());
        return response.body();
    }
}
