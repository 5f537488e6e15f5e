package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LiveWriters;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.Member;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests with real processes that a cluster keeps three voters by itself, while clients write. */
@LongTest
public class AutopilotIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private LiveCluster cluster;

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void replacesDeadVoterAndLostDisk() {
        cluster = new LiveCluster(directory, List.of("--voters=3", "--replace-dead-after=4s"));
        List<Node> all =
                Stream.of("n1", "n2", "n3", "n4", "n5").map(cluster::node).toList();
        Node first = all.get(0);
        first.start("new", List.of(first));
        cluster.awaitServing(first);
        LiveWriters writers = new LiveWriters(cluster).at(first);
        try (writers) {
            for (Node node : all.subList(1, 5)) {
                node.startAuto(all);
                node.awaitLog("ready to serve client requests");
                writers.at(node); // also writes while its agent turns from a client into a voter
            }
            List<Node> voters = awaitThreeVoters(first, List.of());
            writers.awaitProgress();

            Node dead = other(voters, first);
            all.stream().filter(node -> !voters.contains(node)).forEach(writers::stopAt);
            writers.stopAt(dead);
            dead.process.kill();
            List<Node> next = awaitThreeVoters(first, List.of(dead));
            writers.awaitProgress();

            dead.startAuto(all);
            dead.awaitLog("was removed from the cluster: continuing as a client");
            writers.at(dead).awaitProgress();
            writers.stopAt(dead);
            dead.process.kill();

            Node lost = other(next, first);
            all.stream().filter(node -> !next.contains(node)).forEach(node -> node.process.kill());
            writers.stopAt(lost);
            long former = cluster.id(lost, first);
            lost.process.kill();
            lost.wipe();
            lost.startAuto(all);
            Await.until(
                    lost + " is a new member",
                    () -> awaitThreeVoters(first, List.of()).contains(lost) && cluster.id(lost, first) != former);
            assertNotEquals(former, cluster.id(lost, first));
            writers.at(lost).awaitProgress();
            writers.assertAllWritesSucceeded(next);
        }
    }

    /** On the loopback interface, the connections of a member at 127.0.0.2 come from 127.0.0.1. */
    @Test
    void voterKeepsAddressOfItsServicesAfterRestart() {
        cluster = new LiveCluster(directory, List.of("--voters=3"));
        List<Node> all = Stream.of("n1", "n2", "n3").map(cluster::node).toList();
        Node first = all.get(0);
        Node other = all.get(1);
        first.start("new", List.of(first));
        cluster.awaitServing(first);
        other.peer = other.peer.replace("127.0.0.1", "127.0.0.2");
        other.client = other.client.replace("127.0.0.1", "127.0.0.2");
        other.flags = List.of("--service=web", "--service-port=1");
        other.startAuto(all);
        all.get(2).startAuto(all);
        awaitThreeVoters(first, List.of());

        all.forEach(node -> node.process.kill());
        int restarted = other.process.log().length();
        other.startAuto(all);
        Await.until("its member listens", () -> {
            new Socket("127.0.0.2", URI.create(other.peer).getPort()).close();
            return true;
        });
        first.start("new", List.of(first));
        all.get(2).startAuto(all);

        Await.until("it is registered", () -> other.process.log().indexOf(" is registered as ", restarted) >= 0);
        assertFalse(other.process.log().contains("address changed"), other.process::log);
    }

    /** The voters are always started with the flags of their first start. */
    @Test
    void votersOfInitialClusterRejoinWithTheSameFlags() {
        cluster = new LiveCluster(directory, List.of("--voters=3", "--replace-dead-after=4s"));
        List<Node> initial = Stream.of("n1", "n2", "n3").map(cluster::node).toList();
        initial.forEach(node -> node.start("new", initial));
        initial.forEach(cluster::awaitServing);
        Node first = initial.get(0);
        Node second = initial.get(1);
        Node lost = initial.get(2);
        LiveWriters writers = new LiveWriters(cluster).at(first);
        try (writers) {
            long former = cluster.id(lost, first);
            lost.process.kill();
            lost.wipe();
            lost.start("new", initial);
            Await.until(
                    lost + " is a new voter",
                    () -> awaitThreeVoters(first, List.of()).contains(lost) && cluster.id(lost, first) != former);
            long id = cluster.id(lost, first);
            lost.process.kill();
            lost.start("new", initial);
            cluster.awaitServing(lost);
            assertEquals(id, cluster.id(lost, lost));
            writers.at(lost).awaitProgress();

            Node spare = cluster.node("n4");
            spare.startAuto(initial);
            spare.awaitLog("ready to serve client requests");
            second.process.kill();
            awaitThreeVoters(first, List.of(second));
            second.start("new", initial);
            assertEquals(1, second.process.awaitExit());
            second.awaitLog("the next start joins the cluster as a new member");
            second.start("new", initial);
            new AgentMonitor(URI.create(second.client).getPort()).awaitReady();
            writers.at(second).awaitProgress();
            writers.assertAllWritesSucceeded(List.of(first, lost, spare));
        }
    }

    private List<Node> awaitThreeVoters(Node at, Collection<Node> without) {
        List<Node> voters = new ArrayList<>();
        Await.until("there are three voters", () -> {
            voters.clear();
            for (Member member : cluster.list(at, true)) {
                assertFalse(member.getName().isEmpty() && !member.getIsLearner(), "a voter that never started");
                if (!member.getIsLearner()) {
                    voters.add(cluster.node(member.getName()));
                }
            }
            return voters.size() == 3 && voters.stream().noneMatch(without::contains);
        });
        assertEquals(3, voters.size());
        return List.copyOf(voters);
    }

    private static Node other(List<Node> voters, Node first) {
        return voters.stream().filter(node -> node != first).findFirst().orElseThrow();
    }
}
