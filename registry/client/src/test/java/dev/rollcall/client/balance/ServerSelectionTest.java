package dev.rollcall.client.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.balance.EjectionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ServerSelectionTest {

    private static final EjectionPolicy POLICY =
            new EjectionPolicy(1, 3, Duration.ofSeconds(1), Duration.ofSeconds(10));

    private final ServiceHealth health = new ServiceHealth(POLICY);
    private final List<ServerSelection.Server> servers = new ArrayList<>();
    private long nanos = Long.MAX_VALUE - Duration.ofSeconds(2).toNanos();

    @Test
    void staysInTheZoneWhileItHasHalfOfTheOthersCapacity() {
        zone("a", 2);
        zone("b", 4);
        zone("c", 4);
        assertEquals(Map.of("a", 900), byZone("a", 900));
        assertEquals(Map.of("b", 900), byZone("b", 900));
        fail("a0");
        // One of two, but the other zones have four: a quarter of their capacity keeps half of the requests.
        assertEquals(Map.of("a", 500, "b", 250, "c", 250), byZone("a", 1_000));
        fail("a1");
        assertEquals(Map.of("b", 500, "c", 500), byZone("a", 1_000));
    }

    @Test
    void singleServerOfZoneIsNotOverloaded() {
        zone("a", 1);
        zone("b", 9);
        Map<String, Integer> fromA = byServer("a", 9_000);
        Map<String, Integer> fromB = byServer("b", 9_000);
        int local = fromA.getOrDefault("a0", 0) + fromB.getOrDefault("a0", 0);
        int remote = fromA.getOrDefault("b0", 0) + fromB.getOrDefault("b0", 0);
        assertTrue(local >= remote && local <= 2 * remote, local + " and " + remote);
    }

    @Test
    void usesAllZonesWithoutPreferenceOrLocalServers() {
        zone("a", 1);
        zone("", 3);
        assertEquals(Map.of("a", 100, "", 300), byZone("", 400));
        assertEquals(Map.of("a", 100, "", 300), byZone("z", 400));
    }

    @Test
    void honoursWeightsWithinZone() {
        servers.add(server("a0", "a", 300));
        servers.add(server("a1", "a", 100));
        servers.add(server("b0", "b", 500));
        assertEquals(Map.of("a0", 300, "a1", 100), byServer("a", 400));
        assertEquals(Map.of("a0", 300, "a1", 100, "b0", 500), byServer("", 900));
    }

    @Test
    void keysKeepTheirServerWhenOthersFail() {
        zone("", 10);
        ServerSelection selection = selection("");
        Map<String, Integer> before = new TreeMap<>();
        for (int i = 0; i < 1_000; i++) {
            before.put("user-" + i, selection.forKey("user-" + i));
        }
        for (int server = 0; server < 10; server++) {
            int expected = server;
            long keys = before.values().stream().filter(s -> s == expected).count();
            assertTrue(keys > 50 && keys < 160, server + " has " + keys);
        }
        fail("0");
        before.forEach((key, server) -> {
            int now = selection.forKey(key);
            assertTrue(server == 0 ? now != 0 : now == server, key);
        });
    }

    @Test
    void keysFollowWeights() {
        servers.add(server("a", "", 300));
        servers.add(server("b", "", 100));
        ServerSelection selection = selection("");
        int first = 0;
        for (int i = 0; i < 4_000; i++) {
            first += selection.forKey("user-" + i) == 0 ? 1 : 0;
        }
        assertTrue(first > 2_850 && first < 3_150, "first server has " + first);
    }

    @Test
    void ejectedServerGetsOneTrialRequest() {
        zone("", 3);
        ServerSelection selection = selection("");
        fail("0");
        assertEquals(Map.of("1", 30, "2", 30), count(selection, 60));
        nanos += Duration.ofSeconds(1).toNanos();
        assertEquals(1, count(selection, 60).get("0"));
        ServerHealth server = servers.get(0).health();
        health.responded(server, server.generation(), nanos);
        assertEquals(Map.of("0", 20, "1", 20, "2", 20), count(selection, 60));
    }

    @Test
    void usesAllServersIfAllAreEjected() {
        zone("", 2);
        fail("0");
        fail("1");
        assertEquals(Map.of("0", 10, "1", 10), byServer("", 20));
    }

    private void zone(String zone, int count) {
        for (int i = 0; i < count; i++) {
            servers.add(server(zone + i, zone, 100));
        }
    }

    private ServerSelection.Server server(String key, String zone, int weight) {
        return new ServerSelection.Server(key, zone, weight, health.server(key));
    }

    private void fail(String key) {
        ServerHealth server = health.server(key);
        health.connectFailed(server, server.generation(), nanos);
    }

    private ServerSelection selection(String zone) {
        return new ServerSelection(health, zone, servers, 5, () -> nanos);
    }

    private Map<String, Integer> byServer(String zone, int requests) {
        return count(selection(zone), requests);
    }

    private Map<String, Integer> count(ServerSelection selection, int requests) {
        Map<String, Integer> counts = new TreeMap<>();
        for (int i = 0; i < requests; i++) {
            counts.merge(servers.get(selection.next()).key(), 1, Integer::sum);
        }
        return counts;
    }

    private Map<String, Integer> byZone(String zone, int requests) {
        Map<String, Integer> counts = new TreeMap<>();
        byServer(zone, requests).forEach((key, count) -> counts.merge(key.replaceAll("\\d", ""), count, Integer::sum));
        return counts;
    }
}
