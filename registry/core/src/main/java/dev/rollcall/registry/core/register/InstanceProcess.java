package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.core.liveness.Prober;
import dev.rollcall.registry.core.liveness.ProcessWatch;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Follows the process of one instance beyond its checks: whether it has crashed, and whether it still serves while they fail. Confined to its
 * loop.
 *
 * <p>A crash makes the checks critical. From then on they decide again, because a port that opens may belong to another program, or to a
 * process that is not ready. For the same reason, only a pass of the checks lets it count as serving after its port has refused.
 */
final class InstanceProcess {
    static final int MAX_CONNECTIONS = 8;

    private static final Prober.Pace UNTIL_OPEN = new Prober.Pace(0, 125, 250, false);
    private static final long MAX_OPENING_MS = 120_000;
    private static final Prober.Pace WHILE_FAILING = new Prober.Pace(0, 1_000, 2_000, false);
    private static final long FIRST_RESULT_MS = 20;

    private final EventLoop loop;
    private final OwnedInstance.Shared shared;
    private final OwnedInstance instance;
    private final HealthChecks checks;
    private final Runnable onChange;

    /** The action that closes each open connection, oldest first. */
    private final List<Runnable> connections = new ArrayList<>(0);

    private long connectedMs;
    private boolean lostConnection;

    /** Null without a port or a known address. */
    private @Nullable ProcessWatch watch;

    private PortProtocol speaks = PortProtocol.NONE;

    /** Whether the process at this port has passed its checks. */
    private boolean hasPassed;

    /** Whether its checks fail since then. */
    private boolean fails;

    private boolean accepts;

    /** Whether the service has a rule that keeps failing instances; null while that is not known. */
    private @Nullable Boolean isProtected;

    private Promise<Void> probed = Promise.promise();
    private Future<?> firstResult = Future.succeededFuture();

    /** @param onChange runs when {@link #serves} or {@link #mayBeKept} may have changed. It has to {@link #update} */
    InstanceProcess(OwnedInstance.Shared shared, OwnedInstance instance, HealthChecks checks, Runnable onChange) {
        this.loop = shared.loop();
        this.shared = shared;
        this.instance = instance;
        this.checks = checks;
        this.onChange = onChange;
    }

    /** Applies a change of the definition or of the host's address. Nothing that was seen at another endpoint counts. */
    void moveTo(@Nullable HostPort endpoint) {
        speaks = endpoint == null ? PortProtocol.NONE : checks.protocolAt(endpoint);
        if (Objects.equals(endpoint, watch == null ? null : watch.address())) {
            return;
        }
        if (watch != null) {
            watch.close();
            forgetPass();
        }
        watch = endpoint == null
                ? null
                : new ProcessWatch(loop, shared.review().prober(), endpoint, checks::crash, this::probed);
        connectedMs = loop.monotonicMs();
    }

    PortProtocol speaks() {
        return speaks;
    }

    /** Whether the checks fail, although the process that has passed them still accepts connections. */
    boolean serves() {
        boolean isGone = checks.dropRequests() || (lostConnection && checks.lackReports());
        return fails && accepts && !isGone && !checks.isHeldBack();
    }

    /** Whether the instance may keep its traffic during this failure. */
    boolean mayBeKept() {
        return fails && !Boolean.FALSE.equals(isProtected);
    }

    /**
     * Is incomplete from a failure until the first probe has a result, for at most {@link #FIRST_RESULT_MS}. A write that waits for it has
     * the status and the mark together, so a protected instance does not leave the lists in between.
     */
    Future<?> firstResult() {
        return firstResult;
    }

