package dev.rollcall.agent.discovery.catalog.hazelcast;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.hazelcast.config.Config;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import com.hazelcast.query.Predicates;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EmbeddedHazelcastTest {
    private static final int INODE = 9;

    /** Polls the socket tables every few milliseconds while a member starts, runs queries and stops. */
    @Test
    void opensNoNetworkSocket() throws ExecutionException, InterruptedException {
        Set<String> before = sockets();
        AtomicInteger polls = new AtomicInteger();
        CompletableFuture<Void> member = CompletableFuture.runAsync(() -> runMember(polls));
        Set<String> opened = new HashSet<>();
        while (!member.isDone()) {
            opened.addAll(sockets());
            polls.incrementAndGet();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
        member.get();
        opened.removeAll(before);
        assertEquals(Set.of(), opened);
    }

    private static void runMember(AtomicInteger polls) {
        HazelcastInstance hazelcast = EmbeddedHazelcast.start(new Config(), "test");
        IMap<Integer, Integer> map = hazelcast.getMap("numbers");
        for (int i = 0; i < 1_000; i++) {
            map.set(i, i);
            assertEquals(1, map.keySet(Predicates.equal("this", i)).size());
        }
        assertEquals(1, hazelcast.getCluster().getMembers().size());
        Await.until("the sockets were polled", () -> polls.get() > 10);
        hazelcast.getLifecycleService().terminate();
    }

    @Test
    void socketTablesContainSocketsOfThisProcess() throws IOException {
        Set<String> before = sockets();
        try (ServerSocket tcp = new ServerSocket(0);
                DatagramSocket udp = new DatagramSocket()) {
            Set<String> opened = sockets();
            opened.removeAll(before);
            assertEquals(2, opened.size(), tcp + " " + udp);
        }
    }

    /** Returns the inodes of the TCP, UDP and raw sockets of this process; see proc(5). */
    private static Set<String> sockets() {
        Set<String> own = new HashSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path file : files) {
                own.add(target(file));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Set<String> internet = new HashSet<>();
        for (String table : List.of("tcp", "tcp6", "udp", "udp6", "raw", "raw6")) {
            try (Stream<String> lines = Files.lines(Path.of("/proc/self/net", table))) {
                lines.skip(1)
                        .map(line -> "socket:[" + line.strip().split("\\s+", -1)[INODE] + "]")
                        .filter(own::contains)
                        .forEach(internet::add);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return internet;
    }

    private static String target(Path file) {
        try {
            return Files.readSymbolicLink(file).toString();
        } catch (IOException closedMeanwhile) {
            return "";
        }
    }
}
