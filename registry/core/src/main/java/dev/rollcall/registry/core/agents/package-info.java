/** The list of all agents: their records in the store, and those that have vanished. */
@NullMarked
package dev.rollcall.registry.core.agents;

import org.jspecify.annotations.NullMarked;
