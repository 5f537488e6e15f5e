package dev.rollcall.agent.server;

import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.agent.transport.net.LostNetwork;
import dev.rollcall.registry.core.store.mirror.NotAdmittedException;
import dev.rollcall.registry.core.table.TableStatus;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs outages of the store and, on a voter, of other members. The components that detect an outage log their attempts at
 * debug level, so that each outage is reported once.
 */
record OutageWatch(AgentRole role, TableStatus table, LostNetwork network, OutageLog outages) {
    private static final Logger log = LoggerFactory.getLogger(OutageWatch.class);
    private static final long INTERVAL_MS = 1_000;

    /** Starts a check every second and returns the timer's ID. */
    static long start(Vertx vertx, AgentRole role, TableStatus table, LostNetwork network) {
        OutageWatch watch = new OutageWatch(role, table, network, new OutageLog());
        return vertx.setPeriodic(INTERVAL_MS, id -> watch.check());
    }

    private String storeAdvice() {
        return Objects.requireNonNullElseGet(network.problem(), role::storeAdvice);
    }

    private String advice(Throwable failure) {
        if (failure instanceof NotAdmittedException) {
            return "this ends by itself, and leases are renewed meanwhile; if it lasts, give the voters more processors";
        }
        EtcdException error = StoreErrors.of(failure);
        EtcdError known = error == null ? null : EtcdError.of(error);
        return known == null
                ? storeAdvice()
                : switch (known) {
                    case USER_EMPTY ->
                        "authentication is enabled: set --agent-user and --agent-password-file, or for a voter run 'rollcall auth init'";
                    case AUTH_FAILED, INVALID_AUTH_TOKEN ->
                        "check the password in --agent-password-file, or in --read-password-file if that is set";
                    case PERMISSION_DENIED ->
                        "grant the user of this agent permission to read the keys from rollcall/ to rollcall0, for example with 'rollcall auth grant-service'";
                    default -> storeAdvice();
                };
    }

    private void check() {
        Map<String, String> unavailable = new HashMap<>(role.missingMembers());
        Throwable failure = table.storeError();
        if (failure != null) {
            unavailable.put("store", failure.getMessage() + " (" + advice(failure) + ")");
        } else if (table.ready().succeeded() && table.isStale()) {
            unavailable.put("store", "no quorum has confirmed the lists (" + storeAdvice() + ")");
        }
        for (OutageLog.Line line : outages.update(System.nanoTime(), unavailable)) {
            if (line.over()) {
                log.info("{}", line.text());
            } else {
                log.warn("{}", line.text());
            }
        }
    }
}
