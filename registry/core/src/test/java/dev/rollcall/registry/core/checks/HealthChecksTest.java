package dev.rollcall.registry.core.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.fixture.VertxHosts;
import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HealthChecksTest {
    private static final Duration SHORT = Duration.ofMillis(20);
    private static final int SLOW_FAILURE = -1;
    private static final CheckDefinition NAMED = CheckDefinition.tcp("service.example:80")
            .timeout(Duration.ofMillis(500))
            .build();

    private final Vertx vertx = Vertx.vertx();
    private final EventLoop loop = new VertxEventLoop(vertx);
    private final Probes probes = new Probes(loop, new VertxHosts());
    private final AtomicInteger status = new AtomicInteger(200);
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicInteger maxOpen = new AtomicInteger();
    private HttpServer server = vertx.createHttpServer();

    @BeforeEach
    void serve() {
        server.requestHandler(request -> {
            maxOpen.accumulateAndGet(open.incrementAndGet(), Math::max);
            request.connection().closeHandler(ignored -> open.decrementAndGet());
            if (status.get() > 0) {
                request.response().setStatusCode(status.get()).end("well\r\nwell");
            } else if (status.get() == SLOW_FAILURE) {
                vertx.setTimer(
                        10 * SHORT.toMillis(),
                        id -> request.response().setStatusCode(503).end());
            }
        });
        server = Await.value(server.listen(0, "127.0.0.1"));
    }

    @AfterEach
    void close() {
        Await.value(vertx.close());
    }

    @Test
    void httpStatusDeterminesVerdict() {
        assertEquals(Outcome.PASS, probe(url()).outcome());
        status.set(204);
        assertEquals(Outcome.PASS, probe(url()).outcome());
        status.set(429);
        assertEquals(Outcome.WARN, probe(url()).outcome());
        status.set(302);
        assertEquals(Outcome.FAIL, probe(url()).outcome());
        status.set(503);
        assertEquals(new CheckResult(Outcome.FAIL, "HTTP 503 Service Unavailable"), probe(url()));
    }

    @Test
    void failsAfterTimeout() {
        status.set(0);
        CheckDefinition check = CheckDefinition.of(CheckAction.Http.get(url()))
                .timeout(Duration.ofMillis(50))
                .build();
        assertEquals(new CheckResult(Outcome.SILENT, "no response within 50 ms"), probe(check));
        Await.until("the connection is closed", () -> open.get() == 0);
    }

    @Test
    void closedPortIsRefused() {
        NetServer gone = Await.value(
                vertx.createNetServer().connectHandler(socket -> socket.close()).listen(0, "127.0.0.1"));
        String target = "127.0.0.1:" + gone.actualPort();
        assertEquals(Outcome.PASS, probe(CheckDefinition.tcp(target).build()).outcome());
        Await.until("closed", gone.close()::isComplete);
        assertEquals(Outcome.REFUSED, probe(CheckDefinition.tcp(target).build()).outcome());
        assertEquals(
                Outcome.REFUSED,
                probe(CheckDefinition.of(CheckAction.Http.get("http://" + target + "/"))
                                .build())
                        .outcome());
    }

    @Test
    void unknownHostFailsAndFailedLookupIsInconclusive() {
        assertEquals(
                new CheckResult(Outcome.FAIL, "the host name service.example does not exist"),
                lookup(Future.failedFuture(new UnknownHostException("service.example"))));
        assertEquals(
                new CheckResult(
                        Outcome.INCONCLUSIVE, "cannot resolve service.example: Temporary failure in name resolution"),
                lookup(failedLookup("Temporary failure in name resolution")));
        CheckResult blocked = lookup(failedLookup("Too many open files"));
        assertEquals(Outcome.INCONCLUSIVE, blocked.outcome());
        assertTrue(blocked.output().contains("raise the agent's limit"), blocked.output());
        CheckResult silence = lookup(Promise.<SocketAddress>promise().future());
        assertEquals(Outcome.INCONCLUSIVE, silence.outcome());
        assertTrue(silence.output().contains("no response from the name server"), silence.output());
    }

    @Test
    void triesAllAddressesOfName() {
        Probes twoAddresses = new Probes(
                loop,
                HostLookup.ofAll((host, port) -> Future.succeededFuture(List.of(
                        SocketAddress.inetSocketAddress(port, "127.0.0.2"),
                        SocketAddress.inetSocketAddress(port, "127.0.0.1")))));
        Probe probe = twoAddresses.of(
                CheckDefinition.of(CheckAction.Http.get("http://service.example:" + server.actualPort()))
                        .timeout(Duration.ofSeconds(10))
                        .build());
        assertEquals("HTTP 200 OK", Await.value(loop.call(probe::run)).output());
    }

    private CheckResult lookup(Future<SocketAddress> outcome) {
        Probe probe = new Probes(loop, (host, port) -> outcome).of(NAMED);
        return Await.value(loop.call(probe::run));
    }

    private static Future<SocketAddress> failedLookup(String reason) {
        return Future.failedFuture(new IOException("service.example cannot be resolved", new IOException(reason)));
    }

    /** Blocks the event loop for much longer than the timeout, like a suspended process. */
    @Test
    void stallOfAgentIsNotATimeout() {
        CheckDefinition check = CheckDefinition.of(CheckAction.Http.get(url()))
                .timeout(Duration.ofMillis(300))
                .build();
        Future<CheckResult> result = loop.call(() -> {
            Future<CheckResult> started = probes.of(check).run();
            loop.run(() -> LockSupport.parkNanos(Duration.ofMillis(900).toNanos()));
            return started;
        });
        assertEquals(new CheckResult(Outcome.PASS, "HTTP 200 OK"), Await.value(result));
    }

    @Test
    void inconclusiveProbesDoNotChangeStatus() {
        Probes blocked = new Probes(loop, (host, port) -> failedLookup("Temporary failure in name resolution"));
        HealthChecks checks =
                checks(blocked, List.of(NAMED.toBuilder().interval(SHORT).build()), () -> {});
        loop.run(checks::start);
        Await.until("several probes", () -> blocked.problems().inconclusiveProbes() > 3);
        assertEquals(false, Await.value(loop.call(() -> Future.succeededFuture(checks.conclusive()))));
        ProbeProblems.Current current = blocked.problems().current();
        assertEquals(1, current == null ? 0 : current.checks());
        loop.run(checks::stop);
        Await.until("the fault is resolved", () -> blocked.problems().current() == null);
    }

    @Test
    void runsOneProbeAtATimeAndReportsChanges() {
        CheckDefinition check = CheckDefinition.of(CheckAction.Http.get(url()))
                .interval(SHORT)
                .timeout(Duration.ofSeconds(10))
                .fall(2)
                .build();
        AtomicInteger notifications = new AtomicInteger();
        HealthChecks checks = checks(probes, List.of(check), notifications::incrementAndGet);
        assertEquals(Status.STARTING, status(checks));
        loop.run(checks::start);
        Await.until("passing", () -> status(checks) == Status.PASSING);
        status.set(429);
        Await.until("warning", () -> status(checks) == Status.WARNING);
        status.set(SLOW_FAILURE);
        Await.until("critical", () -> status(checks) == Status.CRITICAL);
        status.set(200);
        Await.until("passing again", () -> status(checks) == Status.PASSING);
        assertEquals(4, notifications.get());
        assertEquals(1, maxOpen.get());
        CheckView view = Await.value(
                loop.call(() -> Future.succeededFuture(checks.views().get(0))));
        assertEquals("HTTP 200 OK", view.output());
        loop.run(checks::stop);
    }

    @Test
    void statusIsThatOfWorstCheck() {
        status.set(429);
        CheckDefinition warns =
                CheckDefinition.of(CheckAction.Http.get(url())).interval(SHORT).build();
        CheckDefinition refused =
                CheckDefinition.tcp("127.0.0.1:1").interval(SHORT).build();
        CheckDefinition passes = CheckDefinition.tcp("127.0.0.1:" + server.actualPort())
                .interval(SHORT)
                .build();
        HealthChecks two = checks(probes, List.of(passes, warns), () -> {});
        HealthChecks three = checks(probes, List.of(passes, warns, refused), () -> {});
        loop.run(two::start);
        loop.run(three::start);
        Await.until("one warns", () -> status(two) == Status.WARNING);
        assertEquals(Status.STARTING, status(three));
        Await.until("refused once", () -> Await.value(loop.call(() -> Future.succeededFuture(three.conclusive()))));
        assertEquals(Status.STARTING, status(three));
    }

    /** Gives the checks without an id one each. */
    private HealthChecks checks(Probes runner, List<CheckDefinition> definitions, Runnable onStatus) {
        List<CheckDefinition> named = new ArrayList<>();
        for (CheckDefinition definition : definitions) {
            named.add(definition.toBuilder().id("c" + named.size()).build());
        }
        HealthChecks checks = new HealthChecks(loop, runner, onStatus);
        checks.define("web/1", named);
        return checks;
    }

    private Status status(HealthChecks checks) {
        return Await.value(loop.call(() -> Future.succeededFuture(checks.status())));
    }

    private CheckResult probe(String url) {
        return probe(CheckDefinition.of(CheckAction.Http.get(url))
                .timeout(Duration.ofSeconds(10))
                .build());
    }

    private CheckResult probe(CheckDefinition check) {
        return Await.value(loop.call(() -> probes.of(check).run()));
    }

    private String url() {
        return "http://127.0.0.1:" + server.actualPort() + "/health";
    }
}
