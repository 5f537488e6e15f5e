package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.PutRequest;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member whose heap cannot hold the index exits, and names a heap that can. */
@LongTest
class IndexTooLargeIT {
    private static final int KEYS = 5_000;
    private static final Pattern ADVICE = Pattern.compile("does not fit the heap.*(-Xmx\\d+m)");

    @Test
    void atAStart(@TempDir Path directory) throws Exception {
        try (AgentProcess agent = AgentProcess.singleVoter("n1", directory).withJvm("-Xmx256m")) {
            AgentMonitor monitor = new AgentMonitor(agent.clientPort());
            agent.start();
            monitor.awaitReady();
            fill(agent.clientPort());
            agent.terminate();

            start(agent, "-Xmx48m");
            String advised = awaitAdvice(agent);

            for (String heap : List.of("-Xmx80m", advised)) {
                start(agent, heap);
                monitor.awaitReady();
                assertEquals(
                        heap.equals(advised),
                        monitor.metric("rollcall_index_bytes") < monitor.metric("rollcall_index_quota_bytes"));
                agent.kill();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void fromTheLeader(boolean bySnapshot, @TempDir Path directory) {
        int entries = bySnapshot ? 100 : 100_000;
        try (LiveCluster cluster = new LiveCluster(
                directory, List.of("--snapshot-count=" + entries, "--snapshot-catchup-entries=" + entries))) {
            Node n1 = cluster.node("n1");
            n1.jvm = List.of("-Xmx256m");
            cluster.start("n1");
            fill(URI.create(n1.client).getPort());
            Await.until("the log is truncated", () -> !bySnapshot || n1.firstIndex() > entries);
            Node n2 = cluster.node("n2");
            n2.jvm = List.of(bySnapshot ? "-Xmx48m" : "-Xmx60m");
            n2.variables = exactly(n2.jvm.get(0));
            cluster.add(n2, true, n1);

            n2.start("existing", List.of(n1, n2));

            awaitAdvice(n2.process);
        }
    }

    private static void start(AgentProcess agent, String heap) {
        agent.withJvm(heap).under(List.of(), exactly(heap)).start();
    }

    /** The native executable gets no larger heap here: its advice has to hold as it is. */
    private static Map<String, String> exactly(String heap) {
        return Map.of("ROLLCALL_JAVA_OPTS", heap);
    }

    private static String awaitAdvice(AgentProcess agent) {
        assertNotEquals(0, agent.awaitExit());
        Matcher advice = ADVICE.matcher(agent.log());
        assertTrue(advice.find(), agent::log);
        return advice.group(1);
    }

    private static void fill(int port) {
        try (Flood flood = new Flood(port, 1)) {
            ByteString padding = ByteString.copyFrom(new byte[10_000]);
            Flood.Outcomes puts = flood.calls(
                    KEYS,
                    50,
                    EtcdMethod.PUT,
                    id -> PutRequest.newBuilder()
                            .setKey(Flood.key(id).concat(padding))
                            .build());
            assertEquals(KEYS, puts.ok(), puts::toString);
        }
    }
}
