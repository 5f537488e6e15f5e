package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.client.balance.TrafficShares;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.Arrays;
import java.util.IntSummaryStatistics;
import java.util.List;

/**
 * How DNS responses distribute clients over the endpoints of a name.
 *
 * @param weighted whether the first record follows the rules of the gateways; otherwise each record is first in turn
 * @param zone the zone that these rules prefer; empty for none
 */
public record DnsBalance(boolean weighted, String zone) {
    public static final DnsBalance ROUND_ROBIN = new DnsBalance(false, "");

    private static final int MAX_SRV_WEIGHT = 65_535;

    /** HAProxy divides the weight of an SRV record by this number, and rounds up. */
    private static final int COARSE_STEP = 256;

    private static final double MAX_COARSE_ERROR = 0.05;

    /** Scales the weights of a split or a warm-up if {@link #COARSE_STEP} would distort them. The smallest one becomes a multiple of it, if that fits. */
    static int[] forCoarseClients(int[] weights) {
        if (Arrays.stream(weights).allMatch(one -> Math.floorMod(-one, COARSE_STEP) <= one * MAX_COARSE_ERROR)) {
            return weights;
        }
        IntSummaryStatistics range = Arrays.stream(weights).summaryStatistics();
        double largestScale = (double) MAX_SRV_WEIGHT / range.getMax();
        double steps = Math.floor(range.getMin() * largestScale / COARSE_STEP);
        double scale = steps == 0 ? largestScale : steps * COARSE_STEP / range.getMin();
        return Arrays.stream(weights).map(one -> (int) Math.round(one * scale)).toArray();
    }

    /** Returns the share of each endpoint, relative to the others; 0 for those that get no traffic from this zone. */
    long[] shares(List<ServiceInstance> endpoints) {
        return TrafficShares.of(
                zone,
                endpoints.stream().map(ServiceInstance::zone).toList(),
                endpoints.stream().mapToLong(ServiceInstance::effectiveWeight).toArray(),
                i -> !endpoints.get(i).site().isEmpty());
    }

    /** Returns shares as weights of SRV records, which have 16 bits. Without spill-over they are the endpoints' own. */
    static int[] srvWeights(List<ServiceInstance> endpoints, long[] shares) {
        double unit = Double.MAX_VALUE;
        for (int i = 0; i < shares.length; i++) {
            if (shares[i] > 0) {
                unit = Math.min(unit, (double) shares[i] / endpoints.get(i).effectiveWeight());
            }
        }
        double divisor = Math.max(unit, (double) Arrays.stream(shares).max().orElse(0) / MAX_SRV_WEIGHT);
        return Arrays.stream(shares)
                .mapToInt(share -> (int) Math.max(1, Math.round(share / divisor)))
                .toArray();
    }
}
