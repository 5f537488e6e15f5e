package dev.rollcall.agent.store.etcd.serving;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.agent.store.port.VertxRuntime;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReadWorkersTest {
    private final Vertx vertx = Vertx.vertx();
    private final CountDownLatch disk = new CountDownLatch(1);

    @AfterEach
    void close() {
        disk.countDown();
        vertx.close().await();
    }

    private Future<Integer> slowRead(ReadWorkers workers, int result) {
        return workers.run(growth -> {
            try {
                disk.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return result;
        });
    }

    private static void assertRefused(Future<Integer> read) {
        EtcdException refused = assertThrows(EtcdException.class, read::await);
        assertEquals(EtcdError.TOO_MANY_REQUESTS.text(), refused.text());
    }

    @Test
    void slowReadsDoNotBlockSharedWorkers() throws Exception {
        ReadWorkers workers = new ReadWorkers(new VertxRuntime(vertx), "reads", 2, 40, 60_000, 1_000);
        List<Future<Integer>> reads = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            reads.add(slowRead(workers, i));
        }
        assertRefused(slowRead(workers, 40));
        assertEquals("metrics", vertx.executeBlocking(() -> "metrics", false).await(30, TimeUnit.SECONDS));
        disk.countDown();
        for (int i = 0; i < 40; i++) {
            assertEquals(i, reads.get(i).await(30, TimeUnit.SECONDS));
        }
        assertEquals(0, workers.pending());
    }

    @Test
    void refusesReadThatWaitedTooLong() {
        assertRefused(slowRead(new ReadWorkers(new VertxRuntime(vertx), "reads", 1, 1, 0, 1_000), 1));
    }
}
