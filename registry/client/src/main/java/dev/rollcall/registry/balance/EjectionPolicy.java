package dev.rollcall.registry.balance;

import java.time.Duration;

/**
 * When a failing server is ejected, that is, gets no requests for a while, and for how long.
 *
 * <p>All servers that refuse connections can be ejected, because requests to them fail with certainty. Failed responses
 * may have a common cause, such as a database; ejecting more than half would then only overload the other servers.
 *
 * @param connectFailures consecutive failures to connect after which a server is ejected. Other servers get all requests
 *     then, even if only one is left
 * @param responseFailures consecutive responses with a status of 500 or more, or consecutive requests without a complete
 *     response, after which a server is ejected. At most half of the servers of a site are ejected for that
 * @param minTime duration of the first ejection. It doubles with each further one, until the server has worked for {@code
 *     maxTime}. It does not double while all servers of the site fail
 * @param maxTime maximum duration of an ejection
 */
public record EjectionPolicy(int connectFailures, int responseFailures, Duration minTime, Duration maxTime) {

    /** Ejects after one failure to connect or five failed responses, for 1 s to 30 s. */
    public static final EjectionPolicy DEFAULT =
            new EjectionPolicy(1, 5, Duration.ofSeconds(1), Duration.ofSeconds(30));

    /** Ejects no server. */
    public static final EjectionPolicy NEVER =
            new EjectionPolicy(Integer.MAX_VALUE, Integer.MAX_VALUE, DEFAULT.minTime, DEFAULT.maxTime);

    /** Validates that all values are positive and in order. */
    public EjectionPolicy {
        if (connectFailures < 1 || responseFailures < 1) {
            throw new IllegalArgumentException("the number of failures must be at least 1: " + connectFailures + ", "
                    + responseFailures + " (use Integer.MAX_VALUE to disable ejection)");
        }
        if (minTime.toMillis() < 1 || maxTime.compareTo(minTime) < 0 || maxTime.toDays() > 1) {
            throw new IllegalArgumentException(
                    "ejection times must be 1 ms to 1 day, the minimum first: " + minTime + ", " + maxTime);
        }
    }
}
