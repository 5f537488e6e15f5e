package dev.rollcall.registry.core.register.heartbeat;

import dev.rollcall.registry.core.register.OverrideChange;
import dev.rollcall.registry.model.ServiceInstance;
import org.jspecify.annotations.Nullable;

/** Decides the status of an instance after a request, by the rules of the API that has received it. It may run more than once. */
@FunctionalInterface
public interface StatusRule {
    StatusRule AS_GIVEN = (given, stored, drained) -> new Decision(given, OverrideChange.NONE);

    record Decision(ServiceInstance reported, OverrideChange change) {}

    /**
     * @param given the stored instance, unless the request has a newer one
     * @param stored as it was reported, without overrides; null for none
     */
    Decision decide(ServiceInstance given, @Nullable ServiceInstance stored, boolean drained);
}
