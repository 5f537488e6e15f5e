package dev.rollcall.registry.core.register;

/**
 * Confirms that an instance is stored as draining.
 *
 * @param revision store revision of the write
 * @param atNanos {@link System#nanoTime} at which this agent received the confirmation
 */
record DrainResult(long revision, long atNanos) {}
