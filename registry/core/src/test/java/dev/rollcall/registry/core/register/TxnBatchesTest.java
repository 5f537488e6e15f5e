package dev.rollcall.registry.core.register;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValue.TxnResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TxnBatchesTest {
    private final Vertx vertx = Vertx.vertx();
    private final ManualLoop clock = new ManualLoop(vertx, 0);
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx, () -> clock::run);
    private final TxnBatches batches = new TxnBatches(clock, store);

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void writeThatIsOutdatedWhenItsBatchFailsIsNotSentAgain() {
        Iterator<Boolean> wanted = List.of(true, false).iterator();
        Future<TxnResult> outdated = put("outdated", 0, wanted::next);
        Future<TxnResult> conflict = put("conflict", 7, () -> true);
        var unused = put("written", 0, () -> true);
        clock.advance(Duration.ofSeconds(1));

        assertInstanceOf(TxnBatches.WithdrawnException.class, outdated.cause());
        assertFalse(conflict.result().succeeded());
        assertEquals(List.of("written"), store.keys(""));
    }

    private Future<TxnResult> put(String key, long revision, BooleanSupplier isWanted) {
        return batches.txn(List.of(new Compare(key, revision)), List.of(new Put(key, "", 0)), List.of(), isWanted);
    }
}
