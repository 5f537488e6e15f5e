package dev.rollcall.agent.transport.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResolvedHostsTest {
    private final Queue<Promise<List<InetAddress>>> lookups = new ArrayDeque<>();
    private final AtomicInteger changes = new AtomicInteger();
    private final ResolvedHosts hosts = new ResolvedHosts(
            warning -> {},
            name -> {
                Promise<List<InetAddress>> lookup = Promise.promise();
                lookups.add(lookup);
                return lookup.future();
            },
            changes::incrementAndGet);

    @Test
    void serviceWithManyNamesLeavesThreadsOfTheResolverToOthers() {
        hosts.follow(
                IntStream.range(0, 100).mapToObj(i -> "db" + i + ".example").toList());
        for (int i = 0; i < 100; i++) {
            assertTrue(hosts.isPending() && lookups.size() <= 3);
            lookups.remove().complete(List.of(InetAddress.getLoopbackAddress()));
        }
        assertEquals(100, changes.get());
        assertEquals(0, lookups.size());
    }

    @Test
    void nameKeepsItsAddressUntilTheRecordsLackIt() throws IOException {
        InetAddress one = InetAddress.getByName("10.0.0.1");
        InetAddress two = InetAddress.getByName("10.0.0.2");
        hosts.follow(List.of("db.example", "10.0.0.3", "::1"));
        hosts.refresh();
        assertTrue(hosts.isPending());
        assertEquals(1, lookups.size());
        lookups.remove().complete(List.of(one, two));

        hosts.refresh();
        lookups.remove().complete(List.of(two, one));
        hosts.refresh();
        lookups.remove().fail("no name server");
        assertEquals(one, hosts.addressOf("db.example"));
        assertEquals(1, changes.get());

        hosts.refresh();
        lookups.remove().complete(List.of(two));
        assertEquals(two, hosts.addressOf("db.example"));
        assertEquals(2, changes.get());

        hosts.follow(List.of());
        assertNull(hosts.addressOf("db.example"));
    }
}
