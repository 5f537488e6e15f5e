package dev.rollcall.agent.adapters.eureka;

import org.jspecify.annotations.Nullable;

/**
 * The status of an instance and its override, which change as at a Eureka server. Source: Eureka 2.0, {@code AbstractInstanceRegistry} and
 * the package {@code registry.rule}.
 *
 * @param override null for none. {@code OUT_OF_SERVICE} is a drain
 */
record StatusState(EurekaStatus status, @Nullable EurekaStatus override) {

    /**
     * Returns the state after a registration.
     *
     * @param before null for a new instance
     * @param given what the registration has
     */
    static StatusState registered(@Nullable StatusState before, StatusState given, boolean replicated) {
        EurekaStatus override = before == null || before.override == null ? given.override : before.override;
        if (!given.status.isRunning()) {
            return new StatusState(given.status, override);
        }
        if (override != null) {
            return new StatusState(override, override);
        }
        boolean stays = before != null && before.status.isRunning() && !replicated;
        return new StatusState(before != null && stays ? before.status : given.status, null);
    }

    StatusState overridden(EurekaStatus value) {
        return value == status ? this : new StatusState(value, value);
    }

    /** @param value the status from now on, if there was an override */
    StatusState withoutOverride(EurekaStatus value) {
        return override == null ? this : new StatusState(value, null);
    }

    boolean isDrained() {
        return override == EurekaStatus.OUT_OF_SERVICE;
    }
}
