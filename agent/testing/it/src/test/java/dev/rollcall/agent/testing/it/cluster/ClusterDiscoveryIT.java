package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests etcd's discovery protocol, with another cluster as its service. */
@LongTest
class ClusterDiscoveryIT {
    @Test
    void votersFindEachOther(@TempDir Path directory) throws Exception {
        List<AgentProcess> started = new ArrayList<>();
        try (AgentProcess service = AgentProcess.singleVoter("service", directory)) {
            service.start();
            new AgentMonitor(service.clientPort()).awaitReady();
            String url = "http://127.0.0.1:" + service.clientPort();

            AgentProcess early = voter("early", directory, url);
            early.start();
            assertEquals(1, early.awaitExit());
            assertTrue(
                    early.log().contains("write the number of voters to /_etcd/registry/t/_config/size"), early.log());

            try (Client client = Client.builder().endpoints(url).build()) {
                client.getKVClient()
                        .put(bytes("/_etcd/registry/t/_config/size"), bytes("2"))
                        .get(10, TimeUnit.SECONDS);
            }
            for (String name : List.of("n1", "n2")) {
                AgentProcess voter = voter(name, directory, url);
                started.add(voter);
                voter.start();
            }
            for (AgentProcess voter : started) {
                voter.await("is ready", () -> voter.log().contains("ready to serve client requests"));
            }
            AgentProcess late = voter("late", directory, url);
            late.start();
            assertEquals(1, late.awaitExit());
            assertTrue(late.log().contains("discovery: cluster is full"), late.log());
        } finally {
            started.forEach(AgentProcess::close);
        }
    }

    private static AgentProcess voter(String name, Path directory, String service) {
        List<Integer> ports = TestCluster.ports(2);
        String peer = "http://127.0.0.1:" + ports.get(1);
        return new AgentProcess(
                name,
                directory,
                List.of(
                        "--name=" + name,
                        "--data-dir=" + directory.resolve(name),
                        "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                        "--listen-peer-urls=" + peer,
                        "--initial-advertise-peer-urls=" + peer,
                        "--discovery-token=t",
                        "--discovery-endpoints=" + service));
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
