package dev.rollcall.agent.testing.it.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.LiveCluster;
import dev.rollcall.agent.testing.it.LiveCluster.Node;
import dev.rollcall.agent.testing.it.LiveWriters;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.CompactionResponse;
import dev.rollcall.storage.api.HashKVRequest;
import dev.rollcall.storage.api.HashKVResponse;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests snapshot transfers. The members' logs are short, so that a restarted member needs a snapshot. */
@LongTest
class SnapshotIT {
    private static final int SMALL = 200;
    /** A thousand of these values exceed what a leader sends to an unresponsive follower. */
    private static final int LARGE = 10_000;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private LiveCluster cluster;

    @SuppressWarnings("NullAway.Init")
    private Node n1;

    @SuppressWarnings("NullAway.Init")
    private Node n2;

    @SuppressWarnings("NullAway.Init")
    private Node n3;

    @BeforeEach
    void start() {
        cluster = new LiveCluster(
                        directory,
                        List.of(
                                "--snapshot-count=300",
                                "--snapshot-catchup-entries=100",
                                "--snapshot-bytes-per-second=4000000"))
                .start();
        n1 = cluster.node("n1");
        n2 = cluster.node("n2");
        n3 = cluster.node("n3");
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void catchesUpFromSnapshotUnderLoad() throws Exception {
        LiveWriters writers = new LiveWriters(cluster).at(n1).at(n2);
        try (writers) {
            writers.awaitProgress();
            restartN3BehindAllLogs(1_500, SMALL);
            n3.awaitInstalled();
            cluster.awaitServing(n3);
            writers.at(n3).awaitProgress();
            writers.stopAt(n3);
            n3.process.kill();
            n3.process.start();
            cluster.awaitServing(n3);
            writers.at(n3).awaitProgress();
            writers.assertAllWritesSucceeded(List.of(n1, n2, n3));
        }
        assertSameEverywhere();
    }

    /** Kills the receiver and the sender during the transfer. */
    @Test
    void resumesTransferAfterKills() throws Exception {
        restartN3BehindAllLogs(1_600, LARGE);
        awaitPart(1 << 20);
        AgentMonitor vitals = new AgentMonitor(java.net.URI.create(n3.client).getPort());
        Await.until(
                "the progress is reported",
                () -> vitals.get("/readyz?verbose").body().contains("receiving the snapshot at entry"));
        n3.process.kill();
        n3.process.start();
        awaitPart(2 << 20);
        Node leader = cluster.leader(n1) == n1 ? n1 : n2;
        leader.process.kill();
        leader.process.start();
        n3.awaitInstalled();
        cluster.awaitServing(leader);
        cluster.awaitServing(n3);
        assertEquals(1, vitals.metric("rollcall_snapshots_total", "step=\"install\""));
        assertSameEverywhere();
        try (Stream<Path> files = Files.list(n3.data)) {
            List<String> left = files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.startsWith("incoming") || name.equals("state-1.db"))
                    .toList();
            assertEquals(List.of(), left);
        }
    }

    private void awaitPart(long bytes) {
        Path part = n3.data.resolve("incoming.part");
        Await.until(
                bytes + " bytes of the snapshot are received", () -> Files.exists(part) && Files.size(part) >= bytes);
    }

    /** Pauses a member that has an open watch until the entries that it lacks have been truncated from all logs. */
    @Test
    @SuppressWarnings("try") // the watcher only needs to stay open
    void watchContinuesAfterSnapshot() throws Exception {
        moveLeadershipFromN3();
        Queue<String> received = new ConcurrentLinkedQueue<>();
        Queue<Long> revisions = new ConcurrentLinkedQueue<>();
        try (Client client = Client.builder().endpoints(n3.client).build();
                Watch.Watcher watcher = client.getWatchClient()
                        .watch(
                                bytes("bulk/"),
                                prefix(),
                                response -> response.getEvents().forEach(event -> {
                                    received.add(key(event));
                                    revisions.add(event.getKeyValue().getModRevision());
                                }))) {
            put(n1, "bulk/a", 10, SMALL);
            Await.until("the watch delivers events", () -> received.size() == 10);
            n3.process.signal("STOP");
            put(n1, "bulk/b", 1_500, LARGE);
            awaitTruncated(n1, 1_000);
            awaitTruncated(n2, 1_000);
            n3.process.signal("CONT");
            n3.awaitInstalled();
            put(n1, "bulk/c", 10, SMALL);
            Await.until("the watch has delivered all events", () -> received.size() >= 1_520);
        }
        assertEquals(1_520, received.size(), "every event once");
        assertEquals(1_520, new HashSet<>(received).size());
        assertEquals(List.copyOf(new TreeSet<>(revisions)), List.copyOf(revisions), "in order");
        assertSameEverywhere();
    }

