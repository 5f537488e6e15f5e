/** Paces many agents: the formulas of their number, a voter's queue, and the agents that are missing or returning. */
@NullMarked
package dev.rollcall.registry.platform.pacing;

import org.jspecify.annotations.NullMarked;
