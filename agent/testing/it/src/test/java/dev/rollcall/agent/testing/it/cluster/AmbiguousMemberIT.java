package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.client.fixture.Await;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how commands select a member by its name. */
class AmbiguousMemberIT {
    @Test
    void nameOfTwoMembersSelectsNeither(@TempDir Path directory) {
        try (LiveCluster cluster = new LiveCluster(directory)) {
            cluster.start("n1", "n2");
            Node first = cluster.node("n1");
            Node second = cluster.node("n2");
            second.process.terminate();
            second.flags = List.of("--name=n1");
            second.start("existing", List.of(second));
            Await.until(
                    "both have the same name",
                    () -> cluster.list(first, false).stream()
                            .allMatch(member -> member.getName().equals("n1")));

            AgentProcess.Result result = new Callers(null)
                    .run(URI.create(first.client).getPort(), "member", "remove", "n1", "--endpoints=" + first.client);

            assertEquals(1, result.exitCode(), result::output);
            assertTrue(result.output().contains("2 members have the name 'n1'"), result::output);
            assertEquals(2, cluster.list(first, false).size());
        }
    }
}
