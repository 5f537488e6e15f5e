package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.BackgroundClient;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.client.fixture.GrpcMessages;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseKeepAliveRequest;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.WatchCreateRequest;
import dev.rollcall.storage.api.WatchRequest;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Overloads a voter that has a small heap. It must stay alive and leader, limit its memory, serve a well-behaved client, and
 * release all resources afterwards.
 */
@LongTest
class OverloadIT {
    private static final int HEAP_MIB = 256;
    private static final int RESIDENT_MIB = 512;
    private static final int VALUE_BYTES = 64 << 10;
    private static final int VALUES = 64;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final Vertx vertx = Vertx.vertx();

    @SuppressWarnings("NullAway.Init")
    private AgentProcess agent;

    @SuppressWarnings("NullAway.Init")
    private AgentMonitor vitals;

    private double leaderChanges;

    @BeforeEach
    void start() throws Exception {
        agent = AgentProcess.singleVoter("n1", directory)
                .withJvm(
                        "-Xmx" + HEAP_MIB + "m", "-XX:MaxNewSize=" + HEAP_MIB / 6 + "m", "-XX:+ExitOnOutOfMemoryError");
        agent.start();
        vitals = new AgentMonitor(agent.clientPort());
        vitals.awaitReady();
        leaderChanges = vitals.metric("etcd_server_leader_changes_seen_total");
    }

    @AfterEach
    void stop() {
        agent.close();
        Await.value(vertx.close());
    }

    @Test
    void survivesClientsThatNeverRead() throws Exception {
        fill();
        try (BackgroundClient wellBehaved = new BackgroundClient(agent.clientPort())) {
            try (MisbehavingClients nonReading = new MisbehavingClients(agent.clientPort(), 1, 1 << 10)) {
                List<Future<?>> sent = new ArrayList<>();
                for (int i = 0; i < 500; i++) {
                    sent.add(nonReading.send(EtcdMethod.RANGE, all()));
                    sent.add(nonReading.send(EtcdMethod.WATCH, watchFromFirstRevision()));
                }
                Await.value(Future.join(sent).otherwiseEmpty());
                wellBehaved.awaitRounds(100);
                fill();
                wellBehaved.awaitRounds(100);
                assertHealthy();
            }
            wellBehaved.awaitRounds(100);
            wellBehaved.assertNoErrors();
        }
        assertReleased();
    }

    @Test
    void servesTenThousandIdleStreams() throws Exception {
        long lease = grant(3_600);
        try (BackgroundClient wellBehaved = new BackgroundClient(agent.clientPort())) {
            try (MisbehavingClients idle = new MisbehavingClients(agent.clientPort(), 100, 1 << 16)) {
                List<Future<?>> opened = new ArrayList<>();
                for (int i = 0; i < 5_000; i++) {
                    opened.add(idle.send(EtcdMethod.WATCH, watch("idle/" + i)));
                    opened.add(idle.send(
                            EtcdMethod.LEASE_KEEP_ALIVE,
                            LeaseKeepAliveRequest.newBuilder().setID(lease).build()));
                }
                Await.value(Future.all(opened));
                Await.until(
                        "all streams are open",
                        () -> vitals.metric("etcd_debugging_mvcc_watcher_total") >= 5_000
                                && vitals.metric("rollcall_keepalive_streams") == 5_000);
                wellBehaved.awaitRounds(200);
                assertEquals(0, idle.closedCalls());
                assertHealthy();
            }
            wellBehaved.awaitRounds(100);
            wellBehaved.assertNoErrors();
        }
        assertReleased();
    }

    /** Grants many leases, renews them over a few streams and lets them expire together. */
    @Test
    void servesHundredThousandLeases() throws Exception {
        int leases = 100_000;
        int ttlSeconds = 60;
        try (BackgroundClient wellBehaved = new BackgroundClient(agent.clientPort());
                Flood flood = new Flood(agent.clientPort(), 8)) {
            Flood.Outcomes granted = flood.calls(
                    leases,
                    2_000,
                    EtcdMethod.LEASE_GRANT,
                    id -> LeaseGrantRequest.newBuilder()
                            .setID(id + 1)
                            .setTTL(ttlSeconds)
                            .build());
            assertEquals(leases, granted.ok(), granted::toString);
            assertEquals(leases, (int) vitals.metric("rollcall_leases"));
            assertEquals(leases, flood.renew(leases));
            wellBehaved.awaitRounds(100);
            assertHealthy();
            Await.until("all leases have expired", 4L * ttlSeconds, () -> vitals.metric("rollcall_leases") == 0);
            wellBehaved.awaitRounds(100);
            wellBehaved.assertNoErrors();
        }
        assertReleased();
    }

    /**
     * Many small commands reach the limit of pending commands. Refused writes must not be applied; acknowledged ones must
     * be.
     */
    @Test
    void limitsSmallWrites() throws Exception {
        assertWritesAreLimited(200_000, 30_000, 100);
    }

