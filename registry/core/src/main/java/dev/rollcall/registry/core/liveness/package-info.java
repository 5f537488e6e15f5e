/** The second stage of a table: what this agent knows beyond the records. That is suspects, probes and its own checks. */
@NullMarked
package dev.rollcall.registry.core.liveness;

import org.jspecify.annotations.NullMarked;
