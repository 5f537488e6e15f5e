package dev.rollcall.registry.model;

/**
 * The weights of an instance by status, in units of {@link ServiceDefinition#DEFAULT_WEIGHT}. If they are equal, the instance keeps
 * its weight while a check warns.
 */
public record StatusWeights(int passing, int warning) {
    /** Returns the weights of an instance that has this weight in every status. */
    public static StatusWeights of(int weight) {
        int units = Math.max(1, Math.round(weight / (float) ServiceDefinition.DEFAULT_WEIGHT));
        return new StatusWeights(units, units);
    }

    /** Returns the weights under an operator's weight, which a warning never exceeds. */
    StatusWeights overriddenBy(int weight) {
        StatusWeights set = of(weight);
        return warning >= passing ? set : new StatusWeights(set.passing, Math.min(warning, set.passing));
    }

    /** Converts units to a weight from 1 to 65535. Gateways reject the weight 0. */
    public static int toWeight(int units) {
        return (int) Math.max(1, Math.min((long) units * ServiceDefinition.DEFAULT_WEIGHT, ServiceLimits.MAX_WEIGHT));
    }
}
