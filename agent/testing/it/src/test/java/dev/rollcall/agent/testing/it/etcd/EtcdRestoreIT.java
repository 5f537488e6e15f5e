package dev.rollcall.agent.testing.it.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.Callers;
import dev.rollcall.agent.testing.it.NativeExecutable;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.testing.it.SmallDisk;
import dev.rollcall.agent.testing.it.Store;
import dev.rollcall.agent.testing.it.TestBuild;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores snapshots of the installed etcd, or of {@code -Detcd.binary}, and compares the result with that etcd. */
class EtcdRestoreIT {
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final Vertx vertx = Vertx.vertx();
    private final List<AutoCloseable> started = new ArrayList<>();

    @SuppressWarnings("NullAway.Init")
    private RealEtcd etcd;

    @SuppressWarnings("NullAway.Init")
    private DifferentialClient original;

    @BeforeEach
    void start() {
        Program.assume("etcdctl");
        etcd = RealEtcd.assume(directory);
        started.add(etcd);
        original = connect(etcd.port());
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable process : started) {
            process.close();
        }
        Await.value(vertx.close());
    }

    private DifferentialClient connect(int port) {
        DifferentialClient client = new DifferentialClient(vertx, port);
        Await.until("port " + port + " responds", () -> !(client.send(RandomCalls.ANY_READ) instanceof String));
        return client;
    }

    private static String etcdctl(int exitCode, int port, String words) throws Exception {
        return Program.run(exitCode, List.of(("etcdctl --endpoints=127.0.0.1:" + port + " " + words).split(" ")));
    }

    private Path save(String user) throws Exception {
        Path file = directory.resolve("etcd.db");
        etcdctl(0, etcd.port(), user + "snapshot save " + file);
        return file;
    }

    private static RandomCalls.Call put(String key, int valueBytes) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(Store.bytes(key))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
        return new RandomCalls.Call(EtcdMethod.PUT, put, PutResponse.parser());
    }

    private static RangeResponse keysAt(DifferentialClient client, long revision) throws Exception {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(ALL)
                .setRangeEnd(ALL)
                .setRevision(revision)
                .build();
        return (RangeResponse) client.send(new RandomCalls.Call(EtcdMethod.RANGE, all, RangeResponse.parser()));
    }

    private static List<Event> events(DifferentialClient client, long from, long to) throws Exception {
        DifferentialClient.WatchStream stream = client.watch();
        stream.sendRequest(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ALL)
                        .setRangeEnd(ALL)
                        .setPrevKv(true)
                        .setStartRevision(from))
                .build());
        Supplier<List<Event>> events = () -> stream.responses().stream()
                .flatMap(response -> response.getEventsList().stream())
                .toList();
        Await.until(
                "the watch has reached revision " + to,
                () -> events.get().stream().anyMatch(event -> event.getKv().getModRevision() == to));
        return events.get();
    }

    /** Restores and starts a cluster, and returns its client ports. */
    private List<Integer> restore(Path file, int size) throws Exception {
        List<Integer> ports = TestCluster.ports(2 * size);
        List<String> peers = IntStream.range(0, size)
                .mapToObj(i -> "n" + i + "=http://127.0.0.1:" + ports.get(size + i))
                .toList();
        for (int i = 0; i < size; i++) {
            List<String> flags = new ArrayList<>(List.of(
                    "--name=n" + i,
                    "--data-dir=" + directory.resolve("n" + i),
                    "--initial-cluster=" + String.join(",", peers)));
            AgentProcess.Result restored = AgentProcess.command(
                    AgentProcess.currentJar(),
                    Stream.concat(Stream.of("snapshot", "restore", file.toString()), flags.stream())
                            .toArray(String[]::new));
            assertEquals(0, restored.exitCode(), restored::output);
            flags.add("--listen-client-urls=http://127.0.0.1:" + ports.get(i));
            flags.add("--listen-peer-urls=http://127.0.0.1:" + ports.get(size + i));
            AgentProcess agent = new AgentProcess("n" + i, directory, flags);
            started.add(agent);
            agent.start();
        }
        return ports.subList(0, size);
    }

    @Test
    void threeMembersHaveEveryRevisionAndResumeWatches() throws Exception {
        RandomCalls calls = new RandomCalls(new Random(TestBuild.SEED));
        long revision = 1;
        long compacted = 0;
        for (int step = 0; step < 1_500; step++) {
            calls.at(revision, compacted);
            RandomCalls.Call call = step == 1_400 ? put("large", 200_000) : calls.next();
            boolean compaction = call.method() == EtcdMethod.COMPACT;
            if ((!compaction || step < 700) && original.send(call) instanceof Message && compaction) {
                compacted = ((CompactionRequest) call.request()).getRevision();
            }
            revision = step % 10 == 0 ? keysAt(original, 0).getHeader().getRevision() : revision;
        }
        long last = keysAt(original, 0).getHeader().getRevision();
        List<Integer> ports = restore(save(""), 3);
        String seed = "test.seed=" + TestBuild.SEED;
        // etcd before 3.4.34 omits deletions at the compact revision.
        long from = Math.max(2, compacted + 1);
        List<Event> expected = events(original, from, last);
        for (int port : ports) {
            List<Event> resumed = events(connect(port), from, last);
            assertEquals(expected, resumed.subList(0, Math.min(resumed.size(), expected.size())), seed);
        }
        DifferentialClient restored = connect(ports.get(0));
        for (long at = Math.max(1, compacted); at <= last; at++) {
            assertEquals(
                    keysAt(original, at).getKvsList(), keysAt(restored, at).getKvsList(), seed + ", revision " + at);
        }
        if (compacted > 1) {
            assertTrue(
                    etcdctl(1, ports.get(1), "get a --rev=" + (compacted - 1)).contains("has been compacted"), seed);
        }
        for (String lease : etcdctl(0, etcd.port(), "lease list")
                .lines()
                .skip(1)
                .filter(id -> !id.startsWith("-"))
                .toList()) {
            List<String> both = new ArrayList<>();
            for (int port : List.of(etcd.port(), ports.get(2))) {
                both.add(etcdctl(0, port, "lease timetolive " + lease).replaceFirst("remaining.*", ""));
            }
            assertEquals(both.get(0), both.get(1), seed);
        }
        assertTrue(((PutResponse) restored.send(put("next", 1))).getHeader().getRevision() > last);
    }

    @Test
    void usersKeepPasswordsAndPermissions() throws Exception {
        for (String command : List.of(
                "put app/a 1",
                "role add app",
                "role grant-permission app read app/ --prefix",
                "user add app:secret",
                "user grant-role app app",
                "user add root:top",
                "auth enable")) {
            etcdctl(0, etcd.port(), command);
        }
        int port = restore(save("--user=root:top "), 1).get(0);
        new Callers(null).awaitStatus(200, Callers.Who.LOCAL, port, "GET /readyz");
        assertEquals("app/a\n1\n", etcdctl(0, port, "--user=app:secret get app/a"));
        assertTrue(etcdctl(1, port, "--user=app:secret put app/a 2").contains("permission denied"));
        assertTrue(etcdctl(2, port, "--user=app:top get app/a").contains("authentication failed"));
        assertTrue(etcdctl(1, port, "get app/a").contains("user name is empty"));
        Callers callers = new Callers(null);
        callers.ok(
                port, "auth", "init", "--endpoints=127.0.0.1:" + port, "--user=root:top", "--directory=" + directory);
        callers.awaitStatus(200, Callers.Who.LOCAL, port, "GET /v1/services");
    }

    @Test
    void fileOfDataDirectoryNeedsSkipHashCheck() throws Exception {
        original.send(put("a", 1));
        etcdctl(0, etcd.port(), "defrag");
        etcd.close();
        List<String> restore = new ArrayList<>(AgentProcess.rollcall());
        restore.addAll(
                List.of("snapshot", "restore", directory + "/real/member/snap/db", "--data-dir=" + directory + "/n"));
        assertTrue(Program.run(1, restore).contains("add --skip-hash-check"));
        assertFalse(Files.exists(directory.resolve("n")));
        restore.add("--skip-hash-check");
        String output = Program.run(0, restore);
        assertTrue(output.contains("can lack the last writes") && output.contains("at revision 1000000002"), output);
    }

    @Test
    void signalAndFullDiskLeaveNoDirectory() throws Exception {
        for (int i = 0; i < 60; i++) {
            original.send(put("k" + i, 1_000_000));
        }
        Path data = directory.resolve("n");
        List<String> restore = new ArrayList<>(AgentProcess.rollcall());
        restore.addAll(List.of("snapshot", "restore", save("").toString()));
        // Without the JIT, the restore cannot end before the signal arrives.
        List<String> slow = new ArrayList<>(restore);
        if (!NativeExecutable.UNDER_TEST) {
            slow.add(1, "-Xint");
        }
        slow.addAll(List.of("--skip-hash-check", "--data-dir=" + data));
        try (Program program = Program.start(slow)) {
            Await.until("the restore writes", 120, () -> Files.exists(data.resolve("restoring/state-1.db")));
            program.signal("TERM");
            program.await("interrupted; nothing was changed");
        }
        assertFalse(Files.exists(data));
        try (SmallDisk disk = new SmallDisk(directory.resolve("disk"), 50, 1)) {
            restore.addAll(0, disk.program());
            restore.add("--data-dir=" + directory + "/disk/n");
            String output = Program.run(1, restore);
            assertTrue(output.contains("disk full"), output);
            assertFalse(Files.exists(disk.root().resolve("n")));
        }
    }
}
