package dev.rollcall.agent.adapters.http.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.client.fixture.Await;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Concurrent requests for the metrics page. */
class MetricsPageTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() throws Exception {
        await(vertx.close());
    }

    @Test
    void requestsBeforeRenderingShareOnePage() throws Exception {
        AtomicInteger rendered = new AtomicInteger();
        CountDownLatch started = new CountDownLatch(1);
        Semaphore go = new Semaphore(0);
        MetricsPage page = new MetricsPage(vertx, () -> {
            started.countDown();
            go.acquireUninterruptibly();
            return "page " + rendered.incrementAndGet();
        });
        Future<Buffer> first = page.get();
        started.await();
        Future<Buffer> second = page.get();
        Future<Buffer> third = page.get();
        go.release(3);
        assertEquals("page 1", await(first).toString());
        assertEquals("page 2", await(second).toString());
        assertSame(await(second), await(third));
        assertNotSame(await(second), await(page.get()));
        assertEquals(3, rendered.get());
    }

    @Test
    void rendersNextPageAfterFailure() throws Exception {
        AtomicInteger rendered = new AtomicInteger();
        MetricsPage page = new MetricsPage(vertx, () -> {
            if (rendered.incrementAndGet() == 1) {
                throw new IllegalStateException("no page");
            }
            return "page";
        });
        Future<Buffer> failed = page.get();
        assertThrows(AssertionError.class, () -> await(failed));
        assertEquals("page", await(page.get()).toString());
    }

    private static <T> T await(Future<T> future) throws Exception {
        return Await.value(future);
    }
}
