package dev.rollcall.agent.discovery.registration;

import dev.rollcall.registry.model.AppliedMark;

/**
 * How the changes of settings in one request are made.
 *
 * @param reason for the history; empty for none
 * @param dryRun whether to fail as the request would, and change nothing
 */
public record Applying(String reason, boolean dryRun) {
    static final Applying PLAIN = new Applying("", false);

    public Applying {
        reason = AppliedMark.shortened(reason);
    }
}
