package dev.rollcall.registry.core.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The default HTTP check against a server that stops responding, in simulated time. */
class HangProbeTest {
    private static final long RETRY_MS = 1_000;

    private final Vertx vertx = Vertx.vertx();
    private final ManualLoop clock = new ManualLoop(vertx, 0, new SplittableRandom(1));
    private final SplittableRandom random = new SplittableRandom(Long.getLong("test.seed", 1));
    private long respondsAtMs;
    private double loss;
    private int removals;

    @AfterEach
    void close() {
        vertx.close().await();
    }

    /** The kernel repeats a lost handshake after a second. Lost data is repeated sooner. */
    private long responseMs() {
        long ms = 1;
        while (random.nextDouble() >= Math.pow(1 - loss, 2)) {
            ms += ms > RETRY_MS ? 2 * RETRY_MS : RETRY_MS;
        }
        return Math.max(ms, respondsAtMs - clock.monotonicMs() + 1);
    }

    private HealthChecks start(CheckDefinition.Builder check) {
        Probes probes = new Probes(clock, new VertxHosts()) {
            @Override
            public Probe of(CheckDefinition each) {
                return () -> Future.future(result -> {
                    long ms = responseMs();
                    long timeoutMs = each.timeout().toMillis();
                    clock.after(
                            Math.min(ms, timeoutMs),
                            () -> result.complete(new CheckResult(ms < timeoutMs ? Outcome.PASS : Outcome.SILENT, "")));
                });
            }
        };
        List<HealthChecks> self = new ArrayList<>();
        self.add(new HealthChecks(clock, probes, () -> removals += self.get(0).status() == Status.CRITICAL ? 1 : 0));
        self.get(0).define("web/w", List.of(check.id("c").build()));
        self.get(0).start();
        clock.advance(Duration.ofSeconds(5));
        return self.get(0);
    }

    private static CheckDefinition.Builder http() {
        return CheckDefinition.of(CheckAction.parse("http://:80/health"));
    }

    @Test
    void pauseOfTwoSecondsIsNoFailureAndAHangIs() {
        HealthChecks checks = start(http());
        for (int phase = 0; phase < 100; phase++) {
            respondsAtMs = clock.monotonicMs() + 2_000;
            clock.advance(Duration.ofMillis(5_000 + random.nextInt(1_000)));
        }
        assertEquals(0, removals);

        for (int phase = 0; phase < 100; phase++) {
            respondsAtMs = clock.monotonicMs() + 4_000;
            clock.advance(Duration.ofMillis(3_200));
            assertEquals(Status.CRITICAL, checks.status());
            clock.advance(Duration.ofMillis(5_000 + random.nextInt(1_000)));
            assertEquals(Status.PASSING, checks.status());
        }
    }

    @Test
    void lostPacketsRemoveNoMoreOftenThanThreeTimeoutsInARow() {
        loss = 0.1;
        HealthChecks counting = start(http().fall(3).interval(Duration.ofSeconds(2)));
        clock.advance(Duration.ofHours(10));
        counting.stop();
        int control = removals;
        removals = 0;

        start(http());
        clock.advance(Duration.ofHours(10));

        assertTrue(control > 0 && removals <= control / 2, removals + " against " + control);
    }
}
