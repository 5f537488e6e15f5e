package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probe;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Handler;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Detects the end of an instance's process by the connections that it holds to this agent. Confined to its loop.
 *
 * <p>A closed connection alone proves nothing, because a proxy may have cut it. It starts a short series of probes of the instance's
 * port, which a new connection cancels. A refused probe makes the checks critical. From then on the checks decide again: a port that
 * accepts connections may belong to another program, or to a process that is not ready.
 *
 * <p>The port of a live process also refuses if it is not open yet, or is closed to this agent. So a refusal counts at once only if
 * the port has accepted a probe during the connection.
 */
final class CrashDetector {
    static final int MAX_CONNECTIONS = 8;

    /** More than one, because a listener that is closing can drop a probe. */
    private static final int MAX_PROBES_IN_FLIGHT = 2;

    /** The delays between the probes after a close. A process that ends can close its connection before its listener. */
    private static final List<Integer> AFTER_CLOSE_MS = List.of(10, 20, 40, 80, 150, 200, 250, 250, 250, 250, 250, 250);

    /** The same for a port that has not accepted a connection yet. A live process connects again in this time. */
    private static final List<Integer> AFTER_EARLY_CLOSE_MS = List.of(1_500, 500);

    /** The delays between the probes that wait for the port to open, for two minutes. */
    private static final List<Integer> AFTER_CONNECT_MS =
            IntStream.range(0, 480).mapToObj(probe -> probe == 0 ? 0 : 250).toList();

    private final EventLoop loop;
    private final OwnedInstance.Shared shared;
    private final OwnedInstance registration;

    /** The action that closes each open connection, oldest first. */
    private final List<Runnable> connections = new ArrayList<>(1);

    /** The number of the current series of probes. The results of earlier ones are ignored. */
    private int series;

    private long timer = -1;
    private int probesInFlight;

    /** The target of the probes; null without a port or a known address. */
    private @Nullable HostPort endpoint;

    /** Whether the port has accepted a probe since the newest connection was opened. */
    private boolean listens;

    CrashDetector(OwnedInstance.Shared shared, OwnedInstance registration) {
        this.loop = shared.loop();
        this.shared = shared;
        this.registration = registration;
    }

    /** See {@link LocalChecks#connect}. */
    Runnable connect(Runnable disconnect) {
        ServiceDefinition definition = registration.definition();
        if (definition.port() == 0 || definition.checks().stream().allMatch(CheckDefinition::setsTag)) {
            throw conflict("needs a port and a health check, so that a crash and the recovery can be detected");
        }
        if (connections.size() >= MAX_CONNECTIONS) {
            throw conflict("has " + MAX_CONNECTIONS + " connections already: hold only one");
        }
        connections.add(disconnect);
        awaitListener();
        return () -> loop.run(() -> closed(disconnect));
    }

    /** Applies a change of the definition or of the host's address. Probes of an earlier endpoint do not count. */
    void refresh() {
        if (!Objects.equals(endpoint, registeredEndpoint())) {
            awaitListener();
        }
    }

    private void awaitListener() {
        endpoint = registeredEndpoint();
        listens = false;
        probeUntil(Outcome.PASS, connections.isEmpty() ? List.of() : AFTER_CONNECT_MS, () -> listens = true);
    }

    private RequestFailedException conflict(String problem) {
        return new RequestFailedException(RequestFailedException.Kind.CONFLICT, registration.name() + " " + problem);
    }

    /** Only the newest connection counts. A proxy can keep an older one open after its process has been replaced. */
    private void closed(Runnable connection) {
        boolean newest = connections.indexOf(connection) == connections.size() - 1;
        if (connections.remove(connection) && newest) {
            probeUntil(Outcome.REFUSED, listens ? AFTER_CLOSE_MS : AFTER_EARLY_CLOSE_MS, registration.checks()::crash);
        }
    }

    /** Replaces the series of probes with one that ends at this outcome, and then runs the action. */
    private void probeUntil(Outcome outcome, List<Integer> delaysMs, Runnable action) {
        cancelProbes();
        if (endpoint == null) {
            return;
        }
        int started = series;
        Probe probe = shared.probes()
                .of(CheckDefinition.of(new CheckAction.Tcp(endpoint, null)).build());
        Handler<CheckResult> onResult = result -> {
            if (result.outcome() == outcome && series == started) {
                cancelProbes();
                action.run();
            }
        };
        schedule(probe, delaysMs.iterator(), onResult);
    }

    private void schedule(Probe probe, Iterator<Integer> delaysMs, Handler<CheckResult> onResult) {
        if (delaysMs.hasNext()) {
            timer = loop.after(delaysMs.next(), () -> {
                schedule(probe, delaysMs, onResult);
                if (probesInFlight < MAX_PROBES_IN_FLIGHT) {
                    probesInFlight++;
                    probe.run().onComplete(done -> probesInFlight--).onSuccess(onResult);
                }
            });
        }
    }

    private @Nullable HostPort registeredEndpoint() {
        ServiceDefinition definition = registration.definition();
        return definition.port() != 0 && shared.addresses().isKnownFor(registration.declared())
                ? new HostPort(String.valueOf(definition.address()), definition.port())
                : null;
    }

    private void cancelProbes() {
        series++;
        loop.cancel(timer);
    }

    /** Closes the connections without a probe. */
    void close() {
        cancelProbes();
        connections.forEach(Runnable::run);
        connections.clear();
    }
}
