package dev.rollcall.agent.process.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.rollcall.agent.process.LiveCluster;
import dev.rollcall.agent.process.LiveCluster.Node;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests voters whose flags describe a new cluster with a peer that has one already. */
class SecondClusterIT {
    @Test
    void voterRefusesOrJoinsButFoundsNoCluster(@TempDir Path directory) {
        try (LiveCluster cluster = new LiveCluster(directory).start("n1")) {
            Node old = cluster.node("n1");
            Node added = cluster.node("n2");
            List<Node> all = List.of(cluster.node("n3"), added, old);
            old.process.signal("STOP");
            added.start("new", all);
            added.awaitLog("waits for a peer that runs");
            old.process.signal("CONT");
            assertEquals(1, added.process.awaitExit());
            added.awaitLog("rollcall member add n2 --learner --peer-urls " + added.peer);
            assertFalse(Files.exists(added.data.resolve("log.db")));

            old.process.kill();
            added.flags = List.of("--voters=3");
            added.start("new", all);
            added.awaitLog("for n1, which may have a cluster already");
            added.process.signal("STOP"); // so that a slow restart cannot outlast its wait
            old.start("new", all);
            cluster.awaitServing(old);
            added.process.signal("CONT");
            added.awaitLog("ready to serve client requests");
            assertEquals(cluster.list(old, true), cluster.list(added, true));
        }
    }
}
