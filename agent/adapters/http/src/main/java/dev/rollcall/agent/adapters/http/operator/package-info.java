/** The routes for operators: health, metrics, members and diagnostics. */
@NullMarked
package dev.rollcall.agent.adapters.http.operator;

import org.jspecify.annotations.NullMarked;
