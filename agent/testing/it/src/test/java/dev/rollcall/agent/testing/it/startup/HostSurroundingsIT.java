package dev.rollcall.agent.testing.it.startup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.IsolatedNetwork;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests wildcard addresses and plain listeners on a host whose network the test controls. */
class HostSurroundingsIT {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0", "[::]"})
    void dnsRespondsFromAddressesThatTheHostGetsLater(String wildcard) throws Exception {
        Program.assume("dig");
        try (IsolatedNetwork network = new IsolatedNetwork(directory);
                AgentProcess agent = voter(network, "--dns-listen=" + wildcard + ":8600")) {
            start(network, agent);
            network.run("ip", "addr", "add", "10.9.2.1/32", "dev", "lo");
            assertEquals("1\n", responses(network, "-b 10.9.1.1 a.rollcall @10.9.2.1"));
            // These are more than the agent keeps sockets for, and no interface lists them.
            assertEquals("70\n", responses(network, "$(seq -f 'a.rollcall @127.0.1.%g' 70)"));

            if (wildcard.equals("[::]")) {
                network.run("ip", "addr", "add", "fd00::1/128", "dev", "lo", "nodad");
                Await.until(
                        "IPv6 responds",
                        () -> responses(network, "+time=1 -b ::1 a.rollcall @fd00::1")
                                .equals("1\n"));
            }
        }
    }

    @Test
    void refusesServicesAtAWildcardAddress() throws Exception {
        try (IsolatedNetwork network = new IsolatedNetwork(directory);
                AgentProcess agent = voter(network)) {
            start(network, agent);
            for (String request : List.of(
                    "services/own/instances/a {'port':2,'address':'::'}",
                    "agent/service/register {'Name':'api','Port':3,'Address':'0:0::0'}",
                    "catalog/register {'Node':'n','Address':'0.0.0.0','Service':{'Service':'external','Port':4}}")) {
                String[] parts = request.replace('\'', '"').split(" ", 2);
                String response =
                        network.run("curl", "-sS", "-X", "PUT", "http://127.0.0.1:2379/v1/" + parts[0], "-d", parts[1]);
                assertTrue(response.contains("wildcard address"), response);
            }
        }
    }

    private AgentProcess voter(IsolatedNetwork network, String... flags) {
        return new AgentProcess("n1", directory, List.of(flags))
                .under(network.enter(), Map.of("ROLLCALL_DATA_DIR", directory + "/data"));
    }

    private static void start(IsolatedNetwork network, AgentProcess agent) {
        agent.start();
        Await.until(
                "the agent is ready",
                () -> network.get("http://127.0.0.1:2379/readyz").startsWith("ok"));
    }

    private static String responses(IsolatedNetwork network, String queries) throws Exception {
        return network.run("sh", "-c", "dig -p 8600 +tries=1 +time=20 " + queries + " | grep -c status: || true");
    }
}
