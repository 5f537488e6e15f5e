package dev.rollcall.agent.testing.it.trust;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.Await;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Repeats a call until it is closed. Closing fails the test if any call has failed. */
public final class SteadyCalls implements AutoCloseable {
    private static final long PAUSE_MS = 100;

    private final Queue<Exception> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger calls = new AtomicInteger();
    private final ScheduledExecutorService caller = Executors.newSingleThreadScheduledExecutor();

    public SteadyCalls(Callable<?> call) {
        var unused = caller.scheduleWithFixedDelay(() -> attempt(call), 0, PAUSE_MS, TimeUnit.MILLISECONDS);
    }

    private void attempt(Callable<?> call) {
        try {
            call.call();
        } catch (Exception e) {
            failures.add(e);
        }
        calls.incrementAndGet();
    }

    @Override
    public void close() {
        int before = calls.get();
        Await.until("a further call has ended", () -> calls.get() > before + 1);
        caller.shutdown();
        Await.until("the calls have ended", caller::isTerminated);
        assertEquals(List.of(), List.copyOf(failures), "failures among " + calls + " calls");
    }
}
