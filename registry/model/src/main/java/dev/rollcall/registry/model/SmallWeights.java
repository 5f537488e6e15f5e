package dev.rollcall.registry.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Expresses the weights of a split in numbers that HAProxy accepts. Templates pass weights on unchanged, and HAProxy rejects a
 * whole file for one that is too large.
 *
 * <p>It tries each scale, because a suitable one is often exact: 9,500 and 500 become 247 and 13.
 */
public final class SmallWeights {
    private static final int MAX = 256;

    /** The relative error of a part's share that is acceptable. */
    private static final double MAX_ERROR = 0.025;

    /** The shares of the parts are what the operator has asked for, so their error counts more than that of an endpoint. */
    private static final int PART_ERROR_FACTOR = 10;

    private SmallWeights() {}

    /**
     * Returns weights from 1 to 256 in the same order; null if these cannot express the shares.
     *
     * @param weights of at least one endpoint, each above 0
     * @param parts the {@link Split#partOf} of each endpoint
     */
    public static int @Nullable [] of(int[] weights, List<String> parts) {
        Map<String, List<Integer>> positions = new HashMap<>();
        for (int at = 0; at < weights.length; at++) {
            positions.computeIfAbsent(parts.get(at), part -> new ArrayList<>()).add(at);
        }
        double largest = Arrays.stream(weights).max().orElseThrow();
        double smallest = Arrays.stream(weights).min().orElseThrow();
        int[] best = null;
        double bestError = Double.POSITIVE_INFINITY;
        // Each smaller scale has a multiple among these. No weight may round to 0.
        for (int top = MAX; top > MAX / 2 && top * smallest / largest >= 0.5 && bestError > 0; top--) {
            int[] rounded = rounded(weights, positions.values(), top / largest);
            double error = error(weights, positions.values(), rounded);
            if (error < bestError) {
                best = rounded;
                bestError = error;
            }
        }
        return best;
    }

    /** Each endpoint passes its rounding error on to the next of its part, so that the part keeps its share. */
    private static int[] rounded(int[] weights, Collection<List<Integer>> parts, double scale) {
        int[] rounded = new int[weights.length];
        for (List<Integer> part : parts) {
            double rest = 0;
            for (int at : part) {
                rest += weights[at] * scale;
                rounded[at] = (int) Math.max(1, Math.min(MAX, Math.round(rest)));
                rest -= rounded[at];
            }
        }
        return rounded;
    }

    /** Returns how much the rounding changes the shares; infinity if that is not acceptable. */
    private static double error(int[] weights, Collection<List<Integer>> parts, int[] rounded) {
        double total = Arrays.stream(weights).asLongStream().sum();
        double roundedTotal = Arrays.stream(rounded).sum();
        double ofEndpoints = 0;
        double ofParts = 0;
        for (List<Integer> part : parts) {
            double wanted = 0;
            double given = 0;
            for (int at : part) {
                wanted += weights[at];
                given += rounded[at];
                ofEndpoints = Math.max(ofEndpoints, Math.abs(rounded[at] * total / (weights[at] * roundedTotal) - 1));
            }
            ofParts = Math.max(ofParts, Math.abs(given * total / (wanted * roundedTotal) - 1));
        }
        return ofParts > MAX_ERROR ? Double.POSITIVE_INFINITY : PART_ERROR_FACTOR * ofParts + ofEndpoints;
    }
}