    /** Few large commands reach the limit of pending bytes. */
    @Test
    void limitsLargeWrites() throws Exception {
        assertWritesAreLimited(4_000, 300, 200_000);
    }

    private void assertWritesAreLimited(int writes, int concurrency, int valueBytes) throws Exception {
        ByteString value = ByteString.copyFrom(new byte[valueBytes]);
        try (BackgroundClient wellBehaved =
                        new BackgroundClient(agent.clientPort()).ignoring("too many requests", "request timed out");
                Flood flood = new Flood(agent.clientPort(), 8)) {
            Flood.Outcomes outcomes = flood.calls(
                    writes,
                    concurrency,
                    EtcdMethod.PUT,
                    id -> PutRequest.newBuilder()
                            .setKey(Flood.key(id))
                            .setValue(value)
                            .build());
            System.out.println(outcomes);
            wellBehaved.awaitRounds(50);
            assertHealthy();
            assertEquals(Set.of(), outcomes.unexpected(), outcomes::toString);
            assertTrue(
                    outcomes.errors().stream().noneMatch(text -> text.endsWith("connection lost")), outcomes::toString);
            assertTrue(outcomes.ok() > writes / 20, outcomes::toString);
            flood.assertStored(outcomes);
            wellBehaved.assertNoErrors();
        }
        vitals.awaitZero("rollcall_commands_waiting");
        assertEquals(0, vitals.metric("rollcall_command_bytes_waiting"));
        assertReleased();
    }

    /**
     * Uses all heap shares at the same time: a nearly full index, open streams, unread responses, large reads and many
     * writes.
     */
    @Test
    void survivesAllLoadsTogether() throws Exception {
        fill();
        // The rest is room for the revisions of the writes below, 7.4 MB if none is refused.
        fillIndex(0.87);
        try (BackgroundClient wellBehaved =
                        new BackgroundClient(agent.clientPort()).ignoring("too many requests", "request timed out");
                MisbehavingClients idle = new MisbehavingClients(agent.clientPort(), 50, 1 << 16);
                MisbehavingClients nonReading = new MisbehavingClients(agent.clientPort(), 1, 1 << 10);
                Flood readers = new Flood(agent.clientPort(), 8);
                Flood writers = new Flood(agent.clientPort(), 8)) {
            List<Future<?>> sent = new ArrayList<>();
            for (int i = 0; i < 5_000; i++) {
                sent.add(idle.send(EtcdMethod.WATCH, watch("idle/" + i)));
            }
            for (int i = 0; i < 250; i++) {
                sent.add(nonReading.send(EtcdMethod.RANGE, all()));
                sent.add(nonReading.send(EtcdMethod.WATCH, watchFromFirstRevision()));
            }
            Await.value(Future.join(sent).otherwiseEmpty());
            Thread reading =
                    new Thread(() -> System.out.println(readers.calls(2_000, 200, EtcdMethod.RANGE, id -> all())));
            reading.start();
            ByteString value = ByteString.copyFrom(new byte[2_000]);
            Flood.Outcomes written = writers.calls(
                    100_000,
                    20_000,
                    EtcdMethod.PUT,
                    id -> PutRequest.newBuilder()
                            .setKey(Flood.key(id % 1_000))
                            .setValue(value)
                            .build());
            reading.join();
            System.out.println(written);
            assertEquals(Set.of(), written.unexpected(), written::toString);
            assertTrue(
                    written.errors().stream().noneMatch(text -> text.endsWith("connection lost")), written::toString);
            wellBehaved.awaitRounds(50);
            assertHealthy();
            wellBehaved.assertNoErrors();
        }
        assertReleased();
    }

