package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.model.Status;

/**
 * The state of a TTL check that outlasts a restart of the agent.
 *
 * @param status passing, warning or critical
 * @param output first line of the last output
 * @param atMs when the TTL was last started, in milliseconds since 1970
 */
public record ReportedStatus(Status status, String output, long atMs) {}
