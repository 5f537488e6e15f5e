package dev.rollcall.client.balance;

import dev.rollcall.registry.balance.EjectionPolicy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Health of the servers of one service, as seen by the requests of this process. Shared by all clients and kept when the
 * list of servers changes. Thread-safe; takes a lock only after failures.
 */
public final class ServiceHealth {

    private static final long CONNECT_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(Retries.CONNECT_TIMEOUT_MS);

    final RetryBudget budget = new RetryBudget();

    private final EjectionPolicy policy;
    private final Map<String, ServerHealth> servers = new HashMap<>();

    private long failures;

    /** When the last trial began; null before the first. */
    private @Nullable Long lastTrialNanos;

    private volatile int ejected;
    private volatile long nextTrialNanos;
    /** Changes with each change to the set of ejected servers. */
    private final AtomicInteger version = new AtomicInteger();

    private final LongAdder ejections = new LongAdder();

    /** @param policy applies to each server */
    public ServiceHealth(EjectionPolicy policy) {
        this.policy = policy;
    }

    /** Returns the health of a server; a new server is healthy. */
    public synchronized ServerHealth server(String key) {
        return servers.computeIfAbsent(key, k -> new ServerHealth(policy));
    }

    /** Forgets all servers except these. */
    public synchronized void retain(Collection<String> keys) {
        servers.keySet().retainAll(keys);
        for (ServerHealth server : servers.values()) {
            if (server.isEjected() && !server.isUnreachable() && !isWithinHalf(server)) {
                server.restore();
            }
        }
        changed();
    }

    /** Sets the placement of these servers, and forgets all others. */
    public synchronized void place(Map<String, Placement> placements) {
        placements.forEach((key, placement) -> server(key).placement = placement);
        retain(placements.keySet());
    }

    synchronized int size() {
        return servers.size();
    }

    /** Whether a server that may get requests has not failed to connect. */
    synchronized boolean hasUntriedServer() {
        ServerHealth.Tier best = ServerHealth.bestTier(servers.values());
        return servers.values().stream().anyMatch(server -> server.tier() == best && !server.hasFailedToConnect());
    }

    /** Returns the number of ejected servers, including those of the standby. */
    public int ejected() {
        return ejected;
    }

    /** Returns the number of ejections so far, including repeated ones. */
    public long ejections() {
        return ejections.sum();
    }

    /** Returns the number of sent requests that were not repeated, because the budget for that was used up. */
    public long refusedRetries() {
        return budget.refusals();
    }

    int version() {
        return version.get();
    }

    /** No connection could be opened for a request that was started in this generation of the server. */
    public synchronized void connectFailed(ServerHealth server, int generation, long nowNanos) {
        server.noteFailure(++failures);
        if (generation == server.generation() && server.connectFailed()) {
            eject(server, true, nowNanos);
        }
    }

    /** Like {@link #connectFailed}, but a server that has responded to other requests meanwhile is only busy, and stays. */
    public synchronized void connectTimedOut(ServerHealth server, int generation, long nowNanos) {
        if (server.hasRespondedSince(nowNanos - CONNECT_TIMEOUT_NANOS)) {
            server.noteFailure(++failures);
        } else {
            connectFailed(server, generation, nowNanos);
        }
    }

    /** The headers of a response were received. That ends an ejection for failures to connect, because a stream may never end. */
    public void responseBegan(ServerHealth server, int generation, long nowNanos) {
        server.responseBegan(nowNanos);
        if (server.isUnreachable()) {
            responded(server, generation, nowNanos);
        }
    }

    /** A request was sent, but no complete response was received. */
    public synchronized void requestFailed(ServerHealth server, int generation, long nowNanos) {
        server.noteFailure(++failures);
        if (generation == server.generation() && server.requestFailed()) {
            ejectAtMostHalf(server, nowNanos);
        }
    }

