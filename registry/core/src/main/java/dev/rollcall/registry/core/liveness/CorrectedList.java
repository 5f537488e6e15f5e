package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import java.util.List;

/**
 * The instances of a service at one site, with what this agent knows beyond their records.
 *
 * @param instances stored ones in any status, and suspects, sorted by id. Each unconfirmed one has its {@code Evidence}
 */
public record CorrectedList(List<ServiceInstance> instances, ServiceRules rules) {
    /** Returns the list of other instances under the same rules. */
    public CorrectedList with(List<ServiceInstance> others) {
        return new CorrectedList(others, rules);
    }
}
