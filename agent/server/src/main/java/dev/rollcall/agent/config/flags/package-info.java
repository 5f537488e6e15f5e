/** Reads flags, environment variables and files into an {@code AgentConfig}. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.config.flags;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
