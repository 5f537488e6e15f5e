package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckConnections.Target;
import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.Footprint;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates the probes of an agent and owns what they share: connections and commands. */
public class Probes {
    /** Includes the kernel's second attempt after one second, so that one lost packet is no failure. */
    private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(1_500);

    private final EventLoop loop;
    private final CheckConnections connections;
    private final CommandRunner commands;
    private final ProbeProblems problems;
    private int runningChecks;

    public Probes(EventLoop loop, HostLookup hosts) {
        this.loop = loop;
        this.connections = new CheckConnections(loop, hosts);
        this.commands = new CommandRunner(loop.vertx());
        this.problems = new ProbeProblems(loop);
        // Load the classes of the failure path now. Class loading fails without a free file descriptor, and the JVM
        // does not retry it.
        ProbeFailures.result(0, new IOException());
    }

    /** Closes the clients and kills the running commands. */
    public Future<Void> close() {
        connections.close();
        return commands.close();
    }

    /** Returns the faults that prevent probes from running. */
    public ProbeProblems problems() {
        return problems;
    }

    /** @param change 1 when a check starts, -1 when it stops */
    void countChecks(int change) {
        runningChecks += change;
    }

    /** Returns the result with as much output as each check may keep. */
    CheckResult toKeep(CheckResult result) {
        return result.truncatedTo(Footprint.maxOutputCharacters(runningChecks));
    }

    /** Creates the probe of a check. */
    public Probe of(CheckDefinition check) {
        long timeoutMs = check.timeout().toMillis();
        return withResults(probe(check.action(), timeoutMs), timeoutMs);
    }

    /** Creates the probe of a port. Throws {@link InvalidServiceException} for an address that no check could have. */
    public Probe ofPort(HostPort address, PortProtocol protocol) {
        long connectMs = CONNECT_TIMEOUT.toMillis();
        return switch (protocol) {
            case NONE ->
                of(CheckDefinition.tcp(address.toString())
                        .timeout(CONNECT_TIMEOUT)
                        .build());
            case UNKNOWN -> withResults(new HalfCloseProbe(loop, connections, address, connectMs), connectMs);
            case TCP, HTTP, TLS ->
                withResults(new ResponseProbe(loop, connections, address, protocol, connectMs), connectMs);
        };
    }

    private static Probe withResults(Probe probe, long timeoutMs) {
        // The clients throw on some invalid targets; compose turns the exception into a failed future.
        return () -> Future.succeededFuture()
                .compose(ignored -> probe.run())
                .otherwise(cause -> ProbeFailures.result(timeoutMs, cause));
    }

    private Probe probe(CheckAction action, long timeoutMs) {
        if (action instanceof CheckAction.Http check) {
            CheckTlsOptions tls =
                    new CheckTlsOptions(loop.vertx(), Objects.requireNonNullElse(check.tls(), CheckTls.DEFAULT));
            return new HttpProbe(loop, connections, check, CheckUrl.of(check.url()), tls, timeoutMs);
        }
        if (action instanceof CheckAction.Tcp check) {
            Supplier<Future<Target>> lookup = lookup(check.address(), check.tls(), timeoutMs);
            return () -> lookup.get()
                    .compose(target -> connections.connects(target, timeoutMs))
                    .map(socket -> new CheckResult(Outcome.PASS, "connected"));
        }
        if (action instanceof CheckAction.Grpc check) {
            Supplier<Future<Target>> lookup = lookup(check.address(), check.tls(), timeoutMs);
            return () -> lookup.get()
                    .compose(target -> connections.http2(
                            target, timeoutMs, connection -> GrpcHealthRequest.send(connection, check.service())));
        }
        if (action instanceof CheckAction.Command check) {
            return () -> commands.run(check, timeoutMs);
        }
        throw new IllegalArgumentException("a " + action.type().text() + " check has no probe");
    }

    private Supplier<Future<Target>> lookup(HostPort address, @Nullable CheckTls tls, long timeoutMs) {
        CheckTlsOptions options = tls == null ? null : new CheckTlsOptions(loop.vertx(), tls);
        return () -> connections.resolve(address.host(), address.port(), options, timeoutMs);
    }
}
