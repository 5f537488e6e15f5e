package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A local service and the state of its registration. Immutable.
 *
 * @param instance desired content of the instance record, with the weight that it has after a warm-up
 * @param addressKnown whether the address is known; if not, the instance contains a placeholder
 * @param configured whether it is defined by the agent's configuration, so that it cannot be changed at runtime
 * @param maintenance reason of the maintenance mode; null if it is off
 * @param leaseId 0 for none
 * @param ttlRemainingSeconds remaining TTL as computed by this agent, 0 without a lease
 * @param refusal why the store has refused the last write of the instance; null if it has not
 * @param ownAddress whether its definition has an address, so that it does not use that of the host
 */
public record LocalService(
        ServiceInstance instance,
        boolean addressKnown,
        boolean configured,
        @Nullable String maintenance,
        RegistrationState state,
        long leaseId,
        long ttlRemainingSeconds,
        List<CheckView> checks,
        @Nullable String refusal,
        boolean ownAddress) {}
