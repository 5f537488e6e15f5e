package dev.rollcall.client.balance;

import dev.rollcall.registry.balance.EjectionPolicy;
import java.util.Collection;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Consecutive failures of one server, and its ejection. An ejected server gets no requests until the ejection ends, then a
 * single trial request, whose outcome decides.
 *
 * <p>Guarded by its {@link ServiceHealth}, except for the fields that are volatile or atomic.
 */
public final class ServerHealth {

    /** In the order of preference. Only the best tier that has servers gets requests. */
    enum Tier {
        HEALTHY,
        FAILING,
        HEALTHY_STANDBY,
        FAILING_STANDBY,
        UNREACHABLE,
        UNREACHABLE_STANDBY
    }

    volatile Placement placement = Placement.LOCAL;

    /** The sequence number, within the service, of the last request without a response; 0 if a response has followed. */
    volatile long lastFailure;

    private final EjectionPolicy policy;
    private int failedConnects;
    private int failedRequests;
    private int errorResponses;
    private int ejections;
    private boolean trying;
    private long nextTrialNanos;
    private long restoredNanos;

    /** Whether a success changes nothing, so that it needs no lock. */
    private volatile boolean spotless = true;

    /** Whether the last ejection was for failures to connect. */
    private volatile boolean unreachable;

    private volatile boolean ejected;
    private volatile boolean hasResponded;
    private volatile long lastResponseNanos;
    private final AtomicInteger generation = new AtomicInteger();

    ServerHealth(EjectionPolicy policy) {
        this.policy = policy;
    }

    /** Number that changes with each ejection. Outcomes of requests from before an ejection say nothing about its end. */
    public int generation() {
        return generation.get();
    }

    boolean isEjected() {
        return ejected;
    }

    boolean isUnreachable() {
        return ejected && unreachable;
    }

    boolean isStandby() {
        return placement == Placement.STANDBY;
    }

    Tier tier() {
        if (!ejected) {
            return isStandby() ? Tier.HEALTHY_STANDBY : Tier.HEALTHY;
        }
        if (unreachable) {
            return isStandby() ? Tier.UNREACHABLE_STANDBY : Tier.UNREACHABLE;
        }
        return isStandby() ? Tier.FAILING_STANDBY : Tier.FAILING;
    }

    static Tier bestTier(Collection<ServerHealth> servers) {
        return servers.stream()
                .map(ServerHealth::tier)
                .min(Comparator.naturalOrder())
                .orElse(Tier.HEALTHY);
    }

    boolean hasFailedToConnect() {
        return failedConnects > 0;
    }

    boolean isSpotless() {
        return spotless;
    }

    long nextTrialNanos() {
        return nextTrialNanos;
    }

    void responseBegan(long nowNanos) {
        lastResponseNanos = nowNanos;
        hasResponded = true;
    }

    boolean hasRespondedSince(long nanos) {
        return hasResponded && lastResponseNanos - nanos > 0;
    }

    /** Makes retries prefer other servers until the next complete response. */
    void noteFailure(long sequenceNumber) {
        lastFailure = sequenceNumber;
        spotless = false;
    }

    /** Counts a failure to connect, and returns whether the server should be ejected. */
    boolean connectFailed() {
        // A server that is ejected for its responses still holds the standby back, so its death has to count at once.
        return failed(++failedConnects, policy.connectFailures())
                || (!unreachable && failedConnects >= policy.connectFailures());
    }

    /** Counts a request without a complete response, and returns whether the server should be ejected. */
    boolean requestFailed() {
        return failed(++failedRequests, policy.responseFailures());
    }

    /** Counts a response with an error status, and returns whether the server should be ejected. */
    boolean errorReturned() {
        return failed(++errorResponses, policy.responseFailures());
    }

    private boolean failed(int count, int limit) {
        spotless = false;
        return ejected ? trying : count >= limit;
    }

    /** Resets the number of consecutive errors. */
    void successReturned() {
        errorResponses = 0;
        updateSpotless();
    }

    /** Handles a complete response, which ends an ejection. */
    void responded(long nowNanos) {
        lastFailure = 0;
        failedConnects = 0;
        failedRequests = 0;
        if (ejected) {
            restore(nowNanos);
        }
        updateSpotless();
    }

    /**
     * Starts or extends an ejection.
     *
     * @param mayGrow whether it may last longer than the previous one
     */
    void eject(boolean forConnects, boolean mayGrow, long nowNanos) {
        unreachable = forConnects;
        boolean relapse = ejected || nowNanos - restoredNanos < policy.maxTime().toNanos();
        ejections = relapse && mayGrow ? ejections + 1 : 1;
        nextTrialNanos = nowNanos + ejectionNanos();
        trying = false;
        spotless = false;
        generation.incrementAndGet();
        ejected = true;
    }

    /** Ends an ejection. The next error ejects the server again, unless a success comes first. */
    void restore(long nowNanos) {
        restoredNanos = nowNanos;
        restore();
    }

    /** Ends an ejection for a caller without a clock. */
    void restore() {
        ejected = false;
        trying = false;
        failedConnects = Math.min(failedConnects, policy.connectFailures() - 1);
        failedRequests = Math.min(failedRequests, policy.responseFailures() - 1);
        errorResponses = Math.min(errorResponses, policy.responseFailures() - 1);
    }

    /** Whether a trial request is due. */
    boolean isTrialDue(long nowNanos) {
        return ejected && nowNanos - nextTrialNanos >= 0;
    }

    /** Starts a trial. If its outcome is never reported, another one follows after the same time. */
    void beginTrial(long nowNanos) {
        trying = true;
        nextTrialNanos = nowNanos + ejectionNanos();
    }

    private void updateSpotless() {
        spotless = !ejected && lastFailure == 0 && failedConnects + failedRequests + errorResponses == 0;
    }

    /** Returns the duration of the current ejection, which doubles with each further one. */
    private long ejectionNanos() {
        long doubled = policy.minTime().toNanos() << Math.min(ejections - 1, 16);
        return Math.min(policy.maxTime().toNanos(), doubled);
    }
}
