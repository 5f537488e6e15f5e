package dev.rollcall.agent.xds;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Instance;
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
            "db",
            name -> {
                Promise<List<InetAddress>> lookup = Promise.promise();
                lookups.add(lookup);
                return lookup.future();
            },
            changes::incrementAndGet);

    @Test
    void serviceWithManyNamesLeavesThreadsOfTheResolverToOthers() {
        hosts.follow(IntStream.range(0, 100)
                .mapToObj(i -> Instance.builder("db", "d" + i, new AgentIdentity("a", 1))
                        .address("db" + i + ".example", 80)
                        .build())
                .toList());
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
        hosts.follow(List.of(Instance.builder("db", "d", new AgentIdentity("a", 1))
                .address("db.example", 80)
                .build()));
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
