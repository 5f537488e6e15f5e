package dev.rollcall.agent.testing.it.etcd;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.GetOption;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests locks at agents in their own processes. */
@LongTest
class LockIT {
    private static final ByteSequence LOCK = bytes("l");

    @Test
    void waitingCallsSurviveFailedMembersAndKeepTheirOrder(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start();
            try (Client client = cluster.client(TestCluster.VOTERS)) {
                LockResponse held = get(client.getLockClient().lock(LOCK, lease(client, 600)));
                CompletableFuture<LockResponse> second = client.getLockClient().lock(LOCK, lease(client, 600));
                awaitCandidates(client, 2);
                CompletableFuture<LockResponse> third = client.getLockClient().lock(LOCK, lease(client, 600));
                awaitCandidates(client, 3);
                for (int i = 0; i < TestCluster.VOTERS; i++) {
                    cluster.agent(i).kill();
                    cluster.awaitReady(TestCluster.VOTERS);
                    cluster.agent(i).start();
                    cluster.awaitReady(i);
                }
                assertFalse(second.isDone(), () -> "the second call ended: " + second);
                get(client.getLockClient().unlock(held.getKey()));
                get(client.getLockClient().unlock(get(second).getKey()));
                get(third);
            }
        }
    }

    @Test
    void lockOfAClientThatStoppedIsReleased(@TempDir Path directory) throws Exception {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory)) {
            agent.start();
            new AgentMonitor(agent.clientPort()).awaitReady();
            try (Client client = Client.builder()
                    .endpoints("http://127.0.0.1:" + agent.clientPort())
                    .build()) {
                get(client.getLockClient().lock(LOCK, lease(client, 2)));
                get(client.getLockClient().lock(LOCK, lease(client, 600)));
                awaitCandidates(client, 1);
            }
        }
    }

    private static long lease(Client client, long seconds) throws Exception {
        return get(client.getLeaseClient().grant(seconds)).getID();
    }

    private static void awaitCandidates(Client client, int count) {
        GetOption all = GetOption.builder().isPrefix(true).withCountOnly(true).build();
        Await.until(
                count + " calls in the queue",
                () -> get(client.getKVClient().get(bytes("l/"), all)).getCount() == count);
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
