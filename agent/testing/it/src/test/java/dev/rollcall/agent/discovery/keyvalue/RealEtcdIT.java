package dev.rollcall.agent.discovery.keyvalue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.testing.it.RealEtcd;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.RangeRequest;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client against a real etcd; skipped if etcd is not installed. */
class RealEtcdIT {
    private final ApiFixture fixture = new ApiFixture();
    private RealEtcd etcd;
    private Upstream upstream;
    private EtcdKeyValue store;

    @BeforeEach
    void start(@TempDir Path directory) {
        etcd = RealEtcd.assume(directory);
        ClientOptions quick = new ClientOptions(2_000, 7_000, 32 * 1024 * 1024, 1_000, 500, 1_000, 3_000);
        upstream = new Upstream(
                fixture.vertx(), List.of(new StoreEndpoint("127.0.0.1", etcd.port())), quick, new Random(1));
        fixture.closeLater(upstream::close);
        EtcdClient typed = new EtcdClient(fixture.vertx(), upstream);
        fixture.closeLater(typed::close);
        store = new EtcdKeyValue(typed);
    }

    @AfterEach
    void stop() {
        fixture.close();
        if (etcd != null) {
            etcd.close();
        }
    }

    @Test
    void readsRangesAtRevisions() {
        long lease = ServerFixture.await(store.grant(30)).leaseId();
        assertTrue(ServerFixture.await(store.leaseExists(lease)));
        ServerFixture.await(store.revoke(lease));
        assertFalse(ServerFixture.await(store.leaseExists(lease)));
        for (String key : List.of("r/1", "r/2", "r/3", "s")) {
            ServerFixture.await(store.txn(List.of(), List.of(new KeyValue.Put(key, "v", 0)), List.of()));
        }
        KeyValue.Page first = ServerFixture.await(store.range(new KeyValue.Range("r/", "r0", 2, false, 0, false)));
        assertEquals(
                List.of("r/1", "r/2"),
                first.pairs().stream().map(KeyValue.Pair::key).toList());
        assertTrue(first.more());
        KeyValue.Page rest = ServerFixture.await(store.range(new KeyValue.Range("r/2\0", "r0", 2, true, 0, true)));
        assertEquals(
                List.of("r/3"), rest.pairs().stream().map(KeyValue.Pair::key).toList());
        assertEquals("", rest.pairs().get(0).value());
        assertFalse(rest.more());
        long last = first.revision();
        ServerFixture.await(upstream.unary(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(last).build().toByteArray(),
                CallContext.INTERNAL));
        for (long revision : new long[] {last - 1, last + 1}) {
            KeyValueException refused = assertInstanceOf(
                    KeyValueException.class,
                    Await.failure(store.range(new KeyValue.Range("r/", "r0", 2, false, revision, false))));
            assertTrue(refused.isCompacted(), refused::toString);
        }
        assertEquals(
                3,
                ServerFixture.await(store.range(new KeyValue.Range("r/", "r0", 9, false, last, false)))
                        .pairs()
                        .size());
    }

