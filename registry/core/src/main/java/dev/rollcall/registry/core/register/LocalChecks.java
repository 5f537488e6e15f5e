package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.CheckResult;
import dev.rollcall.registry.core.checks.ProbeProblems;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;

/**
 * Changes single checks of this agent's instances, and takes what their processes report. Thread-safe;
 * futures complete on the caller's context. Users and errors are those of {@link LocalRegistrar}.
 */
public final class LocalChecks {
    private final EventLoop loop;
    private final Registrations registrations;
    private final LocalRegistrar registrar;
    private final ProbeProblems problems;
    private final LocalSaves saves;

    LocalChecks(
            EventLoop loop,
            Registrations registrations,
            LocalRegistrar registrar,
            ProbeProblems problems,
            LocalSaves saves) {
        this.loop = loop;
        this.registrations = registrations;
        this.registrar = registrar;
        this.problems = problems;
        this.saves = saves;
    }

    /** Adds a check to an instance, or replaces the one with the same id. */
    public Future<Void> addCheck(String service, String id, CheckDefinition check, String user) {
        return registrar.redefine(service, id, () -> registrations.addCheck(service, id, check, user));
    }

    /** Removes a check. Without any other, a service gets the same default check as without any from the start. */
    public Future<Void> removeCheck(String service, String id, String checkId, String user) {
        return registrar.redefine(service, id, () -> registrations.removeCheck(service, id, checkId, user));
    }

    /**
     * Sets the status of a TTL check and restarts its TTL. Both outlast a restart of the agent.
     *
     * @param status passing, warning or critical
     * @param output for people; truncated to {@link CheckResult#MAX_OUTPUT} characters
     */
    public Future<Void> report(String service, String id, String checkId, Status status, String output) {
        return loop.call(() -> {
            OwnedInstance registration = registrations.require(service, id);
            if (!registration.checks().report(checkId, status, output)) {
                throw UnknownServiceException.check(registration.definition(), checkId);
            }
            saves.renewed(registration);
            return saves.save();
        });
    }

    /**
     * Adds a connection that the process of an instance holds. When it closes and the port refuses, the instance is critical.
     *
     * @param disconnect closes this connection; runs on any thread when the instance is deregistered or the agent stops
     * @return the action that the caller runs when the connection has closed
     */
    public Future<Runnable> connect(String service, String id, Runnable disconnect) {
        return loop.call(
                () -> Future.succeededFuture(registrations.require(service, id).connect(disconnect)));
    }

    /** Returns the faults that prevent health checks from running. */
    public ProbeProblems problems() {
        return problems;
    }
}
