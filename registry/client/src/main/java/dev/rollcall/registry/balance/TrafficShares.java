package dev.rollcall.registry.balance;

import java.util.List;
import java.util.function.LongToIntFunction;
import org.apiguardian.api.API;

/** The rules of {@link ServerSelection} for callers that see no requests and so eject no servers, such as DNS. */
@API(status = API.Status.INTERNAL)
public final class TrafficShares {
    private TrafficShares() {}

    /**
     * Returns the share of each server, relative to the others; 0 if the caller's zone has enough capacity without it.
     *
     * @param zone zone of the caller; empty for no preference
     * @param zones zone of each server
     * @param weights weight of each server, at least 1
     */
    public static long[] of(String zone, List<String> zones, long[] weights) {
        return ZonePreference.apply(zone, zones, weights);
    }

    /**
     * Returns a function from the number of earlier picks to the index of the next server.
     *
     * @param shares at least one is positive
     */
    public static LongToIntFunction rotation(long[] shares) {
        return new WeightedRotation(shares)::server;
    }
}