    @Test
    void supportsKeysLeasesAndWatches() throws Exception {
        Recorder recorder = new Recorder();
        store.watch("k/", 1, recorder);
        KeyValue.Grant grant = ServerFixture.await(store.grant(30));
        assertEquals(30, grant.ttlSeconds());
        for (int batch = 0; batch < 12; batch++) {
            List<KeyValue.Op> ops = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                ops.add(new KeyValue.Put("k/" + (batch * 100 + i), "v", grant.leaseId()));
            }
            assertTrue(ServerFixture.await(store.txn(List.of(), ops, List.of())).succeeded());
        }
        List<KeyValue.Pair> listed = new CopyOnWriteArrayList<>();
        KeyValue.Scan scan = ServerFixture.await(store.scan("k/", false, listed::addAll));
        assertEquals(1_200, listed.size());
        assertEquals(grant.leaseId(), listed.get(0).lease());
        assertFalse(ServerFixture.await(store.txn(
                        List.of(new KeyValue.Compare("k/1", 0)), List.of(new KeyValue.Delete("k/1")), List.of()))
                .succeeded());
        assertEquals(30, ServerFixture.await(store.renew(grant.leaseId())));
        assertEquals(0, ServerFixture.await(store.renew(grant.leaseId() + 1)));
        ServerFixture.await(store.revoke(grant.leaseId()));
        ServerFixture.await(store.revoke(grant.leaseId()));
        fixture.until("all changes are delivered", () -> recorder.changes.size() == 2_400);
        assertTrue(recorder.changes.get(2_399).deleted());
        assertEquals(scan.revision() + 1, recorder.changes.get(2_399).pair().modRevision());
        assertEquals("127.0.0.1", upstream.localAddress());
    }

    @Test
    void passesOnErrorsUnchanged() {
        Throwable lease =
                fixture.failure(() -> store.txn(List.of(), List.of(new KeyValue.Put("k", "v", 77)), List.of()));
        assertEquals(5, assertInstanceOf(KeyValueException.class, lease).code());
        assertEquals("etcdserver: requested lease not found", lease.getMessage());
        EtcdException empty = fixture.error(() -> upstream.unary(EtcdMethod.RANGE, new byte[0], CallContext.INTERNAL));
        assertEquals(3, empty.code());
        assertEquals("etcdserver: key is not provided", empty.text());
        EtcdException auth =
                fixture.error(() -> upstream.unary(EtcdMethod.AUTHENTICATE, new byte[0], CallContext.INTERNAL));
        assertEquals(9, auth.code());
        assertEquals("etcdserver: authentication is not enabled", auth.text());
        EtcdException future = fixture.error(() -> upstream.unary(
                EtcdMethod.RANGE,
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRevision(99)
                        .build()
                        .toByteArray(),
                CallContext.INTERNAL));
        assertEquals(11, future.code());
        assertEquals("etcdserver: mvcc: required revision is a future revision", future.text());
    }

    @Test
    void reportsCompactedRevision() {
        for (int i = 0; i < 3; i++) {
            ServerFixture.await(store.txn(List.of(), List.of(new KeyValue.Put("k", "v" + i, 0)), List.of()));
        }
        fixture.call(() -> upstream.unary(
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder().setRevision(3).build().toByteArray(),
                CallContext.INTERNAL));
        Recorder recorder = new Recorder();
        store.watch("k", 2, recorder);
        assertEquals(3, ServerFixture.await(recorder.compacted.future()));
    }

    @Test
    void detectsStoppedServerAndReconnects() throws Exception {
        Recorder recorder = new Recorder();
        store.watch("k", 1, recorder);
        ServerFixture.await(store.txn(List.of(), List.of(new KeyValue.Put("k", "v", 0)), List.of()));
        fixture.until("the change is delivered", () -> recorder.changes.size() == 1);
        etcd.signal("STOP");
        Throwable closed = ServerFixture.await(recorder.closed.future());
        assertEquals(14, assertInstanceOf(KeyValueException.class, closed).code());
        etcd.signal("CONT");
        AtomicBoolean available = new AtomicBoolean();
        fixture.until("the server responds again", () -> {
            store.scan("k", false, page -> {}).onSuccess(scan -> available.set(true));
            return available.get();
        });
    }

    /** Records the events of a watch. */
    private static final class Recorder implements KeyValue.WatchHandler {
        final List<KeyValue.Change> changes = new CopyOnWriteArrayList<>();
        final Promise<Long> compacted = Promise.promise();
        final Promise<Throwable> closed = Promise.promise();

        @Override
        public void changes(long revision, List<KeyValue.Change> more) {
            changes.addAll(more);
        }

        @Override
        public void compacted(long compactRevision) {
            compacted.tryComplete(compactRevision);
        }

        @Override
        public void closed(Throwable cause) {
            closed.tryComplete(cause);
        }
    }
}
