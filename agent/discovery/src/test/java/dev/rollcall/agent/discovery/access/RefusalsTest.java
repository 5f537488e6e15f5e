package dev.rollcall.agent.discovery.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.platform.metrics.Metrics;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RefusalsTest {
    @Test
    void countsAllAndLogsSomeEachMinute() {
        Metrics metrics = new Metrics();
        AtomicLong nanos = new AtomicLong();
        Refusals refusals = new Refusals(metrics, nanos::get);
        AtomicInteger lines = new AtomicInteger();
        Runnable refuse = () -> refusals.add(
                401, "GET /", "10.0.0.1:1", () -> Future.succeededFuture("user" + lines.incrementAndGet()), "no");
        for (int i = 0; i < 100; i++) {
            refuse.run();
        }
        assertEquals(Refusals.LINES_PER_MINUTE, lines.get());
        nanos.set(TimeUnit.MINUTES.toNanos(1));
        refuse.run();
        assertEquals(Refusals.LINES_PER_MINUTE + 1, lines.get());
        assertTrue(metrics.page().contains("rollcall_access_refusals_total{reason=\"unauthenticated\"} 101"));
    }

    @Test
    void keepsFewRefusedServicesUntilTheyAreRegistered() {
        Refusals refusals = new Refusals(new Metrics(), System::nanoTime);
        for (int i = 0; i < 100; i++) {
            refusals.registered("s" + i, "denied");
        }
        refusals.registered("s99", null);
        assertEquals(15, refusals.registrations().size());
        assertEquals("s98", refusals.registrations().get(14).service());
    }
}
