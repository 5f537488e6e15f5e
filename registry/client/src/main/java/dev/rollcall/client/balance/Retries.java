package dev.rollcall.client.balance;

import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether one request gets another attempt. A request that was sent is repeated at most once, because it may be what has
 * crashed its server. One that was not sent may pass many servers. Used by one thread at a time.
 */
public final class Retries {
    /** The timeout of one attempt to connect. Linux repeats a lost SYN after 1 s. */
    public static final int CONNECT_TIMEOUT_MS = 1_250;

    /** The attempts of an unsent request if all servers are known to fail. */
    private static final int MIN_CONNECTS = 3;

    /** The standby is used only after each endpoint has failed, and a failed connection costs a server nothing. */
    private static final int MAX_CONNECTS = 32;

    private static final Set<String> IDEMPOTENT = Set.of("GET", "HEAD", "OPTIONS", "TRACE", "PUT", "DELETE");

    private final long startNanos;
    private final long waitMs;
    private int failedConnects;
    private boolean repeated;

    /** For a client that keeps its own connect timeout. */
    public Retries() {
        this(0, 0);
    }

    /**
     * For a client whose connect timeout is replaced by {@link #CONNECT_TIMEOUT_MS}.
     *
     * @param waitMs the replaced timeout. A server with a full accept queue is only slow, so attempts that time out go on that long
     */
    public Retries(long nowNanos, long waitMs) {
        this.startNanos = nowNanos;
        this.waitMs = waitMs;
    }

    /** Whether a request with this HTTP method may be executed twice. */
    public static boolean isIdempotent(String method) {
        return IDEMPOTENT.contains(method);
    }

    /** Returns what is left of the replaced timeout; 0 or less after its end. */
    public long remainingMs(long nowNanos) {
        return waitMs == 0 ? 0 : waitMs - TimeUnit.NANOSECONDS.toMillis(nowNanos - startNanos);
    }

    /** Counts a failure to connect that the service already knows of, and returns whether to try again. */
    public boolean afterConnectFailure(ServiceHealth service) {
        return ++failedConnects < Math.min(MAX_CONNECTS, service.size())
                && (failedConnects < MIN_CONNECTS || service.hasUntriedServer());
    }

    /** Like {@link #afterConnectFailure}, for an attempt that has timed out. */
    public boolean afterConnectTimeout(ServiceHealth service, long nowNanos) {
        return waitMs == 0 ? afterConnectFailure(service) : remainingMs(nowNanos) > 0;
    }

    /** Counts another failure of an unsent request, such as a full pool, and returns whether to try again. */
    public boolean afterUnsentFailure() {
        return ++failedConnects < MIN_CONNECTS;
    }

    /** Returns whether to repeat an idempotent request that was sent, and takes that from the budget of the service. */
    public boolean afterSentFailure(ServiceHealth service, long nowNanos) {
        return takeRepetition() && service.budget.tryRepeat(nowNanos);
    }

    /**
     * Returns whether to try another server after a failure to connect that may hide a sent request. Some HTTP clients repeat a
     * request by themselves, and report only that the server, which the request has crashed, refuses the second connection. The
     * usual cause is a server that was dead before, so this takes nothing from the budget.
     */
    public boolean afterUncertainFailure(ServiceHealth service) {
        return service.size() > 1 && takeRepetition();
    }

    private boolean takeRepetition() {
        boolean first = !repeated;
        repeated = true;
        return first;
    }
}