    @Test
    @SuppressWarnings("try") // the watcher only needs to stay open
    void cancelsWatchCompactedDuringSnapshot() throws Exception {
        moveLeadershipFromN3();
        Queue<Throwable> errors = new ConcurrentLinkedQueue<>();
        Queue<String> received = new ConcurrentLinkedQueue<>();
        try (Client client = Client.builder().endpoints(n3.client).build();
                Watch.Watcher watcher = client.getWatchClient()
                        .watch(
                                bytes("bulk/"),
                                prefix(),
                                Watch.listener(
                                        response -> response.getEvents().forEach(event -> received.add(key(event))),
                                        errors::add))) {
            put(n1, "bulk/a", 1, SMALL);
            Await.until("the watch delivers events", () -> received.size() == 1);
            n3.process.signal("STOP");
            long revision = put(n1, "bulk/b", 1_500, LARGE);
            CompactionRequest compact =
                    CompactionRequest.newBuilder().setRevision(revision - 5).build();
            cluster.call(n1, EtcdMethod.COMPACT, compact, CompactionResponse.parser());
            put(n1, "bulk/c", 500, SMALL);
            awaitTruncated(n1, 1_500);
            awaitTruncated(n2, 1_500);
            n3.process.signal("CONT");
            n3.awaitInstalled();
            Await.until("the watch is cancelled", () -> !errors.isEmpty());
            CompactedException cancelled = (CompactedException) errors.element();
            assertEquals(revision - 5, cancelled.getCompactedRevision());
        }
        assertSameEverywhere();
    }

    /** A member without data joins after the start of the log has been truncated. */
    @Test
    void newMemberReceivesSnapshot() throws Exception {
        put(n1, "bulk/", 1_500, SMALL);
        awaitTruncated(n1, 1_000);
        awaitTruncated(n2, 1_000);
        awaitTruncated(n3, 1_000);
        Node n4 = cluster.node("n4");
        cluster.add(n4, false, n1);
        n4.start("existing", List.of(n1, n2, n3, n4));
        n4.awaitInstalled();
        cluster.awaitServing(n4);
        assertEquals(4, cluster.list(n4, true).size());
        AgentMonitor vitals = new AgentMonitor(java.net.URI.create(n4.client).getPort());
        assertEquals(1, vitals.metric("etcd_network_snapshot_receive_success", "From="));
        assertEquals(0, vitals.metric("etcd_network_snapshot_receive_inflights_total", "From="));
        assertTrue(vitals.metric("etcd_network_peer_round_trip_time_seconds_count", "To=") > 0);
        assertSame(List.of(n1, n2, n3, n4));
    }

    @Test
    void truncatesLog() throws Exception {
        put(n1, "bulk/", 100_000, SMALL);
        for (Node node : List.of(n1, n2, n3)) {
            Await.until("the log of " + node + " begins near its end", () -> node.firstIndex() > 99_000);
            long bytes = Files.size(node.data.resolve("log.db"));
            assertTrue(bytes < 40 << 20, () -> "log.db has " + bytes + " bytes");
        }
        assertSameEverywhere();
    }

    /** Makes another member than n3 the leader, because n3 will be paused. */
    private void moveLeadershipFromN3() {
        if (cluster.leader(n1) == n3) {
            n3.process.kill();
            putOne(n1);
            n3.process.start();
            cluster.awaitServing(n3);
        }
    }

    /** Logs are truncated in the background, so a member that returns at once could still catch up without a snapshot. */
    private void restartN3BehindAllLogs(int keys, int valueBytes) throws Exception {
        n3.process.kill();
        put(n1, "bulk/", keys, valueBytes);
        long missed = cluster.status(n1).getRaftAppliedIndex() - keys / 2;
        awaitTruncated(n1, missed);
        awaitTruncated(n2, missed);
        n3.process.start();
    }

    private void putOne(Node at) {
        PutRequest put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("x")).build();
        cluster.call(at, EtcdMethod.PUT, put, PutResponse.parser());
    }

    private void awaitTruncated(Node node, long beyond) {
        Await.until("the log of " + node + " begins beyond " + beyond, () -> {
            putOne(n1);
            return node.firstIndex() > beyond;
        });
    }

    /** Puts this number of keys in batches, in order. Returns the last revision. */
    private static long put(Node at, String prefix, int count, int valueBytes) throws Exception {
        ByteSequence value = bytes("v".repeat(valueBytes));
        long revision = 0;
        try (Client client = Client.builder().endpoints(at.client).build()) {
            for (int n = 0; n < count; n += 100) {
                List<CompletableFuture<io.etcd.jetcd.kv.PutResponse>> some = new ArrayList<>();
                for (int i = n; i < Math.min(n + 100, count); i++) {
                    some.add(client.getKVClient().put(bytes(prefix + i), value));
                }
                for (CompletableFuture<io.etcd.jetcd.kv.PutResponse> each : some) {
                    revision = Math.max(
                            revision, each.get(30, TimeUnit.SECONDS).getHeader().getRevision());
                }
            }
        }
        return revision;
    }

    private void assertSameEverywhere() {
        assertSame(List.of(n1, n2, n3));
    }

    private void assertSame(List<Node> members) {
        RangeRequest any =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("x")).build();
        long revision = cluster.call(n1, EtcdMethod.RANGE, any, RangeResponse.parser())
                .getHeader()
                .getRevision();
        HashKVRequest hash = HashKVRequest.newBuilder().setRevision(revision).build();
        List<Integer> hashes = new ArrayList<>();
        for (Node node : members) {
            cluster.call(node, EtcdMethod.RANGE, any, RangeResponse.parser());
            hashes.add(cluster.call(node, EtcdMethod.HASH_KV, hash, HashKVResponse.parser())
                    .getHash());
        }
        assertEquals(1, hashes.stream().distinct().count(), () -> "hashes " + hashes);
    }

    private static WatchOption prefix() {
        // From the first revision: the server creates the watch after the client has returned it.
        return WatchOption.builder().isPrefix(true).withRevision(1).build();
    }

    private static String key(WatchEvent event) {
        return event.getKeyValue().getKey().toString(StandardCharsets.UTF_8);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
