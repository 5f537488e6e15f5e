/** Reads the services files again while the agent runs. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.reload;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
