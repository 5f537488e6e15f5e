package dev.rollcall.agent.adapters.consul;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.grpc.ApiFixture;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.fixture.MemoryBackend;
import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The backend has no store id, like etcd. */
class RangeWatchesTest {
    private final ApiFixture server = new ApiFixture();
    private final MemoryBackend backend = new MemoryBackend();
    private final RangeWatches queries = new RangeWatches(server.vertx());

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void queriesShareOneStreamAndEndIfTheStoreMayBeAnother() {
        Future<Boolean> a = await("a", 1);
        server.until("the watch is verified", () -> backend.executions(EtcdMethod.RANGE) == 1);
        Future<Boolean> b = await("b", 1);
        server.until("both watches are verified", () -> backend.executions(EtcdMethod.RANGE) == 2);
        ServerFixture.await(new EtcdClient(server.vertx(), backend).put("a", "v"));
        assertTrue(ServerFixture.await(a));
        assertFalse(b.isComplete());
        assertEquals(1, backend.executions(EtcdMethod.WATCH));
        backend.endStreams(EtcdError.NO_LEADER.exception());
        assertTrue(ServerFixture.await(b));
    }

    @Test
    void queryWithIndexOfAnotherStoreEndsAtOnce() {
        assertTrue(ServerFixture.await(await("a", 99)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void watchesKeysThatAreNotText(boolean asPrefix) {
        ByteString key = ByteString.fromHex("6bff");
        Future<Boolean> changed = await(asPrefix ? KeyRange.prefix(key) : KeyRange.key(key), 1);
        PutRequest put = PutRequest.newBuilder().setKey(key).setValue(key).build();
        ServerFixture.await(new EtcdClient(server.vertx(), backend).call(EtcdMethod.PUT, put, PutResponse.parser()));
        assertTrue(ServerFixture.await(changed));
    }

    private Future<Boolean> await(String key, long index) {
        return await(KeyRange.key(ByteString.copyFromUtf8(key)), index);
    }

    private Future<Boolean> await(KeyRange keys, long index) {
        Promise<Boolean> changed = Promise.promise();
        var unused = queries.subscribe(backend, List.of(keys), index, () -> changed.tryComplete(true));
        return changed.future();
    }
}
