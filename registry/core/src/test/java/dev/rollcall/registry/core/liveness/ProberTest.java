package dev.rollcall.registry.core.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.fixture.ManualLoop;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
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

    private Probes probes(Function<PortProtocol, Future<CheckResult>> each) {
        return new Probes(clock, new VertxHosts()) {
            @Override
            public Probe ofPort(HostPort address, PortProtocol protocol) {
                return () -> each.apply(protocol);
            }
        };
    }

    private static Prober.Target port(int number, PortProtocol protocol) {
        return new Prober.Target(new HostPort("10.0.0.1", number), protocol);
    }

    /** The agents run one after the other, each through the same seconds of an outage. */
    @Test
    void fiveThousandAgentsSendAnInstanceAtMostAHundredProbesASecond() {
        int[] perSecond = new int[160];
        Probes counting = probes(protocol -> {
            perSecond[(int) (clock.monotonicMs() / 1_000 % perSecond.length)]++;
            return Future.succeededFuture(new CheckResult(Outcome.PASS, ""));
        });
        long intervalMs = new Crowd(5_000).endpointProbeMs();
        for (int agent = 0; agent < 5_000; agent++) {
            Prober prober = new Prober(clock, on -> counting);
            List<Outcome> results = new ArrayList<>();
            var pace = new Prober.Pace(prober.phaseMs(intervalMs), intervalMs, intervalMs, false);
            Prober.Watch watch = prober.watch(port(80, PortProtocol.NONE), pace, results::add);
            clock.advance(Duration.ofSeconds(perSecond.length));
            watch.close();
            assertTrue(results.contains(Outcome.PASS));
        }
        assertTrue(IntStream.of(perSecond).allMatch(count -> count <= 100), () -> Arrays.toString(perSecond));
    }

    @Test
    void silentPortsTakeOnlyTheirShareOfSocketsAndDelayNoOtherKind() {
        List<PortProtocol> started = new ArrayList<>();
        Probes silent = probes(protocol -> {
            started.add(protocol);
            return Promise.<CheckResult>promise().future();
        });
        Prober prober = new Prober(clock, on -> silent);
        IntStream.range(1, 1_000)
                .forEach(number -> prober.watch(
                        port(number, PortProtocol.NONE), new Prober.Pace(0, 1_000, 1_000, true), any -> {}));
        clock.advance(Duration.ofMinutes(1));
        assertEquals(Prober.MAX_RUNNING, started.size());

        prober.watch(port(80, PortProtocol.HTTP), new Prober.Pace(0, 1_000, 1_000, false), any -> {});
        prober.watch(port(443, PortProtocol.TLS), new Prober.Pace(0, 200, 1_000, false), any -> {});
        clock.advance(Duration.ofMillis(1));

        assertTrue(started.containsAll(List.of(PortProtocol.HTTP, PortProtocol.TLS)));
    }

    @Test
    void portThatRespondsInAnotherProtocolGetsNoSecondConnection() {
        List<PortProtocol> started = new ArrayList<>();
        Probes database = probes(protocol -> {
            started.add(protocol);
            return Future.succeededFuture(
                    new CheckResult(protocol == PortProtocol.NONE ? Outcome.PASS : Outcome.WARN, ""));
        });
        Prober prober = new Prober(clock, on -> database);
        List<Outcome> results = new ArrayList<>();
        for (int outage = 0; outage < 2; outage++) {
            Prober.Watch watch =
                    prober.watch(port(3306, PortProtocol.HTTP), new Prober.Pace(0, 1_000, 1_000, false), results::add);
            clock.advance(Duration.ofMillis(1_500));
            watch.close();
        }

        assertEquals(List.of(PortProtocol.HTTP, PortProtocol.NONE, PortProtocol.NONE, PortProtocol.NONE), started);
        assertEquals(Collections.nCopies(4, Outcome.PASS), results);
    }
}
