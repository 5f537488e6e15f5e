package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.sqlite.RevisionBump;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests recovery after a permanent loss of two of three members. */
@LongTest
class ForceNewClusterIT {
    private static final int KEYS = 300;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void recoversWithOneMemberAndAllData() throws IOException {
        try (LiveCluster cluster = new LiveCluster(directory).start()) {
            Node n1 = cluster.node("n1");
            Node n2 = cluster.node("n2");
            Node n3 = cluster.node("n3");
            List<Node> all = List.of(n1, n2, n3);
            for (int i = 0; i < KEYS; i++) {
                put(cluster, n1, "k" + i);
            }
            long clusterId = cluster.status(n1).getHeader().getClusterId();
            long self = cluster.id(n1, n1);
            cluster.add(cluster.node("learner"), true, n1);

            n1.process.kill();
            n1.flags = List.of("--force-new-cluster");
            n1.start("new", all);
            assertEquals(1, n1.process.awaitExit(), "the other members are a quorum");
            assertTrue(n1.process.log().contains("start this member without the flag"), n1.process.log());

            n2.process.kill();
            n3.process.kill();
            n1.start("new", all);
            cluster.awaitServing(n1);
            assertEquals(clusterId, cluster.status(n1).getHeader().getClusterId());
            assertEquals(List.of(self), ids(cluster, n1));
            assertEquals(KEYS, count(cluster, n1));
            assertTrue(cluster.status(n1).getHeader().getRevision() > RevisionBump.STEP);

            n1.process.kill();
            n1.flags = List.of();
            n1.start("new", all);
            cluster.awaitServing(n1);
            assertEquals(List.of(self), ids(cluster, n1));
            assertEquals(KEYS, count(cluster, n1));
            n1.process.kill();
            n1.flags = List.of("--force-new-cluster");
            n1.start("new", all);
            cluster.awaitServing(n1);
            put(cluster, n1, "alone");

            // The removed members must stop when they are started again.
            n2.start("new", all);
            n3.start("new", all);
            assertEquals(1, n2.process.awaitExit());
            assertEquals(1, n3.process.awaitExit());
            put(cluster, n1, "undisturbed");

            n2.wipe();
            long added = cluster.add(n2, false, n1).getMember().getID();
            assertNotEquals(self, added);
            n2.start("existing", List.of(n1, n2));
            cluster.awaitServing(n2);
            assertEquals(KEYS + 2, count(cluster, n2));
            assertEquals(
                    cluster.status(n1).getHeader().getRevision(),
                    cluster.status(n2).getHeader().getRevision());

            n1.process.kill();
            n1.start("new", all);
            cluster.awaitServing(n1);
            assertEquals(2, ids(cluster, n1).size(), "repeating the flag removes no members");

            n1.process.kill();
            n1.flags = List.of();
            n1.start("new", all);
            cluster.awaitServing(n1);
            put(cluster, n1, "normal");
            assertEquals(KEYS + 3, count(cluster, n2));
        }
    }

    @Test
    void recoversWithAMemberThatWasAddedAfterAnotherChange() throws IOException {
        try (LiveCluster cluster = new LiveCluster(directory).start()) {
            Node n1 = cluster.node("n1");
            Node late = cluster.node("late");
            Stream.of("n1", "n2", "n3")
                    .forEach(name -> cluster.node(name).process.kill());
            n1.flags = List.of("--force-new-cluster");
            n1.start("new", List.of(n1));
            cluster.awaitServing(n1);
            long added = cluster.add(late, false, n1).getMember().getID();
            late.start("existing", List.of(n1, late));
            cluster.awaitServing(late);
            put(cluster, late, "kept");

            n1.process.kill();
            late.process.kill();
            late.flags = List.of("--force-new-cluster");
            late.start("existing", List.of(n1, late));
            cluster.awaitServing(late);
            assertEquals(List.of(added), ids(cluster, late));
            assertEquals(1, count(cluster, late));
        }
    }

    /** The flag is in a file that all voters share. */
    @Test
    void flagOnAllMembersLeavesOneClusterAtMost() {
        try (LiveCluster cluster = new LiveCluster(directory).start()) {
            List<Node> all = Stream.of("n1", "n2", "n3").map(cluster::node).toList();
            all.forEach(node -> node.process.kill());
            for (Node node : all) {
                node.flags = List.of("--force-new-cluster");
                node.start("new", all);
            }
            Await.until(
                    "two members are refused",
                    () -> all.stream()
                                    .filter(node -> node.process.log().contains("start this member without the flag"))
                                    .count()
                            >= 2);
        }
    }

    private static List<Long> ids(LiveCluster cluster, Node at) {
        return cluster.list(at, true).stream().map(member -> member.getID()).toList();
    }

    private static void put(LiveCluster cluster, Node at, String key) {
        PutRequest request =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        cluster.call(at, EtcdMethod.PUT, request, PutResponse.parser());
    }

    private static long count(LiveCluster cluster, Node at) {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[1]))
                .setRangeEnd(ByteString.copyFrom(new byte[1]))
                .setCountOnly(true)
                .build();
        return cluster.call(at, EtcdMethod.RANGE, all, RangeResponse.parser()).getCount();
    }
}
