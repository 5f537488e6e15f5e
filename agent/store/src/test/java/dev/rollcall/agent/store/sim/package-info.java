/** Runs whole members, their clients and faults on one thread, from a seed. See {@code docs/internals/simulation.md}. */
@NullMarked
package dev.rollcall.agent.store.sim;

import org.jspecify.annotations.NullMarked;
