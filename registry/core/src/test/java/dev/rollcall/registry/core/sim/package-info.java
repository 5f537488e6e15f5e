/** Runs the discovery code of many agents on one thread, with a virtual clock and faults from a seed. */
@NullMarked
package dev.rollcall.registry.core.sim;

import org.jspecify.annotations.NullMarked;
