/** Finds the members of a cluster, and the address at which they reach this agent. */
@NullMarked
package dev.rollcall.agent.server.join;

import org.jspecify.annotations.NullMarked;
