package dev.rollcall.registry.model;

import io.netty.util.NetUtil;

/** Decides which instances get traffic, and how much. Every API shows this result, and none changes it. */
final class Traffic {
    private Traffic() {}

    /** Returns the share of an instance relative to the others of its service, up to 65535; 0 if it is no endpoint. */
    static int weightOf(Instance instance) {
        // Records can have an invalid IPv6 address, which gateways reject.
        boolean reachable = instance.address().indexOf(':') < 0 || NetUtil.isValidIpV6Address(instance.address());
        if (!reachable || !instance.status().getsTraffic()) {
            return 0;
        }
        StatusWeights weights = instance.details().attributes().weights();
        if (instance.status() != Status.WARNING || weights == null || weights.warning() == weights.passing()) {
            return Math.max(1, instance.weight());
        }
        int warning = StatusWeights.toWeight(weights.warning());
        // Agents of 0.2.0 do not limit the weights by status to an override.
        return instance.details().override().weight() == 0 ? warning : Math.min(warning, instance.weight());
    }
}
