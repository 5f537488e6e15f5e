package dev.rollcall.registry.core.register;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CriticalTimerTest {
    private static final String KEY = "rollcall/critical/web/web-1";
    private static final Duration LIMIT = Duration.ofHours(1);

    private final Vertx vertx = Vertx.vertx();
    private final InMemoryKeyValue store = new InMemoryKeyValue(vertx);
    private final EventLoop loop = new VertxEventLoop(vertx);
    private final AtomicInteger expired = new AtomicInteger();

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void storesStartTimeUntilHealthy() {
        CriticalTimer timer = timer(60_000);
        loop.run(() -> timer.update("web/web-1", LIMIT));
        Await.until("stored", () -> store.get(KEY) != null);
        assertEquals(1, store.leases().size());
        loop.run(() -> timer.update("web/web-1", null));
        Await.until("deleted", () -> store.get(KEY) == null && store.leases().isEmpty());
    }

    @Test
    void continuesTimeOfEarlierRun() {
        store.put(KEY, Long.toString(System.currentTimeMillis() - LIMIT.toMillis()));
        CriticalTimer timer = timer(100);
        loop.run(() -> timer.update("web/web-1", LIMIT));
        Await.until("expired", () -> expired.get() == 1);
        Await.value(loop.call(timer::remove));
        assertEquals(null, store.get(KEY));
    }

    @Test
    void restartedAgentDeletesTimeOfHealthyInstance() {
        store.put(KEY, "1");
        CriticalTimer timer = timer(60_000);
        loop.run(() -> timer.update("web/web-1", null));
        Await.until("deleted", () -> store.get(KEY) == null);
        assertEquals(0, expired.get());
    }

    @Test
    void storesStartTimeOnceStoreIsAvailable() {
        store.down(true);
        CriticalTimer timer = timer(60_000);
        loop.run(() -> timer.update("web/web-1", LIMIT));
        store.down(false);
        Await.until("stored", () -> store.get(KEY) != null);
    }

    private CriticalTimer timer(long minMs) {
        return new CriticalTimer(loop, store, minMs, expired::incrementAndGet);
    }
}