    /** Writes keys until this fraction of the index quota is used. */
    private void fillIndex(double part) throws Exception {
        try (Flood flood = new Flood(agent.clientPort(), 8)) {
            int each = 5_000;
            for (int at = 0;
                    vitals.metric("rollcall_index_bytes") < part * vitals.metric("rollcall_index_quota_bytes");
                    at += each) {
                int from = at;
                Flood.Outcomes outcomes = flood.calls(
                        each,
                        1_000,
                        EtcdMethod.PUT,
                        id -> PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("index/" + (from + id)))
                                .build());
                assertEquals(each, outcomes.ok(), outcomes::toString);
            }
        }
    }

    /** Small requests whose responses are small individually but large in total. */
    @Test
    void limitsTransactionsWithManyRanges() throws Exception {
        ByteString value = ByteString.copyFrom(new byte[1_000]);
        RequestOp all = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("p/"))
                        .setRangeEnd(ByteString.copyFromUtf8("p0")))
                .build();
        TxnRequest txn = TxnRequest.newBuilder()
                .addAllSuccess(Collections.nCopies(128, all))
                .build();
        try (BackgroundClient wellBehaved = new BackgroundClient(agent.clientPort());
                Flood flood = new Flood(agent.clientPort(), 4)) {
            flood.calls(
                    1_000,
                    100,
                    EtcdMethod.PUT,
                    id -> PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("p/" + id))
                            .setValue(value)
                            .build());
            Flood.Outcomes outcomes = flood.calls(40, 4, EtcdMethod.TXN, id -> txn);
            assertEquals(0, outcomes.ok(), outcomes::toString);
            wellBehaved.awaitRounds(50);
            assertHealthy();
            wellBehaved.assertNoErrors();
        }
        assertReleased();
    }

    /** Sends requests without their last byte. */
    @Test
    void limitsIncompleteRequests() throws Exception {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("half"))
                .setValue(ByteString.copyFrom(new byte[1_500_000]))
                .build();
        byte[] half = Arrays.copyOf(GrpcMessages.framed(put.toByteArray()), 1_400_000);
        try (BackgroundClient wellBehaved = new BackgroundClient(agent.clientPort())) {
            try (MisbehavingClients misbehaving = new MisbehavingClients(agent.clientPort(), 1, 1 << 16)) {
                List<Future<?>> started = new ArrayList<>();
                for (int i = 0; i < 500; i++) {
                    started.add(misbehaving.write(EtcdMethod.PUT, Map.of(), half, false));
                }
                Await.value(Future.join(started).otherwiseEmpty());
                wellBehaved.awaitRounds(100);
                assertHealthy();
            }
            wellBehaved.awaitRounds(50);
            wellBehaved.assertNoErrors();
        }
        assertReleased();
    }

    @Test
    void refusesTooLargeRequestsAndHeaders() throws Exception {
        try (BackgroundClient wellBehaved = new BackgroundClient(agent.clientPort());
                Flood flood = new Flood(agent.clientPort(), 1);
                MisbehavingClients misbehaving = new MisbehavingClients(agent.clientPort(), 50, 1 << 16)) {
            PutRequest large = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("large"))
                    .setValue(ByteString.copyFrom(new byte[1_600_000]))
                    .build();
            assertEquals(
                    Set.of("etcdserver: request is too large"),
                    flood.calls(20, 2, EtcdMethod.PUT, id -> large).errors());
            PutRequest huge = large.toBuilder()
                    .setValue(ByteString.copyFrom(new byte[30_000_000]))
                    .build();
            Set<String> errors = flood.calls(20, 2, EtcdMethod.PUT, id -> huge).errors();
            assertTrue(
                    errors.stream().allMatch(text -> text.startsWith("grpc: received message larger than max")),
                    errors::toString);
            Map<String, String> header = Map.of("x-flood", "x".repeat(200_000));
            for (int i = 0; i < 20; i++) {
                List<Future<?>> started = new ArrayList<>();
                for (int j = 0; j < 100; j++) {
                    started.add(misbehaving.write(EtcdMethod.PUT, header, new byte[0], false));
                }
                Await.value(Future.join(started).otherwiseEmpty());
            }
            wellBehaved.awaitRounds(100);
            assertHealthy();
            wellBehaved.assertNoErrors();
        }
        assertReleased();
    }

    private static WatchRequest watch(String key) {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
                .build();
    }

    private long grant(int ttlSeconds) throws Exception {
        try (Flood flood = new Flood(agent.clientPort(), 1)) {
            flood.calls(
                    1,
                    1,
                    EtcdMethod.LEASE_GRANT,
                    id -> LeaseGrantRequest.newBuilder()
                            .setID(77)
                            .setTTL(ttlSeconds)
                            .build());
        }
        return 77;
    }

    private void fill() {
        EndpointClient client =
                new EndpointClient(vertx, new StoreEndpoint("127.0.0.1", agent.clientPort()), ClientOptions.DEFAULT);
        for (int i = 0; i < VALUES; i++) {
            PutRequest put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("big/" + i))
                    .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
                    .build();
            Await.value(client.unary(EtcdMethod.PUT, put.toByteArray(), CallContext.INTERNAL));
        }
        Await.value(client.close());
    }

    private static RangeRequest all() {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("big/"))
                .setRangeEnd(ByteString.copyFromUtf8("big0"))
                .build();
    }

    private static WatchRequest watchFromFirstRevision() {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("big/"))
                        .setRangeEnd(ByteString.copyFromUtf8("big0"))
                        .setStartRevision(1))
                .build();
    }

    private void assertHealthy() throws Exception {
        assertTrue(agent.alive(), () -> "the agent has exited: " + agent.log());
        assertEquals(200, vitals.get("/health").statusCode());
        assertEquals(200, vitals.get("/livez").statusCode());
        assertEquals(leaderChanges, vitals.metric("etcd_server_leader_changes_seen_total"));
        long resident = vitals.residentMiB();
        System.out.println("resident " + resident + " MiB, heap " + vitals.heapMiB() + " MiB");
        assertTrue(resident <= RESIDENT_MIB, "resident " + resident + " MiB");
    }

    private void assertReleased() throws Exception {
        vitals.awaitZero("rollcall_calls_open");
        assertHealthy();
    }
}
