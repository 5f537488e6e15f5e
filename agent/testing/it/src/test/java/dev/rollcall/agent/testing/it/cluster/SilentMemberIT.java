package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.CloseableClient;
import io.grpc.stub.StreamObserver;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a client agent whose member hangs without closing connections. Leases that are renewed through the agent must not
 * expire, neither the agent's own nor those of other clients.
 */
@LongTest
class SilentMemberIT {
    private static final int TTL_S = 2;
    private static final int CLIENT = TestCluster.VOTERS;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void renewsLeasesWhenMemberHangs() throws Exception {
        try (TestCluster cluster = new TestCluster(directory);
                AgentProcess sidecar = sidecar(cluster)) {
            cluster.start();
            sidecar.start();
            for (boolean leader : new boolean[] {false, true}) {
                assertLeasesSurvive(cluster, leader);
            }
        }
    }

    private void assertLeasesSurvive(TestCluster cluster, boolean leader) throws Exception {
        Await.until("the instance is registered", () -> instance(cluster, 0) != null);
        try (Client throughAgent = cluster.client(CLIENT)) {
            String key = "held/" + leader;
            CloseableClient renewals = keepAlive(throughAgent, key);
            for (int hung : voters(cluster, leader)) {
                int healthy = (hung + 1) % TestCluster.VOTERS;
                KeyValue before = instance(cluster, healthy);
                assertNotNull(before);
                cluster.agent(hung).signal("STOP");
                try {
                    awaitExpiryOfOtherLease(cluster, healthy);
                    KeyValue after = instance(cluster, healthy);
                    assertNotNull(after, "the instance has expired");
                    assertEquals(before.getCreateRevision(), after.getCreateRevision(), "the instance had expired");
                    assertEquals(1, get(cluster, healthy, key).size(), "the key of another client has expired");
                } finally {
                    cluster.agent(hung).signal("CONT");
                }
                cluster.awaitReady(hung);
            }
            renewals.close();
        }
    }

    /**
     * Waits until leases have expired that were granted when the member hung and have a longer TTL than those under test.
     */
    private static void awaitExpiryOfOtherLease(TestCluster cluster, int member) throws Exception {
        try (Client etcd = cluster.client(member)) {
            Await.until("a lease is granted", () -> {
                put(etcd, "clock", 2 * TTL_S);
                return true;
            });
            Await.until("the lease expires", () -> get(cluster, member, "clock").isEmpty());
        }
    }

    /** The voters to pause: the leader, or both followers, one of which may be the agent's current member. */
    private static List<Integer> voters(TestCluster cluster, boolean leader) throws Exception {
        JsonArray members = new JsonArray(cluster.get(0, "/v1/members").body());
        return members.stream()
                .map(JsonObject.class::cast)
                .filter(member -> member.getBoolean("leader") == leader)
                .map(member -> Integer.parseInt(member.getString("name").substring(1)))
                .toList();
    }

    /** Keeps a key alive like clients of etcd. */
    private static CloseableClient keepAlive(Client etcd, String key) throws Exception {
        long lease = put(etcd, key, TTL_S);
        return etcd.getLeaseClient().keepAlive(lease, new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {}

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onCompleted() {}
        });
    }

    private static long put(Client etcd, String key, long ttlSeconds) throws Exception {
        long lease = etcd.getLeaseClient()
                .grant(ttlSeconds)
                .get(20, TimeUnit.SECONDS)
                .getID();
        PutOption held = PutOption.builder().withLeaseId(lease).build();
        etcd.getKVClient().put(bytes(key), bytes(""), held).get(20, TimeUnit.SECONDS);
        return lease;
    }

    private static @Nullable KeyValue instance(TestCluster cluster, int member) throws Exception {
        List<KeyValue> found = get(cluster, member, "rollcall/instances/held/held-1");
        return found.isEmpty() ? null : found.get(0);
    }

    private static List<KeyValue> get(TestCluster cluster, int member, String key) throws Exception {
        try (Client etcd = cluster.client(member)) {
            return etcd.getKVClient().get(bytes(key)).get(20, TimeUnit.SECONDS).getKvs();
        }
    }

    private AgentProcess sidecar(TestCluster cluster) {
        int port = TestCluster.ports(1).get(0);
        String join =
                String.join(",", cluster.url(0), cluster.url(1), cluster.url(2)).replace("http://", "");
        return new AgentProcess(
                "sidecar",
                directory,
                List.of(
                        "--join=" + join,
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--service=held",
                        "--service-id=held-1",
                        "--service-port=" + port,
                        "--ttl=" + TTL_S + "s"));
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
