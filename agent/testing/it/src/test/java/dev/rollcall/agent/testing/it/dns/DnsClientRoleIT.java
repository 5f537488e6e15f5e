package dev.rollcall.agent.testing.it.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the DNS server of an agent without a store. */
class DnsClientRoleIT {
    /** Without members, the agent serves its last endpoint table with a TTL of 5 s. */
    @Test
    void servesStaleTableWithoutMembers(@TempDir Path directory) throws Exception {
        Program.assume("dig");
        List<Integer> ports = TestCluster.ports(2);
        try (DnsAgent voter = new DnsAgent(directory, Map.of());
                AgentProcess client = new AgentProcess(
                        "client",
                        directory,
                        List.of(
                                "--join=127.0.0.1:" + voter.clientPort(),
                                "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                                "--dns-listen=127.0.0.1:" + ports.get(1)))) {
            voter.put("orders", "o1", "10.0.0.1", 80);
            client.start();
            new AgentMonitor(ports.get(0)).awaitReady();
            Await.until("the client has the instance", () -> ttl(voter, ports.get(1)) == 0);
            voter.process().kill();
            Await.until("the client's table is stale", () -> ttl(voter, ports.get(1)) == 5);
            assertEquals(0, client.terminate());
        }
    }

    private static int ttl(DnsAgent voter, int port) throws Exception {
        String answer = voter.digAt(port, "+noall", "+answer", "orders.service.rollcall");
        return Integer.parseInt(answer.split("\\s+", -1)[1]);
    }
}
