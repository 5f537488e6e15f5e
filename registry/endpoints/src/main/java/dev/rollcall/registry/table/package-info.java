/** The endpoint table: all instances known to this agent, updated by one watch. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.table;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
