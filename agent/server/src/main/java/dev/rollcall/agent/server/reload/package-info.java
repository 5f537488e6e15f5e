/** Reads the services files again while the agent runs. */
@NullMarked
package dev.rollcall.agent.reload;

import org.jspecify.annotations.NullMarked;
