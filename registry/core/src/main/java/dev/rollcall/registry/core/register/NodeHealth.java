package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.Status;
import java.util.List;

/**
 * What the instances of a node take over from it.
 *
 * @param encoded the state for their records
 * @param conclusive see {@link HealthChecks#conclusive}
 * @param failed see {@link HealthChecks#failed}
 */
record NodeHealth(NodeState state, String encoded, Status status, boolean conclusive, boolean failed) {
    static final NodeHealth NONE = new NodeHealth(NodeState.NONE, "", Status.PASSING, true, false);

    static NodeHealth of(NodeState state, boolean conclusive, boolean failed) {
        return new NodeHealth(state, state.encode(), HealthChecks.worst(state.statuses()), conclusive, failed);
    }

    /** Returns the status of an instance whose own checks have this one. */
    Status worst(Status own) {
        return status == Status.PASSING ? own : HealthChecks.worst(List.of(own, status));
    }
}
