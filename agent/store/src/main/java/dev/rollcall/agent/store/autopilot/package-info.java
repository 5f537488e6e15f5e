/** Autopilot: the leader keeps the wanted number of voters. */
@NullMarked
package dev.rollcall.agent.store.autopilot;

import org.jspecify.annotations.NullMarked;
