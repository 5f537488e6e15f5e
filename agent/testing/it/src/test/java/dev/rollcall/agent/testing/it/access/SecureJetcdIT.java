package dev.rollcall.agent.testing.it.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Cluster;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.Maintenance;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Uses every API of jetcd over TLS, on a member that requires a client certificate and a user. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecureJetcdIT {
    private static final String DENIED = "etcdserver: permission denied";

    private final List<Integer> ports = TestCluster.ports(2);
    private final String url = "https://127.0.0.1:" + ports.get(0);

    @SuppressWarnings("NullAway.Init")
    private Path certs;

    @SuppressWarnings("NullAway.Init")
    private AgentProcess agent;

    /** Alice may read and write the keys with the prefix "a/". The certificate names no user of the store. */
    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        certs = directory.resolve("certs");
        List<String> certificates = new ArrayList<>(AgentProcess.rollcall());
        certificates.addAll(List.of("certs", "init", "--hosts=127.0.0.1", "--users=app", "--directory=" + certs));
        Program.run(0, certificates);
        agent = new AgentProcess(
                "n1",
                directory,
                List.of(
                        "--name=n1",
                        "--data-dir=" + directory.resolve("data"),
                        "--listen-client-urls=" + url,
                        "--advertise-client-urls=" + url,
                        "--initial-cluster=n1=https://127.0.0.1:" + ports.get(1),
                        "--certs-dir=" + certs,
                        "--bcrypt-cost=4"));
        agent.start();
        try (Client anonymous = client(null)) {
            Await.until("the member is ready", () -> {
                get(anonymous.getKVClient().get(bytes("k")));
                return true;
            });
            Auth auth = anonymous.getAuthClient();
            for (String user : List.of("root", "alice", "bob")) {
                get(auth.userAdd(bytes(user), bytes("password of " + user)));
                get(auth.roleAdd(bytes(user)));
                get(auth.userGrantRole(bytes(user), bytes(user)));
            }
            get(auth.roleGrantPermission(bytes("alice"), bytes("a/"), bytes("a0"), Permission.Type.READWRITE));
            get(auth.authEnable());
            assertDenied(anonymous.getKVClient().get(bytes("a/k")));
        }
    }

    @AfterAll
    void stop() {
        agent.close();
    }

    private File file(String name) {
        return certs.resolve(name).toFile();
    }

    /** A client with a certificate that logs in as the user, if there is one. */
    private Client client(@Nullable String user) throws SSLException {
        SslContextBuilder tls = GrpcSslContexts.forClient()
                .trustManager(file("ca.crt"))
                .keyManager(file("client-app.crt"), file("client-app.key"));
        var builder = Client.builder().endpoints(url).sslContext(tls.build()).retryMaxAttempts(1);
        return user == null
                ? builder.build()
                : builder.user(bytes(user))
                        .password(bytes("password of " + user))
                        .build();
    }

    @Test
    void refusesClientsWithoutCertificate() throws Exception {
        try (Client stranger = Client.builder()
                .endpoints(url)
                .sslContext(
                        GrpcSslContexts.forClient().trustManager(file("ca.crt")).build())
                .retryMaxAttempts(1)
                .waitForReady(false)
                .build()) {
            assertFails("ssl exception", stranger.getMaintenanceClient().listAlarms());
        }
    }

    @Test
    void rootUsesEveryApi() throws Exception {
        try (Client root = client("root")) {
            useKeys(root, "k/");
            useLeases(root, "k/");
            useLocksAndElections(root, "k/");
            get(root.getKVClient().compact(2));

            Maintenance maintenance = root.getMaintenanceClient();
            assertEquals(List.of(), get(maintenance.listAlarms()).getAlarms());
            long leader = get(maintenance.statusMember(url)).getLeader();
            assertTrue(get(maintenance.hashKV(url, 0)).getHash() != 0);
            get(maintenance.defragmentMember(url));
            get(maintenance.moveLeader(leader));
            ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
            assertEquals(get(maintenance.snapshot(snapshot)), snapshot.size());

            Cluster cluster = root.getClusterClient();
            long learner = get(cluster.addMember(List.of(URI.create("https://127.0.0.1:1")), true))
                    .getMember()
                    .getId();
            get(cluster.updateMember(learner, List.of(URI.create("https://127.0.0.1:2"))));
            assertFails("can only promote a learner member which is in sync", cluster.promoteMember(learner));
            assertEquals(2, get(cluster.listMember()).getMembers().size());
            get(cluster.removeMember(learner));

            Auth auth = root.getAuthClient();
            assertEquals(List.of("alice", "bob", "root"), get(auth.userList()).getUsers());
            ByteSequence bob = bytes("bob");
            get(auth.roleGrantPermission(bob, bytes("b"), bytes("c"), Permission.Type.READ));
            assertEquals(1, get(auth.roleGet(bob)).getPermissions().size());
            get(auth.roleRevokePermission(bob, bytes("b"), bytes("c")));
            assertEquals(0, get(auth.roleGet(bob)).getPermissions().size());
            get(auth.userRevokeRole(bob, bob));
            assertEquals(List.of(), get(auth.userGet(bob)).getRoles());
            get(auth.userChangePassword(bob, bytes("new")));
            get(auth.userDelete(bob));
            get(auth.roleDelete(bob));
            assertEquals(List.of("alice", "root"), get(auth.roleList()).getRoles());
            get(auth.authDisable());
            get(auth.authEnable());
        }
    }

    @Test
    void userWithFewRightsUsesOnlyItsKeys() throws Exception {
        try (Client alice = client("alice")) {
            useKeys(alice, "a/");
            useLeases(alice, "a/");
            useLocksAndElections(alice, "a/");
            long lease = get(alice.getLeaseClient().grant(600)).getID();
            Maintenance maintenance = alice.getMaintenanceClient();
            Cluster cluster = alice.getClusterClient();
            Auth auth = alice.getAuthClient();
            for (Supplier<CompletableFuture<?>> call : List.<Supplier<CompletableFuture<?>>>of(
                    () -> alice.getKVClient().get(bytes("b")),
                    () -> alice.getKVClient()
                            .get(
                                    bytes("a/"),
                                    GetOption.builder().withRange(bytes("b")).build()),
                    () -> alice.getKVClient().put(bytes("b"), bytes("v")),
                    () -> alice.getKVClient().delete(bytes("b")),
                    () -> alice.getKVClient()
                            .txn()
                            .Else(Op.get(bytes("b"), GetOption.DEFAULT))
                            .commit(),
                    () -> alice.getKVClient().compact(2),
                    () -> alice.getLockClient().lock(bytes("b"), lease),
                    () -> alice.getElectionClient().campaign(bytes("b"), lease, bytes("v")),
                    () -> alice.getElectionClient().leader(bytes("b")),
                    () -> maintenance.defragmentMember(url),
                    () -> maintenance.hashKV(url, 0),
                    () -> maintenance.snapshot(new ByteArrayOutputStream()),
                    () -> maintenance.moveLeader(1),
                    () -> cluster.addMember(List.of(URI.create("https://127.0.0.1:1"))),
                    () -> cluster.removeMember(1),
                    () -> auth.userList(),
                    () -> auth.userGet(bytes("root")),
                    () -> auth.userChangePassword(bytes("alice"), bytes("new")),
                    () -> auth.roleGrantPermission(bytes("alice"), bytes("b"), bytes("c"), Permission.Type.READ),
                    () -> auth.authDisable())) {
                assertDenied(call.get());
            }
            BlockingQueue<String> seen = new LinkedBlockingQueue<>();
            try (Watch.Watcher refused = alice.getWatchClient()
                    .watch(bytes("b"), response -> seen.add("event"), error -> seen.add(error.toString()))) {
                String error = next(seen);
                assertTrue(error.contains(DENIED), error);
                assertFalse(refused.isClosed());
            }
        }
    }

    private static void useKeys(Client client, String prefix) throws Exception {
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        ByteSequence key = bytes(prefix + "k");
        KV keys = client.getKVClient();
        long next = get(keys.get(key)).getHeader().getRevision() + 1;
        try (Watch.Watcher watcher = client.getWatchClient()
                .watch(
                        key,
                        WatchOption.builder().withRevision(next).build(),
                        response -> response.getEvents()
                                .forEach(event -> seen.add(event.getEventType() + " "
                                        + event.getKeyValue().getValue())),
                        error -> seen.add(error.toString()))) {
            get(keys.put(key, bytes("1")));
            assertEquals("PUT 1", next(seen));
            assertTrue(get(keys.txn()
                            .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.value(bytes("1"))))
                            .Then(Op.put(key, bytes("2"), PutOption.DEFAULT))
                            .commit())
                    .isSucceeded());
            assertEquals("PUT 2", next(seen));
            assertEquals(bytes("2"), get(keys.get(key)).getKvs().get(0).getValue());
            assertEquals(1, get(keys.delete(key)).getDeleted());
            assertEquals("DELETE ", next(seen));
            assertFalse(watcher.isClosed());
        }
    }

    private static void useLeases(Client client, String prefix) throws Exception {
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        Lease leases = client.getLeaseClient();
        long lease = get(leases.grant(600)).getID();
        ByteSequence key = bytes(prefix + "leased");
        get(client.getKVClient()
                .put(key, bytes("v"), PutOption.builder().withLeaseId(lease).build()));
        assertEquals(600, get(leases.keepAliveOnce(lease)).getTTL());
        try (CloseableClient renewal = leases.keepAlive(lease, renewals(seen))) {
            assertEquals("TTL 600", next(seen), renewal::toString);
        }
        assertEquals(
                List.of(key),
                get(leases.timeToLive(
                                lease, LeaseOption.builder().withAttachedKeys().build()))
                        .getKeys());
        get(leases.revoke(lease));
        assertEquals(0, get(client.getKVClient().get(key)).getCount());
    }

    private static void useLocksAndElections(Client client, String prefix) throws Exception {
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        long lease = get(client.getLeaseClient().grant(600)).getID();
        ByteSequence name = bytes(prefix + "lock");
        get(client.getLockClient()
                .unlock(get(client.getLockClient().lock(name, lease)).getKey()));
        Election elections = client.getElectionClient();
        elections.observe(name, new Election.Listener() {
            @Override
            public void onNext(LeaderResponse response) {
                seen.add("leader " + response.getKv().getValue());
            }

            @Override
            public void onError(Throwable error) {
                seen.add(error.toString());
            }

            @Override
            public void onCompleted() {}
        });
        CampaignResponse won = get(elections.campaign(name, lease, bytes("one")));
        assertEquals("leader one", next(seen));
        get(elections.proclaim(won.getLeader(), bytes("two")));
        assertEquals("leader two", next(seen));
        assertEquals(bytes("two"), get(elections.leader(name)).getKv().getValue());
        get(elections.resign(won.getLeader()));
        get(client.getLeaseClient().revoke(lease));
    }

    private static StreamObserver<LeaseKeepAliveResponse> renewals(BlockingQueue<String> seen) {
        return new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                seen.add("TTL " + response.getTTL());
            }

            @Override
            public void onError(Throwable error) {
                seen.add(error.toString());
            }

            @Override
            public void onCompleted() {}
        };
    }

    private static String next(BlockingQueue<String> seen) throws InterruptedException {
        return String.valueOf(seen.poll(30, TimeUnit.SECONDS));
    }

    private static void assertDenied(CompletableFuture<?> call) {
        assertFails(DENIED, call);
    }

    private static void assertFails(String message, CompletableFuture<?> call) {
        ExecutionException failure = assertThrows(ExecutionException.class, () -> get(call));
        assertTrue(failure.toString().contains(message), failure::toString);
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
