/** Finds the members of a cluster, and the address at which they reach this agent. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.join;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
