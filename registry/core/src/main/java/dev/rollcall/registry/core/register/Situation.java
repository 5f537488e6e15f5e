package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.CheckTags;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import org.jspecify.annotations.Nullable;

/**
 * The desired and the stored state of one instance. {@link #next} is a pure decision from both, which {@link InstanceReconciler} carries out.
 *
 * @param wanted the record as this agent would write it
 * @param stored null if the store has no valid record
 * @param request that in the stored record
 * @param adopts whether another checker of an external service may have written the record, and this one has not taken it over
 * @param handingOver whether the agent stops, and puts its records on the lease of a {@link Handover}
 */
record Situation(
        Goal goal,
        ServiceInstance wanted,
        @Nullable ServiceInstance stored,
        EarlierRun earlierRun,
        Request request,
        boolean adopts,
        boolean handingOver) {

    /** What the store should contain. */
    enum Goal {
        /** The address is unknown. Nothing is written, because another host may use the previous one. */
        UNCHANGED,
        /** No record. */
        ABSENT,
        /** A record, but its status is not known yet: a healthy record of an earlier run stays until then. */
        PRELIMINARY,
        PRESENT
    }

    /** What the keys have shown about an earlier run of the agent. */
    enum EarlierRun {
        /** The keys are taken to be absent. The conditions of the first write show whether they are. */
        ASSUMED_NONE,
        /** The keys have been read for the first time. */
        UNEXAMINED,
        /** There was none, or it has left its record to expire. */
        ENDED,
        /** It has ended with a {@link Handover} of this instance. */
        HANDED_OVER
    }

    /** How far an {@link InstanceRequest} in the record is. */
    enum Request {
        NONE,
        NEW,
        ACCEPTED,
        /** The next write removes it. */
        DONE
    }

    enum Step {
        /** Learn what an earlier run or checker has left. */
        EXAMINE,
        /** Leave the record to its owner. */
        GIVE_WAY,
        /** Take over the override and the warm-up of the record. */
        ADOPT,
        ACCEPT_REQUEST,
        APPLY_REQUEST,
        /** Remove the record. */
        WITHDRAW,
        WAIT,
        /** Write the stored record under this run's lease. */
        KEEP,
        WRITE
    }

    Step next() {
        if (earlierRun == EarlierRun.UNEXAMINED) {
            return Step.EXAMINE;
        }
        if (stored != null && !owns(wanted.details().origin(), wanted.agent(), stored)) {
            return Step.GIVE_WAY;
        }
        if (stored != null && adopts) {
            return Step.ADOPT;
        }
        if (request == Request.NEW || request == Request.ACCEPTED) {
            return request == Request.NEW ? Step.ACCEPT_REQUEST : Step.APPLY_REQUEST;
        }
        if (goal == Goal.ABSENT) {
            return Step.WITHDRAW;
        }
        // Two primaries are worse than none, so a lost tag does not wait for the other checks.
        if (goal != Goal.PRELIMINARY || (stored != null && CheckTags.isAnyLost(stored, wanted))) {
            return Step.WRITE;
        }
        return wanted.details().external() ? beforeResultsOfExternal() : beforeResults();
    }

    /** An external service belongs to the agent that checks it. */
    static boolean owns(InstanceOrigin origin, AgentIdentity agent, ServiceInstance stored) {
        return stored.details().origin() == origin && (origin == InstanceOrigin.EXTERNAL || agent.owns(stored.agent()));
    }

    /** A record says more than a checker without results knows. A missing one may have been deleted as dead. */
    private Step beforeResultsOfExternal() {
        boolean waits = stored == null
                ? wanted.isEndpoint()
                : request == Request.NONE
                        && stored.details().override().equals(wanted.details().override());
        return waits ? Step.WAIT : Step.WRITE;
    }

    /** A restarted agent must not take a healthy service out of traffic before its first probes have ended. */
    private Step beforeResults() {
        if (stored == null
                || !stored.isEndpoint()
                || stored.agent().epoch() >= wanted.agent().epoch()) {
            return Step.WRITE;
        }
        if (earlierRun == EarlierRun.HANDED_OVER) {
            // The checks continue with their statuses, so only a new one has to be awaited.
            return wanted.status() == Status.STARTING ? Step.KEEP : Step.WRITE;
        }
        return handingOver ? Step.KEEP : Step.WAIT;
    }
}
