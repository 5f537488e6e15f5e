/**
 * The endpoint table: all instances known to this agent, updated by one watch. This package has its public types, and connects its
 * three stages: {@code records}, {@code corrections} and {@code ranks}.
 */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.table;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
