/** Finds the members of a cluster, and the address at which they reach this agent. */
@NullMarked
package dev.rollcall.agent.join;

import org.jspecify.annotations.NullMarked;