    /**
     * Follows a change of the checks.
     *
     * @param status that of the checks of the instance and its host, whether or not it is drained
     * @param known false while checks have no result yet
     */
    void update(Status status, boolean known) {
        if (watch == null) {
            return;
        }
        if (checks.foundClosed(watch.address()) || (status == Status.STARTING && known)) {
            forgetPass();
        } else if (status.getsTraffic() && checks.havePassed()) {
            hasPassed = true;
            accepts = false;
        }
        boolean failed = fails;
        fails = hasPassed && status == Status.CRITICAL;
        if (fails && !failed) {
            beginFailure();
        }
        if (fails) {
            // A whole connection shows a proxy without a process. Servers notice it, so it is made only where it
            // decides the traffic.
            boolean listens = !speaks.isRequest() && Boolean.TRUE.equals(isProtected);
            watch.probe(listens ? PortProtocol.TCP : PortProtocol.NONE, WHILE_FAILING);
        } else if (!connections.isEmpty() && !watch.hasOpened() && loop.monotonicMs() - connectedMs < MAX_OPENING_MS) {
            watch.probe(PortProtocol.NONE, UNTIL_OPEN);
        } else {
            watch.rest();
        }
    }

    private void beginFailure() {
        accepts |= checks.failWithOpenPort();
        isProtected = null;
        followRules();
        probed = Promise.promise();
        boolean needsRules = isProtected == null && (!speaks.isRequest() || instance.hasWarmUp());
        Future<?> all = Future.join(
                needsRules ? readRules() : Future.succeededFuture(),
                accepts ? Future.succeededFuture() : probed.future());
        firstResult =
                all.isComplete() ? all : loop.withTimeout(FIRST_RESULT_MS, all).otherwiseEmpty();
    }

    private void followRules() {
        ServiceRules held = shared.review().rulesOf(instance.service());
        if (held != null) {
            isProtected = held.protectBelow() > 0;
        }
    }

    /** Reads one key. To hold the service instead, each agent of a large one would have to list all its instances. */
    private Future<?> readRules() {
        return new TimedStore(loop, shared.store())
                .find(ServiceRules.key(instance.service()))
                .map(found -> found.isPresent()
                        && ServiceRules.decode(found.get().value()).protectBelow() > 0)
                .otherwise(false)
                .onSuccess(hasRule -> {
                    isProtected = hasRule;
                    onChange.run();
                });
    }

    private void probed(Outcome outcome) {
        boolean served = serves();
        Boolean wasProtected = isProtected;
        if (fails && outcome == Outcome.REFUSED) {
            forgetPass();
        } else if (fails) {
            boolean isGone =
                    outcome == Outcome.DROPPED || Objects.requireNonNull(watch).isSilent();
            accepts = outcome == Outcome.PASS || (accepts && !isGone);
            followRules();
        }
        probed.tryComplete();
        if (!fails || served != serves() || !Objects.equals(wasProtected, isProtected)) {
            onChange.run();
        }
    }

    /** Continues with the record of an earlier run or checker, which had traffic or an open port. An {@link #update} has to follow. */
    void takeOver(boolean wasOpen) {
        accepts |= wasOpen && !hasPassed;
        hasPassed = true;
    }

    /** The instance does not count as serving until its checks pass again. */
    void forgetPass() {
        hasPassed = false;
        fails = false;
        accepts = false;
    }

    /** See {@link LocalChecks#connect}. */
    Runnable connect(Runnable disconnect) {
        ServiceDefinition definition = instance.definition();
        if (definition.port() == 0 || definition.checks().stream().allMatch(CheckDefinition::setsTag)) {
            throw conflict("needs a port and a health check, so that a crash and the recovery can be detected");
        }
        if (connections.size() >= MAX_CONNECTIONS) {
            throw conflict("has " + MAX_CONNECTIONS + " connections already: hold only one");
        }
        connections.add(disconnect);
        connectedMs = loop.monotonicMs();
        lostConnection = false;
        if (watch != null) {
            watch.heard(false);
            onChange.run();
        }
        return () -> loop.run(() -> closed(disconnect));
    }

    private RequestFailedException conflict(String problem) {
        return new RequestFailedException(RequestFailedException.Kind.CONFLICT, instance.name() + " " + problem);
    }

    /** Only the newest connection counts. A proxy can keep an older one open after its process has been replaced. */
    private void closed(Runnable connection) {
        boolean newest = connections.indexOf(connection) == connections.size() - 1;
        if (connections.remove(connection) && newest && watch != null) {
            lostConnection = true;
            watch.disconnected();
            onChange.run();
        }
    }

    /** Ends the probes, and closes the connections without one. */
    void close() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
        connections.forEach(Runnable::run);
        connections.clear();
    }
}
