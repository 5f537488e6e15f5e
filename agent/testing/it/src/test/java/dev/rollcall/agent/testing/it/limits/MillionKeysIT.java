package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the restart and the snapshot transfer of members with a million keys. */
@LongTest
class MillionKeysIT {
    private static final int KEYS = 1_000_000;
    private static final int KEYS_OF_A_TXN = 100;
    private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(256));
    private static final ByteString MORE = ByteString.copyFromUtf8("more");
    /** More entries than a leader keeps in its log for slow followers. */
    private static final int PUTS = 20_000;

    private static final Pattern READING =
            Pattern.compile("\\[-]recovery failed: reading the state file: ([0-9]+) rows, to revision ");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private LiveCluster cluster;

    @SuppressWarnings("NullAway.Init")
    private Node n1;

    @BeforeEach
    void fill() {
        cluster = new LiveCluster(directory, List.of("--snapshot-count=1000", "--snapshot-bytes-per-second=200000000"));
        n1 = cluster.node("n1");
        n1.jvm = List.of("-Xmx1g");
        cluster.start("n1");
        try (Flood flood = new Flood(port(n1), 2)) {
            int txns = KEYS / KEYS_OF_A_TXN;
            assertEquals(
                    txns,
                    flood.calls(txns, 64, EtcdMethod.TXN, MillionKeysIT::txn).ok());
        }
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void reportsRecoveryProgressAfterKill() throws Exception {
        long before = resident(n1, "VmRSS");
        n1.process.kill();
        long began = System.nanoTime();
        n1.process.start();
        Set<Integer> rows = new TreeSet<>();
        Await.until("the member is ready", () -> {
            var response = vitals(n1).get("/readyz?verbose");
            var reading = READING.matcher(response.body());
            if (reading.find()) {
                assertEquals(503, response.statusCode());
                assertEquals(200, vitals(n1).get("/livez").statusCode());
                rows.add(Integer.parseInt(reading.group(1)));
            }
            return response.statusCode() == 200;
        });
        System.out.println("restart with " + KEYS + " keys: "
                + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began) + " ms to ready; resident " + before
                + " MiB before, " + resident(n1, "VmRSS") + " MiB after, peak " + resident(n1, "VmHWM") + " MiB");
        assertTrue(rows.size() > 1, () -> "progress was reported: " + rows);
        assertTrue(n1.process.log().contains("starting: reading the state file: "), n1.process::log);
        cluster.awaitServing(n1); // also resets the client, which has used the member during its start
        assertHasAllKeys(n1);
    }

    /** The member keeps the old state until it has loaded the new one, so it needs twice the heap share of an index. */
    @Test
    void installsSnapshotWithFullIndex() throws Exception {
        Node n2 = cluster.node("n2");
        n2.jvm = List.of("-Xmx500m");
        cluster.add(n2, true, n1);
        n2.start("existing", List.of(n1, n2));
        n2.awaitLog("snapshot installed: state replaced at entry");
        awaitCaughtUp(n2);
        System.out.println("a snapshot of " + KEYS + " keys, to a member that has none: resident "
                + resident(n2, "VmRSS") + " MiB, peak " + resident(n2, "VmHWM") + " MiB");
        double share = vitals(n2).metric("rollcall_index_bytes") / vitals(n2).metric("rollcall_index_quota_bytes");
        assertTrue(share > 0.95 && share < 1, () -> "used share of the index quota: " + share);
        n2.process.kill();
        PutRequest put = PutRequest.newBuilder().setKey(MORE).setValue(VALUE).build();
        try (Flood flood = new Flood(port(n1), 2)) {
            assertEquals(PUTS, flood.calls(PUTS, 64, EtcdMethod.PUT, id -> put).ok());
        }
        // The last snapshot for a follower and the log after it are kept for a while.
        Await.until("the log no longer reaches back to the follower's last entry", () -> {
            cluster.call(n1, EtcdMethod.PUT, put, PutResponse.parser());
            return n1.firstIndex() > KEYS / KEYS_OF_A_TXN + PUTS / 2;
        });
        n2.process.start();
        Await.until(
                "the member has installed another snapshot",
                240,
                () -> vitals(n2).metric("rollcall_snapshots_total", "step=\"install\"") == 1);
        awaitCaughtUp(n2);
        System.out.println("a snapshot of " + KEYS + " keys, to a member that has as many: resident "
                + resident(n2, "VmRSS") + " MiB, peak " + resident(n2, "VmHWM") + " MiB");
        assertHasAllKeys(n2);
    }

    private static int port(Node node) {
        return URI.create(node.client).getPort();
    }

    private static AgentMonitor vitals(Node node) {
        return new AgentMonitor(port(node));
    }

    private static TxnRequest txn(int id) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < KEYS_OF_A_TXN; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(Flood.key(id * KEYS_OF_A_TXN + i))
                            .setValue(VALUE)));
        }
        return txn.build();
    }

    private void assertHasAllKeys(Node node) {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(Flood.key(0))
                .setRangeEnd(Flood.key(KEYS))
                .setSerializable(true)
                .build();
        RangeRequest count = all.toBuilder().setCountOnly(true).build();
        assertEquals(
                KEYS,
                cluster.call(node, EtcdMethod.RANGE, count, RangeResponse.parser())
                        .getCount());
        for (int from = 0; from < KEYS; from += KEYS / 10) {
            RangeRequest some =
                    all.toBuilder().setKey(Flood.key(from)).setLimit(100).build();
            cluster.call(node, EtcdMethod.RANGE, some, RangeResponse.parser())
                    .getKvsList()
                    .forEach(kv -> assertEquals(VALUE, kv.getValue()));
        }
    }

    private void awaitCaughtUp(Node learner) {
        long applied = cluster.status(n1).getRaftAppliedIndex();
        Await.until(
                learner + " has applied all entries of n1",
                () -> cluster.status(learner).getRaftAppliedIndex() >= applied);
    }

    /** A value of {@code /proc/<pid>/status} in MiB. */
    private static long resident(Node node, String what) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + node.process.pid() + "/status")).stream()
                .filter(line -> line.startsWith(what + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")) >> 10)
                .findFirst()
                .orElseThrow();
    }
}
