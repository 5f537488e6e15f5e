package dev.rollcall.agent.store.etcd.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.store.etcd.FakeMember;
import dev.rollcall.agent.store.etcd.MemberBackend;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.store.etcd.serving.EtcdLimits;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.registry.platform.settings.WatchedFile;
import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.auth.Permission;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests authentication with jetcd, and with the client of agents. */
class AuthClientsTest {
    private final ApiFixture server = new ApiFixture();
    private final FakeMember member = new FakeMember(server.vertx());
    private final MemberBackend backend =
            new MemberBackend(server.vertx(), member.parts(), EtcdLimits.DEFAULT, MemberConfig.Auth.DEFAULT);
    private String url = "";

    /** Alice may read and write key a. */
    @BeforeEach
    void enable() throws Exception {
        url = "http://" + ServerFixture.endpoint(server.serve(backend));
        try (Client anonymous = Client.builder().endpoints(url).build()) {
            Auth auth = anonymous.getAuthClient();
            get(auth.userAdd(bytes("root"), bytes("root password")));
            get(auth.userGrantRole(bytes("root"), bytes("root")));
            get(auth.userAdd(bytes("alice"), bytes("alice password")));
            get(auth.roleAdd(bytes("team")));
            get(auth.roleGrantPermission(bytes("team"), bytes("a"), bytes("b"), Permission.Type.READWRITE));
            get(auth.userGrantRole(bytes("alice"), bytes("team")));
            get(auth.authEnable());
        }
    }

    @AfterEach
    void close() {
        backend.close();
        server.close();
        member.close();
    }

    private Client login(String user, String password) {
        return Client.builder()
                .endpoints(url)
                .user(bytes(user))
                .password(bytes(password))
                .build();
    }

    @Test
    void jetcdLogsIn() throws Exception {
        try (Client alice = login("alice", "alice password")) {
            get(alice.getKVClient().put(bytes("a"), bytes("1")));
            assertEquals(1, get(alice.getKVClient().get(bytes("a"))).getCount());
            ExecutionException denied = assertThrows(
                    ExecutionException.class, () -> get(alice.getKVClient().get(bytes("b"))));
            assertTrue(
                    String.valueOf(denied.getMessage()).contains("etcdserver: permission denied"), denied::getMessage);
        }
        try (Client wrong = login("alice", "x")) {
            ExecutionException failed = assertThrows(
                    ExecutionException.class, () -> get(wrong.getKVClient().get(bytes("a"))));
            assertTrue(String.valueOf(failed.getMessage()).contains("UNAUTHENTICATED"), failed::getMessage);
        }
    }

    @Test
    void jetcdManagesUsersAndRoles() throws Exception {
        try (Client root = login("root", "root password")) {
            Auth auth = root.getAuthClient();
            assertEquals(List.of("alice", "root"), get(auth.userList()).getUsers());
            assertEquals(List.of("team"), get(auth.userGet(bytes("alice"))).getRoles());
            assertEquals(1, get(auth.roleGet(bytes("team"))).getPermissions().size());
            get(auth.roleRevokePermission(bytes("team"), bytes("a"), bytes("b")));
            get(auth.userRevokeRole(bytes("alice"), bytes("team")));
            get(auth.roleDelete(bytes("team")));
            get(auth.userChangePassword(bytes("alice"), bytes("new")));
            get(auth.userDelete(bytes("alice")));
            get(auth.authDisable());
        }
    }

    /** An agent logs in only when the store requires it, and again when its token is invalid. */
    @Test
    void agentsLogInWhenNecessary() throws Exception {
        EtcdClient alice = new EtcdClient(server.vertx(), new AuthenticatedBackend(backend, "alice", "alice password"));
        assertEquals(0, backend.authentication().tokens());
        await(alice.put("a", "1", 0));
        assertEquals(1, backend.authentication().tokens());
        try (Client root = login("root", "root password")) {
            get(root.getAuthClient().userChangePassword(bytes("alice"), bytes("new")));
            ExecutionException failed = assertThrows(ExecutionException.class, () -> await(alice.put("a", "2", 0)));
            assertTrue(String.valueOf(failed.getMessage()).contains("authentication failed"), failed::getMessage);
            get(root.getAuthClient().userChangePassword(bytes("alice"), bytes("alice password")));
        }
        await(alice.put("a", "3", 0));
        await(alice.close());
    }

    /** A stream keeps its token, and all watches of a client share it. */
    @Test
    void watchesContinueAfterTheirTokenHasEndedOrOneIsDenied() throws Exception {
        EtcdClient alice = new EtcdClient(server.vertx(), new AuthenticatedBackend(backend, "alice", "alice password"));
        List<KeyValue.Change> events = new CopyOnWriteArrayList<>();
        await(follow(alice, "a1", events));
        try (Client root = login("root", "root password")) {
            get(root.getAuthClient().userChangePassword(bytes("alice"), bytes("alice password")));
        }
        Future<Void> denied = follow(alice, "b", events);
        await(follow(alice, "a2", events));
        await(alice.put("a1", "v"));
        await(alice.put("a2", "v"));
        server.until("both watches deliver", () -> events.size() == 2);
        assertFalse(denied.isComplete());
        await(alice.close());
    }

    /** Starts a mirror of a prefix. The future completes when its first watch delivers. */
    private Future<Void> follow(EtcdClient client, String prefix, List<KeyValue.Change> events) {
        Promise<Void> opened = Promise.promise();
        KeyMirror.Listener listener = (revision, changes) -> {
            opened.tryComplete();
            events.addAll(changes);
        };
        EventLoop loop = new VertxEventLoop(server.vertx());
        loop.run(KeyMirror.ofChanges(loop, new EtcdKeyValue(client), prefix, listener, 0)::start);
        return opened.future();
    }

    /** The file gets the new password first, and the store later. */
    @Test
    void agentsFollowTheirPasswordFile(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("password"), "alice password\n");
        AgentConfig config =
                ConfigLoader.load(new String[] {"--agent-user=alice", "--agent-password-file=" + file}, Map.of());
        AgentConfig.Credentials user = Objects.requireNonNull(config.auth().agent());
        EtcdClient alice = new EtcdClient(
                server.vertx(), new AuthenticatedBackend(backend, user.user(), user.passwords(), user.source()));
        Files.delete(file);
        config.files().forEach(WatchedFile::refresh);
        assertEquals("alice password", user.password());

        Files.writeString(file, "new\n");
        config.files().forEach(WatchedFile::refresh);
        await(alice.put("a", "1", 0));
        try (Client root = login("root", "root password")) {
            get(root.getAuthClient().userChangePassword(bytes("alice"), bytes("new")));
        }
        await(alice.put("a", "2", 0));
        await(alice.close());
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.toCompletionStage().toCompletableFuture().get(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
