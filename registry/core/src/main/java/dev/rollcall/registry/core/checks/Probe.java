package dev.rollcall.registry.core.checks;

import io.vertx.core.Future;

/** Runs a single probe of a service. */
public interface Probe {
    /**
     * Runs the probe; the future never fails. The probe takes at most the check's timeout, plus the same time again if
     * the host name has to be resolved. Time in which the agent itself was stalled does not count.
     */
    Future<CheckResult> run();
}
