package dev.rollcall.agent.server.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WorkerPoolsTest {
    private static final int POOL_SIZE = 4;

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setWorkerPoolSize(POOL_SIZE));

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void periodicTasksShareOneThread() {
        Set<Thread> threads = new HashSet<>();
        for (int i = 0; i < POOL_SIZE; i++) {
            Thread worker = Await.value(vertx.executeBlocking(Thread::currentThread));
            threads.add(worker);
            Await.until("the worker is idle", () -> worker.getState() == Thread.State.WAITING);
        }
        assertEquals(1, threads.size());
    }

    @Test
    void blockedTasksUseAllThreadsAndFurtherOnesWait() {
        CountDownLatch release = new CountDownLatch(1);
        AtomicInteger started = new AtomicInteger();
        List<Future<Thread>> tasks = new ArrayList<>();
        for (int i = 0; i < 3 * POOL_SIZE; i++) {
            tasks.add(vertx.executeBlocking(
                    () -> {
                        started.incrementAndGet();
                        release.await();
                        return Thread.currentThread();
                    },
                    false));
        }
        Await.until("all threads are busy", () -> started.get() == POOL_SIZE);
        assertFalse(tasks.stream().anyMatch(Future::isComplete));
        release.countDown();
        assertEquals(POOL_SIZE, tasks.stream().map(Await::value).distinct().count());
    }

    @Test
    void closedPoolRejectsTasks() {
        ExecutorService pool = new WorkerPools().createExecutor(Thread::new, POOL_SIZE, POOL_SIZE);
        pool.shutdown();
        assertThrows(RejectedExecutionException.class, () -> pool.execute(() -> {}));
    }
}
