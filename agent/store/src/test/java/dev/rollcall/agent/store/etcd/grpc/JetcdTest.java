package dev.rollcall.agent.store.etcd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the etcd API with jetcd, which uses grpc-java. */
class JetcdTest {
    private final ApiFixture server = new ApiFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private Client client;

    @BeforeEach
    void connect() {
        client = Client.builder()
                .endpoints("http://" + ServerFixture.endpoint(server.serve(backend)))
                .build();
    }

    @AfterEach
    void close() {
        client.close();
        server.close();
    }

    @Test
    void writesAndReadsKeys() throws Exception {
        get(client.getKVClient().put(bytes("k"), bytes("v")));
        assertEquals(
                "v",
                get(client.getKVClient().get(bytes("k")))
                        .getKvs()
                        .get(0)
                        .getValue()
                        .toString(StandardCharsets.UTF_8));
        TxnResponse txn = get(client.getKVClient()
                .txn()
                .If(new Cmp(bytes("k"), Cmp.Op.EQUAL, CmpTarget.modRevision(2)))
                .Then(Op.put(bytes("k"), bytes("w"), PutOption.DEFAULT))
                .commit());
        assertTrue(txn.isSucceeded());
    }

    @Test
    void errorsKeepTheirStatus() {
        backend.fail(EtcdMethod.RANGE, EtcdError.COMPACTED.exception());
        ExecutionException failure = assertThrows(
                ExecutionException.class, () -> get(client.getKVClient().get(bytes("k"))));
        Status status = Status.fromThrowable(failure);
        assertEquals(Status.Code.OUT_OF_RANGE, status.getCode());
        assertEquals("etcdserver: mvcc: required revision has been compacted", status.getDescription());
    }

    @Test
    @SuppressWarnings("try") // closed at the end of the block
    void renewsLeases() throws Exception {
        long lease = get(client.getLeaseClient().grant(30)).getID();
        BlockingQueue<LeaseKeepAliveResponse> responses = new LinkedBlockingQueue<>();
        try (CloseableClient keepAlive = client.getLeaseClient().keepAlive(lease, new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse value) {
                responses.add(value);
            }

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onCompleted() {}
        })) {
            LeaseKeepAliveResponse response = responses.poll(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertEquals(30, response == null ? -1 : response.getTTL());
        }
        assertEquals(30, get(client.getLeaseClient().keepAliveOnce(lease)).getTTL());
        get(client.getLeaseClient().revoke(lease));
    }

    @Test
    @SuppressWarnings("try")
    void watchReceivesOldAndNewEvents() throws Exception {
        BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
        get(client.getKVClient().put(bytes("k"), bytes("old")));
        WatchOption fromStart = WatchOption.builder().withRevision(2).build();
        try (var watch = client.getWatchClient().watch(bytes("k"), fromStart, responses::add)) {
            WatchEvent first = next(responses);
            assertEquals("old", first.getKeyValue().getValue().toString(StandardCharsets.UTF_8));
            get(client.getKVClient().put(bytes("k"), bytes("new")));
            assertEquals("new", next(responses).getKeyValue().getValue().toString(StandardCharsets.UTF_8));
            assertEquals(1, backend.openStreams.get());
        }
        server.until("the watch is closed", () -> backend.openStreams.get() == 0);
    }

    private static WatchEvent next(BlockingQueue<WatchResponse> responses) throws InterruptedException {
        WatchResponse response = responses.poll(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (response == null) {
            throw new AssertionError("no event");
        }
        return response.getEvents().get(0);
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(ServerFixture.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }
}
