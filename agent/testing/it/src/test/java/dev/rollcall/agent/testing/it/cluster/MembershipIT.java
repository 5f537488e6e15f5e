package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LiveWriters;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberAddResponse;
import dev.rollcall.storage.api.MemberPromoteRequest;
import dev.rollcall.storage.api.MemberPromoteResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests membership changes under load with real processes. */
@LongTest
class MembershipIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private LiveCluster cluster;

    @BeforeEach
    void start() {
        cluster = new LiveCluster(directory).start();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void replacesMembersUnderLoad() {
        Node n1 = cluster.node("n1");
        Node n2 = cluster.node("n2");
        Node n3 = cluster.node("n3");
        Node n4 = cluster.node("n4");
        LiveWriters writers = new LiveWriters(cluster).at(n1).at(n2).at(n3);
        try (writers) {
            MemberAddResponse added = cluster.add(n4, true, n2);
            assertEquals("", added.getMember().getName());
            assertTrue(added.getMember().getIsLearner());
            List<Node> four = List.of(n1, n2, n3, n4);
            n4.start("existing", four);
            n4.awaitLog("ready to serve client requests");
            kill(writers, n4);
            long learner = added.getMember().getID();
            cluster.promote(learner, n3);
            cluster.awaitServing(n4);
            writers.at(n4).awaitProgress();

            Node leader = cluster.leader(n4);
            Node follower =
                    four.stream().filter(node -> node != leader).findFirst().orElseThrow();
            kill(writers, follower);

            Node removed = cluster.leader(n4) == n4 ? n1 : cluster.leader(n4);
            Node remaining = removed == n2 ? n3 : n2;
            long former = cluster.id(removed, remaining);
            writers.stopAt(removed);
            cluster.remove(former, remaining);
            assertEquals(1, removed.process.awaitExit());
            assertTrue(removed.process.log().contains("was removed from its cluster"), removed.process.log());
            writers.awaitProgress();
            removed.start("new", List.of(n1, n2, n3));
            assertEquals(1, removed.process.awaitExit(), "a removed member cannot start");

            removed.wipe();
            Member readded = cluster.add(removed, false, n4).getMember();
            assertNotEquals(former, readded.getID(), "IDs are never reused");
            removed.start("existing", four);
            cluster.awaitServing(removed);
            writers.at(removed).awaitProgress();

            kill(writers, cluster.leader(removed));
            writers.awaitProgress();
            writers.assertAllWritesSucceeded(four);
        }
    }

    /** Kills and restarts a member. Only the writers of the other members run meanwhile. */
    private void kill(LiveWriters writers, Node node) {
        boolean written = writers.isAt(node);
        writers.stopAt(node);
        node.process.kill();
        writers.awaitProgress();
        node.process.start();
        if (written) {
            cluster.awaitServing(node);
            writers.at(node).awaitProgress();
        }
    }

    @Test
    void countsPromotions() {
        Node n1 = cluster.node("n1");
        Node n4 = cluster.node("n4");
        List<Node> three = List.of(n1, cluster.node("n2"), cluster.node("n3"));
        MemberPromoteRequest voter =
                MemberPromoteRequest.newBuilder().setID(cluster.id(n1, n1)).build();
        for (Node node : three) {
            assertThrows(
                    EtcdException.class,
                    () -> cluster.call(node, EtcdMethod.MEMBER_PROMOTE, voter, MemberPromoteResponse.parser()));
        }
        long learner = cluster.add(n4, true, n1).getMember().getID();
        n4.start("existing", List.of(n1, three.get(1), three.get(2), n4));
        n4.awaitLog("ready to serve client requests");
        // A learner can be ready before the leader has its acknowledgement. Such a refusal has another reason.
        cluster.promote(learner, n1);
        String reason = "{Reason=\"" + EtcdError.NOT_LEARNER.text() + "\"}";
        Await.until("one promotion succeeded", () -> sumOfMetric(three, "etcd_server_learner_promote_successes") == 1);
        Await.until(
                "three promotions were refused",
                () -> sumOfMetric(three, "etcd_server_learner_promote_failures" + reason) == 3);
    }

    private static double sumOfMetric(List<Node> nodes, String series) throws IOException, InterruptedException {
        double sum = 0;
        for (Node node : nodes) {
            AgentMonitor vitals = new AgentMonitor(URI.create(node.client).getPort());
            sum += vitals.get("/metrics")
                    .body()
                    .lines()
                    .filter(line -> line.startsWith(series + " "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(series.length() + 1)))
                    .sum();
        }
        return sum;
    }

    @Test
    void readdsMemberWithoutData() {
        Node n1 = cluster.node("n1");
        Node n2 = cluster.node("n2");
        Node n3 = cluster.node("n3");
        List<Node> three = List.of(n1, n2, n3);
        LiveWriters writers = new LiveWriters(cluster).at(n1).at(n2).at(n3);
        try (writers) {
            writers.awaitProgress();
            writers.stopAt(n3);
            long former = cluster.id(n3, n1);
            n3.process.kill();
            n3.wipe();
            n3.start("new", three);
            assertEquals(1, n3.process.awaitExit());
            assertTrue(n3.process.log().contains("remove and add this member"), n3.process.log());
            n3.wipe();
            n3.start("existing", three);
            assertEquals(1, n3.process.awaitExit());
            assertTrue(n3.process.log().contains("has run before, with another data directory"), n3.process.log());

            cluster.remove(former, n1);
            n3.start("existing", three);
            assertEquals(1, n3.process.awaitExit());
            assertTrue(n3.process.log().contains("add it first with member add"), n3.process.log());

            Node n4 = cluster.node("n4");
            long id = cluster.add(n4, false, n2).getMember().getID();
            cluster.update(id, n3.peer, n1);
            n3.start("existing", three);
            cluster.awaitServing(n3);
            writers.at(n3).awaitProgress();
            writers.assertAllWritesSucceeded(three);
        }
    }

    /**
     * Two members change their peer URLs one after the other while a third is down, so that its member table is outdated.
     */
    @Test
    void findsMembersThatMovedDuringDowntime() {
        Node n1 = cluster.node("n1");
        Node n2 = cluster.node("n2");
        Node n3 = cluster.node("n3");
        List<Node> three = List.of(n1, n2, n3);
        LiveWriters writers = new LiveWriters(cluster).at(n1).at(n2);
        try (writers) {
            n3.process.kill();
            for (Node node : List.of(n1, n2)) {
                Node other = node == n1 ? n2 : n1;
                long id = cluster.id(node, other);
                writers.stopAt(node);
                writers.stopAt(other);
                node.move();
                cluster.update(id, node.peer, other);
                node.process.kill();
                node.start("existing", List.of(node));
                cluster.awaitServing(node);
                cluster.awaitServing(other);
                writers.at(node).at(other).awaitProgress();
            }
            n3.process.start();
            cluster.awaitServing(n3);
            writers.at(n3).awaitProgress();
            writers.assertAllWritesSucceeded(three);
        }
    }
}
