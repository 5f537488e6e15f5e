package dev.rollcall.client.balance;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.LongToIntFunction;

/**
 * Adapts weights so that requests stay in the caller's zone while it has enough capacity. Callers that see no requests
 * and so eject no servers, such as DNS, use it in place of {@link ServerSelection}.
 *
 * <p>The capacity of a zone is the sum of the weights of its available servers. A zone with at least half of the average
 * capacity of the other zones keeps all of its requests. Below that, it keeps a share in proportion to its capacity, and
 * the other zones get the rest by weight. So if all zones send equally many requests, no server gets more than twice the
 * requests of a server of the same weight in another zone, and a zone with a single server is not overloaded.
 *
 * <p>The share of healthy servers in a zone, which Envoy uses, would miss a zone that always was too small.
 */
public final class TrafficShares {

    /** Resolution of the ratio between the weights in the zone and elsewhere. */
    private static final long UNIT = 100;

    private static final double MAX_RATIO = 10_000;

    private TrafficShares() {}

    /**
     * Returns the shares in a list that can have servers of other sites. Site comes before zone: those servers keep their
     * share by weight, whatever their zones are called, and the caller's zone only divides the share of this site.
     *
     * @param isRemote whether the server with an index is at another site
     */
    public static long[] of(String zone, List<String> zones, long[] weights, IntPredicate isRemote) {
        long[] local = new long[weights.length];
        Arrays.setAll(local, i -> isRemote.test(i) ? 0 : weights[i]);
        long[] byZone = of(zone, zones, local);
        if (Arrays.equals(local, weights)) {
            return byZone;
        }
        if (Arrays.equals(local, byZone)) {
            return weights;
        }
        double scale = UNIT * sum(local) / sum(byZone);
        long[] shares = new long[weights.length];
        for (int i = 0; i < shares.length; i++) {
            if (isRemote.test(i)) {
                shares[i] = weights[i] * UNIT;
            } else if (byZone[i] > 0) {
                shares[i] = Math.max(1, Math.round((double) byZone[i] * scale));
            }
        }
        return shares;
    }

    /**
     * Returns the share of each server of one site, relative to the others; 0 if the caller's zone has enough capacity without it.
     *
     * @param zone zone of the caller; empty for no preference
     * @param zones zone of each server; servers without one count as a zone of their own
     * @param weights weight of each server; 0 if it is not available
     */
    public static long[] of(String zone, List<String> zones, long[] weights) {
        long local = 0;
        long remote = 0;
        Set<String> others = new HashSet<>();
        for (int i = 0; i < weights.length; i++) {
            if (zones.get(i).equals(zone)) {
                local += weights[i];
            } else if (weights[i] > 0) {
                remote += weights[i];
                others.add(zones.get(i));
            }
        }
        if (zone.isEmpty() || local == 0 || remote == 0) {
            return weights;
        }
        double localShare = 2.0 * local * others.size() / remote;
        long localUnits = UNIT;
        long remoteUnits = 0;
        if (localShare < 1) {
            double ratio = localShare / local / ((1 - localShare) / remote);
            localUnits = Math.round(UNIT * Math.min(ratio, MAX_RATIO));
            remoteUnits = UNIT;
        }
        long[] adapted = new long[weights.length];
        for (int i = 0; i < weights.length; i++) {
            adapted[i] = weights[i] * (zones.get(i).equals(zone) ? localUnits : remoteUnits);
        }
        return adapted;
    }

    private static double sum(long[] values) {
        return Arrays.stream(values).asDoubleStream().sum();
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
