package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.CheckDefinition;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Tells a server that hangs from a pause or a lost packet, without waiting for further intervals. After a timeout, the probes that remain
 * until {@link CheckDefinition#fall} run at once. Its result is {@link Outcome#SILENT} only if they all time out too.
 *
 * @param isHealthy whether the status still allows traffic. A server that is known to fail gets no further load
 */
record HangProbe(Probe first, Probe further, int count, BooleanSupplier isHealthy) implements Probe {
    /** Outlasts a pause of 2 s, and the kernel's second attempt to connect after it. */
    private static final Duration MIN_SILENCE = Duration.ofMillis(2_200);

    /** Whether a check uses it. With a {@code fall} of its own, each result counts as one. */
    static boolean appliesTo(CheckDefinition check) {
        return check.action().type().isRequest()
                && check.refusedIsCritical()
                && check.fall() > 1
                && check.warnAfter() == 0;
    }

    static Probe of(Probes probes, CheckDefinition check, BooleanSupplier isHealthy) {
        Duration timeout = Collections.max(List.of(check.timeout(), MIN_SILENCE.minus(check.timeout())));
        return new HangProbe(
                probes.of(check), probes.of(check.toBuilder().timeout(timeout).build()), check.fall() - 1, isHealthy);
    }

    @Override
    public Future<CheckResult> run() {
        return first.run()
                .compose(result -> result.outcome() == Outcome.SILENT && isHealthy.getAsBoolean()
                        ? confirm(result)
                        : Future.succeededFuture(result));
    }

    private Future<CheckResult> confirm(CheckResult silence) {
        Promise<CheckResult> decided = Promise.promise();
        List<Future<CheckResult>> all =
                Stream.generate(further::run).limit(count).toList();
        all.forEach(one -> one.onSuccess(result -> {
            if (result.outcome() != Outcome.SILENT) {
                decided.tryComplete(result);
            }
        }));
        Future.join(all).onComplete(ended -> decided.tryComplete(silence));
        return decided.future();
    }
}
