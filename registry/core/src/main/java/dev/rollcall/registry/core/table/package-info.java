/**
 * The endpoint table: all instances known to this agent, updated by one watch. This package has its public types, and connects its
 * three stages: {@code records}, {@code corrections} and {@code ranks}.
 */
@NullMarked
package dev.rollcall.registry.core.table;

import org.jspecify.annotations.NullMarked;
