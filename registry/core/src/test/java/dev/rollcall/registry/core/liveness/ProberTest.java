package dev.rollcall.registry.core.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Doubt;
import dev.rollcall.storage.api.pacing.Crowd;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ProberTest {

    private final Vertx vertx = Vertx.vertx();
    private final ManualLoop clock = new ManualLoop(vertx, 0, new SplittableRandom(1));

    @AfterEach
    void close() {
        vertx.close().await();
    }

    private Probes probes(Probe each) {
        return new Probes(clock, new VertxHosts()) {
            @Override
            public Probe of(CheckDefinition check) {
                return each;
            }
        };
    }

    /** The agents run one after the other, each through the same seconds of an outage. */
    @Test
    void fiveThousandAgentsSendAnInstanceAtMostAHundredProbesASecond() {
        int[] perSecond = new int[160];
        Probes counting = probes(() -> {
            perSecond[(int) (clock.monotonicMs() / 1_000 % perSecond.length)]++;
            return Future.succeededFuture(new CheckResult(CheckResult.Outcome.PASS, ""));
        });
        for (int agent = 0; agent < 5_000; agent++) {
            Prober prober = new Prober(clock, on -> counting, Prober.INTERVAL_MS, (address, outcome, changed) -> {});
            prober.follow(Map.of("10.0.0.1:80", new Prober.Pace(new Crowd(5_000), false)));
            clock.advance(Duration.ofSeconds(perSecond.length));
            assertEquals(Doubt.Reach.REACHED, prober.reach("10.0.0.1:80"));
            prober.follow(Map.of());
        }

        assertTrue(IntStream.of(perSecond).allMatch(count -> count <= 100), () -> Arrays.toString(perSecond));
    }

    @Test
    void silentAddressesTakeOnlyTheirShareOfSockets() {
        Probes silent = probes(() -> Promise.<CheckResult>promise().future());
        Prober prober = new Prober(clock, on -> silent, Prober.INTERVAL_MS, (address, outcome, changed) -> {});
        prober.follow(IntStream.range(1, 1_000)
                .mapToObj(port -> "10.0.0.1:" + port)
                .collect(Collectors.toMap(address -> address, address -> new Prober.Pace(Crowd.NONE, false))));
        clock.advance(Duration.ofMinutes(1));

        assertEquals(Prober.MAX_RUNNING, prober.started());
    }
}
