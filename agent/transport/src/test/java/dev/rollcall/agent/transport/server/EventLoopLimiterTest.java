package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests when connections that hold memory are closed, without connections. */
class EventLoopLimiterTest {
    private final TestServer server = new TestServer().limit(10, new ClientMemoryLimiter.Limits(10, 1_000), 1);
    private final AtomicInteger closed = new AtomicInteger();

    @AfterEach
    void close() {
        server.close();
    }

    private EventLoopLimiter.Account hold(int bytes) {
        return hold(bytes, closed::incrementAndGet);
    }

    private EventLoopLimiter.Account hold(int bytes, Runnable close) {
        return server.call(() -> {
            EventLoopLimiter limiter = server.memory().ofThisEventLoop();
            EventLoopLimiter.Account account = limiter.new Account(close);
            account.hold(bytes);
            return Future.succeededFuture(account);
        });
    }

    /** Small responses are sent without a check of the memory. Many unread ones close the connection all the same. */
    @Test
    void smallUnreadResponsesCloseTheConnection() {
        hold(2_000);
        server.until("the connection is closed", () -> closed.get() > 0);
    }

    /** Else one small call every 400 ms would protect any number of unread responses. */
    @Test
    void smallCallsDoNotProtectLargeUnreadResponses() {
        EventLoopLimiter.Account account = hold(2_000_000);
        server.until(
                "the connection is closed",
                () -> server.call(() -> {
                    account.hold(10);
                    account.release(10);
                    return Future.succeededFuture(closed.get() > 0);
                }));
    }

    /** All three are stalled when the search begins, and the first one holds enough. */
    @Test
    void closesNoMoreThanNecessaryAndTheLongestStalledFirst() {
        List<String> order = new CopyOnWriteArrayList<>();
        EventLoopLimiter.Account first = hold(900, () -> order.add("first"));
        hold(50, () -> order.add("second"));
        hold(150, () -> order.add("third"));
        server.until("a connection is closed", () -> !order.isEmpty());
        server.call(() -> {
            first.release(900);
            assertTrue(server.memory().ofThisEventLoop().hasMemoryForResponse());
            return Future.succeededFuture();
        });
        assertEquals(List.of("first"), order);
    }

    /** The memory is released only when the connection has been closed. */
    @Test
    void aConnectionIsClosedOnce() {
        hold(2_000);
        server.until("the connection is closed", () -> closed.get() > 0);
        server.call(() -> {
            for (int i = 0; i < 10; i++) {
                assertFalse(server.memory().ofThisEventLoop().hasMemoryForResponse());
            }
            return Future.succeededFuture();
        });
        assertEquals(1, closed.get());
    }
}
