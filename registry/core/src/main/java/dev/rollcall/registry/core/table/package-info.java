/**
 * The endpoint table, and the views through which callers read it. It connects the three stages {@code records}, {@code
 * liveness} and {@code ranks}.
 */
@NullMarked
package dev.rollcall.registry.core.table;

import org.jspecify.annotations.NullMarked;
