/** The list of all agents: their records in the store, and those that have vanished. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.agents;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
