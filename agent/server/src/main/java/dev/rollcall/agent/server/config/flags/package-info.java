/** Reads flags, environment variables and files into an {@code AgentConfig}. */
@NullMarked
package dev.rollcall.agent.server.config.flags;

import org.jspecify.annotations.NullMarked;
