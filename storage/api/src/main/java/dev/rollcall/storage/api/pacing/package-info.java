/** Paces many agents: the formulas of their number, a voter's queue, an agent's place in it, and the leader's wait. */
@NullMarked
package dev.rollcall.storage.api.pacing;

import org.jspecify.annotations.NullMarked;
