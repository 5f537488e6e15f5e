package dev.rollcall.agent.testing.it.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.DnsAgent;
import dev.rollcall.client.fixture.Await;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --dns-balance} with dig. Skipped if that is not installed. */
class DnsBalanceIT {
    private static final Pattern FIRST_ADDRESS = Pattern.compile("ANSWER SECTION:\\n.*\\sA\\s+(\\S+)");
    private static final int LIGHT = 40;

    @Test
    void firstAddressFollowsZoneAndWeights(@TempDir Path directory) throws Exception {
        Program.assume("dig");
        try (DnsAgent agent =
                new DnsAgent(directory, Map.of("ROLLCALL_DNS_BALANCE", "zone", "ROLLCALL_ZONE", "eu-a"))) {
            for (int i = 0; i < LIGHT; i++) {
                agent.put("many", "light-" + i, "10.1.0." + i, 80);
            }
            agent.put(DnsAgent.instance("many", "heavy", "10.1.1.1", 80).put("weight", 100 * LIGHT));
            agent.put("web", "one", "10.0.0.1", 80);
            agent.put(DnsAgent.instance("web", "two", "10.0.0.2", 80).put("weight", 300));
            agent.put("web", "three", "10.0.0.3", 80);
            agent.put(DnsAgent.instance("web", "far", "10.0.1.1", 80)
                    .put("zone", "eu-b")
                    .put("weight", 400));
            Await.until(
                    "the last instance resolves",
                    () -> !agent.dig("+short", "far.web.service.rollcall").isBlank());

            assertEquals(Map.of("10.0.0.1", 10, "10.0.0.2", 30, "10.0.0.3", 10), firsts(agent, "web", 50));
            assertTrue(agent.dig("+noedns", "+ignore", "many.service.rollcall").contains(" tc "));
            assertEquals(LIGHT, firsts(agent, "many", 2 * LIGHT).get("10.1.1.1"));

            agent.delete("web", "two");
            agent.delete("web", "three");
            Await.until(
                    "the zone spills over",
                    () -> agent.dig("web.service.rollcall").contains("10.0.1.1"));
            assertEquals(Map.of("10.0.0.1", 25, "10.0.1.1", 25), firsts(agent, "web", 50));
        }
    }

    /** Counts how often each address is the first one of a datagram. */
    private static Map<String, Integer> firsts(DnsAgent agent, String service, int queries) throws Exception {
        List<String> arguments = new ArrayList<>(List.of("+noedns", "+ignore"));
        arguments.addAll(Collections.nCopies(queries, service + ".service.rollcall"));
        Map<String, Integer> counts = new TreeMap<>();
        FIRST_ADDRESS
                .matcher(agent.dig(arguments.toArray(String[]::new)))
                .results()
                .forEach(first -> counts.merge(first.group(1), 1, Integer::sum));
        return counts;
    }
}