    /** A complete response was received, with any status. */
    public void responded(ServerHealth server, int generation, long nowNanos) {
        if (server.isSpotless()) {
            return;
        }
        synchronized (this) {
            if (generation == server.generation()) {
                boolean wasEjected = server.isEjected();
                server.responded(nowNanos);
                if (wasEjected) {
                    changed();
                }
            }
        }
    }

    /** A response with this HTTP status was received. */
    public void returned(ServerHealth server, int status, long nowNanos) {
        if (status < 500 && server.isSpotless()) {
            return;
        }
        synchronized (this) {
            if (status < 500) {
                server.successReturned();
            } else if (server.errorReturned()) {
                ejectAtMostHalf(server, nowNanos);
            }
        }
    }

    /**
     * Returns the index of an ejected server that should get this request as its trial, or -1. Each trial is returned
     * once.
     */
    int trial(List<ServerHealth> candidates, long nowNanos) {
        if (nowNanos - nextTrialNanos < 0) {
            return -1;
        }
        synchronized (this) {
            if (nowNanos - nextTrialNanos < 0) {
                return -1;
            }
            int longestDue = -1;
            for (int i = 0; i < candidates.size(); i++) {
                ServerHealth server = candidates.get(i);
                if (!server.isTrialDue(nowNanos)) {
                    continue;
                }
                if (server.isStandby() && hasReachableEndpoint()) {
                    // Even a trial must not leave the site.
                    server.restore(nowNanos);
                    changed();
                } else if (longestDue < 0
                        || server.nextTrialNanos() - candidates.get(longestDue).nextTrialNanos() < 0) {
                    longestDue = i;
                }
            }
            if (longestDue >= 0) {
                candidates.get(longestDue).beginTrial(nowNanos);
                lastTrialNanos = nowNanos;
                scheduleTrial();
            }
            return longestDue;
        }
    }

    private boolean hasReachableEndpoint() {
        return ServerHealth.bestTier(servers.values()).compareTo(ServerHealth.Tier.FAILING) <= 0;
    }

    private void ejectAtMostHalf(ServerHealth server, long nowNanos) {
        if (isWithinHalf(server)) {
            eject(server, false, nowNanos);
        } else if (server.isEjected()) {
            server.restore(nowNanos);
            changed();
        }
    }

    /** Whether at most half of the servers with the same placement are ejected if this one is. */
    private boolean isWithinHalf(ServerHealth server) {
        List<ServerHealth> others = othersBeside(server);
        return (others.stream().filter(ServerHealth::isEjected).count() + 1) * 2 <= others.size() + 1;
    }

    private List<ServerHealth> othersBeside(ServerHealth server) {
        return servers.values().stream()
                .filter(other -> other != server && other.placement == server.placement)
                .toList();
    }

    private void eject(ServerHealth server, boolean forConnects, long nowNanos) {
        // If all servers fail, the cause is a common one, and all of them are needed as soon as it ends.
        boolean anotherWorks = othersBeside(server).stream().anyMatch(ServerHealth::isSpotless);
        server.eject(forConnects, anotherWorks, nowNanos);
        ejections.increment();
        changed();
    }

    private void changed() {
        ejected =
                (int) servers.values().stream().filter(ServerHealth::isEjected).count();
        scheduleTrial();
        version.incrementAndGet();
    }

    /** While no endpoint is reachable, ejections do not grow. The servers then share one trial for each shortest ejection. */
    private void scheduleTrial() {
        OptionalLong earliest = servers.values().stream()
                .filter(ServerHealth::isEjected)
                .mapToLong(ServerHealth::nextTrialNanos)
                .reduce((a, b) -> a - b < 0 ? a : b);
        if (earliest.isEmpty()) {
            return;
        }
        long next = earliest.getAsLong();
        if (lastTrialNanos != null && !hasReachableEndpoint()) {
            next += Math.max(0, lastTrialNanos + policy.minTime().toNanos() - next);
        }
        nextTrialNanos = next;
    }
}
