package dev.rollcall.agent;

import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.storage.api.EtcdError;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs outages of the store and, on a voter, of other members. The components that detect an outage log their attempts at
 * debug level, so that each outage is reported once.
 */
final class OutageWatch {
    private static final Logger log = LoggerFactory.getLogger(OutageWatch.class);
    private static final long INTERVAL_MS = 1_000;

    private final AgentRole role;
    private final EndpointTable table;
    private final OutageLog outages = new OutageLog();

    private OutageWatch(AgentRole role, EndpointTable table) {
        this.role = role;
        this.table = table;
    }

    /** Starts a check every second and returns the timer's ID. */
    static long start(Vertx vertx, AgentRole role, EndpointTable table) {
        OutageWatch watch = new OutageWatch(role, table);
        return vertx.setPeriodic(INTERVAL_MS, id -> watch.check());
    }

    private String advice(String failure) {
        if (failure.equals(EtcdError.USER_EMPTY.text())) {
            return "authentication is enabled: set --agent-user and --agent-password-file";
        }
        if (failure.endsWith(EtcdError.AUTH_FAILED.text()) || failure.endsWith(EtcdError.INVALID_AUTH_TOKEN.text())) {
            return "check the password in --agent-password-file, or in --read-password-file if that is set";
        }
        return failure.equals(EtcdError.PERMISSION_DENIED.text())
                ? "grant the user of this agent permission to read and write keys from rollcall/ to rollcall0"
                : role.storeAdvice();
    }

    private void check() {
        Map<String, String> unavailable = new HashMap<>(role.missingMembers());
        String failure = table.storeFailure();
        if (failure != null) {
            unavailable.put("store", failure + " (" + advice(failure) + ")");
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
